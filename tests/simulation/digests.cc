// Prints a digest of each seed's history, so that a change of the engine's behaviour names the seeds that it affects.
// Run `bazel run //tests/simulation:digests -- COUNT` before and after a change, and compare the two outputs.
// The id of a removal of leftovers has a random suffix, so the few seeds that have one differ between any two runs.
#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"
#include "tests/simulation/transcript.h"
#include "tests/simulation/trouble.h"

namespace jettyfleet {
namespace {

// The transcript omits most fields of a record, so the records are added in full.
uint32_t DigestOf(uint64_t seed) {
  SimWorld world(seed % 20 == 0 ? RolloutSetupOf(seed) : SetupOf(seed));
  PlanFaults(&world);
  world.Run();
  std::string bytes = Transcript(world.history(), SimWorld::Start());
  {
    google::protobuf::io::StringOutputStream stream(&bytes);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);
    for (const HistoryEvent& event : world.history().events()) event.record.SerializeToCodedStream(&coded);
  }
  uint32_t hash = 2166136261u;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 16777619u;
  return hash;
}

}  // namespace
}  // namespace jettyfleet

int main(int argc, char** argv) {
  std::size_t count = 0;
  if (argc != 2 || !absl::SimpleAtoi(argv[1], &count) || std::freopen("/dev/null", "w", stderr) == nullptr) {
    std::puts("usage: digests COUNT");
    return 2;
  }
  std::vector<uint32_t> digests(count);
  const auto compute_every_other = [&digests](std::size_t first) {
    for (std::size_t i = first; i < digests.size(); i += 2) digests[i] = jettyfleet::DigestOf(i + 1);
  };
  std::thread second(compute_every_other, 1);
  compute_every_other(0);
  second.join();
  for (std::size_t i = 0; i < count; ++i) std::printf("%zu %08x\n", i + 1, digests[i]);
  return 0;
}
