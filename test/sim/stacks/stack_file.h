// The Compose file of the simulated stack. Each of its services has a role, which outlasts a rename.
#pragma once
#include "model/stack.h"
#include "store/store.h"

namespace panal::sim {

inline const std::string kShopStack = "shop", kShopVolume = "shop_data";
inline const std::string kMountedSecret = "shop_key", kUnmountedSecret = "shop_route";
// The worker needs a node with this label.
inline const std::string kWorkerNodeLabel = "shop";
// No node satisfies the placement of a service whose image starts with this.
inline const std::string kUnplaceableProgram = "app-nowhere";
// It exceeds the life of a container that crashes or quits at once.
constexpr Duration kShopMonitor = std::chrono::seconds(3);

// In the order of deployment.
enum class ShopRole {
  kDatabase,
  kFiles,      // It has the cluster volume, and no task, because the nodes of this simulator cannot hold one.
  kMigration,  // a job or a one-time command
  kWeb,
  kWorker,  // It keeps running, although its restart condition is on-failure.
  kExtra,
};

// What all releases of a stack have in common.
struct StackLayout {
  std::optional<Mount> data = {};  // of the database
  std::string data_hostname = {};  // empty: any node
  bool rolls_database_back = false;
  bool has_port = false, has_route = false;  // of the web server
  std::vector<ShopRole> web_dependencies = {};
};

struct StackFile {
  struct Entry {
    std::string name, image;
    uint64_t replicas = 1;
    RestartCondition restart = RestartCondition::kAny;
    bool is_job = false;
    std::string variable = {};  // Only other writers set it.
  };
  StackLayout layout;
  std::map<ShopRole, Entry> services = {};
  std::map<std::string, std::string> secrets = {};
  int kept_snapshots = 0;  // an option of the cluster volume

  bool has(ShopRole role) const { return services.contains(role); }
  // A service waits for the completion of the migration, and for the health of any other.
  std::vector<ShopRole> dependencies_of(ShopRole role) const;
  // The spec is not normalized.
  ServiceSpec spec_of(ShopRole role) const;
  std::string describe() const;
};

// Describes the stored stack as StackFile::describe() does its file.
std::string describe_stored_stack(const Store& store);
// Returns how many snapshots the nodes keep, which may be more than the stored option says.
int count_kept_snapshots(const Store& store);

}  // namespace panal::sim
