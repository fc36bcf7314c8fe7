#include "agent/act/cib/cib_copy.h"

namespace jettyfleet {
namespace {

// This command writes `copy.now` to `copy.next` with the event in its status section, and runs no transition.
std::vector<std::string> Inject(const CibCopy& copy, const std::vector<std::string>& event) {
  std::vector<std::string> argv = {"crm_simulate",  "--output-as=xml", "--xml-file",
                                   copy.now.path(), "--save-input",    copy.next.path()};
  argv.insert(argv.end(), event.begin(), event.end());
  return argv;
}

}  // namespace

Task<CommandResult> SimulateAfter(Tools& tools, CibCopy& copy, std::vector<std::string> event) {
  // These are two calls because Pacemaker 3.0.0 leaves the transition out of its XML if the same call injects an event.
  if (!event.empty()) {
    CommandResult injected = co_await tools.Run(Inject(copy, event));
    if (!injected.Worked()) co_return injected;
    copy.now.Swap(copy.next);
  }
  co_return co_await tools.Run(Simulate(copy));
}

}  // namespace jettyfleet
