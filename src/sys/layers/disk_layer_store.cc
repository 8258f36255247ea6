#include "sys/layers/disk_layer_store.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/in_root.h"
#include "base/json.h"
#include "base/log.h"
#include "base/scoped_fs_user.h"
#include "base/text.h"
#include "sys/layers/overlay_mount.h"
#include "sys/process/unpack_process.h"
#include "sys/tls/sha256_digest.h"

namespace panal {

static constexpr size_t kMaxUnpackOutputBytes = 64 << 20;

DiskLayerStore::DiskLayerStore(AsioLoop& loop, Entropy& entropy, std::string root, std::string unpack_path)
    : loop_(loop),
      entropy_(entropy),
      root_(std::move(root)),
      unpack_path_(std::move(unpack_path)),
      mapped_root_(root_),
      populator_(loop, std::bind_front(&DiskLayerStore::copy_directory, this)) {}

// Leftovers of a killed daemon are removed in the background. The ingest directory itself is kept, because a
// full disk would have no space to recreate it.
Result<> DiskLayerStore::open() {
  const std::string ingest = root_ + "/ingest";
  std::vector<std::string> leftovers;
  for (const auto& name : list_dir_or_empty(ingest)) leftovers.push_back(ingest + "/" + name);
  // Earlier versions renamed the ingest directory to "ingest-ID" before they removed it.
  for (const auto& name : list_dir_or_empty(root_))
    if (name.starts_with("ingest-")) leftovers.push_back(root_ + "/" + name);
  for (const auto& old : leftovers) loop_.offload([old] { (void)remove_tree(old); }, [] {}, Lane::kLong);
  for (const char* dir : {"/blobs/sha256", "/layers", "/ingest"}) {
    const std::string path = root_ + dir;
    TRYV(make_dirs(path, 0711));
    // Images contain setuid programs, which other users of the host must not reach.
    if (::chmod(path.c_str(), 0700) != 0) return fail(sys_error(errno, "chmod", path));
  }
  return {};
}

// A line of the output of panal-unpack. A line without a digest only reports progress.
struct UnpackLine {
  std::string path, link, file, digest, blob;
  int64_t size = 0, progress_bytes = 0, blob_size = 0;
};
template <class A>
void fields(A& a, UnpackLine& l) {
  a("path", l.path);
  a("link", l.link);
  a("file", l.file);
  a("digest", l.digest);
  a("size", l.size);
  a.opt("at", l.progress_bytes);
  a.opt("blob", l.blob);
  a.opt("blob_size", l.blob_size);
}

// Runs panal-unpack with `source` as its standard input, and passes each line of its output to `on_line`.
static Task<Result<>> run_unpack_by_line(AsioLoop& loop, std::vector<std::string> argv, Source source,
                                         std::function<void(UnpackLine)> on_line) {
  std::string pending;
  size_t output_bytes = 0;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    output_bytes += data.size();
    if (output_bytes > kMaxUnpackOutputBytes)
      co_return fail(Code::kTooLarge, "the output of panal-unpack exceeds the size limit");
    pending.append(data);
    size_t start = 0;
    for (size_t end; (end = pending.find('\n', start)) != std::string::npos; start = end + 1) {
      CO_TRY(UnpackLine line, decode_json<UnpackLine>(std::string_view(pending).substr(start, end - start)));
      on_line(std::move(line));
    }
    pending.erase(0, start);
    co_return Result<>{};
  };
  auto done = co_await run_unpack(loop, std::move(argv), std::move(source), sink);
  // Only invalid input is the client's error. A missing or read-only path is one of the daemon's own.
  if (!done && done.error().code != Code::kInvalid) done.error().code = Code::kInternal;
  co_return done;
}

// Starts to write a file to the disk, so that the next sync has less to do. A slow disk blocks the call, so
// it runs in the background, and does nothing while `busy` shows that an earlier one is running.
static void start_writeback(Loop& loop, std::string path, std::shared_ptr<bool> busy) {
  if (std::exchange(*busy, true)) return;
  const auto work = [path = std::move(path)] {
    const Fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (file) (void)::sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE);  // sync() reports any error.
  };
  loop.offload(work, [busy = std::move(busy)] { *busy = false; }, Lane::kLong);
}

