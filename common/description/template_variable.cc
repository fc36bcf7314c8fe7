#include "common/description/template_variable.h"

#include <re2/re2.h>

#include "absl/strings/str_cat.h"
#include "common/description/yaml_reader.h"

namespace jettyfleet {
namespace {

constexpr char kShellVariable[] = R"(\$\{[A-Z_][A-Z0-9_]*(?::?-[^}]*)?\})";

}  // namespace

absl::string_view FindTemplateVariable(absl::string_view text) {
  static const RE2* const kPattern =
      new RE2(absl::StrCat(R"((\{\{[- ]*[A-Za-z_.$('"].*?\}\}|\{%.*?%\}|<%.*?%>|\$?)", kShellVariable, ")"));
  re2::StringPiece rest(text.data(), text.size());
  for (re2::StringPiece found; RE2::FindAndConsume(&rest, *kPattern, &found);) {
    if (!found.starts_with("$$")) return {found.data(), found.size()};
  }
  return {};
}

std::string TemplateVariableMessage(absl::string_view variable) {
  return absl::StrCat(QuoteInput(variable), " is an unrendered template variable; render the template first",
                      variable.front() == '$' ? ", or write $${ for a literal ${" : "");
}

std::string EscapeTemplateVariables(std::string text) {
  static const RE2* const kPattern = new RE2(kShellVariable);
  RE2::GlobalReplace(&text, *kPattern, R"($\0)");
  return text;
}

std::string UnescapeTemplateVariables(std::string text) {
  static const RE2* const kPattern = new RE2(absl::StrCat(R"(\$()", kShellVariable, ")"));
  RE2::GlobalReplace(&text, *kPattern, R"(\1)");
  return text;
}

}  // namespace jettyfleet
