#include <unistd.h>

#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "client/cli.h"
#include "common/text.h"

namespace jettyfleet {

std::string NotUtf8(const std::vector<std::string>& arguments) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    const std::size_t wrong = FindInvalidUtf8(argument);
    if (wrong == absl::string_view::npos) continue;
    if (absl::StrContains(argument, '/') || access(argument.c_str(), F_OK) == 0) continue;
    const std::size_t value = argument.find('=');
    std::string name = absl::StrCat("argument ", i + 1);
    if (absl::StartsWith(argument, "--") && value < wrong) {
      name = argument.substr(0, value);
    } else if (i > 0 && absl::StartsWith(arguments[i - 1], "-") && FindInvalidUtf8(arguments[i - 1]) == name.npos) {
      name = arguments[i - 1];
    }
    return absl::StrCat(name, ": the value is not UTF-8 (byte 0x", absl::Hex(argument[wrong] & 0xff),
                        "); set the terminal to UTF-8, or use only ASCII characters");
  }
  return "";
}

}  // namespace jettyfleet
