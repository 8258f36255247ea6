// What the leader asks of a node for backups and restores, and what the node replies. The JSON keys are
// frozen.
#pragma once
#include "model/backups_json.h"
#include "recovery/storage/repository.h"
#include "swarm/spec/backup_label.h"

namespace panal {

// On a container or a service. The value lists the bind mounts to back up, by source or target.
inline constexpr const char* kBackupBindsLabel = "panal.backup.binds";
// On a container or a service. The value is the longest time for which a backup may suspend it.
inline constexpr const char* kBackupMaxPauseLabel = "panal.backup.max-pause";

// kBackupLabel and the labels above, for the services that have any, by name.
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
  };
  std::vector<Entry> entries;
  std::vector<std::string> uncovered;
};

struct Transfer {
  BackupItem item;  // An upload has the previous copy, if any.
  std::string password;
};

struct NodeRequest {
  std::string operation;  // "list", "upload" or "download"
  ServiceLabels service_labels;
  std::vector<std::string> images;  // list: the references of all services
  BackupTarget target;
  std::string writer;
  std::vector<Transfer> transfers;  // A download has one.

  RepositoryAccess access(const Transfer& transfer) const {
    return {target, transfer.item.repository, transfer.password, writer};
  }
};

// An upload has one reply for each transfer, and the other operations have one in all.
struct NodeReply {
  NodeInventory inventory;
  uint64_t index = 0;
  BackupCopy copy;
  std::string error;
  std::string saved_as;  // download: the snapshot or volume that has the previous data
  std::string warning;   // download: what the restored files lack
};
using SendReply = std::function<Task<Result<>>(NodeReply)>;

template <class A>
void fields(A& a, NodeInventory::Entry& e) {
  a("Item", e.item);
  a.opt("Skipped", e.is_skipped);
  a.opt("Replica", e.is_replica);
  a.opt("InRegistry", e.is_in_registry);
  a.opt("PeerCopy", e.is_peer_copy);
  a.opt("Platforms", e.platform_count);
}
template <class A>
void fields(A& a, Transfer& t) {
  a("Item", t.item);
  a("Password", t.password);
}
template <class A>
void fields(A& a, NodeRequest& r) {
  a("Operation", r.operation);
  a.opt("ServiceLabels", r.service_labels);
  a.opt("Images", r.images);
  a("Target", r.target);
  a.opt("Writer", r.writer);
  a.opt("Transfers", r.transfers);
}
template <class A>
void fields(A& a, NodeReply& r) {
  a.opt("Entries", r.inventory.entries);
  a.opt("Uncovered", r.inventory.uncovered);
  a.opt("Index", r.index);
  a("Copy", r.copy);
  a.opt("Error", r.error);
  a.opt("SavedAs", r.saved_as);
  a.opt("Warning", r.warning);
}

}  // namespace panal
