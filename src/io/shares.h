// Accesses the paths that users name, such as the source of a bind mount. Any of them may be on a share whose
// server never responds. A system call there blocks its thread indefinitely, so:
//
// - Such a path has the type UserPath, which the event loop cannot open. Only Shares hands out its text, to
//   work that runs on a thread of Lane::kShare.
// - Shares follows the path one file system at a time, and enters a share only after it has responded to a
//   probe. All operations on a share wait for one probe, without a thread of their own.
// - Every wait has a timeout. Once a share has been silent for that long, new operations fail at once.
//
// Work may outlive the coroutine that has started it. It must capture by value, apart from objects that last
// as long as the daemon. The class runs on the event loop.
#pragma once
#include <map>
#include <set>

#include "io/host_files.h"
#include "io/loop.h"

namespace panal {

inline constexpr ErrorReason kUnresponsiveShare{"unresponsive share"};
// Long enough for a file server to spin up its disks.
inline constexpr Duration kShareTimeout = 30s;

class UserPath {
 public:
  // `path` is absolute. It need not exist, and may lead through symlinks.
  explicit UserPath(std::string path) : text_(std::move(path)) {}
  // Includes the shares that are mounted below the path, for work that descends into it.
  static UserPath tree(std::string path) {
    UserPath tree(std::move(path));
    tree.is_tree_ = true;
    return tree;
  }
  auto operator<=>(const UserPath&) const = default;

 private:
  friend class Shares;
  std::string text_;
  bool is_tree_ = false;
};
using UserPaths = std::set<UserPath>;

// Returns whether another host or a program serves a file system of that type.
bool is_share_type(std::string_view type);

struct UnresponsiveShare {
  std::string mount_point;  // empty if a volume is waiting to mount it
  std::string source;
};

class Shares {
 public:
  Shares(Loop& loop, HostFiles& files) : loop_(loop), files_(files) {}

  // Waits until the shares on the way to the paths have responded. Call it before a program opens them.
  Task<Result<>> reach(UserPaths paths);

  // Returns the mount points that the path leads through, in that order, without the root. An automount
  // counts only once its file system is mounted, which this attempts.
  Task<Result<std::vector<std::string>>> list_mount_points(UserPath path);

  // Runs `work(files, path)`, which makes a few system calls and returns a Result.
  template <class Work, class R = std::invoke_result_t<Work, HostFiles&, const std::string&>>
  Task<R> access(UserPath path, Work work, Duration timeout = kShareTimeout) {
    const auto result = std::make_shared<std::optional<R>>();
    const auto job = [&files = files_, text = path.text_, work = std::move(work), result] {
      result->emplace(work(files, text));
    };
    CO_TRYV(co_await run_briefly(std::move(path), job, timeout));
    co_return std::move(**result);
  }

  // Runs `work(files)`, which returns a Result. It may take any time while the paths' shares respond.
  template <class Work, class R = std::invoke_result_t<Work, HostFiles&>>
  Task<R> access_all(UserPaths paths, Work work) {
    const auto result = std::make_shared<std::optional<R>>();
    const auto job = [&files = files_, work = std::move(work), result] { result->emplace(work(files)); };
    const auto start = [&](std::function<void()> done) { loop_.offload(job, std::move(done), Lane::kShare); };
    CO_TRYV(co_await supervise(std::move(paths), start));
    co_return std::move(**result);
  }

  // Reaches the paths, calls `start`, and waits until the work that it has started calls `done`. It fails,
  // and leaves the work behind, if one of the shares stops responding.
  Task<Result<>> supervise(UserPaths paths, std::function<void(std::function<void()> done)> start);

  // Runs `mount`, which contacts `server` and has only the kernel's timeout. A few such calls per server run
  // at a time, and the wait for a turn has a timeout.
  Task<Result<>> mount_from(std::string server, Task<Result<>> mount);

  // Probes the shares of `paths` in parallel, for a few seconds. Returns all that are known not to respond,
  // including those that other operations wait for.
  Task<std::vector<UnresponsiveShare>> survey(UserPaths paths);

  // Keeps the daemon's shutdown from waiting long for a share.
  void shorten_timeouts();

 private:
  struct FileSystem;
  using FileSystemPtr = std::shared_ptr<FileSystem>;
  struct Operation {
    Duration timeout = kShareTimeout;
    std::vector<FileSystemPtr> responded = {};
    std::vector<std::string> mount_points = {};  // those that it has entered, except automounts
    bool has_met_automount = false;
  };

  FileSystemPtr file_system(const MountedFileSystem& mount);
  Task<Result<>> run_briefly(UserPath path, std::function<void()> job, Duration timeout);
  Task<Result<FileSystemPtr>> locate(const UserPath& path, Operation& operation);
  Task<Result<>> enter(FileSystemPtr share, std::string mount_point, Operation& operation);
  Task<Result<>> probe(FileSystemPtr share, Duration timeout);
  Task<Result<>> wait_for_turn(FileSystemPtr target, Duration timeout);
  Task<Result<>> call(FileSystemPtr target, std::function<void()> job, Duration timeout);
  Task<Result<>> wait(FileSystemPtr target, std::function<bool()> is_ready, std::function<MonoTime()> since,
                      Duration timeout);

  Loop& loop_;
  HostFiles& files_;
  // By device. An entry lasts while an operation or a thread uses it.
  std::map<std::string, std::weak_ptr<FileSystem>> file_systems_;
  Duration max_timeout_ = Duration::max();
};

}  // namespace panal
