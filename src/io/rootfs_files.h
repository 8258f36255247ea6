// Reads and writes a container's files as its processes see them: the root filesystem with volumes and bind
// mounts in place. The implementation runs panal-unpack in a mount namespace that contains nothing else.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/stream.h"

namespace panal {

// Keeps a root filesystem mounted until the last reference is released.
struct RootfsLease {
  virtual ~RootfsLease() = default;
  std::function<void()> stop;  // Aborts the operation. It is set while a process runs.
};

struct RootfsMount {
  std::string source, target;
  bool read_only = false;
};

struct RootfsView {
  std::string root;
  bool read_only = false;
  std::vector<RootfsMount> mounts;
  std::string user_ns;                  // The user namespace for file owners; empty for the host's.
  uint32_t root_uid = 0, root_gid = 0;  // The host IDs of that namespace's root.
  std::shared_ptr<RootfsLease> lease;   // Released as soon as the process exits.
};

struct ExtractOptions {
  bool no_overwrite_dir_non_dir = false;  // Never replace a directory with a file or vice versa.
  // The UID and GID of all files. By default, those in the archive are used.
  std::optional<std::pair<uint32_t, uint32_t>> owner;
};

// One source of a Dockerfile's COPY or ADD instruction.
struct CopySource {
  size_t tree = 0;      // An index into CopyRequest::trees.
  std::string pattern;  // A Go path pattern, relative to the tree. It must match something.
  bool unpack = false;  // Extract a local archive, as ADD does.
};
struct CopyTree {
  std::string root;                 // A path on the host.
  std::vector<std::string> ignore;  // The lines of .dockerignore.
  bool is_stage = false;            // An image or stage, whose owners are kept unless `has_owner` is set.
};
struct CopyRequest {
  std::vector<CopyTree> trees;
  // Without sources and heredocs, this creates the destination directory (WORKDIR).
  std::vector<CopySource> sources;
  std::vector<std::pair<std::string, std::string>> heredocs;  // Name and content.
  std::string destination;                                    // Absolute. A trailing slash means a directory.
  std::vector<std::string> exclude;
  bool parents = false;  // --parents: keep the directories of the sources.
  // As in BuildKit, a pattern may match nothing, and several files may be copied to the same name.
  bool buildkit_semantics = false;
  bool is_add = false;                  // Errors name ADD instead of COPY.
  std::pair<uint32_t, uint32_t> owner;  // Applies to extracted files only if `has_owner` is set.
  bool has_owner = false;
  std::string chmod;             // See image/mode_change.h. If empty, modes are kept.
  WallTime now;                  // The modification time of new directories.
  std::optional<int64_t> epoch;  // SOURCE_DATE_EPOCH: clamps all times.
};
struct CopyDigest {
  std::string kind;  // "file", "dir" or "multi", as in Docker's image history.
  // A hex digest of names, types, modes, attributes, links, contents and, for a stage, owners. It excludes
  // times.
  std::string digest;
};

class RootfsFiles {
 public:
  virtual ~RootfsFiles() = default;
  // Returns Docker's path stat as JSON. All methods fail with kNotFound if the path does not exist.
  virtual Task<Result<std::string>> stat(RootfsView rootfs, std::string path) = 0;
  // Calls `on_stat` with the path stat, and then streams a tar archive of the path.
  virtual Task<Result<>> read_archive(RootfsView rootfs, std::string path,
                                      std::function<Task<Result<>>(std::string stat)> on_stat, Sink sink) = 0;
  // Extracts a tar archive (plain, gzip, bzip2, xz or zstd) into the directory `path`.
  virtual Task<Result<>> extract_archive(RootfsView rootfs, std::string path, ExtractOptions options,
                                         Source source) = 0;
  // Streams a tar archive of the whole root filesystem.
  virtual Task<Result<>> export_rootfs(RootfsView rootfs, Sink sink) = 0;
  // Streams the overlay directory `upper` as a layer: a tar archive with whiteouts. Times are clamped to
  // `epoch`, in seconds.
  virtual Task<Result<>> export_layer(std::string upper, std::optional<int64_t> epoch, Sink sink) = 0;
  // Streams Docker's JSON list of the changes that `upper` makes to `layers`, which are ordered lowest first.
  virtual Task<Result<>> list_changes(std::string upper, std::vector<std::string> layers, Sink sink) = 0;
  // Computes the cache key of a copy from the content of its sources. A missing source or an invalid
  // destination is kInvalid, with the message that Docker prints after "COPY failed: ".
  virtual Task<Result<CopyDigest>> copy_digest(CopyRequest request) = 0;
  // Streams the layer that the copy adds to the root filesystem at `base`. The stream is empty if the copy
  // changes nothing.
  virtual Task<Result<>> copy_layer(std::string base, CopyRequest request, Sink sink) = 0;
};

}  // namespace panal
