#include "swarm/allocator/encryption_keys.h"

#include "model/swarm_ports.h"

namespace panal {

static std::string new_key(Entropy& entropy) { return entropy.hex_id(); }

Result<DataKeys> first_data_keys(const Store& store, uint16_t data_port, WallTime now, Entropy& entropy) {
  std::set<uint16_t> taken{data_port};
  for (const auto& [id, n] : store.networks) taken.insert(n.data_keys.port);
  DataKeys out{.port = kFirstEncryptedPort, .number = 1, .changed = now};
  while (taken.contains(out.port)) ++out.port;
  if (out.port >= kFirstEncryptedPort + kEncryptedPorts)
    return fail(Code::kUnavailable, "the swarm has reached the limit of " + std::to_string(kEncryptedPorts) +
                                        " encrypted networks");
  while (out.keys.size() < 3) out.keys.push_back(new_key(entropy));
  return out;
}

Command next_data_keys(const Store& store, WallTime now, Entropy& entropy) {
  Command out;
  out.time = now;
  for (const auto& [id, given] : store.networks) {
    if (given.data_keys.port == 0 || !elapsed(now, given.data_keys.changed, kDataKeyLife)) continue;
    ClusterNetwork n = given;
    n.data_keys.keys.erase(n.data_keys.keys.begin());
    n.data_keys.keys.push_back(new_key(entropy));
    ++n.data_keys.number;
    n.data_keys.changed = now;
    const uint64_t version = n.meta.version;
    out.put(Kind::kNetwork, std::move(n), version);
  }
  return out;
}

}  // namespace panal
