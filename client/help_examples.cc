// Has the examples in the help of the commands.
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/options.h"

namespace jettyfleet {
namespace {

constexpr char kIntroduction[] = R"(

  jettyfleet deploy app.war      deploys a release, node by node
  jettyfleet rollback            goes back to the previous release
  jettyfleet patch               updates and reboots the nodes, one by one
  jettyfleet releases            shows what runs where
  jettyfleet status              shows how the nodes are
  jettyfleet help COMMAND        explains a command, with an example
)";

// Each example begins with the name of its command.
constexpr const char* kExamples[] = {
    "deploy target/app-1.4.2.war",
    "rollback --to 1.4.1",
    "patch --node node-02 --why 'January updates'",
    "restart blue",
    "releases --history",
    "watch",
    "status blue",
    "setup blue --nodes node-01,node-02,node-03 --lb lb-01",
    "clusters -l env=prod",
    "discover blue",
    "verify blue",
    "events blue --since 2h",
    "evidence list blue",
    "evidence show ID",
    "report -o html",
    "access test alice",
    "ui",
    "check blue --all",
    "plan -f cluster.yaml",
    "describe blue --url https://shop.example/",
    "apply -f cluster.yaml",
    "validate cluster.yaml",
    "abort ID --why 'too many users today'",
    "restore blue",
    "takeover blue --why 'the old coordinator is gone'",
    "route show blue",
    "route render haproxy -f cluster.yaml",
    "route render nginx -f cluster.yaml --out /etc/nginx",
    "route render apache -f cluster.yaml --out /etc/apache2",
    "route apply blue --why 'new node'",
    "route drain node-02 --why 'heap dump'",
    "route restore node-02 --why 'heap dump done'",
    "route shift node-02 --steps 10,50,100 --why 'cold caches'",
    "node out node-02 --for 4h --why 'new disk'",
    "node back node-02",
    "archive push app.war --name app --version 1.4.2",
    "archive list app",
    "archive remove app 1.3.0",
    "rollout plan --archive app:1.4.2",
    "rollout start -l env=prod --archive app:1.4.2 --waves 1,25%,100%",
    "rollout list blue",
    "rollout history blue",
    "rollout show --cluster blue",
    "rollout report --cluster blue",
    "rollout watch --cluster blue",
    "rollout abort --cluster blue --why 'wrong release'",
    "rollout pause --cluster blue",
    "rollout resume --cluster blue",
    "rollout rollback ID",
    "drill start --scenario evict",
    "drill scenarios",
    "drill list blue",
    "drill show --seconds",
    "drill watch",
    "drill abort --why 'too many users today'",
    "drill report -o html",
    "drill compare",
    "schedule list",
    "schedule history blue",
    "schedule pause --until 2027-01-07 --why stocktaking",
    "schedule resume",
    "schedule run-now blue",
    "backup --all /var/backups/jettyfleet",
    "restore-backup /var/backups/jettyfleet",
    "notify test",
    "pki init --fleet example",
    "pki issue --role operator --name ci --bundle ci.secret",
    "pki show cert.pem",
    "pki deny --name alice",
    "pki allow --name alice",
    "pki hosts --cluster blue --nodes node-04 --out hosts",
    "pki list",
    "pki renew --out renewed",
    "version -o json",
};

CLI::App* CommandOfExample(CLI::App* command, const std::string& example) {
  for (const absl::string_view word : absl::StrSplit(example, ' ')) {
    const auto below = command->get_subcommands([word](CLI::App* one) { return one->get_name() == word; });
    if (below.empty()) break;
    command = below.front();
  }
  return command;
}

}  // namespace

void AddExamples(CLI::App& app) {
  app.description(app.get_description() + kIntroduction);
  for (const char* const name : {"deploy", "patch", "restart"}) {
    CLI::App* const command = app.get_subcommand(name);
    command->footer(
        absl::StrCat("The time limits and budgets of 'rollout start' work too, such as --drain-deadline.\n\n",
                     command->get_footer()));
  }
  for (const char* const example : kExamples) {
    CLI::App* const command = CommandOfExample(&app, example);
    command->footer(absl::StrCat("Example: jettyfleet ", example, "\n\n", command->get_footer()));
  }
}

}  // namespace jettyfleet
