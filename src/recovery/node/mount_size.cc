#include "recovery/node/mount_size.h"

#include <atomic>

#include "base/path.h"
#include "io/event.h"
#include "model/data_names.h"
#include "recovery/node/coverage.h"

namespace panal {

// Together, they stay below kInventoryShareTimeout.
static constexpr Duration kMountResponseTimeout = 3s, kMeasurementTime = 8s;
static constexpr int64_t kAlwaysCountedEntries = 1000;

MountSize count_tree(HostFiles& files, MountSize size, int64_t limit_bytes,
                     const std::function<bool()>& is_late) {
  const auto mounts = files.mounts();
  std::vector<std::string> pending = {size.real_path};
  size.is_exact = true;
  for (int64_t count = 0; !pending.empty(); ++count) {
    if (size.size_bytes > limit_bytes || (count >= kAlwaysCountedEntries && is_late())) {
      size.is_exact = false;
      break;
    }
    const std::string path = std::move(pending.back());
    pending.pop_back();
    if (count > 0 && mounts->contains(path) && is_share_type(mounts->at(path).type)) {
      size.is_exact = false;
      continue;
    }
    const FileInfo info = files.stat(path, HostFiles::Symlink::kNoFollow).value_or(FileInfo{});
    // A few sparse files could overflow the sum.
    if (info.is_regular()) size.size_bytes += std::min(info.size_bytes, INT64_MAX - size.size_bytes);
    if (!info.is_directory()) continue;
    const auto names = files.list_dir(path);
    size.is_exact = size.is_exact && names.has_value();
    if (names)
      for (const std::string& name : *names)
        if (count > 0 || name != kCheckpointsName) pending.push_back(path + "/" + name);
  }
  return size;
}

static Result<MountSize> read_mount_type(HostFiles& files, const std::string& path) {
  TRY(const FileInfo info, files.stat(path));
  MountSize size{.is_absent = !info.is_directory() && !info.is_regular()};
  size.is_empty = info.is_directory() && files.is_empty_dir(path).value_or(false);
  TRY(size.real_path, files.real_path(path));
  // A directory sorts before everything below it.
  const auto mounts = files.mounts();
  for (const auto& [dir, mount] : *mounts) {
    if (dir == "/") continue;
    if (is_within(size.real_path, dir))
      size.is_on_share = is_share_type(mount.type);
    else if (is_within(dir, size.real_path))
      size.contains_share |= is_share_type(mount.type);
  }
  return size;
}

static Task<void> find_mount_type(Shares& shares, MeasureJob& job) {
  const auto found = co_await shares.access(UserPath(job.path), &read_mount_type, kMountResponseTimeout);
  // A share that has lost its server may also fail at once.
  const bool is_absent = !found && found.error().code == Code::kNotFound;
  job.size = found.value_or(MountSize{.is_absent = is_absent, .is_on_share = !is_absent});
}

// One job runs at a time, which leaves threads for the containers that start meanwhile. Each may use half of
// the remaining time.
static Task<void> count_trees(Loop& loop, Shares& shares, std::vector<MeasureJob*> jobs) {
  const MonoTime deadline = loop.now() + kMeasurementTime;
  for (MeasureJob* job : jobs) {
    const Duration time = std::max<Duration>(deadline - loop.now(), Duration{}) / 2;
    if (job->size.is_on_share && time == Duration{}) break;
    const auto is_late = std::make_shared<std::atomic<bool>>(false);
    const TimerId timer = loop.call_after(time, [is_late] { *is_late = true; });
    const int64_t limit_bytes = job->depth == MeasureDepth::kTotal ? INT64_MAX : kLargeMountBytes;
    const auto count = [size = job->size, limit_bytes, is_late](HostFiles& files,
                                                                const std::string&) -> Result<MountSize> {
      return count_tree(files, size, limit_bytes, [&is_late] { return is_late->load(); });
    };
    const auto counted =
        co_await shares.access(UserPath(job->size.real_path), count, time + kMountResponseTimeout);
    loop.cancel(timer);
    if (counted) job->size = *counted;
  }
}

Task<void> measure_mounts(Loop& loop, Shares& shares, std::vector<MeasureJob*> jobs) {
  Scope types;
  for (MeasureJob* job : jobs) types.spawn(find_mount_type(shares, *job));
  co_await types.join();

  std::vector<MeasureJob*> local, remote;
  for (MeasureJob* job : jobs) {
    const MountSize& size = job->size;
    const bool is_undecided =
        job->depth == MeasureDepth::kThreshold && !size.is_on_share && !size.contains_share;
    if (!size.real_path.empty() && !size.is_absent && (is_undecided || job->depth == MeasureDepth::kTotal))
      (size.is_on_share ? remote : local).push_back(job);
  }
  Scope counts;
  counts.spawn(count_trees(loop, shares, std::move(local)));
  counts.spawn(count_trees(loop, shares, std::move(remote)));
  co_await counts.join();
}

}  // namespace panal
