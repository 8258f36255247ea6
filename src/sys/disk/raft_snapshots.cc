#include "sys/disk/raft_snapshots.h"

#include <algorithm>

#include "sys/disk/raft_records.h"

namespace panal {

Result<std::shared_ptr<const RaftSnapshotFile>> RaftSnapshots::open_current(raft::Snapshot& metadata) const {
  return RaftSnapshotFile::open(files_, vault_, dir_ + "/snapshot", metadata);
}

std::shared_ptr<raft::SnapshotWriter> RaftSnapshots::create_writer(const raft::Snapshot& metadata) {
  const std::string path = dir_ + "/state-" + std::to_string(++writer_count_) + ".new";
  auto writer = create_snapshot_writer(files_, create_seal(vault_), path, metadata);
  std::erase_if(writers_, [](const auto& other) { return other.expired(); });
  writers_.push_back(writer);
  return writer;
}

bool RaftSnapshots::has_writers() const {
  return !std::ranges::all_of(writers_, &std::weak_ptr<raft::SnapshotWriter>::expired);
}

Result<> RaftSnapshots::replace_current(const raft::SnapshotFile& file) {
  TRYV(static_cast<const RaftSnapshotFile&>(file).move_to(dir_ + "/snapshot"));
  ++generation_;
  return {};
}

bool RaftSnapshots::needs_reencryption(const raft::SnapshotFile& file) const {
  return !uses_newest_key(vault_, static_cast<const RaftSnapshotFile&>(file).seal());
}

}  // namespace panal
