// A file that is replaced where it is, or a link to a WAR.
#ifndef JETTYFLEET_AGENT_ARCHIVE_FILE_PART_H_
#define JETTYFLEET_AGENT_ARCHIVE_FILE_PART_H_

#include <memory>

#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"

namespace jettyfleet {

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenFilePart(const PartRequest& request, const StagerPlaces& places,
                                                          const WriteCall& write, bool create);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_FILE_PART_H_
