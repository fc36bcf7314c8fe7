#include "common/settings_file.h"

#include <algorithm>
#include <cstddef>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "common/settings/program_keys.h"

namespace jettyfleet {
namespace {

class Formatter : public CLI::ConfigBase {
 public:
  Formatter(const CLI::App& app, absl::Span<const ConfKey> keys, std::vector<std::string>* warnings,
            std::vector<std::string> tolerant)
      : app_(app), keys_(keys), warnings_(warnings), tolerant_(std::move(tolerant)) {}

  std::vector<CLI::ConfigItem> from_config(std::istream& input) const override {
    FileDiagnostics diagnostics{File()};
    const ConfValues values = ReadConf(ReadAll(input), keys_, &diagnostics);
    if (!diagnostics.errors.empty()) Report(absl::StrJoin(diagnostics.errors, "\n"));
    *warnings_ = diagnostics.warnings;
    std::vector<CLI::ConfigItem> items;
    for (const auto& [key, value] : values) {
      if (!value.items.empty()) {
        items.push_back({.name = key, .inputs = value.items});
      } else if (app_.get_option("--" + key)->get_items_expected_max() == 1) {
        // Only a text can be empty. CLI11 would turn a flag on, and give a list one empty item.
        items.push_back({.name = key, .inputs = {""}});
      }
    }
    return items;
  }

 private:
  std::string File() const { return app_.get_config_ptr()->as<std::string>(); }

  std::string ReadAll(std::istream& input) const {
    std::string bytes;
    for (char byte; input.get(byte); bytes.push_back(byte)) {
      if (bytes.size() == kDaemonConfLimitBytes) throw CLI::ConfigError(File() + ": the file is larger than 1 MiB");
    }
    return bytes;
  }

  void Report(const std::string& errors) const {
    const auto is_chosen = [this](const std::string& command) { return app_.got_subcommand(command); };
    if (std::none_of(tolerant_.begin(), tolerant_.end(), is_chosen)) throw CLI::ConfigError(errors);
    std::cerr << errors << "\ncontinuing with the valid settings" << std::endl;
  }

  const CLI::App& app_;
  const absl::Span<const ConfKey> keys_;
  std::vector<std::string>* const warnings_;
  const std::vector<std::string> tolerant_;
};

// "drill start" of "jettyfleet drill start".
std::string NameBelowProgram(const CLI::App* command) {
  const CLI::App* const above = command->get_parent();
  if (above == nullptr || above->get_parent() == nullptr) return command->get_name();
  return NameBelowProgram(above) + " " + command->get_name();
}

constexpr std::size_t kWidth = 100;
constexpr std::size_t kLeftColumn = 30;

// The words of `text` in lines that begin at `column`, the first of them where `line` ends.
std::string Wrapped(std::string line, const std::string& text, std::size_t column) {
  std::string lines;
  for (const absl::string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    if (line.size() > column && line.size() + 1 + word.size() > kWidth) {
      lines += line + "\n";
      line.clear();
    }
    line.resize(std::max(line.size(), column), ' ');
    absl::StrAppend(&line, line.size() > column ? " " : "", word);
  }
  return lines + line + "\n";
}

// One entry of a list in two columns.
std::string Entry(const std::string& name, const std::string& text) {
  std::string left = Wrapped("", name, 2);
  if (left.size() > kLeftColumn) return left + (text.empty() ? "" : Wrapped("", text, kLeftColumn));
  left.pop_back();
  return Wrapped(left, text, kLeftColumn);
}

class FullHelp : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
    return absl::StrReplaceAll(Formatter::make_help(command, std::move(name), mode), {{"\n\n\n", "\n\n"}});
  }

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    // Which options exclude each other is said by whoever gives both.
    const std::string all = make_option_opts(option);
    const std::string kind = all.substr(0, std::min(all.find(" Needs:"), all.find(" Excludes:")));
    return Entry(make_option_name(option, is_positional) + absl::StrReplaceAll(kind, {{",", ", "}}),
                 make_option_desc(option));
  }

  std::string make_subcommand(const CLI::App* command) const override {
    return Entry(command->get_name(), command->get_description());
  }

  std::string make_footer(const CLI::App* command) const override {
    std::string footer;
    for (const absl::string_view paragraph : absl::StrSplit(command->get_footer(), '\n', absl::SkipEmpty()))
      absl::StrAppend(&footer, footer.empty() ? "" : "\n", Wrapped("", std::string(paragraph), 0));
    return footer;
  }

  std::string make_subcommands(const CLI::App* command, CLI::AppFormatMode mode) const override {
    if (mode != CLI::AppFormatMode::All) {
      std::string listed = Formatter::make_subcommands(command, mode);
      const std::size_t begin = listed.find(absl::StrCat("\n", kEarlierNamesGroup, ":\n"));
      if (begin == std::string::npos) return listed;
      const std::size_t end = listed.find("\n\n", begin);
      return listed.erase(begin, end == std::string::npos ? end : end + 1 - begin);
    }
    std::string text;
    for (const CLI::App* const below : command->get_subcommands({})) {
      if (!below->get_group().empty()) text += "\n" + make_expanded(below);
    }
    return text;
  }

  std::string make_expanded(const CLI::App* command) const override {
    // A group of options has no name, and belongs to the command above it.
    const bool named = !command->get_name().empty();
    std::string text = named ? NameBelowProgram(command) + ":\n  " + command->get_description() + "\n\n" : "";
    for (const CLI::Option* const option : command->get_options()) {
      const bool help = option == command->get_help_ptr() || option == command->get_help_all_ptr();
      if (!help && !option->get_group().empty()) text += make_option(option, option->get_positional());
    }
    for (const CLI::App* const below : command->get_subcommands({})) {
      if (below->get_group().empty()) continue;
      text += (below->get_name().empty() ? "" : "\n") + make_expanded(below);
    }
    return text;
  }
};

}  // namespace

std::shared_ptr<CLI::Config> SettingsFormatter(const CLI::App& app, absl::Span<const ConfKey> keys,
                                               std::vector<std::string>* warnings, std::vector<std::string> tolerant) {
  return std::make_shared<Formatter>(app, keys, warnings, std::move(tolerant));
}

void AddFullHelp(CLI::App& app) {
  app.formatter(std::make_shared<FullHelp>());
  app.set_help_all_flag("--help-all", "Print help for all commands");
}

}  // namespace jettyfleet
