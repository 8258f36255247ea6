// Rebuilds Docker's swarm in Panal. Only the first manager has the swarm's inventory and its secrets.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/journal.h"

namespace panal::migration {

// Returns the fields of an init or a join request that keep this node's ID and addresses.
Result<JsonObject> read_membership(const Journal& journal, const Json& info);

class SwarmImport {
 public:
  // `swarm` must have been read just now, while its tasks still run.
  SwarmImport(const Host& host, SwarmInventory swarm);

  // Creates the swarm with everything but its services, and returns the join tokens. `secrets` has their
  // Base64 content by ID.
  Result<Json> create(JsonObject membership, const std::string& unlock_key,
                      const std::map<std::string, std::string>& secrets) const;
  // Waits until all nodes have joined. `registry_auth` is keyed by image, and `image_ids` by Docker's ID.
  Result<> create_services(const JsonObject& registry_auth,
                           const std::map<std::string, std::string>& image_ids) const;
  // Waits until each service runs as many tasks as it did in Docker.
  Result<> await_services(Duration timeout) const;
  // Paused nodes are imported as active, because their tasks would otherwise not start.
  Result<> restore_paused_nodes() const;

 private:
  Result<> import_all(const std::string& kind, const JsonArray& objects) const;
  Result<> await_nodes() const;

  const client::Client& panal_;
  const SwarmInventory swarm_;
  std::map<std::string, int64_t> expected_tasks_;  // by service ID
};

}  // namespace panal::migration
