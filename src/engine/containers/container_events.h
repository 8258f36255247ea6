// Reports what happens to containers: as Docker events to API clients, and as notifications to the coroutines
// that wait for a container.
#pragma once
#include <functional>

#include "engine/containers/live_container.h"
#include "engine/events.h"

namespace panal {

class ContainerEvents {
 public:
  using Observer = std::function<void(const Container&)>;

  // `observer` is called synchronously by notify_changed().
  ContainerEvents(Loop& loop, Events& events, Observer observer)
      : loop_(loop), events_(events), observer_(std::move(observer)) {}

  // Publishes an event with the container's name, image and labels added to `attributes`. It publishes
  // nothing for the ingress proxy.
  void emit(const Container& c, std::string action, std::map<std::string, std::string> attributes = {}) {
    constexpr size_t kMaxActionLength = 4096;  // an exec command can be long, and many events are buffered
    if (c.is_ingress_proxy) return;            // Clients do not see this container in lists either.
    attributes.insert({{"name", c.name}, {"image", c.image_ref}});
    attributes.insert(c.config.labels.begin(), c.config.labels.end());
    if (action.size() > kMaxActionLength) action.resize(kMaxActionLength);
    events_.publish("container", std::move(action), c.id, std::move(attributes));
  }

  void notify_changed(LiveContainer& live) {
    live.changed.notify(loop_);
    observer_(live.record);
  }

 private:
  Loop& loop_;
  Events& events_;
  Observer observer_;
};

}  // namespace panal
