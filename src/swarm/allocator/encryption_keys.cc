#include "swarm/allocator/encryption_keys.h"

#include "model/swarm_ports.h"

namespace panal {

static std::string new_key(Entropy& entropy) { return entropy.hex_id(); }

Result<EncryptionKeys> create_encryption_keys(const Store& store, uint16_t data_port, WallTime now,
                                              Entropy& entropy) {
  std::set<uint16_t> taken{data_port};
  for (const auto& [id, network] : store.networks) taken.insert(network.encryption.port);
  EncryptionKeys keys{.port = kFirstEncryptedPort, .key_number = 1, .rotated_at = now};
  while (taken.contains(keys.port)) ++keys.port;
  if (keys.port >= kFirstEncryptedPort + kEncryptedPorts)
    return fail(Code::kUnavailable, "the swarm has reached the limit of " + std::to_string(kEncryptedPorts) +
                                        " encrypted networks");
  // These are the previous, the current and the next key.
  while (keys.keys.size() < 3) keys.keys.push_back(new_key(entropy));
  return keys;
}

Command rotate_encryption_keys(const Store& store, WallTime now, Entropy& entropy) {
  Command command;
  command.time = now;
  for (const auto& [id, current] : store.networks) {
    // The port 0 marks a network that is not encrypted.
    if (current.encryption.port == 0 ||
        !has_elapsed(now, current.encryption.rotated_at, kKeyRotationInterval))
      continue;
    ClusterNetwork network = current;
    network.encryption.keys.erase(network.encryption.keys.begin());
    network.encryption.keys.push_back(new_key(entropy));
    ++network.encryption.key_number;
    network.encryption.rotated_at = now;
    const uint64_t version = network.meta.version;
    command.put(Kind::kNetwork, std::move(network), version);
  }
  return command;
}

}  // namespace panal
