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
  Memory& m = memory_[event.scope];
  m.events.push_back(std::move(event));
  if (m.events.size() > kMemory) {
    m.forgotten = m.events.front().number;
    m.events.pop_front();
  }
  changed_.notify(loop_);
}

Events::Reader::Reader(Events& events, From from) : events_(events) {
  ++events_.listeners_;
  if (from == From::kNow) next_ = events_.next_;
  for (const auto& [scope, m] : events_.memory_) forgotten_[scope] = m.forgotten;
}

Result<const EngineEvent*> Events::Reader::next() {
  const EngineEvent* first = nullptr;
  for (const auto& [scope, m] : events_.memory_) {
    if (m.forgotten >= next_ && m.forgotten > forgotten_[scope])
      return fail(Code::kCancelled, "events were dropped because the client reads too slowly");
    const auto it = std::ranges::lower_bound(m.events, next_, {}, &EngineEvent::number);
    if (it != m.events.end() && (!first || it->number < first->number)) first = &*it;
  }
  if (first) next_ = first->number + 1;
  return first;
}

}  // namespace panal
