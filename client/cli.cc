#include "client/cli.h"

#include <google/protobuf/struct.pb.h>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <functional>
#include <initializer_list>
#include <sstream>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/command/time_argument.h"
#include "client/console.h"
#include "client/coordinators.h"
#include "client/credentials_bundle.h"
#include "client/options.h"
#include "client/session.h"
#include "client/validate/file_kinds.h"
#include "client/validate/validate_command.h"
#include "common/proto_time.h"
#include "common/render/text.h"
#include "common/settings_file.h"
#include "common/version.h"

namespace jettyfleet {
namespace {

constexpr char kFooter[] =
    "Exit status: 0 yes or success; 1 no, failed or unknown; 2 usage error; 3 coordinator unreachable or access "
    "denied; 4 refused.\n";

constexpr char kWhichCluster[] = "The cluster, if there are several";
constexpr char kOnlyCluster[] = "Only this cluster (default: all clusters)";

// Reads a command line into `settings`, a command and its arguments. CLI11 reports by exceptions; they end in Parse.
class CommandLine {
 public:
  CommandLine(Settings* settings, const Console& console) : settings_(*settings), console_(console) {
    AddFullHelp(app_);
    app_.require_subcommand(1);
    app_.fallthrough();  // global options may stand after the command
    app_.footer(kFooter);
    AddGlobalOptions();
    AddEverydayCommands();
    Group("Everyday commands");
    AddReadCommands();
    AddCheck();
    Group("Inspect");
    AddChangeCommands();
    AddValidate();
    Group("Describe and configure a cluster");
    AddUndo();
    Group("Abort and undo");
    AddRoute();
    Group("Load balancers");
    AddNode();
    Group("Manual maintenance");
    AddArchive();
    AddRollout();
    Group("Many clusters, and stored archives");
    AddDrill();
    AddSchedule();
    Group("Drills");
    AddBackup();
    AddNotify();
    CLI::App& pki = AddFamily(app_, "pki", "Issue, list, renew and revoke the fleet's certificates");
    AddPkiCommands([&](const char* name, const char* what, auto run) { return AddLocal(pki, name, what, run); },
                   &given_);
    AddComplete();
    AddStandbyReport();
    AddLocal(app_, "version", "Print the version", [](Session& session, const Arguments&) {
      google::protobuf::Struct version;
      (*version.mutable_fields())["version"].set_string_value(std::string(kVersion));
      return session.PrintLine(version, absl::StrCat("jettyfleet ", kVersion));
    });
    Group("Administration");
    AddExamples(app_);
  }

  // kExitYes: `Run` may be called. Otherwise everything has been said; -1 means that help was asked for.
  int Parse(std::vector<std::string> arguments) {
    // `help` is a command only where one stands, that is, behind nothing but options with their values.
    auto first = arguments.begin();
    while (arguments.end() - first > 2 && absl::StartsWith(*first, "-"))
      first += *first == "--insecure" || absl::StrContains(*first, '=') ? 1 : 2;
    if (first != arguments.end() && *first == "help") {
      arguments.erase(first);
      arguments.emplace_back("--help");
    }
    std::reverse(arguments.begin(), arguments.end());  // CLI11 takes them from the end
    try {
      app_.parse(std::move(arguments));
      return kExitYes;
    } catch (const CLI::ParseError& problem) {
      std::ostringstream out;
      std::ostringstream ignored;
      if (app_.exit(problem, out, ignored) == 0) {
        console_.out << out.str() << std::flush;
        return -1;
      }
      const std::string what = WhatIsWrong(problem);
      return FailUsage(console_, absl::StrCat(what, absl::EndsWith(what, "?") ? " See" : "; see", " ",
                                              NameOf(*Chosen()), " --help"));
    }
  }

  bool NeedsSettings() const { return !app_.got_subcommand("validate"); }

  ExitCode Run() {
    const auto is_one = [](const std::vector<const CLI::App*>& commands) {
      return std::any_of(commands.begin(), commands.end(), [](const CLI::App* command) { return command->parsed(); });
    };
    if (settings_.output == Output::kJunit && !is_one(junit_)) {
      return FailUsage(
          console_,
          "-o junit is supported only by check, drill show and rollout show; the everyday commands have --junit FILE");
    }
    if (settings_.output == Output::kHtml && !is_one(html_)) {
      return FailUsage(console_, "-o html is supported only by 'report'");
    }
    if (app_.count("--certs") > 0) settings_.bundle.reset();
    if (NeedsSettings() && !settings_.bundle.has_value() && WithoutKeys(settings_.certs) != settings_.certs) {
      return FailWith(console_,
                      absl::StrCat("--certs takes a directory, but was given a key or a bundle; pass a bundle in ",
                                   kCredentialsVariable),
                      kExitUnreachable);
    }
    // Monitoring shows what is on standard output.
    const Console both{console_.out, console_.out};
    Session session(settings_, given_.as_plugin ? both : console_);
    return run_(session, given_);
  }

