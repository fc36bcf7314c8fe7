// What may come next on a command line, for the shells' completion, and what a mistyped word was meant to be.
#ifndef JETTYFLEET_CLIENT_COMPLETION_H_
#define JETTYFLEET_CLIENT_COMPLETION_H_

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "client/command/commands.h"

namespace jettyfleet {

struct Completion {
  std::vector<std::string> words;
  Asked asked = Asked::kNothing;
};

// `words` are those behind the program's name; the last one is being typed, and may be empty. Pure: walks the options
// and commands of `app`. Nothing at all means that a file may be meant.
Completion CompletionOf(const CLI::App& app, const std::vector<std::string>& words);

// The first of `words` that takes the fewest letters put in, left out, changed or swapped with their neighbour; empty
// where all take more than two, or as many as the word has.
std::string NearestWord(absl::string_view typed, const std::vector<std::string>& words);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMPLETION_H_
