#include "sys/volumes/pool_file_system.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>

#include <filesystem>

#include "base/log.h"
#include "base/text.h"
#include "sys/process/find_program.h"
#include "sys/process/spawn.h"
#include "sys/volumes/snapshot_store.h"

namespace panal {

using PoolKind = PoolStatus::Kind;

// The smallest headroom lasts this long at 2.5 GB/s. A check causes no I/O.
static constexpr Duration kSizeCheckInterval = 200ms;
// The pool grows ahead of this many intervals at the current rate of writes.
static constexpr int kSizeForecastIntervals = 5;
static constexpr Duration kResizeRetryDelay = 2s;
// The space from a growth or a reservation stays for at least this long.
static constexpr Duration kShrinkDelay = 5min;
static constexpr Duration kHoleCheckInterval = 1min;
// Transfers stop at 16 MiB, and large writes fail before the last block is taken.
static constexpr int64_t kFullPoolFreeBytes = 32 << 20;

// Returns whether the directory is on btrfs, or on XFS with reflinks enabled. Other file systems lack either
// reflinks or a listing of the shared extents.
static bool has_reflinks(const std::string& dir) {
  struct statfs info{};
  if (::statfs(dir.c_str(), &info) != 0) return false;
  const auto type = static_cast<uint32_t>(info.f_type);
  if (type != XFS_SUPER_MAGIC) return type == BTRFS_SUPER_MAGIC;
  const Fd source(::open(dir.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  const Fd clone(::open(dir.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  // A probe that fails on a full disk says nothing, and reflinks are the default.
  return ::ioctl(clone.get(), FICLONE, source.get()) == 0 || errno != EOPNOTSUPP;
}

// The host's program is preferred, because its defaults suit the host's kernel.
static std::string find_mkfs_xfs() {
  const std::string host = find_program("mkfs.xfs");
  return host.empty() ? find_bundled_program("mkfs.xfs") : host;
}

static std::unexpected<Error> no_room(int64_t needed_bytes, int64_t free_bytes) {
  return fail(Code::kInternal, kPoolFull,
              "no space left on device: the volume pool needs " +
                  human_size(static_cast<double>(needed_bytes)) + ", but only " +
                  human_size(static_cast<double>(free_bytes)) + " are available");
}

PoolFileSystem::PoolFileSystem(AsioLoop& loop, const std::string& data_root)
    : loop_(loop),
      data_root_(data_root),
      dir_(data_root + "/pool"),
      root_(dir_ + "/volumes"),
      image_(dir_ + "/image", root_) {}

// An image may have been unmounted behind the daemon's back, and must not look like an empty pool.
bool PoolFileSystem::is_open() const {
  return kind_ == PoolKind::kImage ? image_.is_mounted() : kind_ != PoolKind::kUnopened;
}

Result<std::vector<std::string>> PoolFileSystem::list_volumes() const {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(root_, error), end; !error && it != end; it.increment(error))
    // The balloon file and unfinished directories have names that start with a period.
    if (std::string name = it->path().filename(); !name.starts_with('.')) names.push_back(std::move(name));
  if (error && error.value() != ENOENT) return fail(sys_error(error.value(), "list", root_));
  std::ranges::sort(names);
  return names;
}

PoolStatus PoolFileSystem::status() const {
  const FileSystemSpace host = file_system_space(data_root_);
  PoolStatus status{kind_, fallback_reason_, host.free_bytes, host.total_bytes};
  if (kind_ == PoolKind::kImage && image_.is_mounted()) {
    const PoolSpace space = image_.space();
    status.free_bytes = space.free_bytes + space.growth_limit();
    status.is_full = (has_resize_failed_ ? space.free_bytes : status.free_bytes) < kFullPoolFreeBytes;
  } else if (kind_ == PoolKind::kDataRoot || kind_ == PoolKind::kDirectories) {
    status.is_full = host.total_bytes > 0 && (host.free_bytes < kFullPoolFreeBytes || !host.has_free_inodes);
  }
  return status;
}

Task<Result<>> PoolFileSystem::open() {
  if (is_open()) co_return Result<>{};
  const auto lock = co_await mutex_.lock(loop_);
  co_return co_await open_locked();
}

// Mounts the existing image, or else finds out which kind of storage holds the existing volumes. The caller
// holds the mutex.
Task<Result<>> PoolFileSystem::open_locked() {
  if (is_open()) co_return Result<>{};
  if (image_.exists()) {
    if (auto mounted = co_await mount_image(); !mounted)
      co_return fail(Code::kInternal, "open the volume pool: " + mounted.error().message);
    co_return Result<>{};
  }
  // Without an image or volumes, there is no pool yet, and create() chooses its storage.
  if (list_dir_or_empty(root_).empty()) co_return Result<>{};
  kind_ = has_reflinks(root_) ? PoolKind::kDataRoot : PoolKind::kDirectories;
  if (kind_ == PoolKind::kDirectories)
    fallback_reason_ = read_file(dir_ + "/fallback").value_or("the data root has no reflinks");
  co_return Result<>{};
}

Task<Result<>> PoolFileSystem::mount_image() {
  CO_TRYV(co_await blocking(loop_, [this] { return image_.mount(); }, Lane::kLong));
  kind_ = PoolKind::kImage;
  // A resize by 0 creates the balloon, the file that takes up blocks when the image shrinks, while there is
  // room for it. It also allocates holes in the image, and monitor_size() repeats it if any remain.
  (void)co_await blocking(loop_, [this] { return image_.resize(0); });
  if (monitor_.size() == 0) monitor_.spawn(monitor_size());
  co_return Result<>{};
}

Task<Result<>> PoolFileSystem::create_image(int64_t size_bytes) {
  const std::string mkfs = find_mkfs_xfs();
  const auto allocate = [&] { return image_.allocate(size_bytes, mkfs); };
  CO_TRY(auto command, co_await blocking(loop_, allocate, Lane::kLong));
  // The archive's program gets the defaults of Linux 5.15, which cannot mount large extent counters.
  if (mkfs == find_bundled_program("mkfs.xfs"))
    command.insert(command.begin() + 1, {"-i", "nrext64=0", "-m", "rmapbt=0"});
  CO_TRY(const ProgramOutput output, co_await run_program(loop_, command));
  if (output.status != 0)
    co_return fail(Code::kUnsupported, "mkfs.xfs: " + output.err.substr(0, output.err.find('\n')));
  CO_TRYV(co_await blocking(loop_, [this] { return image_.finish_creation(); }, Lane::kLong));
  co_return co_await mount_image();
}

// Creates a new pool on the first kind of storage that works: the data root, an XFS image or plain
// directories.
Task<Result<>> PoolFileSystem::choose_storage() {
  CO_TRYV(make_dirs(root_, 0711));
  CO_TRYV(sync_directory(data_root_));
  if (has_reflinks(root_)) {
    kind_ = PoolKind::kDataRoot;
    co_return sync_directory(dir_);
  }
  std::string reason =
      "mkfs.xfs was missing when it got its first cluster volume; install xfsprogs, and move its volumes "
      "away";
  if (!find_mkfs_xfs().empty()) {
    // A full disk is an error and no reason for the fallback, which would outlast it.
    const int64_t free_bytes = file_system_space(data_root_).free_bytes;
    const int64_t size_bytes = initial_pool_size(free_bytes);
    if (size_bytes == 0) co_return no_room(kMinPoolBytes + kHostReserveBytes, free_bytes);
    const auto created = co_await create_image(size_bytes);
    if (created) co_return created;
    CO_TRYV(co_await blocking(loop_, [this] { return image_.destroy(); }, Lane::kLong));
    // A timeout or a disk that has filled up meanwhile is temporary too. Any other failure selects the
    // fallback.
    if (created.error().code == Code::kTimeout ||
        initial_pool_size(file_system_space(data_root_).free_bytes) == 0)
      co_return fail(wrap("create the volume pool", created.error()));
    reason = "an XFS image on a loop device is unavailable (" + created.error().message +
             "); load the kernel modules loop and xfs, or put the data root on XFS or btrfs";
  }
  CO_TRYV(write_file_atomic(dir_ + "/fallback", reason));
  log::warn("cluster volumes on this node are plain directories without snapshots", {{"reason", reason}});
  kind_ = PoolKind::kDirectories;
  fallback_reason_ = reason;
  co_return Result<>{};
}

Task<Result<>> PoolFileSystem::create(std::function<Result<>()> use) {
  const auto lock = co_await mutex_.lock(loop_);
  CO_TRYV(co_await open_locked());
  if (kind_ == PoolKind::kUnopened) CO_TRYV(co_await choose_storage());
  co_return co_await blocking(loop_, use);
}

Task<void> PoolFileSystem::destroy_if_empty() {
  const auto lock = co_await mutex_.lock(loop_);
  if (const auto volumes = list_volumes(); !is_open() || !volumes || !volumes->empty()) co_return;
  const auto destroy = [this]() -> Result<> {
    TRYV(image_.destroy());
    return remove_tree(dir_);
  };
  if (const auto destroyed = co_await blocking(loop_, destroy, Lane::kLong); !destroyed)
    log::warn("failed to remove the empty volume pool", {{"error", destroyed.error().message}});
  // The unmount has failed, so the pool stays open.
  if (image_.is_mounted()) co_return;
  kind_ = PoolKind::kUnopened;
  fallback_reason_.clear();
}

// Returns by how many bytes the image should grow, or shrink if negative. It never shrinks before
// shrink_after_.
int64_t PoolFileSystem::plan_resize(int64_t expected_bytes) const {
  if (kind_ != PoolKind::kImage || !image_.is_mounted()) return 0;
  const int64_t change = plan_pool_resize(image_.space(), expected_bytes);
  return change < 0 && loop_.now() < shrink_after_ ? 0 : change;
}

// Grows or shrinks the image so that it has room for `expected_bytes` of upcoming writes, plus headroom.
Task<Result<>> PoolFileSystem::resize(int64_t expected_bytes) {
  const auto lock = co_await mutex_.lock(loop_);
  if (kind_ != PoolKind::kImage) co_return Result<>{};
  const int64_t change = plan_resize(expected_bytes);
  // A resize by 0 allocates the holes that fstrim or a sparse copy has made. Writes to them could be lost on
  // a full disk.
  if (change == 0 && !image_.has_unexpected_holes()) co_return Result<>{};
  if (change > 0) shrink_after_ = loop_.now() + kShrinkDelay;
  // Growth is urgent, so it must not queue behind snapshots.
  const Result<> resized = co_await blocking(loop_, [&] { return image_.resize(change); }, Lane::kQuick);
  has_resize_failed_ = !resized;
  co_return resized;
}

Task<Result<>> PoolFileSystem::reserve(int64_t bytes) {
  CO_TRYV(co_await open());
  if (const int64_t free_bytes = status().free_bytes; free_bytes < bytes)
    co_return no_room(bytes, free_bytes);
  shrink_after_ = loop_.now() + kShrinkDelay;
  const auto resized = co_await resize(bytes);
  // The growth includes headroom, so the requested bytes may fit although it failed.
  if (resized || image_.space().free_bytes >= bytes) co_return Result<>{};
  co_return fail(with_reason(kPoolFull, wrap("grow the volume pool", resized.error())));
}

// Resizes the image ahead of the current rate of writes and checks it for holes, until stop() or until the
// image is destroyed.
Task<void> PoolFileSystem::monitor_size() {
  int64_t last_used_bytes = image_.space().used_bytes;
  MonoTime next_hole_check = loop_.now();
  bool has_failed = false;
  while (kind_ == PoolKind::kImage &&
         co_await sleep_unless_cancelled(loop_, has_failed ? kResizeRetryDelay : kSizeCheckInterval, stop_)) {
    if (!image_.is_mounted()) continue;
    const int64_t used_bytes = image_.space().used_bytes;
    const int64_t written_bytes =
        std::max<int64_t>(0, used_bytes - std::exchange(last_used_bytes, used_bytes));
    const int64_t expected_bytes = std::min(written_bytes * kSizeForecastIntervals, kMinHeadroomBytes);
    // resize() also checks for holes, so it runs once per kHoleCheckInterval even if the size is right.
    if (plan_resize(expected_bytes) == 0 && loop_.now() < next_hole_check) continue;
    next_hole_check = loop_.now() + kHoleCheckInterval;
    const auto resized = co_await resize(expected_bytes);
    if (!resized && !has_failed)
      log::warn("failed to resize the volume pool", {{"error", resized.error().message}});
    has_failed = !resized;
  }
}

Task<void> PoolFileSystem::stop() {
  stop_.cancel();
  co_await monitor_.join();
}

}  // namespace panal
