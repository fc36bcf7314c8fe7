// Finds what a template engine should have replaced: {{ name }}, {% ... %}, <%= ... %> and ${NAME}.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_TEMPLATE_VARIABLE_H_
#define JETTYFLEET_COMMON_DESCRIPTION_TEMPLATE_VARIABLE_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// Returns the first one that is not escaped as a part of `text`, or an empty view. ${NAME} counts only in capitals,
// because ${user} and its like are the placeholders of requests.
absl::string_view FindTemplateVariable(absl::string_view text);

std::string TemplateVariableMessage(absl::string_view variable);

// A file has $${NAME} for a literal ${NAME}.
std::string EscapeTemplateVariables(std::string text);
std::string UnescapeTemplateVariables(std::string text);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_TEMPLATE_VARIABLE_H_
