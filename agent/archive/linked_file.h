// A symbolic link to a file other than a WAR.
//
// If the link lies beside its releases, Java may load all jars of that directory by a wildcard. Only the deployed
// release then has a name that ends in ".jar", and the others are parked under a name that ends in ".kept".
#ifndef JETTYFLEET_AGENT_ARCHIVE_LINKED_FILE_H_
#define JETTYFLEET_AGENT_ARCHIVE_LINKED_FILE_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"

namespace jettyfleet {

bool IsLinkedFile(const std::string& target);

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenLinkedFile(const PartRequest& request, const StagerPlaces& places);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_LINKED_FILE_H_
