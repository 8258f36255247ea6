// The events of GET /events. A bounded buffer keeps the latest ones, and each listener reads from it at its
// own pace. A listener that falls behind by more than the buffer gets an error.
#pragma once
#include <deque>
#include <map>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "io/event.h"
#include "io/loop.h"

namespace panal {

struct EngineEvent {
  uint64_t number = 0;
  std::string type, action, id, scope = "local";
  std::map<std::string, std::string> attributes;
  WallTime time;
  std::string stack = {};  // of a swarm object, whose labels are not among the attributes
};

class Events {
 public:
  // The limit is per scope, so that frequent container events do not evict swarm events.
  static constexpr size_t kMaxBuffered = 1024;
  explicit Events(Loop& loop) : loop_(loop) {}

  void publish(std::string type, std::string action, std::string id,
               std::map<std::string, std::string> attributes);
  // Keeps the event's time if it is set.
  void publish(EngineEvent event);
  // Notified after each published event.
  Event& changed() { return changed_; }
  int listeners() const { return listeners_; }

  enum class StartAt { kNow, kOldestBuffered };
  // The position of one listener, which is counted for as long as this object exists.
  class Reader {
   public:
    Reader(Events& events, StartAt start_at);
    ~Reader() { --events_.listeners_; }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    // Returns the next event, or null if there is none yet. Fails if unread events were dropped.
    Result<const EngineEvent*> next();

   private:
    Events& events_;
    uint64_t next_ = 1;
    std::map<std::string, uint64_t> dropped_before_start_;  // by scope
  };

 private:
  struct Buffer {
    std::deque<EngineEvent> events;
    uint64_t last_dropped = 0;  // the number of the last evicted event
  };
  Loop& loop_;
  std::map<std::string, Buffer> buffers_;  // by scope
  uint64_t next_ = 1;
  int listeners_ = 0;
  Event changed_;
};

}  // namespace panal