 private:
  using Command = std::function<ExitCode(Session&, const Arguments&)>;

  // A command that only has others below it.
  static CLI::App& AddFamily(CLI::App& parent, const char* name, const char* what) {
    return *parent.add_subcommand(name, what)->require_subcommand(1);
  }

  // A command whose session is not opened.
  CLI::App* AddLocal(CLI::App& parent, const char* name, const char* what, Command run) {
    return parent.add_subcommand(name, what)->callback([this, run] { run_ = run; });
  }

  // A command that needs the coordinator.
  CLI::App* Add(CLI::App& parent, const char* name, const char* what, Command run) {
    return AddLocal(parent, name, what, [run](Session& session, const Arguments& arguments) {
      const ExitCode opened = session.Open();
      return opened == kExitYes ? run(session, arguments) : opened;
    });
  }

  // The last command that was understood.
  const CLI::App* Chosen() const {
    const CLI::App* chosen = &app_;
    while (!chosen->get_subcommands().empty()) chosen = chosen->get_subcommands().front();
    return chosen;
  }

  // "jettyfleet drill start".
  static std::string NameOf(const CLI::App& command) {
    const CLI::App* const above = command.get_parent();
    return above == nullptr ? command.get_name() : absl::StrCat(NameOf(*above), " ", command.get_name());
  }

  // For help texts: of the program's commands that have none yet.
  void Group(const char* name) {
    for (CLI::App* const command : app_.get_subcommands([](CLI::App*) { return true; })) {
      if (command->get_group() == "Subcommands") command->group(name);
    }
  }

  // A word where a command has to stand is named, with the command that comes next to it.
  std::string WhatIsWrong(const CLI::ParseError& problem) const {
    const CLI::App* const chosen = Chosen();
    const bool has_commands =
        !chosen->get_subcommands([](const CLI::App* below) { return !below->get_name().empty(); }).empty();
    const std::vector<std::string> rest = app_.remaining(/*recurse=*/true);
    const auto word = std::find_if(rest.begin(), rest.end(),
                                   [](const std::string& text) { return !absl::StartsWith(text, "-"); });
    if (!has_commands || word == rest.end()) return problem.what();
    const std::string nearest = SuggestCommand(*chosen, *word);
    return absl::StrCat("unknown command '", chosen == &app_ ? "" : absl::StrCat(chosen->get_name(), " "),
                        word->substr(0, 60), "'",
                        nearest.empty() ? "" : absl::StrCat("; did you mean '", nearest, "'?"));
  }

  // For deploy/standby/jettyfleet-standby.
  void AddStandbyReport() {
    CLI::App* const report =
        Add(app_, "standby-report", "Tell the coordinator whether this host could take over", RunStandbyReport);
    v1::StandbyReport* const standby = &given_.standby;
    report->group("");
    report->add_option("--host", *standby->mutable_host())->required();
    report->add_option("--installed", *standby->mutable_version())->required();
    report->add_option("--reason", *standby->mutable_why());
    const Choices<v1::Answer> answers = {
        {"no", v1::ANSWER_NO}, {"unknown", v1::ANSWER_UNSPECIFIED}, {"yes", v1::ANSWER_YES}};
    AddChoiceOption(*report, "--takes-over", "", answers, [=](auto is) { standby->set_takes_over(is); })->required();
    AddChoiceOption(*report, "--in-sync", "", answers, [=](auto is) { standby->set_in_sync(is); })->required();
  }

  // For the shells, in deploy/completion.
  void AddComplete() {
    const auto run = [this](Session&, const Arguments&) {
      Completion completion = CompletionOf(app_, words_);
      if (completion.asked != Asked::kNothing) AskForWords(&completion);
      const std::string typed = words_.empty() ? "" : words_.back();
      for (const std::string& word : completion.words) {
        if (absl::StartsWith(word, typed)) console_.out << Harmless(word) << "\n";
      }
      console_.out << std::flush;
      return kExitYes;
    };
    CLI::App* const complete = AddLocal(app_, "complete", "Print shell completions for a command line", run)->group("");
    complete->add_option("words", words_, "The words typed so far; the last word is the one to complete");
  }

  // Nobody who presses a key wants to wait, or to read an error.
  void AskForWords(Completion* completion) {
    std::ostringstream ignored;
    const Console quiet{ignored, ignored};
    settings_.timeout = absl::Milliseconds(800);
    Session session(settings_, quiet);
    if (session.Open() != kExitYes) return;
    const std::vector<std::string> found = KnownWords(session, completion->asked, completion->cluster);
    completion->words.insert(completion->words.end(), found.begin(), found.end());
  }

