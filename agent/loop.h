// The agent's event loop: sd-event with a way in for other threads.
#ifndef JETTYFLEET_AGENT_LOOP_H_
#define JETTYFLEET_AGENT_LOOP_H_

#include <systemd/sd-event.h>

#include <functional>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/mutex.h"

namespace jettyfleet {

// Something that sd-event watches for its owner, and no longer than that lives. It stands behind its descriptor among
// the owner's members, so that it ends first. Neither it nor its owner moves. Loop thread only.
class EventSource {
 public:
  EventSource() = default;
  ~EventSource() { Stop(); }
  EventSource(const EventSource&) = delete;
  EventSource& operator=(const EventSource&) = delete;

  // For sd_event_add_io and its like to fill, while get() is null.
  sd_event_source** place() { return &source_; }
  sd_event_source* get() const { return source_; }
  void Stop() { source_ = sd_event_source_disable_unref(source_); }

 private:
  sd_event_source* source_ = nullptr;
};

// A pending call on a Loop; destroying it cancels the call. Loop thread only.
class Timer {
 public:
  Timer(sd_event* event, absl::Duration delay, absl::Duration accuracy, std::function<void()> call);

 private:
  static int OnTime(sd_event_source* source, uint64_t usec, void* timer);
  EventSource source_;
  std::function<void()> call_;
};

// Owned by main, outlives everything that uses it. Run, After and event() belong to the thread that created it; Post
// may be called from any thread.
class Loop {
 public:
  static absl::StatusOr<std::unique_ptr<Loop>> Create();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Runs until Exit. Returns the code given to it.
  int Run();
  void Exit(int code);

  // Runs `call` on the loop's thread, in order of posting.
  void Post(std::function<void()> call);

  // Calls once after `delay`, at most `accuracy` late (a coarse one lets the kernel batch wake-ups).
  [[nodiscard]] std::unique_ptr<Timer> After(absl::Duration delay, std::function<void()> call,
                                             absl::Duration accuracy = absl::Milliseconds(1));

  // For attaching sd-bus and descriptors. Borrowed.
  sd_event* event() const { return event_; }

 private:
  Loop(sd_event* event, int wake_fd);
  static int OnWake(sd_event_source* source, int fd, uint32_t events, void* loop);

  sd_event* const event_;
  const int wake_fd_;
  sd_event_source* wake_source_ = nullptr;
  Mutex mutex_;
  std::vector<std::function<void()>> posted_ ABSL_GUARDED_BY(mutex_);
};

// Calls `call` each `interval`, late by a twentieth of it at most, for as long as it lives. Loop thread only.
class RepeatedCall {
 public:
  RepeatedCall(Loop& loop, absl::Duration interval, std::function<void()> call);

 private:
  void Schedule();

  Loop& loop_;
  const absl::Duration interval_;
  const std::function<void()> call_;
  std::unique_ptr<Timer> next_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_LOOP_H_
