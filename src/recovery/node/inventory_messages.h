// What a node reports of its items, and the labels that select them. The JSON keys are frozen.
#pragma once
#include "model/backup_mount.h"
#include "model/backups_json.h"

namespace panal {

// On a container or a service. The value lists the bind mounts to back up, by source or target.
inline constexpr const char* kBackupBindsLabel = "panal.backup.binds";
// On a container or a service. The value is the longest time for which a backup may suspend it.
inline constexpr const char* kBackupMaxPauseLabel = "panal.backup.max-pause";

// The leader adds this to a service's labels. Each line is "SOURCE:TARGET" of a read-only bind mount that no
// user's grant confines. The source is empty if it has a template.
inline constexpr const char* kAdminMountsKey = "admin-mounts";

// The labels of backups, for the services that have any, by name.
using ServiceLabels = std::map<std::string, std::map<std::string, std::string>>;

// What one node has. An item has no repository or copy yet.
struct NodeInventory {
  struct Entry {
    BackupItem item;
    bool is_skipped = false;  // by its label
    bool is_replica = false;  // Then the item's time is that of the replica's data.
    // For an image.
    bool is_in_registry = false, is_peer_copy = false;
    int64_t platform_count = 0;
    // Deployments replace such a host path, so a new one is the same item.
    bool is_replaceable = false;
    bool is_switched_off = false;  // It is skipped because the setting for all bind mounts has ended.
    bool is_unlisted = false;      // The copy of a cluster volume is from before this swarm.
    bool is_excluded = false;      // It is skipped because of kBackupExcludeLabel, and `uncovered` says so.
  };
  std::vector<Entry> entries;
  std::vector<std::string> uncovered;
  std::string machine;                // See BackupNode.
  std::vector<BackupItem> discarded;  // what a person has removed by name; `copy.time` says when
  int64_t container_count = 0;
  std::string containers;
  std::vector<BackupMount> mounts;  // only if a person waits for the inventory
};

template <class A>
void fields(A& a, NodeInventory::Entry& e) {
  a("Item", e.item);
  a.opt("Skipped", e.is_skipped);
  a.opt("Replica", e.is_replica);
  a.opt("InRegistry", e.is_in_registry);
  a.opt("PeerCopy", e.is_peer_copy);
  a.opt("Platforms", e.platform_count);
  a.opt("Replaceable", e.is_replaceable);
  a.opt("SwitchedOff", e.is_switched_off);
  a.opt("Unlisted", e.is_unlisted);
  a.opt("Excluded", e.is_excluded);
}
template <class A>
void fields(A& a, NodeInventory& inventory) {
  a.opt("Entries", inventory.entries);
  a.opt("Uncovered", inventory.uncovered);
  a.opt("Machine", inventory.machine);
  a.opt("Discarded", inventory.discarded);
  a.opt("ContainerCount", inventory.container_count);
  a.opt("Containers", inventory.containers);
  a.opt("Mounts", inventory.mounts);
}

}  // namespace panal
