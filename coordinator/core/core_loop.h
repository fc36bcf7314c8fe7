// The coordinator's one core thread: it owns all mutable state, and everything else posts to it.
#ifndef JETTYFLEET_COORDINATOR_CORE_CORE_LOOP_H_
#define JETTYFLEET_COORDINATOR_CORE_CORE_LOOP_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace jettyfleet {

// Owned by main and outlives its users. Post, PostAfter and Stop may be called from any thread; calls run on the thread
// that is in Run, in order of posting, timers in order of their time.
class CoreLoop {
 public:
  explicit CoreLoop(const Clock& clock) : clock_(clock) {}
  CoreLoop(const CoreLoop&) = delete;
  CoreLoop& operator=(const CoreLoop&) = delete;

  void Run();
  // Ends Run after the call that is running; calls still queued are dropped.
  void Stop();

  void Post(std::function<void()> call);
  // Measured on the monotonic clock.
  void PostAfter(absl::Duration delay, std::function<void()> call);

 private:
  const Clock& clock_;
  Mutex mutex_;
  std::condition_variable_any changed_;
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::function<void()>> posted_ ABSL_GUARDED_BY(mutex_);
  std::multimap<absl::Duration, std::function<void()>> timers_ ABSL_GUARDED_BY(mutex_);  // by monotonic time
};

// Calls one function on a loop, for a key such as a cluster's name. However often it is asked meanwhile, one call at
// most is on its way for each key. That loop's thread only.
class PostOnce {
 public:
  PostOnce(CoreLoop& loop, std::function<void(const std::string& key)> call) : loop_(loop), call_(std::move(call)) {}

  void Post(const std::string& key, absl::Duration delay = absl::ZeroDuration());

 private:
  CoreLoop& loop_;
  const std::function<void(const std::string& key)> call_;
  std::set<std::string> coming_;
};

// Threads beside the core's, one for each piece of work that blocks. Core thread only. Its destructor tells them to
// stop and waits for that.
class SideThreads {
 public:
  explicit SideThreads(CoreLoop& core) : core_(core) {}

  // Calls `work(stop)` on a new thread, and then `then` with its result on the core.
  template <typename Work, typename Then>
  void Run(Work work, Then then) {
    const auto own = threads_.emplace(threads_.end());
    own->thread = std::thread([this, own, work = std::move(work), then = std::move(then)]() mutable {
      core_.Post([this, own, result = work(own->stop), then = std::move(then)]() mutable {
        threads_.erase(own);
        then(std::move(result));
      });
    });
  }
  std::size_t size() const { return threads_.size(); }

 private:
  struct Thread {
    ~Thread() {
      stop = true;
      if (thread.joinable()) thread.join();
    }
    std::atomic<bool> stop = false;
    std::thread thread;
  };

  CoreLoop& core_;
  std::list<Thread> threads_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CORE_CORE_LOOP_H_
