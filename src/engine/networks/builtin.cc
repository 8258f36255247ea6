// The networks host and none give a container no interface, but clients see its endpoint and events there.
#include "engine/networks/networks.h"

namespace panal {

static const Network* builtin_network(const Networks& networks, const Container& c) {
  if (c.config.network_disabled || (c.host.network_mode != "host" && !on_none(c))) return nullptr;
  return networks.find(c.host.network_mode).value_or(nullptr);
}

void Networks::readopt_builtin(const Container& c) {
  if (const Network* n = builtin_network(*this, c))
    members_[n->id][c.id] = {.container_id = c.id, .container_name = c.name, .endpoint_id = c.id};
}

void Networks::connect_builtin(const Container& c) {
  const Network* n = builtin_network(*this, c);
  if (!n) return;
  readopt_builtin(c);
  events_.publish("network", "connect", n->id, {{"container", c.id}, {"name", n->name}, {"type", n->driver}});
}

void Networks::disconnect_builtin(const Container& c) {
  const Network* n = builtin_network(*this, c);
  if (!n || members_[n->id].erase(c.id) == 0) return;
  events_.publish("network", "disconnect", n->id,
                  {{"container", c.id}, {"name", n->name}, {"type", n->driver}});
}

}  // namespace panal
