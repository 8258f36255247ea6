// Keeps the image store consistent across a host crash without making writes wait for the disk.
//
// A record is stored as soon as its files are written, and carries the current boot ID. Shortly afterwards,
// one syncfs flushes the files of all such records, and their boot IDs are cleared. The database may lose its
// last writes, but keeps their order. After a crash, Images::recover() therefore meets four cases:
//  - A record without a boot ID refers to complete files.
//  - A record of an earlier boot may refer to corrupted files. Its layer is unpacked again from the blob,
//    whose digest is verified. An image with a corrupted or missing blob is removed and logged.
//  - A deleted layer record may reappear. LayerStore::remove_layer() removes a directory atomically, so the
//    layer is unpacked again or its image is removed.
//  - Files without a record are garbage, which Images::collect_garbage() removes.
//
// Killing only the daemon corrupts nothing, because the kernel still has the data.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "io/layer_store.h"
#include "io/loop.h"

namespace panal {

class DeferredSync {
 public:
  enum class Record { kLayer, kImage };

  DeferredSync(Loop& loop, LayerStore& files, std::string boot_id)
      : loop_(loop), files_(files), boot_id_(std::move(boot_id)) {}

  const std::string& boot_id() const { return boot_id_; }
  // Returns whether a record with this boot ID was written before a reboot and never synced.
  bool is_unverified(const std::string& record_boot_id) const {
    return !record_boot_id.empty() && record_boot_id != boot_id_;
  }
  // Calls `on_synced` once the files written so far are on disk. If the same record is scheduled again
  // meanwhile, the call waits for the next sync. It is dropped if the sync fails.
  void schedule(Record kind, std::string id, std::function<void()> on_synced);

 private:
  Task<void> run();

  Loop& loop_;
  LayerStore& files_;
  std::string boot_id_;
  std::map<std::pair<Record, std::string>, std::function<void()>> pending_;
  bool running_ = false;
  Scope scope_;
};

}  // namespace panal
