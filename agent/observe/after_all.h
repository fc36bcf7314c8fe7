// Calls that wait for readings to end.
#ifndef JETTYFLEET_AGENT_OBSERVE_AFTER_ALL_H_
#define JETTYFLEET_AGENT_OBSERVE_AFTER_ALL_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace jettyfleet {

// Held by a shared_ptr; one thread. Calls `done` once, when Ready and every Part have been called. A part that is
// dropped without being called means that it is never called: who asked is gone as well.
class AfterAll : public std::enable_shared_from_this<AfterAll> {
 public:
  explicit AfterAll(std::function<void()> done) : done_(std::move(done)) {}

  // To be called once.
  std::function<void()> Part() {
    ++awaited_;
    return [self = shared_from_this()] { self->Ready(); };
  }
  // No more parts will be made.
  void Ready() {
    if (--awaited_ == 0) done_();
  }

 private:
  const std::function<void()> done_;
  int awaited_ = 1;
};

// Readings of one kind, one at a time. A request that comes while one is under way waits for the next, which begins
// after it was asked for. Owned by an observer; one thread.
class Readings {
 public:
  // `begin` starts a reading, which calls End later.
  explicit Readings(std::function<void()> begin) : begin_(std::move(begin)) {}

  // An empty `done` waits for nothing.
  void Request(std::function<void()> done) {
    waiting_.push_back(std::move(done));
    Begin();
  }
  // Nothing happens while one is under way.
  void Begin() {
    if (std::exchange(under_way_, true)) return;
    served_.swap(waiting_);
    begin_();
  }
  void End() {
    under_way_ = false;
    for (const std::function<void()>& done : std::exchange(served_, {})) {
      if (done != nullptr) done();
    }
    if (!waiting_.empty()) Begin();
  }
  bool is_requested() const { return !served_.empty(); }

 private:
  const std::function<void()> begin_;
  bool under_way_ = false;
  std::vector<std::function<void()>> waiting_;
  std::vector<std::function<void()>> served_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_AFTER_ALL_H_