  void AddGlobalOptions() {
    app_.set_version_flag("--version", absl::StrCat("jettyfleet ", kVersion),
                          "Print the version; deploy and archive push have their own --version");
    app_.add_option("--coordinator", settings_.coordinator,
                    "The coordinator's HOST:PORT; a comma-separated list is tried in order")
        ->capture_default_str();
    app_.add_option("--certs", settings_.certs,
                    "Directory with ca.pem, cert.pem and key.pem; if given, it overrides those in "
                    "JETTYFLEET_CREDENTIALS")
        ->capture_default_str();
    app_.add_flag("--insecure", settings_.insecure, "Connect without TLS (loopback addresses only)");
    const Choices<Output> outputs = {{"text", Output::kTable},
                                     {"table", Output::kTable},
                                     {"json", Output::kJson},
                                     {"junit", Output::kJunit},
                                     {"html", Output::kHtml}};
    AddChoiceOption(app_, "-o,--output",
                    "Output format: text (alias: table), json (not every command), junit (check, drill show and "
                    "rollout show only) or html (report only); no junit or html for waves",
                    outputs, [this](Output output) { settings_.output = output; });
    AddDurationOption(app_, "--timeout", "Maximum time for each request, including one that follows an operation",
                      [this](absl::Duration timeout) { settings_.timeout = timeout; });
  }

  // A command whose first argument is a cluster's name.
  CLI::App* AddAboutCluster(CLI::App& parent, const char* name, const char* what, Command run,
                            const char* which = kWhichCluster) {
    CLI::App* const command = Add(parent, name, what, run);
    AddClusterArgument(*command, &given_.cluster, which);
    return command;
  }

  CLI::App* AddAboutNode(CLI::App& parent, const char* name, const char* what, Command run, bool needs_why = true) {
    CLI::App* const command = Add(parent, name, what, run);
    command->add_option("node", given_.node, "The node")->required();
    AddClusterOption(command);
    AddWhy(command, needs_why);
    return command;
  }

  CLI::App* AddAboutDrill(CLI::App& drill, const char* name, const char* what, Command run) {
    CLI::App* const command = Add(drill, name, what, run);
    command->add_option("id", given_.id, "The drill's id (default: the latest drill or, except for abort, rollout)");
    AddClusterOption(command);
    return command;
  }

  CLI::App* AddAboutRollout(CLI::App& rollout, const char* name, const char* what, CommandFunction run,
                            DefaultRollout choice = DefaultRollout::kNewestAnywhere) {
    CLI::App* const command = Add(rollout, name, what, [run, choice](Session& session, const Arguments& arguments) {
      return RunOnRollout(session, arguments, choice, run);
    });
    command->add_option("id", given_.id,
                        choice == DefaultRollout::kDeploymentInEffect
                            ? "The rollout's id (default: the newest deployment in effect, unless the latest one "
                              "failed and was rolled back)"
                        : choice == DefaultRollout::kNewestAnywhere
                            ? "The rollout's id, required for waves (default: the newest)"
                            : "The rollout's id, required for waves (default: a cluster's newest, if running or "
                              "paused)");
    AddClusterOption(command);
    return command;
  }

  void AddClusterOption(CLI::App* command) { command->add_option("--cluster", given_.cluster, kWhichCluster); }

  CLI::Option* AddSelector(CLI::App* command) {
    return command->add_option("-l,--selector", given_.selector,
                               "Only clusters with these labels, such as env=prod,site!=lab");
  }

  void AddWhy(CLI::App* command, bool required) {
    command->add_option("--why", given_.why, "The reason, for the journal")->required(required);
  }

  void AddDetach(CLI::App* command) {
    command->add_flag("--detach", given_.detach, "Return immediately; do not follow the operation");
  }

  void AddWait(CLI::App* start) {
    CLI::Option* const wait = AddDurationOption(
        *start, "--wait", "Maximum time to wait for another operation on a single cluster (default: do not wait)",
        [this](absl::Duration time) { given_.wait = time; });
    if (CLI::Option* const many = start->get_option_no_throw("--selector")) wait->excludes(many);
  }

  // For `drill show` and `rollout show`.
  void AddShowOptions(CLI::App* show) {
    show->add_flag("--seconds", given_.with_seconds, "Include per-second traffic figures (single cluster only)");
    junit_.push_back(show);
  }

