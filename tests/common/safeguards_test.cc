#include "common/safeguards.h"

#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

TEST(Safeguards, EachNamesAField) {
  const google::protobuf::DescriptorPool& pool = *v1::ApplyRequest::descriptor()->file()->pool();
  for (const Safeguard& safeguard : Safeguards()) {
    EXPECT_NE(pool.FindFieldByName(absl::StrCat("jettyfleet.v1.", safeguard.field)), nullptr) << safeguard.field;
  }
}

}  // namespace
}  // namespace jettyfleet
