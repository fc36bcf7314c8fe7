#include "agent/restart_sequence.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestNumber = 100;

}  // namespace

absl::StatusOr<uint64_t> NextRestartSequence(const std::string& dir) {
  const std::string path = dir + "/restart-sequence";
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kLongestNumber);
  uint64_t last = 0;
  // Only a power cut or a fencing spoils it, and with that the boot id has changed: any number will do.
  if (!text.ok() || !absl::SimpleAtoi(absl::StripAsciiWhitespace(*text), &last)) last = 0;
  if (absl::Status written = ReplaceFile(path, absl::StrCat(last + 1, "\n")); !written.ok()) return written;
  return last + 1;
}

std::string BootId(const std::string& unknown) {
  const absl::StatusOr<std::string> id = ReadSmallFile("/proc/sys/kernel/random/boot_id", kLongestNumber);
  return id.ok() ? std::string(absl::StripAsciiWhitespace(*id)) : unknown;
}

}  // namespace jettyfleet
