// The on-disk store of blobs and unpacked layers, and the mounts that are built from them. Untrusted archives
// are opened only by the sandboxed program panal-unpack.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"
#include "io/stream.h"

namespace panal {

struct ArchiveFile {
  std::string path;    // The normalized path in the archive.
  std::string link;    // The target of a symbolic or hard link.
  std::string file;    // Where its content is stored on disk.
  std::string digest;  // "sha256:..."
  int64_t size_bytes = 0;
};

struct UnpackedLayer {
  std::string diff_id;
  int64_t size_bytes = 0;
};

struct StoredLayer {
  ArchiveFile blob;
  UnpackedLayer unpacked;
};

// Whether a blob is hashed while it is unpacked. kSkip is only for a file whose digest open_archive() or
// save_blob() has computed in the same operation. A stored blob may have been corrupted since, and the
// process that downloads a blob is not trusted to vouch for it.
enum class BlobVerification { kVerify, kSkip };

// Computes a SHA-256 digest incrementally.
class Hasher {
 public:
  virtual ~Hasher() = default;
  virtual void update(std::string_view data) = 0;
  // Returns "sha256:<hex>". Call it only once.
  virtual std::string finish() = 0;
};

// Limits the size of a directory, or removes the limit if it is 0. Fails with kUnsupported if the filesystem
// has no project quotas.
using SetDirectoryQuota = std::function<Result<>(const std::string& dir, int64_t size_bytes)>;

class LayerStore {
 public:
  virtual ~LayerStore() = default;
  // Extracts an image archive with any compression into a new ingest directory, and lists its files.
  virtual Task<Result<std::vector<ArchiveFile>>> open_archive(Source source, std::string ingest_dir) = 0;
  // Stores a stream in `file`, and computes its digest and size.
  virtual Task<Result<ArchiveFile>> save_blob(Source source, std::string file) = 0;
  // Unpacks a blob into the directory of layer `number`. With kVerify, it fails if the blob does not match
  // `digest`. `progress` receives the number of blob bytes processed so far.
  virtual Task<Result<UnpackedLayer>> unpack(std::string blob_file, std::string digest,
                                             BlobVerification verification, int64_t number,
                                             std::function<void(int64_t)> progress) = 0;
  // Stores a stream as the blob `file` and unpacks it into the directory of layer `number` at the same time.
  virtual Task<Result<StoredLayer>> save_and_unpack_layer(Source source, std::string file,
                                                          int64_t number) = 0;
  // Streams an image archive in the format of `docker save`.
  virtual Task<Result<>> write_archive(std::vector<ArchiveFile> files, Sink sink) = 0;
  // Moves a file into the content store. If the blob already exists, the file is deleted instead.
  virtual Result<> adopt_blob(const std::string& file, const std::string& digest) = 0;
  // Stores `data` in the content store, unless the blob exists. The caller vouches for `digest`.
  virtual Result<> write_blob(const std::string& digest, std::string_view data) = 0;
  // Flushes all blobs and layers to disk.
  virtual Task<Result<>> sync() = 0;
  // Returns whether the blob exists and matches its digest. Startup recovery uses it for blobs that may not
  // have been synced before a host crash.
  virtual Task<bool> verify_blob(std::string digest) = 0;
  virtual std::string blob_path(const std::string& digest) const = 0;
  virtual bool has_blob(const std::string& digest) const = 0;
  virtual void remove_blob(const std::string& digest) = 0;
  // The directory with the unpacked files of layer `number`.
  virtual std::string layer_dir(int64_t number) const = 0;
  // Renames the layer away before it deletes the files, so that a crash never leaves a partial layer.
  virtual Task<Result<>> remove_layer(int64_t number) = 0;
  virtual std::vector<int64_t> stored_layers() const = 0;
  // Returns the digests of the blobs in the content store.
  virtual std::vector<std::string> stored_blobs() const = 0;
  // Creates an ingest directory, which holds incoming files until they are adopted, and returns its path.
  virtual std::string new_ingest_dir() = 0;
  virtual Task<void> remove_ingest_dir(std::string dir) = 0;
  // kVolatile skips all syncs of a writable layer. Use it if the layer is discarded after a host crash.
  enum class Durability { kDurable, kVolatile };
  // With kMapped and userns-remap, files appear with the host IDs of the container's users. The owners on
  // disk do not change.
  enum class IdMapping { kAsStored, kMapped };
  // Mounts `layers` (lowest first), then `dir`/init if it exists, and a writable layer on top.
  virtual Task<Result<>> mount_rootfs(std::string dir, std::vector<int64_t> layers,
                                      Durability durability = Durability::kDurable,
                                      IdMapping mapping = IdMapping::kAsStored) = 0;
  // Mounts a volatile, ID-mapped writable layer on top of the directory `lower`. The builder uses it to
  // discard writes to a bind mount of a RUN instruction.
  virtual Task<Result<>> mount_directory_overlay(std::string dir, std::string lower) = 0;
  // Returns the path under which a file in the data root appears with mapped owners. Without userns-remap,
  // that is `path` itself.
  virtual std::string mapped_path(const std::string& path) const = 0;
  virtual Task<Result<>> unmount_rootfs(std::string dir) = 0;
  // Unmounts the root filesystem if necessary, and deletes `dir` with the writable layer.
  virtual Task<Result<>> remove_rootfs(std::string dir) = 0;
  // Mounts a tmpfs. It serves as a /dev/shm that containers share, or keeps the secrets, SSH agent sockets
  // and Git credentials of a build off the disk.
  virtual Result<> mount_shm(const std::string& dir, int64_t size_bytes, IdMapping mapping) = 0;
  // Detaches everything that is mounted on the directory, even if it is in use.
  virtual void detach_mounts(const std::string& dir) = 0;
  // Mounts the device or share that a volume's options name. It has no timeout.
  virtual Task<Result<>> mount_device(std::string device, std::string type, std::string options,
                                      std::string target) = 0;
  // The last unmount flushes the device, which may take a long time. After `flush_timeout`, the mount is
  // detached, and the flush continues in the background.
  virtual Task<Result<>> unmount_device(std::string target, std::optional<Duration> flush_timeout) = 0;
  // Removes a bind mount.
  virtual Result<> unmount(const std::string& target) = 0;
  // Creates `target` and bind-mounts `path` there. The path is resolved inside `root`, so neither symlinks
  // nor ".." can escape.
  virtual Result<> bind_in_root(const std::string& root, const std::string& path,
                                const std::string& target) = 0;
  // Reads a small file, resolving its path inside `root`.
  virtual Result<std::string> read_in_root(const std::string& root, const std::string& path) = 0;
  // Creates a directory, resolving its path inside `root`. Returns its path on the host.
  virtual Result<std::string> make_dir_in_root(const std::string& root, const std::string& path,
                                               IdMapping mapping) = 0;
  // Populates the volume at `target` from `path` in `root`, if the volume is empty or holds an interrupted
  // copy. After a failure, the volume is empty.
  virtual Task<Result<>> copy_up(std::string root, std::string path, std::string target) = 0;
  virtual std::string sha256(std::string_view data) const = 0;
  virtual std::unique_ptr<Hasher> hasher() const = 0;
  // Returns the total size in bytes of the regular files below a directory.
  virtual Task<int64_t> disk_usage(std::string dir) = 0;
};

}  // namespace panal
