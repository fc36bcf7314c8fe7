// The operator's command line.
#include <pwd.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "client/cli.h"
#include "client/console.h"
#include "common/grpc_start.h"

namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Units and some cron jobs are started without the variable.
std::string Home() {
  const std::string home = Variable("HOME");
  const passwd* const user = home.empty() ? getpwuid(getuid()) : nullptr;
  return user == nullptr ? home : user->pw_dir;
}

}  // namespace

int main(int argc, char** argv) {
  jettyfleet::PrepareForGrpc();
  const std::string terminal = Variable("TERM");
  const bool on_terminal = isatty(STDOUT_FILENO) == 1 && !terminal.empty() && terminal != "dumb";
  const jettyfleet::Console console{std::cout, std::cerr, on_terminal, on_terminal && Variable("NO_COLOR").empty()};
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (const std::string problem = jettyfleet::NotUtf8(arguments); !problem.empty()) {
    console.err << "jettyfleet: " << problem << std::endl;
    return jettyfleet::kExitUsage;
  }
  return jettyfleet::RunClient(
      arguments, {Home(), Variable("JETTYFLEET_COORDINATOR"), Variable("JETTYFLEET_CREDENTIALS")}, console);
}
