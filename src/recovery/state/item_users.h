// Relates the items of a backup to the services of a swarm.
#pragma once
#include "model/backups.h"
#include "store/store.h"

namespace panal {

// Returns the services that mount a volume or a directory, or that may do so through a template.
std::vector<const Service*> services_needing(const Store& store, const BackupItem& item);

// Whether the service's own mount has the volume's driver and options.
bool declares_volume(const Service& service, const BackupItem& volume);
BackupNode describe_node(const Node& node);
// Returns null if there is none.
const Service* service_of(const Store& store, const BackupOwner& owner);
// Whether the service runs at most one task at a time, whatever its slot is.
bool has_one_slot(const Service& service);
// Returns the item's key in RestoreHolds.
std::string hold_key(const BackupItem& item);

// Where the services' tasks have their volumes and bind mounts. It must not outlive the store.
class DataLocations {
 public:
  explicit DataLocations(const Store& store);

  // Adds the slots that have used the item on its node, and marks those that are now on another one.
  void update_owners(BackupItem& item) const;
  // Returns the ID of the node on which the slot runs with such an item, or is to run again. It may be empty.
  std::string node_of(const BackupOwner& owner, const BackupItem& item) const;

 private:
  const Store& store_;
  // By hold key and node ID.
  std::map<std::pair<std::string, std::string>, std::set<BackupOwner>> users_;
  // By hold key, service and slot, which is 0 for a service with one slot.
  std::map<std::tuple<std::string, std::string, uint64_t>, std::string> nodes_;
};

}  // namespace panal