  void AddEverydayCommands() {
    const auto deploy = [this](Session& session, const Arguments& given) { return RunDeploy(session, given, deploy_); };
    AddDeployOptions(
        *Add(app_, "deploy", "Deploy a release node by node, and roll it back if it proves faulty", deploy), &given_,
        &deploy_);
    const auto back = [this](Session& session, const Arguments& given) { return RunRollback(session, given, deploy_); };
    AddRollbackOptions(*Add(app_, "rollback", "Roll back to the previous release", back), &given_, &deploy_);
    const auto patch = [this](Session& session, const Arguments& given) { return RunPatch(session, given, deploy_); };
    AddPatchOptions(
        *Add(app_, "patch", "Install the system's updates on one node at a time, and reboot it if needed", patch),
        &given_, &deploy_);
    const auto restart = [this](Session& session, const Arguments& given) {
      return RunRestart(session, given, deploy_);
    };
    AddRestartOptions(*Add(app_, "restart", "Restart Jetty on one node at a time", restart), &given_, &deploy_);
    CLI::App* const releases =
        AddAboutCluster(app_, "releases", "Show what runs where, since when, and what came before", RunReleases,
                        kOnlyCluster);
    AddSelector(releases)->excludes("cluster");
    releases->add_flag("--history", given_.with_history,
                       "Also list earlier releases, and recent failed deployments that changed a node");
    CLI::App* const status = AddAboutCluster(
        app_, "status",
        "Show the state of each node in a cluster; without CLUSTER, the ten least healthy clusters (JSON: all)",
        RunStatus);
    status->add_flag("--plugin", given_.as_plugin, "Run as an Icinga or Nagios plugin, with exit status 0 to 3");
    CLI::App* const watch =
        Add(app_, "watch",
            "Follow a deployment, patch night, restart or drill until it ends or, outside waves, pauses by itself",
            RunWatch);
    watch->add_option("id", given_.id, "The operation's ID (default: the newest)");
    AddClusterOption(watch);
    AddReport();
    const auto set_up = [this](Session& session, const Arguments&) { return RunSetup(session, setup_); };
    AddSetupOptions(*AddLocal(app_, "setup",
                              "Install jettyfleet on a Pacemaker cluster over ssh, and write its description", set_up),
                    &setup_);
  }

  void AddReport() {
    const auto run = [](Session& session, const Arguments& given) {
      return given.since.empty() ? RunDrillReport(session, given) : RunYear(session, given);
    };
    CLI::App* const report =
        Add(app_, "report", "Show an operation's details, or with --since a period's report for auditors", run);
    CLI::Option* const id = report->add_option("id", given_.id, "The operation's ID (default: the newest)");
    AddClusterOption(report);
    CLI::Option* const since =
        report->add_option("--since", given_.since,
                           "First day: a date (2026-01-01), or how long ago (90d); not with an ID or --cluster");
    since->excludes(id)->excludes("--cluster");
    report->add_option("--until", given_.until, "Last day (default: today)")->needs(since);
    html_.push_back(report);
  }

  // These commands do what an everyday one does.
  static void MarkAsEarlierNames(CLI::App& family, std::initializer_list<const char*> names) {
    for (const char* const name : names) family.get_subcommand(name)->group(kEarlierNamesGroup);
  }

