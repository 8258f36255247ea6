// Repairs one file of a volume with the blocks that a transfer has recovered (repairs_path()). It trusts
// those blocks no more than their sender: it changes only blocks that fail their checksums, and only to data
// that has them. A recovered block that equals the damaged one is a person's choice, and gets a new checksum.
//
// The live file must be repaired before its clones. Otherwise, the next snapshot would take its damaged block
// for a change, and send it to the replicas. All calls block.
#pragma once
#include <functional>
#include <map>

#include "sys/volumes/snapshot_store.h"

namespace panal {

class BlockRepair {
 public:
  // Returns the repairs of up to 64 files of `repairs_dir`, or none if it is empty.
  static Result<std::vector<BlockRepair>> prepare(const SnapshotStore& store, const std::string& data_dir,
                                                  const std::string& repairs_dir);

  // Overwrites the damaged blocks that the live file still shares with a clone. Its writers must be frozen,
  // which it asks before each write. Returns false if they are not, and can then be repeated.
  Result<bool> repair_live_file(const std::function<bool()>& is_frozen);
  // Syncs the live file, repairs the clones, and removes the recovered blocks.
  Result<> finish();

 private:
  struct Block {
    int64_t offset = 0, length = 0;
  };
  BlockRepair(std::string path, Fd recovered) : path_(std::move(path)), recovered_(std::move(recovered)) {}
  Result<> add_clone(const std::string& clone_path);
  Result<std::vector<Block>> find_shared_blocks();

  std::string path_;  // Of `recovered_`.
  Fd recovered_;
  std::map<std::string, std::vector<Block>> damaged_;  // By the path of a clone, and in ascending order.
  Fd live_;                                            // It is invalid if the file has been deleted.
  Fd live_clone_;
};

}  // namespace panal
