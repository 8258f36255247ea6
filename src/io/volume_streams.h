// Moves the files of cluster volumes: between nodes, into backups and out of them. The work runs in sandboxed
// panal-unpack processes, which keep owners as containers see them, modes, times, extended attributes, ACLs,
// hard links, holes and special files. docs/internals/volume-storage.md describes the formats.
//
// `id` names an existing volume of the pool. A full disk is reported as kPoolFull. Cancelling is safe at any
// moment, like a crash.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/cancel_token.h"
#include "io/stream.h"
#include "io/volume_pool.h"

namespace panal {

inline constexpr size_t kMaxBackupLabelBytes = 4096;

struct SendOptions {
  enum class Mode {
    kCopy,     // Sends a snapshot, or a live directory that has no writers.
    kPreCopy,  // Sends a live directory that may be changing. The copy is inconsistent until a kCopy follows.
    // Like kCopy, but reads both sides and compares them by SHA-256. If the receiver has `tree` already, its
    // data is overwritten only where the checksums prove it wrong.
    kVerify,
    // Like kVerify, but takes this side to be right wherever the checksums do not decide.
    kVerifyTrustingSender,
  };
  VolumeTree tree;
  Mode mode = Mode::kCopy;
  // The snapshots that the receiver may have; `tree` itself need not be listed. If it has none of them, both
  // sides read all files and compare hashes. A live directory needs no bases, because its last pass is
  // stored.
  std::vector<VolumeTree> bases;
  // At most 4096 bytes, which the receiver stores atomically with the files. Replication uses it for the
  // encoded DataVersion, which identifies the snapshot that a replica holds.
  std::string label;
  // Reports how much of the total size of the files the receiver has, a few times per second. It is optional.
  std::function<void(int64_t done_bytes, int64_t total_bytes)> on_progress;
};

// A number of files, and the first ten of their paths.
struct PathList {
  int64_t count = 0;
  std::vector<std::string> paths;
};

struct SendResult {
  int64_t data_bytes = 0;  // The file content that was sent, before compression.
  bool compared_hashes = false;
  // For a verification: how many of the receiver's paths were repaired, and the first ten. Both are empty
  // unless the receiver claimed to have `tree` already.
  int64_t damaged_count = 0;
  std::vector<std::string> damaged_paths;

  // Any transfer of a snapshot can report the following. A file can be in several lists.
  //
  // The sender's files that fail their checksums, and whose right data has been recovered from the receiver
  // or accepted by kVerifyTrustingSender. They stay damaged until VolumePool::repair().
  PathList repairable;
  // The sender's files that fail their checksums, and whose right data the receiver lacks or cannot send.
  PathList unrecovered;
  // For kVerify: the files that differ although no checksum fails. Both sides keep their data.
  PathList undecided;
};

struct BackupResult {
  int64_t file_count = 0, size_bytes = 0;  // Of the regular files, before compression.
  // Of a backup that was written: the files that fail the snapshot's checksums. The archive has their damaged
  // data, so it must not replace an older one.
  PathList damaged;
  // Of an archive that was read: whether Panal wrote it, and its label. Releases before 0.9 wrote none.
  bool is_panal_backup = false;
  std::string label;
};

class VolumeStreams {
 public:
  using Cancel = std::shared_ptr<CancelToken>;  // It may be null.
  virtual ~VolumeStreams() = default;

  // The two ends of a transfer. Both consume the stream and close it. It can be silent for minutes while a
  // side hashes or applies files. A broken transfer resumes with the data that has arrived, even if the next
  // one has another snapshot or sender.
  //
  // send() succeeds once the receiver has applied and synced the files. Several may run for one volume.
  virtual Task<Result<SendResult>> send(std::string id, SendOptions options, Stream& stream,
                                        Cancel cancel) = 0;
  // Updates the volume's data directory, and returns the sender's label. After a failure or a crash,
  // recover() yields either the old version or the new one.
  virtual Task<Result<std::string>> receive(std::string id, Stream& stream, Cancel cancel) = 0;

  // Completes an interrupted update, and returns the label of the files in the data directory. It is empty if
  // they are not a received version. Call it before reading a replica after a restart or a failed receive().
  // If it fails, the files are unusable until a later call succeeds.
  virtual Task<Result<std::string>> recover(std::string id) = 0;
  // Like recover(), but then forgets the label and any partial transfer. Call it before anything but
  // receive() changes the data directory: before a replica becomes the primary, and before commit_staged().
  // It costs almost nothing if there is nothing to forget.
  virtual Task<Result<>> detach(std::string id) = 0;

  // Writes a tar.zst of a snapshot or of a live directory without writers. The opaque `label`, of at most
  // kMaxBackupLabelBytes, is stored at its start.
  virtual Task<Result<BackupResult>> backup(std::string id, VolumeTree tree, Sink sink, Cancel cancel,
                                            std::string label = {}) = 0;
  // Writes the backup to a temporary file next to `path`, syncs it, verifies each file in it by SHA-256 and
  // renames it. The directory must exist. If `path` exists, it fails with kConflict.
  virtual Task<Result<BackupResult>> backup_to_file(std::string id, VolumeTree tree, std::string path,
                                                    Cancel cancel, std::string label = {}) = 0;
  // Reads only the start of an archive file. The label is empty if there is none, whatever the file contains.
  virtual Task<Result<std::string>> read_backup_label(std::string path, Cancel cancel) = 0;
  // Reads a whole archive and checks it as restore() does, but writes nothing. It needs no pool.
  virtual Task<Result<BackupResult>> check_backup(Source source, Cancel cancel) = 0;
  // Extracts a backup, or any tar archive (plain, gzip, bzip2, xz or zstd), into a directory from
  // VolumePool::stage(), and syncs it. An empty, truncated or damaged archive is kInvalid, and so is the
  // output of `docker save`.
  virtual Task<Result<BackupResult>> restore(std::string staged_dir, Source source, Cancel cancel) = 0;

  // The pool grows as necessary for a copy into a staged directory.
  enum class Destination { kStaged, kOutsidePool };
  // Copies a snapshot, or any directory without writers, into the empty directory `dir`, and syncs it. It
  // uses reflinks where it can. `id` only provides the space for temporary files.
  virtual Task<Result<>> copy_tree(std::string id, VolumeTree tree, std::string dir, Destination destination,
                                   Cancel cancel) = 0;
};

}  // namespace panal
