#include "sys/volumes/snapshot_group.h"

#include <algorithm>

namespace panal {

Result<> SnapshotGroup::add(const SnapshotStore& store, const std::string& data_dir,
                            const SnapshotOptions& options) {
  if (exists(store.tree(options.name).manifest_path))
    return fail(Code::kConflict, "snapshot " + options.name + " already exists");
  members_.push_back(
      {SnapshotBuilder(store, data_dir, options.previous), options.name, options.defers_checksums});
  return {};
}

Result<> SnapshotGroup::look_for_changes(Member& member) {
  if (member.has_changed) return {};
  TRY(const bool is_unchanged, member.builder.is_unchanged());
  member.has_changed = !is_unchanged;
  return {};
}

bool SnapshotGroup::has_changed() const { return std::ranges::any_of(members_, &Member::has_changed); }

Result<> SnapshotGroup::run_pass() {
  for (Member& member : members_) {
    TRYV(look_for_changes(member));
    if (member.has_changed) TRYV(member.builder.run_pass());
  }
  return {};
}

Result<bool> SnapshotGroup::capture_changes() {
  bool is_complete = true;
  for (Member& member : members_) {
    TRYV(look_for_changes(member));
    if (!member.has_changed) continue;
    TRY(const bool is_captured, member.builder.capture_changes());
    is_complete = is_complete && is_captured;
  }
  return is_complete;
}

Result<> SnapshotGroup::publish() {
  // The slow steps come first, so that the names appear within a short time.
  for (Member& member : members_) {
    if (!member.has_changed) continue;
    TRYV(member.builder.write_manifest());
    TRYV(member.defers_checksums ? member.builder.defer_checksums() : member.builder.record_checksums());
  }
  for (const Member& member : members_)
    if (member.has_changed) TRYV(member.builder.publish(member.name));
  return {};
}

void SnapshotGroup::discard() const {
  for (const Member& member : members_) member.builder.discard(member.name);
}

std::vector<SnapshotResult> SnapshotGroup::results(WallTime time, Duration pause) const {
  std::vector<SnapshotResult> results;
  results.reserve(members_.size());
  for (const Member& member : members_) {
    const VolumeUsage& usage = member.builder.usage();
    results.push_back({member.has_changed, pause, time, usage.size_bytes, usage.file_count});
  }
  return results;
}

}  // namespace panal
