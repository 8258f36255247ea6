#include "engine/events.h"

#include <algorithm>

namespace panal {

void Events::publish(std::string type, std::string action, std::string id,
                     std::map<std::string, std::string> attributes) {
  publish({.type = std::move(type),
           .action = std::move(action),
           .id = std::move(id),
           .attributes = std::move(attributes)});
}

void Events::publish(EngineEvent event) {
  event.number = next_++;
  if (event.time == WallTime{}) event.time = loop_.wall_now();
  Buffer& buffer = buffers_[event.scope];
  buffer.events.push_back(std::move(event));
  if (buffer.events.size() > kMaxBuffered) {
    buffer.last_dropped = buffer.events.front().number;
    buffer.events.pop_front();
  }
  changed_.notify(loop_);
}

Events::Reader::Reader(Events& events, StartAt start_at) : events_(events) {
  ++events_.listeners_;
  if (start_at == StartAt::kNow) next_ = events_.next_;
  for (const auto& [scope, buffer] : events_.buffers_) dropped_before_start_[scope] = buffer.last_dropped;
}

Result<const EngineEvent*> Events::Reader::next() {
  const EngineEvent* earliest = nullptr;
  for (const auto& [scope, buffer] : events_.buffers_) {
    // Events that were evicted before this reader was created do not count as lost.
    if (buffer.last_dropped >= next_ && buffer.last_dropped > dropped_before_start_[scope])
      return fail(Code::kCancelled, "events were dropped because the client reads too slowly");
    const auto it = std::ranges::lower_bound(buffer.events, next_, {}, &EngineEvent::number);
    if (it != buffer.events.end() && (!earliest || it->number < earliest->number)) earliest = &*it;
  }
  if (earliest) next_ = earliest->number + 1;
  return earliest;
}

}  // namespace panal
