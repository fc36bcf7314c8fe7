// Tests how codes relate to the causes of a stop, and how they travel with a refusal.
#include "common/result_codes.h"

#include <gmock/gmock.h>

namespace jettyfleet {
namespace {

TEST(ResultCodesTest, EveryCodeOfAStopHasACause) {
  for (int code = v1::RESULT_CODE_GATE_CLOSED; code < v1::RESULT_CODE_REQUEST_REFUSED; ++code) {
    if (!v1::ResultCode_IsValid(code)) continue;
    EXPECT_NE(CauseOf(static_cast<v1::ResultCode>(code)), v1::StopRequested::CAUSE_UNSPECIFIED) << code;
  }
}

TEST(ResultCodesTest, EveryCauseHasAGeneralCode) {
  for (int value = 1; value <= v1::StopRequested::Cause_MAX; ++value) {
    if (!v1::StopRequested::Cause_IsValid(value)) continue;
    const auto cause = static_cast<v1::StopRequested::Cause>(value);
    EXPECT_EQ(CauseOf(GeneralCodeOf(cause)), cause);
  }
}

TEST(ResultCodesTest, ARefusalKeepsItsCodeAndOthersGetTheGeneralOne) {
  EXPECT_EQ(ParseRefusalCode(RefusalCodeName(RefusalError(v1::RESULT_CODE_CANNOT_GO_BACK, "no"))),
            v1::RESULT_CODE_CANNOT_GO_BACK);
  EXPECT_EQ(ParseRefusalCode(RefusalCodeName(absl::FailedPreconditionError("no"))), v1::RESULT_CODE_REQUEST_REFUSED);
  EXPECT_EQ(ParseRefusalCode("RESULT_CODE_OF_A_LATER_VERSION"), v1::RESULT_CODE_REQUEST_REFUSED);
}

}  // namespace
}  // namespace jettyfleet
