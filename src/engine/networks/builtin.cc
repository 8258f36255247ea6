// The networks host and none give a container no interface, but API clients still see an endpoint and events.
#include "engine/networks/networks.h"

namespace panal {

static const Network* builtin_network(const Networks& networks, const Container& container) {
  if (container.config.network_disabled ||
      (container.host.network_mode != "host" && !is_on_none_network(container)))
    return nullptr;
  return networks.find(container.host.network_mode).value_or(nullptr);
}

void Networks::adopt_builtin(const Container& container) {
  if (const Network* network = builtin_network(*this, container))
    members_[network->id][container.id] = {
        .container_id = container.id, .container_name = container.name, .endpoint_id = container.id};
}

void Networks::connect_builtin(const Container& container) {
  const Network* network = builtin_network(*this, container);
  if (!network) return;
  adopt_builtin(container);
  events_.publish("network", "connect", network->id,
                  {{"container", container.id}, {"name", network->name}, {"type", network->driver}});
}

void Networks::disconnect_builtin(const Container& container) {
  const Network* network = builtin_network(*this, container);
  if (!network || members_[network->id].erase(container.id) == 0) return;
  events_.publish("network", "disconnect", network->id,
                  {{"container", container.id}, {"name", network->name}, {"type", network->driver}});
}

}  // namespace panal
