// A configuration as a part of a release. Staging it tries whether Jetty would start with it.
#ifndef JETTYFLEET_AGENT_ARCHIVE_CONFIGURATION_PART_H_
#define JETTYFLEET_AGENT_ARCHIVE_CONFIGURATION_PART_H_

#include <memory>

#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"

namespace jettyfleet {

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenConfigurationPart(const PartRequest& request,
                                                                   const StagerPlaces& places);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_CONFIGURATION_PART_H_
