#include "io/shares.h"

#include <algorithm>
#include <array>
#include <deque>

#include "base/path.h"
#include "base/text.h"

namespace panal {

// Limits the threads that one file system can hold.
static constexpr size_t kMaxCallsPerFileSystem = 4;
// A busy disk or a share under the load of a backup can be slow. This is the kernel's limit for a hung task.
static constexpr Duration kStallTimeout = 2min;
static constexpr Duration kShareWatchInterval = 5s, kShareSurveyTimeout = 3s, kShareShutdownTimeout = 2s;

bool is_share_type(std::string_view type) {
  static constexpr std::array<std::string_view, 14> kPrefixes = {
      "9p",   "afs", "autofs", "beegfs", "ceph", "cifs",   "fuse",
      "gfs2", "nfs", "lustre", "ocfs2",  "smb",  "vboxsf", "virtiofs"};
  return std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return type.starts_with(prefix); });
}

struct Shares::FileSystem {
  MountedFileSystem mount;
  std::multiset<MonoTime> calls;  // when each of the running ones has started
  std::optional<MonoTime> probe_started;
  uint64_t response_count = 0;
  std::string probe_path;  // Any of its mount points will do.
  Event changed;

  bool is_share() const { return is_share_type(mount.type); }
  bool is_silent(MonoTime now) const {
    if (probe_started && now - *probe_started >= kShareSurveyTimeout) return true;
    return !calls.empty() && now - *calls.begin() >= (is_share() ? kShareTimeout : kStallTimeout);
  }
  Error timeout_error() const {
    const std::string name = mount.mount_point.empty() ? mount.source : "at " + mount.mount_point;
    return {Code::kTimeout, (is_share() ? "the share " : "the disk ") + name + " does not respond",
            &kUnresponsiveShare};
  }
};

namespace {

// Resolves a path as the kernel would, but stops whenever it arrives on another mount, before touching it.
struct PathWalk {
  std::deque<std::string> pending;
  std::string reached;  // without symlinks; empty for the root
  int symlink_count = 0;
  std::shared_ptr<const MountedFileSystems> mounts;

  // Returns an empty string for the root file system.
  std::string mount_point() const {
    std::string dir = reached;
    while (!dir.empty() && !mounts->contains(dir)) dir.resize(dir.rfind('/'));
    return dir;
  }

  // It blocks. An error is left for the work on the path to find.
  void advance(HostFiles& files) {
    constexpr int kMaxFollowedSymlinks = 40;  // the kernel's limit
    if (!mounts) mounts = files.mounts();
    for (const std::string start = mount_point(); !pending.empty() && mount_point() == start;) {
      const std::string name = std::move(pending.front()), next = reached + "/" + name;
      pending.pop_front();
      if (name == ".." && !reached.empty()) reached.resize(reached.rfind('/'));
      if (name.empty() || name == "." || name == "..") continue;

      const std::string target = mounts->contains(next) ? "" : files.read_link_in_root("/", next.substr(1));
      if (target.empty() || ++symlink_count > kMaxFollowedSymlinks) {
        reached = next;
        continue;
      }
      if (target.starts_with('/')) reached.clear();
      const auto more = split(target, '/');
      pending.insert(pending.begin(), more.begin(), more.end());
    }
  }
};

}  // namespace

Shares::FileSystemPtr Shares::file_system(const MountedFileSystem& mount) {
  std::erase_if(file_systems_, [](const auto& entry) { return entry.second.expired(); });
  FileSystemPtr found = file_systems_[mount.device].lock();
  if (!found) {
    found = std::make_shared<FileSystem>();
    found->mount = mount;
    file_systems_[mount.device] = found;
  }
  return found;
}

// The timeout counts from `since()`, the start of the call that is being waited for. Nothing works without
// the root file system, so it has none.
Task<Result<>> Shares::wait(FileSystemPtr target, std::function<bool()> is_ready,
                            std::function<MonoTime()> since, Duration timeout) {
  while (!is_ready()) {
    std::optional<Duration> remaining;
    if (target->mount.mount_point != "/")
      remaining =
          since() + std::min(target->is_share() ? timeout : kStallTimeout, max_timeout_) - loop_.now();
    if (remaining && *remaining <= 0s) co_return fail(target->timeout_error());
    co_await target->changed.wait(loop_, remaining);
  }
  co_return Result<>{};
}

Task<Result<>> Shares::wait_for_turn(FileSystemPtr target, Duration timeout) {
  const std::multiset<MonoTime>& calls = target->calls;
  const auto has_turn = [&calls] { return calls.size() < kMaxCallsPerFileSystem; };
  return wait(std::move(target), has_turn, [&calls] { return *calls.rbegin(); }, timeout);
}

Task<Result<>> Shares::call(FileSystemPtr target, std::function<void()> job, Duration timeout) {
  CO_TRYV(co_await wait_for_turn(target, timeout));
  const MonoTime started = loop_.now();
  const auto is_done = std::make_shared<bool>(false);
  const auto finish = [&loop = loop_, target, entry = target->calls.insert(started), is_done] {
    *is_done = true;
    target->calls.erase(entry);
    target->changed.notify(loop);
  };
  loop_.offload(std::move(job), finish, Lane::kShare);
  co_return co_await wait(target, [&] { return *is_done; }, [&] { return started; }, timeout);
}

