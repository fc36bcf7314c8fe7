// Notices on loops that run, towards a receiver that the test stands in for.
#include "coordinator/server/notice/notice_desk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/files/temporary_directory.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class NoticeDeskTest : public testing::Test {
 protected:
  ~NoticeDeskTest() override {
    for (CoreLoop* const loop : {&core_, &aside_}) loop->Stop();
    for (std::thread& thread : threads_) thread.join();
  }

  std::unique_ptr<NoticeDesk> Open() {
    auto desk = std::make_unique<NoticeDesk>(
        Desk{core_, registry_, clock_}, aside_, notes_, "lab", "uuid-1",
        NoticeDesk::Hands{.send = [this](const v1::Notice& notice) -> absl::StatusOr<v1::NoticeAnswer> {
                            sent_.push_back(notice);
                            if (away_) return absl::UnavailableError("away");
                            return v1::NoticeAnswer();
                          },
                          .holder = [](const std::string&) { return std::string(); }});
    EXPECT_TRUE(desk->Open().ok());
    return desk;
  }

  // Both loops have done what was posted, also what followed from it.
  void Settle() {
    for (int i = 0; i < 12; ++i) {
      std::promise<void> done;
      (i % 2 == 0 ? core_ : aside_).Post([&done] { done.set_value(); });
      done.get_future().wait();
    }
  }

  void TellOne(NoticeDesk& desk, const std::string& text) {
    core_.Post([&desk, text] {
      v1::Notice notice;
      notice.set_text(text);
      desk.Tell(notice);
    });
    Settle();
  }

  FakeClock clock_;
  CoreLoop core_{clock_};
  CoreLoop aside_{clock_};
  Registry registry_{"uuid-1", 7, "elsewhere"};
  MemoryNoteStore notes_;
  std::vector<v1::Notice> sent_;  // the thread beside the core's
  std::atomic<bool> away_ = false;
  std::vector<std::thread> threads_;
};

TEST_F(NoticeDeskTest, KeptWhileTheReceiverIsAwayAndSentByTheNextCoordinator) {
  for (CoreLoop* const loop : {&core_, &aside_}) threads_.emplace_back([loop] { loop->Run(); });
  const std::unique_ptr<NoticeDesk> first = Open();
  TellOne(*first, "one");
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_[0].id(), "uuid-1/1");
  EXPECT_EQ(sent_[0].fleet(), "lab");
  away_ = true;
  TellOne(*first, "two");
  TellOne(*first, "three");
  EXPECT_EQ(sent_.size(), 3u) << "each is tried, and not again at once";
  away_ = false;
  const std::unique_ptr<NoticeDesk> next = Open();
  TellOne(*next, "four");
  ASSERT_EQ(sent_.size(), 6u);
  EXPECT_EQ(sent_[3].id(), "uuid-1/2") << "by the same name, for whoever has had it";
  EXPECT_EQ(sent_[5].id(), "uuid-1/4");
  const std::unique_ptr<NoticeDesk> last = Open();
  TellOne(*last, "five");
  EXPECT_EQ(sent_.size(), 7u);
  EXPECT_EQ(sent_[6].id(), "uuid-1/5");
}

TEST_F(NoticeDeskTest, AClockThatIsAYearAheadLosesNoNotice) {
  for (CoreLoop* const loop : {&core_, &aside_}) threads_.emplace_back([loop] { loop->Run(); });
  away_ = true;
  const std::unique_ptr<NoticeDesk> first = Open();
  TellOne(*first, "one");
  core_.Post([this] { clock_.Advance(absl::Hours(24) * 365); });
  const std::unique_ptr<NoticeDesk> next = Open();
  TellOne(*next, "two");
  EXPECT_EQ(sent_.size(), 3u);
  EXPECT_EQ(notes_.All("notice/")->size(), 2u) << "one is not given up at its first try";
}

TEST(SendNotice, NobodyListens) {
  const TemporaryDirectory directory;
  const std::atomic<bool> stop = false;
  const auto answer = SendNotice(directory / "socket", v1::Notice(), absl::Seconds(5), stop);
  EXPECT_TRUE(absl::IsUnavailable(answer.status()));
  EXPECT_THAT(answer.status().message(), HasSubstr("systemctl status jettyfleet-notify.socket"));
  EXPECT_FALSE(SendNotice(std::string(200, 'x'), v1::Notice(), absl::Seconds(5), stop).ok());
}

}  // namespace
}  // namespace jettyfleet
