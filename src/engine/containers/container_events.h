// Reports what happens to containers: as Docker events to API clients, and as notifications to the coroutines
// that wait for a container.
#pragma once
#include "base/signal.h"
#include "engine/containers/live_container.h"
#include "engine/events.h"

namespace panal {

class ContainerEvents {
 public:
  // notify_changed() emits `changed`.
  ContainerEvents(Loop& loop, Events& events, Signal<const Container&>& changed)
      : loop_(loop), events_(events), changed_(changed) {}

  // Publishes an event with the container's name, image and labels added to `attributes`. It publishes
  // nothing for the ingress proxy.
  void emit(const Container& c, std::string action, std::map<std::string, std::string> attributes = {}) {
    constexpr size_t kMaxActionLength = 4096;  // an exec command can be long, and many events are buffered
    if (c.is_system) return;                   // Clients do not see this container in lists either.
    emitted.emit(c, action);
    attributes.insert({{"name", c.name}, {"image", c.image_ref}});
    attributes.insert(c.config.labels.begin(), c.config.labels.end());
    if (action.size() > kMaxActionLength) action.resize(kMaxActionLength);
    events_.publish("container", std::move(action), c.id, std::move(attributes));
  }

  void notify_changed(LiveContainer& live) {
    live.changed.notify(loop_);
    changed_.emit(live.record);
  }

  // Has the action of each event. Unlike an Events::Reader, a subscriber does not count as a listener.
  Signal<const Container&, const std::string&> emitted;

 private:
  Loop& loop_;
  Events& events_;
  Signal<const Container&>& changed_;
};

}  // namespace panal
