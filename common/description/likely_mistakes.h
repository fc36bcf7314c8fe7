// Finds what a description may say, but what its author surely did not mean. Everything here is pure.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_LIKELY_MISTAKES_H_
#define JETTYFLEET_COMMON_DESCRIPTION_LIKELY_MISTAKES_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "common/description/yaml_reader.h"

namespace jettyfleet {

struct LikelyMistake {
  YamlPosition at;
  std::string path;
  std::string what;
};

// `root` is the tree of `yaml`, a valid description.
std::vector<LikelyMistake> FindLikelyMistakes(absl::string_view yaml, const YamlNode& root);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_LIKELY_MISTAKES_H_
