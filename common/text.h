// Text from elsewhere: what a program or a library says, and files as editors, shells and web pages leave them.
#ifndef JETTYFLEET_COMMON_TEXT_H_
#define JETTYFLEET_COMMON_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// UTF-8, taken apart: what is none must not go into a protobuf string, which its receiver would refuse as a whole.

// The character at the beginning of `text`, which is not empty. `bytes` is 0 where there is none: cut, overlong, a
// surrogate, or beyond Unicode. Pure.
struct Utf8Character {
  char32_t code_point = 0;
  std::size_t bytes = 0;
};
Utf8Character FirstUtf8Character(absl::string_view text);

// Where the first byte is that belongs to no character; npos: all do.
std::size_t FindInvalidUtf8(absl::string_view text);

// `text` as one bounded line without control characters.
std::string OneLine(absl::string_view text);

// `bytes` as UTF-8 without a byte-order mark, with "\n" at the end of each line and blanks where there are no-break
// spaces. UTF-16 is known by its mark, or by the zero bytes of plain letters; what is neither that nor UTF-8 stays as
// it is, for whoever reads it to refuse.
std::string SavedText(absl::string_view bytes);

// Returns a size such as "512 B", "1.5 KiB" or "200.0 MiB".
std::string BytesText(uint64_t bytes);

// Quotes `word` for a command that people paste into a shell, if it needs that.
std::string ShellWord(absl::string_view word);

// How two texts differ, for people. Pure.

// The lines that only one of them has, in their order: "-LINE" of the first, "+LINE" of the second; empty where they
// are the same. At most `most_lines`, and then how many more there are. Texts whose middle part (between what is the
// same at the beginning and at the end) is beyond 2,000 lines are given as wholly different there.
std::string TextDiff(absl::string_view first, absl::string_view second, std::size_t most_lines = 40);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_TEXT_H_
