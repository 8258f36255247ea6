#include "manager/key_rotator.h"

#include "base/log.h"
#include "swarm/allocator/encryption_keys.h"

namespace panal {

static constexpr Duration kKeyCheckInterval = 1min;

Task<void> rotate_data_keys(Loop& loop, Entropy& entropy, SwarmNode& swarm) {
  for (;;) {
    co_await loop.sleep(kKeyCheckInterval);
    const ManagerPtr manager = swarm.manager();
    if (!manager || !manager->is_leader()) continue;
    Command command = rotate_encryption_keys(manager->store(), loop.wall_now(), entropy);
    if (command.empty()) continue;
    if (auto done = co_await manager->propose(std::move(command)); !done)
      log::warn("msg=\"failed to rotate the keys of encrypted networks\" error=\"{}\"", done.error().message);
  }
}

}  // namespace panal
