// The parts of the command line: the options of the larger commands, and completion.
#ifndef JETTYFLEET_CLIENT_OPTIONS_H_
#define JETTYFLEET_CLIENT_OPTIONS_H_

#include <CLI/App.hpp>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/command/commands.h"
#include "client/deploy/deploy_commands.h"
#include "client/setup/setup_command.h"

namespace jettyfleet {

// A number without a unit is refused where people are unlikely to mean seconds.
enum class BareNumber { kSeconds, kRefused };

// An option such as "10s" or "500ms".
CLI::Option* AddDurationOption(CLI::App& app, const char* name, const char* what,
                               std::function<void(absl::Duration)> set, BareNumber bare = BareNumber::kSeconds,
                               absl::Duration longest = absl::Hours(24));

// The words that an option takes, in the order of its help, and what each stands for.
template <typename Value>
using Choices = std::vector<std::pair<std::string, Value>>;

// An option that takes one of these words.
template <typename Value, typename Set>
CLI::Option* AddChoiceOption(CLI::App& app, const char* name, const char* what, const Choices<Value>& choices,
                             Set set) {
  const auto take = [choices, set](const std::string& text) {
    for (const auto& [word, value] : choices) {
      if (word == text) set(value);
    }
  };
  return app.add_option_function<std::string>(name, take, what)->check(CLI::IsMember(choices));
}

// Below, `arguments` are borrowed and outlive the command. What is not given stays unset in a spec: the coordinator
// knows the defaults that the help text names.

// Of `drill start`: all but the clusters, the reason, and how it is started and followed.
void AddDrillOptions(CLI::App& start, Arguments* arguments);

// The same of `rollout plan` and `start`.
void AddRolloutOptions(CLI::App& command, Arguments* arguments);

// Adds those of them that a rollout of one archive to one cluster has, for `deploy`.
void AddDeploymentOptions(CLI::App& command, Arguments* arguments);
// These two do the same for `restart` and `patch`.
void AddRestartSpecOptions(CLI::App& command, Arguments* arguments);
void AddPatchSpecOptions(CLI::App& command, Arguments* arguments);

// Adds the options that say how a file is stored, for `archive push` and `deploy`.
void AddArchiveOptions(CLI::App& command, Arguments* arguments);

// These add all options of the command that they are named after.
void AddDeployOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy);
void AddRollbackOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy);
void AddPatchOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy);
void AddRestartOptions(CLI::App& command, Arguments* arguments, DeployArguments* deploy);
void AddSetupOptions(CLI::App& command, SetupArguments* setup);

// Adds the cluster's name, which may be a positional argument or follow --cluster.
CLI::Option* AddClusterArgument(CLI::App& command, std::string* cluster,
                                const char* what = "The cluster, if there are several");

// Puts an example below the help of each command, and the everyday commands at the top of the program's help.
void AddExamples(CLI::App& app);

// The commands of `jettyfleet pki`, each of which `add` makes.
void AddPkiCommands(const std::function<CLI::App*(const char* name, const char* what, CommandFunction run)>& add,
                    Arguments* arguments);

// What may come next on a command line, for the shells' completion, and what a mistyped word was meant to be.

struct Completion {
  std::vector<std::string> words;
  Asked asked = Asked::kNothing;
  // This is the cluster that the command line has named so far, if any.
  std::string cluster;
};

// `words` are those behind the program's name; the last one is being typed, and may be empty. Pure: walks the options
// and commands of `app`. Nothing at all means that a file may be meant.
Completion CompletionOf(const CLI::App& app, const std::vector<std::string>& words);

// The first of `words` that takes the fewest letters put in, left out, changed or swapped with their neighbour; empty
// where all take more than two, or as many as the word has.
std::string NearestWord(absl::string_view typed, const std::vector<std::string>& words);

// Returns the command below `parent` that somebody who typed `word` there most likely means, or "".
std::string SuggestCommand(const CLI::App& parent, const std::string& word);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_OPTIONS_H_
