// Reads the input as each kind of .conf file.
#include <cstdint>
#include <string>

#include "common/settings/notify_conf.h"
#include "common/settings/os_update_conf.h"
#include "common/settings/program_keys.h"
#include "common/settings/reader.h"
#include "tests/fuzz/demand.h"

namespace jettyfleet {
namespace {

void CheckErrors(const FileDiagnostics& diagnostics) {
  for (const std::string& error : diagnostics.errors) {
    Demand(error.starts_with("file:"), "an error names the file");
    Demand(error.size() < 1000 && error.find('\n') == error.npos, "an error is one short line");
  }
}

void ReadProgramSettings(const std::string& bytes, absl::Span<const ConfKey> keys) {
  FileDiagnostics diagnostics{"file"};
  for (const auto& [name, value] : ReadConf(bytes, keys, &diagnostics)) {
    const ConfKey* const key = FindConfKey(keys, name);
    Demand(key != nullptr, "only known keys are returned");
    Demand(key->empty != ConfKey::Empty::kRefused || !value.items.empty(), "a required value is never empty");
  }
  CheckErrors(diagnostics);
}

void ReadAsEachKind(const std::string& bytes) {
  for (const auto keys : {AgentConfKeys(), CoordinatorConfKeys(), ClientConfKeys()}) ReadProgramSettings(bytes, keys);
  FileDiagnostics notify{"file"};
  for (const Recipient& recipient : ReadNotifyConf(bytes.substr(0, kNotifyConfLimitBytes), &notify)) {
    Demand(!recipient.error.empty() || !recipient.program.empty(), "a valid recipient has a program");
  }
  CheckErrors(notify);
  FileDiagnostics os_update{"file"};
  CheckOsUpdateConf(bytes, &os_update);
  CheckErrors(os_update);
}

}  // namespace
}  // namespace jettyfleet

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jettyfleet::ReadAsEachKind({data, data + size});
  return 0;
}
