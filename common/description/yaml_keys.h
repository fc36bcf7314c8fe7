// The keys of one entry of `resources` in a cluster's description.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_YAML_KEYS_H_
#define JETTYFLEET_COMMON_DESCRIPTION_YAML_KEYS_H_

#include "absl/types/span.h"
#include "common/description/yaml_fields.h"
#include "proto/description.pb.h"

namespace jettyfleet {

absl::Span<const YamlKey> ResourceKeys();

// Of `traffic`, which the whole cluster can have as well.
absl::Span<const YamlKey> TrafficKeys();

// Sets what follows from other keys where it is not given.
void FillIn(v1::ResourceDescription* resource);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_YAML_KEYS_H_
