// Prints the diagram with which docs/architecture/engine.md begins.
#include <iostream>

#include "scripts/reference/engine_diagram.h"

int main() {
  std::cout << jettyfleet::EngineDiagram();
  return 0;
}
