// The part of an inventory that gathers the facts about the mounts, decides on each, and explains those that
// are left out. It lasts for one inventory, whose ledger it updates.
#pragma once
#include "recovery/node/ledger.h"
#include "recovery/node/mount_selection.h"
#include "recovery/node/mount_size.h"
#include "recovery/node/removed_mounts.h"

namespace panal {

inline constexpr const char* kExcludedReason = "the label panal.backup.exclude lists it";

class InventoryMounts {
 public:
  InventoryMounts(const BackupEngine& engine, const NodeRequest& request, const MountUsers& users,
                  Ledger& ledger)
      : engine_(engine), request_(request), users_(users), ledger_(ledger) {}

  // Call it first.
  Task<Result<>> decide();
  // Decides again if a symbolic link leads to the backups themselves.
  void follow_link(const std::string& name, const std::string& real_path);

  // Whether the inventory has an entry for the mount, because it is covered or has been.
  bool is_item(const std::string& name) const;
  // It is false for a named volume, which needs no decision.
  bool is_left_out(const std::string& name) const;
  // Whether a container has the mount, and more than the default includes it.
  bool is_requested(const std::string& name) const;
  // A deployment deletes the files that it has sent together with their read-only mount.
  bool is_withdrawn_file(const std::string& name) const;
  // Returns the paths of the bind mounts that are items.
  std::vector<std::string> list_binds() const;

  // The reason applies unless the decision on the mount has one.
  void leave_out(const BackupItem& item, std::string_view reason);
  std::vector<std::string> list_uncovered(const std::vector<NodeInventory::Entry>& entries) const;
  std::vector<BackupMount> list_sizes(const std::vector<NodeInventory::Entry>& entries) const;

 private:
  MountCoverage coverage_of(const MountCandidate& mount) const {
    return decide_coverage(mount.facts, request_.coverage);
  }
  Task<void> locate_target();
  void add_removed(const RemovedMounts& removed);
  void add_remembered();
  Task<void> measure();
  void apply_size(MountCandidate& mount, const MountSize& size);

  struct Omission {
    std::string host_path, line;
  };

  const BackupEngine& engine_;
  const NodeRequest& request_;
  const MountUsers& users_;
  Ledger& ledger_;
  ReservedPaths reserved_{engine_.data_root, engine_.exec_root};
  MountSelection selection_;
  std::map<std::string, MeasureJob> sizes_;  // by the name of the item, like the next
  std::map<std::string, Omission> omissions_;
};

}  // namespace panal