Task<Result<std::vector<ArchiveFile>>> DiskLayerStore::open_archive(Source source, std::string ingest_dir) {
  constexpr int64_t kMinWritebackBytes = 8 << 20;
  const auto writing_back = std::make_shared<bool>(false);
  std::vector<ArchiveFile> files;
  const auto on_line = [&](UnpackLine line) {
    if (line.size >= kMinWritebackBytes && !has_blob(line.digest))
      start_writeback(loop_, line.file, writing_back);
    files.push_back({std::move(line.path), line.link, line.file, line.digest, line.size});
  };
  CO_TRYV(
      co_await run_unpack_by_line(loop_, {unpack_path_, "archive", ingest_dir}, std::move(source), on_line));
  co_return files;
}

Task<Result<ArchiveFile>> DiskLayerStore::save_blob(Source source, std::string file) {
  ArchiveFile blob{.file = file};
  const auto on_line = [&blob](const UnpackLine& line) {
    blob.digest = line.digest;
    blob.size_bytes = line.size;
  };
  CO_TRYV(co_await run_unpack_by_line(loop_, {unpack_path_, "blob", file}, std::move(source), on_line));
  if (blob.digest.empty())
    co_return fail(Code::kInternal, "panal-unpack exited without a result for the blob");
  co_return blob;
}

Task<Result<StoredLayer>> DiskLayerStore::unpack_into_layer(std::vector<std::string> args, int64_t number,
                                                            Source source,
                                                            std::function<void(int64_t)> progress) {
  const std::string dir = layer_dir(number);
  CO_TRYV(remove_tree(dir));  // Files of an earlier attempt must not become part of the layer.
  CO_TRYV(make_dirs(dir, 0755));
  args.insert(args.begin(), unpack_path_);
  args.push_back(dir);
  UnpackLine last;
  const auto on_line = [&](UnpackLine line) {
    last = std::move(line);
    if (progress && last.digest.empty()) progress(last.progress_bytes);
  };
  auto done = co_await run_unpack_by_line(loop_, std::move(args), std::move(source), on_line);
  if (done && last.digest.empty())
    done = fail(Code::kInternal, "panal-unpack exited without a result for the layer");
  if (done) co_return StoredLayer{{"", "", "", last.blob, last.blob_size}, {last.digest, last.size}};
  (void)co_await remove_layer(number);  // The next startup removes a layer without a record.
  co_return std::unexpected(done.error());
}

Task<Result<UnpackedLayer>> DiskLayerStore::unpack(std::string blob_file, std::string digest,
                                                   BlobVerification verification, int64_t number,
                                                   std::function<void(int64_t)> progress) {
  // "hashed-layer" skips the digest check, for a blob that the same operation has just hashed.
  const char* command = verification == BlobVerification::kVerify ? "layer" : "hashed-layer";
  CO_TRY(auto done, co_await unpack_into_layer({command, std::move(blob_file), std::move(digest)}, number, {},
                                               std::move(progress)));
  co_return std::move(done.unpacked);
}

Task<Result<StoredLayer>> DiskLayerStore::save_and_unpack_layer(Source source, std::string file,
                                                                int64_t number) {
  CO_TRY(auto done, co_await unpack_into_layer({"store", file}, number, std::move(source), {}));
  done.blob.file = std::move(file);
  co_return std::move(done);
}

Task<Result<>> DiskLayerStore::write_archive(std::vector<ArchiveFile> files, Sink sink) {
  std::string list;
  for (const auto& f : files)
    list += encode_json(UnpackLine{.path = f.path, .link = f.link, .file = f.file}) + "\n";
  // panal-unpack reads the list from stdin.
  co_return co_await run_unpack(loop_, {unpack_path_, "pack", root_}, single_chunk_source(std::move(list)),
                                sink);
}

std::string DiskLayerStore::blob_path(const std::string& digest) const {
  return root_ + "/blobs/sha256/" + digest.substr(digest.find(':') + 1);
}
bool DiskLayerStore::has_blob(const std::string& digest) const { return exists(blob_path(digest)); }
void DiskLayerStore::remove_blob(const std::string& digest) { ::unlink(blob_path(digest).c_str()); }

Result<> DiskLayerStore::adopt_blob(const std::string& file, const std::string& digest) {
  if (has_blob(digest)) {
    ::unlink(file.c_str());
    return {};
  }
  if (::rename(file.c_str(), blob_path(digest).c_str()) != 0) return fail(sys_error(errno, "rename", file));
  return {};
}

Result<> DiskLayerStore::write_blob(const std::string& digest, std::string_view data) {
  if (has_blob(digest)) return {};
  // The rename makes the blob appear atomically. The file is not durable until sync().
  const std::string temporary = blob_path(digest) + ".new";
  TRYV(write_file(temporary, data));
  return adopt_blob(temporary, digest);
}

