// What an engine has, as its API describes it. The objects stay JSON, because an import needs all their
// fields.
#pragma once
#include <set>

#include "client/client.h"

namespace panal::migration {

// Marks the temporary objects that a migration creates in Docker.
inline constexpr const char* kMigrationLabel = "panal-migration";

struct SwarmInventory {
  Json cluster;
  JsonArray nodes, networks, secrets, configs, services, tasks;
};

struct Inventory {
  Json info;
  JsonArray containers, networks, volumes, images;
  JsonArray other_containers;           // those of tasks, and those that are skipped or being removed
  std::optional<SwarmInventory> swarm;  // only on the first manager
  std::set<std::string> skipped;        // as KIND/NAME
};

enum class Scope { kHost, kSwarm };
Result<Inventory> read_inventory(const client::Client& engine, Scope scope);
Result<SwarmInventory> read_swarm(const client::Client& engine);
Result<JsonArray> read_list(const client::Client& engine, const std::string& path);
Result<JsonArray> read_volumes(const client::Client& engine);

// Removes the objects that the values of --skip name, each of which is NAME or KIND/NAME. Returns the values
// that have matched. Fails if a NAME matches objects of two kinds.
Result<std::set<std::string>> skip_objects(Inventory& inventory, const std::vector<std::string>& names);

// These work for objects of any kind.
std::string id_of(const Json& object);
std::string display_name(const Json& object);
// Returns null if there is no such object.
const Json* find_by_id(const JsonArray& objects, const std::string& id);

bool is_task_container(const Json& container);
// Whether the container runs, is paused or waits for a restart.
bool is_active(const Json& container);
// Whether the container has exited with 0, and its restart policy leaves it at that.
bool has_completed(const Json& container);
// Returns the IDs or names of the containers that must run when this one starts.
std::vector<std::string> required_containers(const Json& container);
// Includes those of tasks.
JsonArray active_containers(const Inventory& inventory);
// Whether the volume's data is a directory in the data root.
bool has_local_data(const Json& volume);
bool is_anonymous_volume(const Json& mount);
bool uses_containerd_store(const Json& info);

}  // namespace panal::migration
