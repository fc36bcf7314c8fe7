#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "coordinator/check/judge.h"
#include "scripts/reference/checks_page.h"

namespace jettyfleet {
namespace {

TEST(ChecksDocument, IsAsTheChecksAre) {
  std::stringstream written;
  written << std::ifstream("docs/reference/checks.md").rdbuf();
  EXPECT_EQ(written.str(), ChecksPage(ListOfChecks())) << "run scripts/print-reference";
}

}  // namespace
}  // namespace jettyfleet