Task<Result<>> DiskLayerStore::sync() {
  auto work = [root = root_]() -> Result<> {
    for (const char* part : {"/blobs", "/layers"}) {
      const Fd fd(::open((root + part).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
      if (!fd || ::syncfs(fd.get()) != 0) return fail(sys_error(errno, "syncfs", root + part));
    }
    return {};
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

// The rename comes first, so that a crash never leaves a partial layer. If it fails, the layer is deleted in
// place.
Task<Result<>> DiskLayerStore::remove_layer(int64_t number) {
  const std::string dir = layer_dir(number);
  const std::string trash = new_ingest_dir();
  // The layer moves into a new ingest directory, which is then deleted with it.
  const bool moved = ::rename(dir.c_str(), (trash + "/layer").c_str()) == 0;
  co_await remove_ingest_dir(trash);
  if (moved || !exists(dir)) co_return Result<>{};
  auto work = [dir] { return remove_tree(dir); };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

std::vector<int64_t> DiskLayerStore::stored_layers() const {
  std::vector<int64_t> out;
  for (const auto& name : list_dir_or_empty(root_ + "/layers"))
    if (const auto number = parse_int(name)) out.push_back(*number);
  return out;
}

std::vector<std::string> DiskLayerStore::stored_blobs() const {
  std::vector<std::string> out;
  for (const auto& name : list_dir_or_empty(root_ + "/blobs/sha256")) out.push_back("sha256:" + name);
  return out;
}

Result<> DiskLayerStore::mount_shm(const std::string& dir, int64_t size_bytes, IdMapping mapping) {
  TRYV(make_dirs(dir, 0700));
  detach_mounts(dir);
  const std::string options = "mode=1777,size=" + std::to_string(size_bytes) +
                              ",uid=" + std::to_string(id_map_for(mapping).root_uid()) +
                              ",gid=" + std::to_string(id_map_for(mapping).root_gid());
  if (::mount("shm", dir.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, options.c_str()) != 0)
    return fail(sys_error(errno, "mount tmpfs", dir));
  return {};
}

// Detaches all mounts that are stacked on the directory. Each umount2() removes only the topmost one.
void DiskLayerStore::detach_mounts(const std::string& dir) {
  while (::umount2(dir.c_str(), MNT_DETACH) == 0) {
  }
}

std::string DiskLayerStore::new_ingest_dir() {
  const std::string dir = root_ + "/ingest/" + hex(entropy_.bytes(8));
  (void)make_dirs(dir, 0700);  // The first write to the directory reports a failure.
  return dir;
}

Task<void> DiskLayerStore::remove_ingest_dir(std::string dir) {
  auto work = [dir] { return remove_tree(dir); };
  (void)co_await blocking(loop_, work, Lane::kLong);  // open() removes what is left.
}

Task<Result<>> DiskLayerStore::mount_rootfs(std::string dir, std::vector<int64_t> layers,
                                            Durability durability, IdMapping mapping) {
  const auto visible_path = [&](const std::string& path) {
    return mapping == IdMapping::kMapped ? mapped_path(path) : path;
  };
  // `init` links to the layer with /.dockerenv and mount points such as /etc/hosts, which lies above the
  // image. overlayfs lists the topmost layer first.
  std::string lower = exists(dir + "/init") ? visible_path(dir + "/init") : "";
  for (auto it = layers.rbegin(); it != layers.rend(); ++it)
    lower += (lower.empty() ? "" : ":") + visible_path(layer_dir(*it));
  if (lower.empty()) {  // overlayfs needs a lower directory, even for an image without layers.
    CO_TRYV(make_dirs(dir + "/empty", 0755));
    lower = visible_path(dir + "/empty");
  }
  co_return co_await mount_layers(std::move(dir), std::move(lower), durability, mapping);
}

Task<Result<>> DiskLayerStore::mount_directory_overlay(std::string dir, std::string lower) {
  co_return co_await mount_layers(std::move(dir), mapped_path(lower), Durability::kVolatile,
                                  IdMapping::kMapped);
}

Task<Result<>> DiskLayerStore::mount_layers(std::string dir, std::string lower, Durability durability,
                                            IdMapping mapping) {
  const OverlayMount mount{.dir = dir,
                           .visible_dir = mapping == IdMapping::kMapped ? mapped_path(dir) : dir,
                           .lower = std::move(lower),
                           .is_durable = durability == Durability::kDurable,
                           .ids = id_map_for(mapping)};
  return blocking(loop_, [mount] { return mount_overlay(mount); });
}

Task<Result<>> DiskLayerStore::unmount_rootfs(std::string dir) {
  return blocking(loop_, [dir] { return unmount_overlay(dir); });
}

Task<Result<>> DiskLayerStore::remove_rootfs(std::string dir) {
  auto work = [dir] {
    (void)unmount_overlay(dir);  // remove_tree() fails if the mount is still there.
    return remove_tree(dir);
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

Result<std::string> DiskLayerStore::read_in_root(const std::string& root, const std::string& path) {
  TRY(const Fd root_fd, open_root(root));
  TRY(const Fd fd, open_file_in_root(root_fd.get(), path));
  return read_all(fd.get(), 4 << 20);
}

static Result<std::string> path_of(const Fd& fd) {
  std::error_code error;
  auto real = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd.get()), error);
  if (error) return fail(sys_error(error.value(), "readlink"));
  return real.string();
}

Result<std::string> DiskLayerStore::make_dir_in_root(const std::string& root, const std::string& path,
                                                     IdMapping mapping) {
  TRY(const Fd root_fd, open_root(root));
  // With userns-remap, new directories must belong to the container's root.
  const ScopedFsUser as_root(id_map_for(mapping).root_uid(), id_map_for(mapping).root_gid());
  TRY(const Fd fd, make_dirs_in_root(root_fd.get(), path));
  return path_of(fd);
}

const IdMap& DiskLayerStore::id_map_for(IdMapping mapping) const {
  static const IdMap kNoMapping;
  return mapping == IdMapping::kMapped ? mapped_root_.ids() : kNoMapping;
}

Task<Result<>> DiskLayerStore::mount_device(std::string device, std::string type, std::string options,
                                            std::string target) {
  return blocking(loop_, [=] { return mount_volume_device(device, type, options, target); }, Lane::kShare);
}

// Each job makes a single call, so one that returns late cannot remove a newer mount.
Task<Result<>> DiskLayerStore::unmount_device(std::string target, std::optional<Duration> flush_timeout) {
  struct Unmount {
    int error = 0;
    bool is_done = false;
    Event done;
  };
  for (;;) {
    const auto call = std::make_shared<Unmount>();
    const auto work = [target, call] {
      if (::umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0) call->error = errno;
    };
    const auto finish = [&loop = loop_, call] {
      call->is_done = true;
      call->done.notify(loop);
    };
    loop_.offload(work, finish, Lane::kShare);
    if (!co_await call->done.wait_until(loop_, [&] { return call->is_done; }, flush_timeout)) break;
    if (call->error == EINVAL || call->error == ENOENT) break;  // No mount is left.
    if (call->error != 0) co_return fail(sys_error(call->error, "umount", target));
  }
  co_return Result<>{};
}

Task<Result<>> DiskLayerStore::copy_directory(std::string root, std::string path, std::string target) {
  return run_unpack_by_line(loop_,
                            {unpack_path_, "populate", std::move(root), std::move(path), std::move(target)},
                            {}, [](const UnpackLine&) {});
}

std::string DiskLayerStore::sha256(std::string_view data) const { return "sha256:" + sha256_hex(data); }

namespace {

class Sha256Hasher final : public Hasher {
 public:
  void update(std::string_view data) override { digest_.add(data); }
  std::string finish() override { return digest_.finish(); }

 private:
  Sha256Digest digest_;
};

}  // namespace

std::unique_ptr<Hasher> DiskLayerStore::hasher() const { return std::make_unique<Sha256Hasher>(); }

Task<bool> DiskLayerStore::verify_blob(std::string digest) {
  return blocking(loop_, [file = blob_path(digest), digest] {
    const Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    Sha256Digest hasher;
    std::string chunk(1 << 18, '\0');
    ssize_t n = -1;
    while (fd && (n = ::read(fd.get(), chunk.data(), chunk.size())) > 0)
      hasher.add({chunk.data(), static_cast<size_t>(n)});
    return n == 0 && hasher.finish() == digest;
  });
}

// Each open level needs a file descriptor, so files that a container has nested more deeply are not counted.
static constexpr int kMaxWalkDepth = 1000;

Task<int64_t> DiskLayerStore::disk_usage(std::string dir) {
  auto work = [dir] {
    int64_t total = 0;
    std::error_code error;
    for (auto it = std::filesystem::recursive_directory_iterator(
             dir, std::filesystem::directory_options::skip_permission_denied, error);
         !error && it != std::filesystem::recursive_directory_iterator(); it.increment(error)) {
      struct stat info;
      if (::lstat(it->path().c_str(), &info) == 0 && S_ISREG(info.st_mode)) total += info.st_size;
      if (it.depth() >= kMaxWalkDepth) it.disable_recursion_pending();
    }
    return total;
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

}  // namespace panal
