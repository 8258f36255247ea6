#include "agent/volumes/groups.h"

#include <algorithm>

#include "agent/volumes/decisions.h"

namespace panal {

// After a boot or a move, the members of a group become ready one after the other.
static constexpr Duration kMemberWait = 20s;

void update_companions(const VolumeContext& context, VolumeCopy& copy) {
  const std::vector<VolumeUser> users = context.host.users(copy.id());
  if (users.empty()) return;
  const auto is_user = [&users](const VolumeUser& user) {
    return std::ranges::count(users, user.container_id, &VolumeUser::container_id) > 0;
  };
  for (const auto& [id, other] : context.copies.all()) {
    if (id == copy.id() || other->role() != VolumeRole::kPrimary) continue;
    const std::vector<VolumeUser> other_users = context.host.users(id);
    if (std::ranges::any_of(other_users, is_user)) {
      copy.primary.companions.insert(id);
      other->primary.companions.insert(copy.id());
    } else if (!other_users.empty()) {
      copy.primary.companions.erase(id);
      other->primary.companions.erase(copy.id());
    }
  }
}

static bool is_protected(const VolumeCopy& copy) {
  const VolumeOptions& options = copy.volume.options;
  return !copy.volume.replicas.empty() || copy.move() || !options.keep.empty() ||
         !options.backup_keep.empty();
}

Group find_group(const VolumeCopies& copies, const CopyPtr& copy, Members members) {
  Group group = {copy};
  for (size_t i = 0; i < group.size(); ++i) {
    const CopyPtr member = group[i];
    for (const auto& [id, other] : copies.all())
      if (other->role() == VolumeRole::kPrimary && !other->volume.removal &&
          (member->primary.companions.contains(id) || other->primary.companions.contains(member->id())) &&
          std::ranges::count(group, other) == 0)
        group.push_back(other);
  }
  if (members == Members::kProtected)
    std::erase_if(group, [&](const CopyPtr& member) { return member != copy && !is_protected(*member); });
  std::ranges::sort(group, {}, [](const CopyPtr& member) { return member->id(); });
  return group;
}

Group find_ready_group(const VolumeCopies& copies, const CopyPtr& copy, Members members) {
  Group group = find_group(copies, copy, members);
  std::erase_if(group, [&](const CopyPtr& member) { return member != copy && !member->is_primary(); });
  return group;
}

Task<Group> wait_for_group(const VolumeContext& context, CopyPtr copy, Members members) {
  const auto is_complete = [&] {
    return std::ranges::none_of(find_group(context.copies, copy, members), &VolumeCopy::is_preparing);
  };
  (void)co_await context.copies.changed.wait_until(context.loop, is_complete, kMemberWait);
  co_return find_ready_group(context.copies, copy, members);
}

Duration group_interval(const Group& group) {
  Duration shortest = Duration::max(), slowest{};
  for (const CopyPtr& member : group) {
    const Duration interval = member->volume.options.interval;
    shortest = std::min(shortest, interval);
    slowest = std::max(slowest, slowest_transfer(*member));
  }
  return effective_interval(shortest, slowest);
}

Task<GroupLock> lock_group(Loop& loop, Group group, AsyncMutex VolumeCopy::* mutex) {
  GroupLock locks;
  locks.reserve(group.size());
  for (const CopyPtr& member : group) locks.push_back(co_await ((*member).*mutex).lock(loop));
  co_return locks;
}

// Returns the versions with which the copy could become the primary, newest first.
static std::vector<const DataVersion*> candidates_of(const VolumeCopy& copy) {
  if (copy.record.primary_epoch == 0 && copy.replica.promoted) return {&*copy.replica.promoted};
  const bool has_fallback = copy.record.fallback.is_promotable;
  std::vector<const DataVersion*> candidates;
  // Another member must not drop its fallback for a version that is being overwritten.
  if (copy.version().is_promotable && !(has_fallback && copy.replica.is_receiving))
    candidates.push_back(&copy.version());
  if (has_fallback) candidates.push_back(&copy.record.fallback);
  return candidates;
}

// Whether this node has all the snapshots that belong to `version` of volume `owner`. The volumes that this
// node is not meant to hold do not count.
static bool has_whole_group(const VolumeCopies& copies, const std::string& owner,
                            const DataVersion& version) {
  return std::ranges::all_of(version.group, [&](const auto& entry) {
    const CopyPtr member = copies.find(entry.first);
    if (!member || member->role() == VolumeRole::kRetired) return true;
    return std::ranges::any_of(candidates_of(*member), [&](const DataVersion* candidate) {
      const auto listed = candidate->group.find(owner);
      // A later snapshot without the owner shows that the member has left the group.
      if (listed == candidate->group.end()) return candidate->snapshot >= entry.second;
      // After a crash between the records of a group, the ID may have been used again at a later instant.
      return candidate->snapshot == entry.second && listed->second <= version.snapshot;
    });
  });
}

// An unchanged volume gets no new version, so only the version of another member may name the instant.
static bool is_named_by_whole_group(const VolumeCopies& copies, const std::string& id,
                                    const SnapshotId& snapshot) {
  for (const auto& [other_id, other] : copies.all())
    for (const DataVersion* version : candidates_of(*other))
      if (const auto listed = version->group.find(id); listed != version->group.end() &&
                                                       listed->second == snapshot &&
                                                       has_whole_group(copies, other_id, *version))
        return true;
  return false;
}

DataVersion common_version(const VolumeCopies& copies, const VolumeCopy& copy) {
  for (const DataVersion* version : candidates_of(copy))
    if (has_whole_group(copies, copy.id(), *version) ||
        is_named_by_whole_group(copies, copy.id(), version->snapshot))
      return *version;
  return {};
}

void record_offered_progress(const VolumeCopies& copies, VolumeCopy& copy,
                             const std::vector<ReplicaProgress>& offered) {
  std::vector<ReplicaProgress>& known = copy.replica.progress_from_primary;
  const std::vector<ReplicaProgress> earlier = std::exchange(known, {});
  for (const std::string& node_id : copy.volume.replicas)
    if (const auto it = std::ranges::find(offered, node_id, &ReplicaProgress::node_id); it != offered.end())
      known.push_back({node_id, it->snapshot, it->synced_at});

  const SnapshotId common = common_version(copies, copy).snapshot;
  const auto own = std::ranges::find(known, copy.node_id, &ReplicaProgress::node_id);
  if (own == known.end() || own->snapshot <= common) return;
  const auto usable = std::ranges::find_if(earlier, [&](const ReplicaProgress& progress) {
    return progress.node_id == copy.node_id && progress.snapshot <= common;
  });
  if (usable != earlier.end()) known.push_back(*usable);
}

}  // namespace panal
