#include "common/text.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLineLimitBytes = 400;

constexpr char32_t kNone = 0xfffd;  // what stands for half a character

enum class Order { kLittle, kBig };

void AppendUtf8(char32_t character, std::string* text) {
  const auto tail = [&](int shift) { text->push_back(static_cast<char>(0x80 | ((character >> shift) & 0x3f))); };
  if (character < 0x80) {
    text->push_back(static_cast<char>(character));
  } else if (character < 0x800) {
    text->push_back(static_cast<char>(0xc0 | (character >> 6)));
    tail(0);
  } else if (character < 0x10000) {
    text->push_back(static_cast<char>(0xe0 | (character >> 12)));
    tail(6);
    tail(0);
  } else {
    text->push_back(static_cast<char>(0xf0 | (character >> 18)));
    tail(12);
    tail(6);
    tail(0);
  }
}

std::string FromUtf16(absl::string_view bytes, Order order) {
  const auto unit = [&](std::size_t at) {
    const auto first = static_cast<uint8_t>(bytes[at]);
    const auto second = static_cast<uint8_t>(bytes[at + 1]);
    return static_cast<char32_t>(order == Order::kBig ? first << 8 | second : second << 8 | first);
  };
  std::string text;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
    char32_t character = unit(at);
    const bool is_half = character >= 0xd800 && character < 0xe000;
    if (is_half && character < 0xdc00 && at + 3 < bytes.size() && (unit(at + 2) & 0xfc00) == 0xdc00) {
      character = 0x10000 + ((character & 0x3ff) << 10) + (unit(at + 2) & 0x3ff);
      at += 2;
    } else if (is_half) {
      character = kNone;
    }
    AppendUtf8(character, &text);
  }
  return text;
}

std::string Decoded(absl::string_view bytes) {
  if (absl::ConsumePrefix(&bytes, "\xff\xfe")) return FromUtf16(bytes, Order::kLittle);
  if (absl::ConsumePrefix(&bytes, "\xfe\xff")) return FromUtf16(bytes, Order::kBig);
  if (bytes.size() >= 2 && bytes.size() % 2 == 0 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    return FromUtf16(bytes, bytes[0] == '\0' ? Order::kBig : Order::kLittle);
  }
  absl::ConsumePrefix(&bytes, "\xef\xbb\xbf");
  return std::string(bytes);
}

constexpr std::size_t kMostCompared = 2'000;

std::vector<absl::string_view> Lines(absl::string_view text) {
  absl::ConsumeSuffix(&text, "\n");
  return text.empty() ? std::vector<absl::string_view>() : absl::StrSplit(text, '\n');
}

// By the longest common subsequence of lines.
class Comparison {
 public:
  Comparison(const std::vector<absl::string_view>& first, const std::vector<absl::string_view>& second)
      : first_(first), second_(second), width_(second.size() + 1), common_((first.size() + 1) * width_, 0) {
    for (std::size_t i = first.size(); i-- > 0;) {
      for (std::size_t j = second.size(); j-- > 0;) {
        At(i, j) = first[i] == second[j] ? static_cast<uint16_t>(At(i + 1, j + 1) + 1) : std::max(At(i + 1, j), At(i, j + 1));
      }
    }
  }

  void AddTo(std::vector<std::string>* out) {
    std::size_t i = 0;
    std::size_t j = 0;
    while (i < first_.size() || j < second_.size()) {
      if (i < first_.size() && j < second_.size() && first_[i] == second_[j]) {
        ++i;
        ++j;
      } else if (j == second_.size() || (i < first_.size() && At(i + 1, j) >= At(i, j + 1))) {
        out->push_back(absl::StrCat("-", first_[i++]));
      } else {
        out->push_back(absl::StrCat("+", second_[j++]));
      }
    }
  }

 private:
  uint16_t& At(std::size_t i, std::size_t j) { return common_[i * width_ + j]; }

  const std::vector<absl::string_view>& first_;
  const std::vector<absl::string_view>& second_;
  const std::size_t width_;
  std::vector<uint16_t> common_;  // lengths from (i, j) to the end; at most kMostCompared
};

}  // namespace

Utf8Character FirstUtf8Character(absl::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  if (byte(0) < 0x80) return {byte(0), 1};
  const std::size_t length = byte(0) >= 0xf0 ? 4 : byte(0) >= 0xe0 ? 3 : 2;
  if (byte(0) < 0xc2 || byte(0) > 0xf4 || text.size() < length) return {};
  char32_t character = byte(0) & (0xff >> (length + 1));
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return {};
    character = (character << 6) | (byte(i) & 0x3f);
  }
  constexpr char32_t kSmallest[] = {0, 0, 0x80, 0x800, 0x10000};
  const bool surrogate = character >= 0xd800 && character <= 0xdfff;
  if (character < kSmallest[length] || character > 0x10ffff || surrogate) return {};
  return {character, length};
}

std::size_t FindInvalidUtf8(absl::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t bytes = FirstUtf8Character(text.substr(at)).bytes;
    if (bytes == 0) return at;
    at += bytes;
  }
  return absl::string_view::npos;
}

std::string OneLine(absl::string_view text) {
  std::string line(absl::StripAsciiWhitespace(text.substr(0, kLineLimitBytes)));
  for (char& c : line) {
    // Above ASCII would be fine in UTF-8, but a cut or damaged sequence would make the whole message unsendable.
    if (!absl::ascii_isprint(c)) c = absl::ascii_isspace(c) || absl::ascii_iscntrl(c) ? ' ' : '?';
  }
  return line;
}

std::string SavedText(absl::string_view bytes) {
  return absl::StrReplaceAll(Decoded(bytes), {{"\r\n", "\n"}, {"\r", "\n"}, {"\xc2\xa0", " "}, {"\xe2\x80\xaf", " "}});
}

std::string BytesText(uint64_t bytes) {
  if (bytes < 1024) return absl::StrCat(bytes, " B");
  double number = static_cast<double>(bytes) / 1024;
  const char* unit = "KiB";
  for (const char* const larger : {"MiB", "GiB"}) {
    if (number < 1024) break;
    number /= 1024;
    unit = larger;
  }
  return absl::StrFormat("%.1f %s", number, unit);
}

std::string ShellWord(absl::string_view word) {
  const bool is_plain = !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("-_=.,:/@%+", c);
  });
  return is_plain ? std::string(word) : absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

std::string TextDiff(absl::string_view first, absl::string_view second, std::size_t most_lines) {
  std::vector<absl::string_view> one = Lines(first);
  std::vector<absl::string_view> other = Lines(second);
  const auto [one_begin, other_begin] = std::mismatch(one.begin(), one.end(), other.begin(), other.end());
  one.erase(one.begin(), one_begin);
  other.erase(other.begin(), other_begin);
  while (!one.empty() && !other.empty() && one.back() == other.back()) {
    one.pop_back();
    other.pop_back();
  }
  std::vector<std::string> lines;
  if (one.size() <= kMostCompared && other.size() <= kMostCompared) {
    Comparison(one, other).AddTo(&lines);
  } else {
    for (const absl::string_view line : one) lines.push_back(absl::StrCat("-", line));
    for (const absl::string_view line : other) lines.push_back(absl::StrCat("+", line));
  }
  if (lines.size() > most_lines) {
    const std::size_t more = lines.size() - most_lines;
    lines.resize(most_lines);
    lines.push_back(absl::StrCat("and ", more, " more lines"));
  }
  return absl::StrJoin(lines, "\n");
}

}  // namespace jettyfleet