// Starts a probe unless one is running, and waits for its response.
Task<Result<>> Shares::probe(FileSystemPtr share, Duration timeout) {
  const uint64_t earlier_count = share->response_count;
  if (!share->probe_started) {
    share->probe_started = loop_.now();
    const auto finish = [&loop = loop_, share] {
      share->probe_started.reset();
      ++share->response_count;
      share->changed.notify(loop);
    };
    loop_.offload([&files = files_, path = share->probe_path] { files.probe(path); }, finish, Lane::kShare);
  }
  const auto has_responded = [&] { return share->response_count > earlier_count; };
  co_return co_await wait(share, has_responded, [&] { return *share->probe_started; }, timeout);
}

Task<Result<>> Shares::enter(FileSystemPtr share, std::string mount_point, Operation& operation) {
  if (!share->is_share() || std::ranges::count(operation.responded, share) > 0) co_return Result<>{};
  share->probe_path = std::move(mount_point);
  CO_TRYV(co_await probe(share, operation.timeout));
  operation.responded.push_back(std::move(share));
  co_return Result<>{};
}

// Returns the file system that holds the path, or that would hold it.
Task<Result<Shares::FileSystemPtr>> Shares::locate(const UserPath& path, Operation& operation) {
  const auto components = split(path.text_, '/');
  const auto walk = std::make_shared<PathWalk>(PathWalk{.pending = {components.begin(), components.end()}});
  const auto advance = [&files = files_, walk] { walk->advance(files); };
  const FileSystemPtr root = file_system({.mount_point = "/"});
  FileSystemPtr current = root;
  Result<> result;
  do {
    result = co_await call(current, advance, operation.timeout);
    if (!result) break;
    const std::string mount_point = walk->mount_point();
    current = mount_point.empty() ? root : file_system(walk->mounts->at(mount_point));
    if (current->mount.type == "autofs")
      operation.has_met_automount = true;
    else if (current != root && std::ranges::count(operation.mount_points, mount_point) == 0)
      operation.mount_points.push_back(mount_point);
    result = co_await enter(current, mount_point, operation);
  } while (result && !walk->pending.empty());

  if (result && path.is_tree_)
    for (const auto& [mount_point, mount] : *walk->mounts)
      // A probe of autofs would mount a share that no operation needs.
      if (result && mount.type != "autofs" && mount_point.starts_with(walk->reached + "/"))
        result = co_await enter(file_system(mount), mount_point, operation);
  if (!result) co_return fail(wrap("cannot access " + path.text_, result.error()));
  co_return current;
}

Task<Result<>> Shares::reach(UserPaths paths) {
  Operation operation;
  for (const UserPath& path : paths) CO_TRYV(co_await locate(path, operation));
  co_return Result<>{};
}

Task<Result<std::vector<std::string>>> Shares::list_mount_points(UserPath path) {
  Operation operation;
  CO_TRYV(co_await locate(path, operation));
  // The first walk has triggered the mount, and has the table from before that.
  if (operation.has_met_automount) CO_TRYV(co_await locate(path, operation));
  co_return std::move(operation.mount_points);
}

Task<Result<>> Shares::run_briefly(UserPath path, std::function<void()> job, Duration timeout) {
  Operation operation{timeout};
  CO_TRY(const FileSystemPtr target, co_await locate(path, operation));
  if (const auto called = co_await call(target, std::move(job), timeout); !called)
    co_return fail(wrap("cannot access " + path.text_, called.error()));
  co_return Result<>{};
}

Task<Result<>> Shares::supervise(UserPaths paths, std::function<void(std::function<void()>)> start) {
  Operation operation;
  for (const UserPath& path : paths) CO_TRYV(co_await locate(path, operation));
  const auto finished = std::make_shared<CancelToken>();
  start([finished] { finished->cancel(); });
  while (co_await sleep_unless_cancelled(loop_, kShareWatchInterval, *finished))
    for (const FileSystemPtr& share : operation.responded)
      if (const auto responded = co_await probe(share, kStallTimeout); !responded)
        co_return finished->is_cancelled() ? Result<>{} : responded;
  co_return Result<>{};
}

Task<Result<>> Shares::mount_from(std::string server, Task<Result<>> mount) {
  const FileSystemPtr target = file_system({.device = "server " + server, .type = "nfs", .source = server});
  CO_TRYV(co_await wait_for_turn(target, kShareTimeout));
  const auto entry = target->calls.insert(loop_.now());
  const Result<> mounted = co_await std::move(mount);
  target->calls.erase(entry);
  target->changed.notify(loop_);
  co_return mounted;
}

Task<std::vector<UnresponsiveShare>> Shares::survey(UserPaths paths) {
  const auto mounts = co_await blocking(loop_, [this] { return files_.mounts(); });
  std::set<std::string> devices;
  for (const auto& [mount_point, mount] : *mounts) devices.insert(mount.device);
  const auto is_share = [](const auto& entry) { return is_share_type(entry.second.type); };
  if (std::ranges::none_of(*mounts, is_share)) paths.clear();

  // The first round only starts the probes. The errors are in the result.
  Operation operation;
  for (const Duration timeout : {Duration::zero(), kShareSurveyTimeout}) {
    operation.timeout = timeout;
    for (const UserPath& path : paths) (void)co_await locate(path, operation);
  }

  std::vector<UnresponsiveShare> found;
  for (const auto& [device, entry] : file_systems_) {
    const FileSystemPtr used = entry.lock();
    // A share that has been detached can still hold a thread, but no path leads to it.
    if (used && used->is_silent(loop_.now()) && (used->mount.mount_point.empty() || devices.contains(device)))
      found.push_back({used->mount.mount_point, used->mount.source});
  }
  co_return found;
}

void Shares::shorten_timeouts() {
  max_timeout_ = kShareShutdownTimeout;
  for (const auto& [device, entry] : file_systems_)
    if (const FileSystemPtr used = entry.lock()) used->changed.notify(loop_);
}

}  // namespace panal