  void AddReadCommands() {
    AddSelector(Add(app_, "clusters", "List all clusters, one per line", RunClusters));
    AddAboutCluster(app_, "discover", "Show the existing Jetty units and Pacemaker resources", RunDiscover);
    AddAboutCluster(app_, "verify", "Verify on every node that the cluster is serving and matches its description",
                    RunVerify);
    CLI::App* const events =
        AddAboutCluster(app_, "events", "Print what happened in the fleet, and who did it", RunEvents,
                        "Leave out other clusters' events");
    events->add_flag("--follow", given_.events.follow, "Keep printing new events");
    events->add_option_function<std::string>(
        "--since", [this](const std::string& text) { SetEventsSince(text); },
        "Only events since this time: a UTC date or time ('2027-01-07 08:00'), or a duration before now (2h, 2d)");
    events
        ->add_option("--last", given_.events.last,
                     "Show only this many of the newest events (default for text on a terminal, without --since or "
                     "--after: 50); inexact with --follow")
        ->check(CLI::Range(1, 10'000));
    events->add_flag(
        "--details", given_.events.details,
        "Include the actions of operations, and their results; always on if the output is not a terminal");
    events->add_option("--after", given_.events.after, "Only events after this sequence number, as shown by --details");
    CLI::App& evidence =
        AddFamily(app_, "evidence", "Show thread dumps and other diagnostics of instances that stopped responding");
    AddAboutCluster(evidence, "list", "List the diagnostics saved on the nodes", RunEvidenceList, kOnlyCluster);
    CLI::App* const shown = Add(evidence, "show", "Print one set of diagnostics", RunEvidenceShow);
    shown->add_option("id", given_.id, "The id shown by 'evidence list'")->required();
    shown->add_option("--cluster", given_.cluster, "The cluster; optional if you administer all");
    CLI::App& access = AddFamily(app_, "access", "Show who may do what");
    CLI::App* const test = Add(access, "test", "Show what an operator may do on each cluster", RunAccessTest);
    test->add_option("name", given_.name, "The name in the user's certificate (default: your own)");
    Add(app_, "ui", "Print a sign-in link for the web interface", RunPage);
  }

  void SetEventsSince(const std::string& text) {
    const absl::Time now = absl::Now();
    const absl::StatusOr<absl::Time> since = ParseTimeArgument(text, TimeDirection::kPast, now, absl::UTCTimeZone());
    if (!since.ok()) throw CLI::ValidationError("--since", std::string(since.status().message()));
    // A duration of zero sets no limit.
    if (*since != now) given_.events.since = std::max(*since, absl::UnixEpoch());
  }

  void AddValidate() {
    CLI::App* const validate =
        AddLocal(app_, "validate", "Check cluster.yaml, the access file and .conf files; needs no coordinator",
                 [this](Session& session, const Arguments&) { return RunValidate(session, validate_); });
    std::vector<std::string> kinds;
    for (const FileKind& kind : FileKinds()) kinds.push_back(kind.name);
    CLI::Option* const files = validate->add_option("files", validate_.files, "Files to check; - is standard input");
    CLI::Option* const kind =
        validate->add_option("--kind", validate_.kind, "Kind of file (default: detected from its name or content)")
            ->check(CLI::IsMember(kinds));
    validate->add_flag("--print-schema", validate_.print_schema, "Print cluster.yaml's JSON Schema, for editors")
        ->excludes(files)
        ->excludes(kind);
  }

  void AddCheck() {
    CLI::App* const check =
        AddAboutCluster(app_, "check", "Check a cluster's nodes for problems that would break a failover", RunCheck);
    CheckArguments& given = given_.check;
    check->add_flag("--all", given.all, "Also list what passed");
    check->add_option("--only", given.only, "Only this area (such as ports) or this check (such as ports.bound)");
    check->add_flag("--diff", given.diff, "Show how configuration files differ between nodes, with secrets masked");
    check->add_flag("--rehash", given.rehash, "Read every file again instead of trusting its size and timestamps");
    CLI::Option* const watch = check->add_flag("--watch", given.watch, "Repeat the checks and print only changes");
    const auto set_interval = [this](absl::Duration interval) { given_.check.interval = interval; };
    AddDurationOption(*check, "--interval", "Time between checks with --watch (default 10s)", set_interval)
        ->needs(watch);
    CLI::Option* const list = check->add_flag("--list", given.list, "List every check");
    CLI::Option* const explain = check->add_option("--explain", given.explain, "Explain one check");
    list->excludes(explain)->excludes(watch);
    explain->excludes(watch);
    junit_.push_back(check);
  }

  // In a file, or as the coordinator has stored it.
  void AddDescription(CLI::App* command) {
    CLI::Option_group* const which = command->add_option_group("description");
    which->add_option("-f,--file", given_.file, "The description file (YAML); - is standard input");
    which->add_flag("--stored", given_.stored, "Use the last applied description, not a file");
    which->require_option(1);
    AddClusterArgument(*command, &given_.cluster, "The cluster; optional with a file, or if there is only one");
  }

  void AddChangeCommands() {
    CLI::App* const plan =
        Add(app_, "plan", "Show the pcs commands that apply would run, and what Pacemaker would do", RunPlan);
    AddDescription(plan);
    plan->add_flag("--exit-code", given_.tells_changes, "Exit with 5 if the plan shows cluster or description changes");
    CLI::App* const describe =
        AddAboutCluster(app_, "describe", "Generate a description from a cluster's current configuration", RunDescribe);
    CLI::Option* const files =
        describe->add_flag("--configuration", given_.with_configuration,
                           "Export a node's Jetty configuration files instead, including passwords");
    CLI::Option* const out = describe->add_option(
        "--out", given_.out, "With --configuration: the directory to create for the exported files");
    out->needs(files);
    files->needs(out);
    describe->add_option("--node", given_.node, "With --configuration: the node to export from (default: any)")
        ->needs(files);
    describe
        ->add_option("--resource", given_.resource,
                     "With --configuration: the resource, if the description has several")
        ->needs(files);
    CLI::Option* const stored = describe->add_flag(
        "--stored", given_.stored, "Print the stored description, not the cluster's current state");
    stored->excludes(files);
    describe
        ->add_option("--url", given_.url,
                     "A URL that your clients use (default: the stored one, or for a single application from the "
                     "load balancer's configuration)")
        ->excludes(stored)
        ->excludes(files);
    CLI::App* const apply = Add(app_, "apply", "Make a cluster match its description", RunApply);
    AddDescription(apply);
    apply->add_flag("--allow-disruption", given_.allow_disruption,
                    "Also run steps that stop instances on a single node, which load balancers drain first");
    AddDurationOption(*apply, "--wait",
                      "How long to retry while refused, as during another operation or until "
                      "a new node has joined (default: do not wait)",
                      [this](absl::Duration time) { given_.wait = time; });
    AddWhy(apply, false);
  }

  void AddUndo() {
    CLI::App* const abort =
        Add(app_, "abort",
            "Stop an operation and put its healthy nodes back in service; to stop a deployment, prefer 'rollback'",
            RunAbort);
    abort->add_option("id", given_.id,
                      "The operation's id, as shown by status (default: the running drill or rollout)");
    AddClusterOption(abort);
    AddWhy(abort, true);
    CLI::App* const restore = AddAboutCluster(
        app_, "restore", "Undo jettyfleet's bans, standbys, drains and faults, except quarantines and 'node out'",
        RunRestore);
    AddWhy(restore, false);
    CLI::App* const takeover = AddAboutCluster(
        app_, "takeover",
        "Take over a cluster whose coordinator is permanently lost: run 'restore' and remove the cluster lock",
        RunRestoreAndUnlock);
    AddWhy(takeover, true);
  }

  void AddNode() {
    CLI::App& node =
        AddFamily(app_, "node", "Take a node or a redundant load balancer out of service, or put it back in service");
    CLI::App* const out = AddAboutNode(
        node, "out", "Drain a node and stop its cluster services so that you can power it off; undo with 'node back'",
        RunNodeOut);
    AddDurationOption(
        *out, "--for",
        "Expected duration of the work, such as 4h; a cluster node's notify.conf silences last this long",
        [this](absl::Duration time) { given_.out_for = time; }, BareNumber::kRefused, absl::Hours(31 * 24))
        ->required();
    AddWait(out);
    AddAboutNode(node, "back",
                 "Put a node back in service after 'node out' or a quarantine, and wait until it serves",
                 RunNodeBack,
                 /*needs_why=*/false)
        ->add_flag("--skip-smoke-test,--force", given_.skip_smoke_test,
                   "Return the node without a smoke test, even if it has failed; that needs the right to deploy");
    node.get_subcommand("back")->get_option("--why")->description(
        "The reason, for the journal; ignored for load balancers");
  }

  void AddDrill() {
    CLI::App& drill = AddFamily(app_, "drill", "Failover drills: take nodes out one by one and bring them back");
    AddDrillStart(AddAboutCluster(drill, "start", "Start a drill and follow it", RunDrillStart));
    AddLocal(drill, "scenarios", "List the drill scenarios; needs no coordinator", RunDrillScenarios);
    AddAboutCluster(drill, "list", "List the newest 200 drills and rollouts", RunDrillList, kOnlyCluster);
    AddShowOptions(AddAboutDrill(drill, "show", "Show a drill's progress", RunDrillShow));
    AddAboutDrill(drill, "watch", "Follow a drill to its end", RunDrillWatch);
    AddWhy(AddAboutDrill(drill, "abort", "Stop a drill and put its healthy nodes back in service", RunDrillAbort),
           true);
    html_.push_back(AddAboutDrill(drill, "report", "Show how long each step took on one cluster, and what clients got",
                                  RunDrillReport));
    CLI::App* const compare = Add(drill, "compare", "Compare a drill with an earlier one", RunDrillCompare);
    compare->add_option("before", given_.earlier_id,
                        "The earlier drill's id (default: the previous one of the same kind)");
    compare->add_option("id", given_.id, "The later drill's id (default: the newest)");
    AddClusterOption(compare);
    MarkAsEarlierNames(drill, {"watch", "abort", "report"});
  }

  void AddDrillStart(CLI::App* start) {
    CLI::Option* const selector = AddSelector(start)->excludes("cluster");
    AddDrillOptions(*start, &given_);
    for (const char* const of_many : {"--at-once", "--max-failed"}) start->get_option(of_many)->needs(selector);
    AddWhy(start, false);
    AddDetach(start);
    AddWait(start);
    start->add_flag("--dry-run", given_.dry_run,
                    "Only show the node order, gate results and Pacemaker's predicted actions; with -l, just the "
                    "clusters");
  }

  void AddSchedule() {
    CLI::App& schedule = AddFamily(app_, "schedule", "Show and control scheduled drills");
    const auto add = [&](const char* name, const char* what, Command run, const char* which) {
      CLI::App* const command = AddAboutCluster(schedule, name, what, run, which);
      command->add_option("--schedule", given_.schedule, "The schedule's name (default: all schedules)");
      return command;
    };
    AddAboutCluster(schedule, "list", "Show each schedule's next windows, and what is known to block them",
                    RunScheduleList, kOnlyCluster);
    add("history", "Show the results of recent scheduled drills, and why any were missed", RunScheduleHistory,
        kOnlyCluster);
    CLI::App* const pause = add("pause", "Pause scheduled drills", RunSchedulePause,
                                "Only this cluster (default: all; --schedule needs it if there are several)");
    pause->add_option("--until", given_.until,
                      "End of the pause: a date, a time ('2027-01-07 08:00') or a duration (36h) (default: until "
                      "schedule resume)");
    pause->add_option("--why", given_.why, "The reason, shown with the pause")->required();
    CLI::App* const resume = add("resume", "Resume schedules that are paused, or suspended after a failed drill",
                                 RunScheduleResume, "The cluster; omit it only to end a fleet-wide pause");
    AddWhy(resume, false);
    CLI::App* const now =
        AddAboutCluster(schedule, "run-now", "Start a schedule's drills now, outside its window", RunScheduleNow);
    now->add_option("--schedule", given_.schedule, "The schedule's name; optional if there is only one");
    AddWhy(now, false);
  }

  void AddRoute() {
    CLI::App& route = AddFamily(app_, "route", "Show and change which nodes get traffic from the load balancers");
    AddAboutCluster(route, "show", "Show each node's state in the load balancers and in the cluster",
                    RunRouteShow);

    CLI::App& render = AddFamily(route, "render", "Print configuration for a load balancer; needs no coordinator");
    for (CLI::App* const kind :
         {AddLocal(render, "haproxy", "Print the HAProxy backends for a description", RunRenderHaproxy),
          AddLocal(render, "nginx", "Print the nginx upstreams for a description", RunRenderNginx),
          AddLocal(render, "apache", "Print the Apache balancers for a description", RunRenderApache)}) {
      kind->add_option("-f,--file", given_.file, "The description file (YAML); - is standard input")->required();
      kind->add_option("--host", given_.host, "The load balancer's host; optional if all are configured alike");
      kind->add_option("--out", given_.out,
                       "Write complete files below this directory: that of nginx.conf, Apache's ServerRoot, or / for "
                       "HAProxy");
    }

    CLI::App* const apply =
        AddAboutCluster(route, "apply", "Make the load balancers' servers match the description", RunRouteApply);
    AddWhy(apply, true);
    apply->add_flag("--take-over", given_.route.take_over,
                    "Also re-enable servers that were drained outside jettyfleet");

    CLI::App* const drain = AddAboutNode(
        route, "drain", "Take a node out of service on every load balancer, for a limited time", RunRouteDrain);
    v1::RouteDrainRequest* const times = &given_.route.drain;
    AddDurationOption(*drain, "--lease",
                      "Maximum time the node stays out of service, even if jettyfleet is down (default 30m)",
                      [times](absl::Duration lease) { *times->mutable_lease() = ToProto(lease); });
    AddDurationOption(*drain, "--deadline",
                      "Maximum time to drain, plus a check port's notices_within; open connections then get up to 30s "
                      "more (default 30s, longer with --min and --idle; at most half the lease)",
                      [times](absl::Duration deadline) { *times->mutable_deadline() = ToProto(deadline); });
    AddDurationOption(*drain, "--min", "Minimum time to drain, even if no connection is open",
                      [times](absl::Duration least) { *times->mutable_min() = ToProto(least); });
    AddDurationOption(*drain, "--idle",
                      "Drain until the server has received no request for this long; needs HAProxy, Apache or a driver "
                      "with request counts",
                      [times](absl::Duration idle) { *times->mutable_idle() = ToProto(idle); });

    AddAboutNode(route, "restore", "Put a drained node back in service on every load balancer, if it is healthy",
                 RunRouteRestore);
    AddRouteShift(
        Add(route, "shift",
            "Put drained nodes back in service with a growing share of traffic (only with HAProxy and one application)",
            RunRouteShift));
  }

  void AddRouteShift(CLI::App* shift) {
    shift
        ->add_option("nodes", given_.nodes,
                     "The nodes to put back in service after 'route drain'")
        ->required();
    AddClusterOption(shift);
    shift
        ->add_option("--steps", given_.route.steps,
                     "Percent of the node's configured weight at each step; ascending, ending with 100 "
                     "(default 5,25,50,100)")
        ->delimiter(',')
        ->allow_extra_args(false);
    AddDurationOption(*shift, "--hold", "How long to monitor each step (default 10s)",
                      [this](absl::Duration hold) { given_.route.hold = hold; });
    shift
        ->add_option("--budget-failures", given_.route.budget_failures,
                     "Total failed test requests allowed, outside the session test")
        ->capture_default_str();
    AddWhy(shift, true);
  }

  void AddArchive() {
    CLI::App& archive =
        AddFamily(app_, "archive", "Store, list and remove the archives and configurations that rollouts deploy");
    CLI::App* const push =
        Add(archive, "push", "Upload an archive or a configuration directory to the coordinator",
            RunArchivePush);
    push->add_option("file", given_.file, "The archive, such as app.war or app.tgz, or the configuration directory")
        ->required();
    AddArchiveOptions(*push, &given_);
    push->add_option("--name", given_.name, "The archive's name, such as app")->required();
    push->add_option("--version", given_.version, "The version, such as 1.4.2; a stored version cannot be changed")
        ->required();
    push->add_option("--why", given_.why, "The reason, shown by archive list");
    push->add_flag("--reuse-version", given_.reuse_version,
                   "Allow a version that had other content before it was removed, such as a snapshot");
    CLI::App* const list = Add(archive, "list", "List the stored archives and their versions", RunArchiveList);
    list->add_option("name", given_.name, "Only archives of this name");
    CLI::App* const remove =
        Add(archive, "remove", "Remove one version of an archive, unless an operation needs it", RunArchiveRemove);
    remove->add_option("name", given_.name, "The archive's name")->required();
    remove->add_option("version", given_.version, "The version to remove")->required();
    remove->add_option("--why", given_.why, "The reason, for the journal");
  }

  void AddRollout() {
    CLI::App& rollout =
        AddFamily(app_, "rollout", "Deploy or patch many clusters in waves, or deploy several archives together");
    AddRolloutStart(AddAboutCluster(
        rollout, "plan", "Only show the order in which nodes (in waves: clusters) would be updated", RunRolloutPlan));
    CLI::App* const start = AddAboutCluster(rollout, "start", "Start a rollout and follow it", RunRolloutStart);
    AddRolloutStart(start);
    AddWhy(start, false);
    AddDetach(start);
    AddWait(start);
    start->add_flag("--dry-run", given_.dry_run,
                    "Only show the order in which nodes (in waves: clusters) would be updated");
    AddAboutCluster(rollout, "list", "List the newest 200 rollouts", RunRolloutList, kOnlyCluster);
    AddAboutCluster(rollout, "history", "Show who deployed which version, when and why", RunRolloutHistory,
                    kOnlyCluster);
    AddShowOptions(AddAboutRollout(rollout, "show", "Show a rollout's progress", RunDrillShow));
    html_.push_back(AddAboutRollout(
        rollout, "report", "Show how long each step took on one cluster, and what clients got", RunDrillReport));
    AddAboutRollout(rollout, "watch", "Follow a rollout to its end", RunDrillWatch);
    AddWhy(AddAboutRollout(rollout, "abort", "Stop a rollout; nodes that have the new release keep it", RunAbort,
                           DefaultRollout::kToStop),
           true);
    AddWhy(AddAboutRollout(rollout, "pause", "Pause a rollout before it starts on the next node", RunRolloutPause,
                           DefaultRollout::kToStop),
           false);
    AddWhy(AddAboutRollout(rollout, "resume", "Resume a paused rollout", RunRolloutResume, DefaultRollout::kToResume),
           false);
    for (const char* const name : {"pause", "resume"}) {
      rollout.get_subcommand(name)->get_option("--why")->description(
          "The reason, for the journal of each cluster in progress");
    }
    CLI::App* const back = AddAboutRollout(
        rollout, "rollback",
        "Roll back to the release that the cluster had before a rollout, even if no node is serving",
        RunRolloutRollback, DefaultRollout::kDeploymentInEffect);
    back->add_flag("--force", given_.force,
                   "Roll back even a version that was pushed with --cannot-go-back or has since been replaced");
    back->add_flag(
        "--skip-smoke-test", given_.skip_smoke_test,
        "Return the nodes to service without a smoke test, if the previous release cannot pass it; not for waves");
    AddWhy(back, false);
    AddDetach(back);
    MarkAsEarlierNames(rollout, {"plan", "history", "report", "watch", "abort"});
  }

  void AddRolloutStart(CLI::App* command) {
    AddSelector(command)->excludes("cluster");
    AddRolloutOptions(*command, &given_);
    for (const char* const of_many : {"--at-once", "--max-failed", "--waves", "--wave-bake", "--take-back"}) {
      command->get_option(of_many)->excludes("cluster");
    }
  }

  void AddBackup() {
    CLI::App* const backup = Add(app_, "backup", "Back up a running coordinator", RunBackup);
    backup
        ->add_option("file", given_.file, "The file for the journal, which must not exist yet; with --all, a directory")
        ->required();
    backup->add_flag("--all", given_.is_full_backup,
                     "Save the archives, settings and certificates too; run this as root on the coordinator's host. "
                     "The directory keeps up to 30 backups");
    CLI::App* const restore =
        AddLocal(app_, "restore-backup",
                 "Restore the coordinator from a backup; stop the coordinator first, and run this on its host",
                 [this](Session&, const Arguments&) {
                   return RunRestoreBackup(console_, CoordinatorProgram(), given_.file, given_.state);
                 });
    restore->add_option("file", given_.file, "A file or directory written by jettyfleet backup")->required();
    restore->add_option("--state", given_.state, "The coordinator's state directory (default: from its settings)");
  }

  void AddNotify() {
    CLI::App& notify = AddFamily(app_, "notify", "Test the notifications about drills and failures");
    Add(notify, "test", "Send a test notification to every recipient, and show which failed", RunNotifyTest);
  }

  CLI::App app_{"jettyfleet runs rolling deployments, OS patching and failover drills for Jetty on Pacemaker clusters.",
                "jettyfleet"};
  Settings& settings_;
  const Console& console_;
  Command run_;
  Arguments given_;
  ValidateArguments validate_;
  DeployArguments deploy_;
  SetupArguments setup_;
  std::vector<std::string> words_;      // to be completed
  std::vector<const CLI::App*> junit_;  // the commands that can print it
  std::vector<const CLI::App*> html_;   // likewise
};

}  // namespace

int RunClient(const std::vector<std::string>& arguments, const Environment& environment, const Console& console) {
  const absl::StatusOr<Settings> defaults =
      DefaultSettings(environment.home, environment.coordinator, environment.credentials);
  Settings settings = defaults.value_or(Settings());
  CommandLine line(&settings, console);
  const int parsed = line.Parse(arguments);
  if (parsed != kExitYes) return parsed < 0 ? kExitYes : parsed;
  if (!defaults.ok() && line.NeedsSettings()) return FailUsage(console, defaults.status().message());
  return line.Run();
}

}  // namespace jettyfleet
