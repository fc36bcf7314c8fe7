// Draws the beginning of docs/architecture/engine.md from the table of procedures.
#ifndef JETTYFLEET_SCRIPTS_REFERENCE_ENGINE_DIAGRAM_H_
#define JETTYFLEET_SCRIPTS_REFERENCE_ENGINE_DIAGRAM_H_

#include <string>

namespace jettyfleet {

// Returns the state machine of a node as a text diagram, and the steps of each kind of operation as a list.
std::string EngineDiagram();

}  // namespace jettyfleet

#endif  // JETTYFLEET_SCRIPTS_REFERENCE_ENGINE_DIAGRAM_H_
