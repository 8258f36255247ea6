// The engine's events (GET /events): a bounded memory of the latest and whoever listens now.
// A listener that falls more than the memory behind is told so and cut.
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
};

class Events {
 public:
  /// Of each scope: what containers do all the time does not push out what the swarm has told.
  static constexpr size_t kMaxBuffered = 1024;
  explicit Events(Loop& loop) : loop_(loop) {}

  void publish(std::string type, std::string action, std::string id,
               std::map<std::string, std::string> attributes);
  /// With its own time, if it has one.
  void publish(EngineEvent event);
  Event& changed() { return changed_; }
  int listeners() const { return listeners_; }

  enum class StartAt { kNow, kOldestBuffered };
  /// Where one listener is; stands while it listens.
  class Reader {
   public:
    Reader(Events& events, StartAt start_at);
    ~Reader() { --events_.listeners_; }
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    /// The next one, or null when there is none yet. Fails when some were forgotten that it had not read.
    Result<const EngineEvent*> next();

   private:
    Events& events_;
    uint64_t next_ = 1;
    std::map<std::string, uint64_t> dropped_before_start_;  // before it came
  };

 private:
  struct Buffer {
    std::deque<EngineEvent> events;
    uint64_t last_dropped = 0;  // the number of the last one that had to go
  };
  Loop& loop_;
  std::map<std::string, Buffer> buffers_;  // by scope
  uint64_t next_ = 1;
  int listeners_ = 0;
  Event changed_;
};

}  // namespace panal
