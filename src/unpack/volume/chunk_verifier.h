// Checks the data that a sender reads against its snapshot's checksums, and decides which side of a differing
// chunk is right. It never lets data that may be the only good copy be overwritten, unless it is asked to
// trust the sender. docs/internals/volume-storage.md has the table of outcomes.
#pragma once
#include <functional>

#include "filetree/block_checksums.h"
#include "io/volume_streams.h"
#include "unpack/volume/messages.h"
#include "unpack/volume/sparse_file.h"

namespace panal::replication {

class ChunkVerifier {
 public:
  enum class Policy {
    kUpdate,       // The receiver has another version, so differences are expected.
    kVerify,       // It claims to have this version, so overwriting it needs a proof.
    kTrustSender,  // A person has chosen the sender's side.
  };
  struct Options {
    Policy policy = Policy::kUpdate;
    std::function<Result<ChunkResponse>(const ChunkRequest&)> ask;
    std::string repairs_dir;  // See repairs_path().
  };
  // It adds the affected paths to `result`.
  ChunkVerifier(Options options, SendResult& result) : options_(std::move(options)), result_(result) {}

  // Starts a regular file. `source` is the receiver's file that becomes this one, or null.
  void begin_file(const FileEntry& entry, const FileEntry* source, std::optional<BlockChecksums> checksums);
  // Reports damage in data that is sent in any case, because the receiver has no version of it.
  Result<> check(const FileChunk& chunk);
  // Returns the ranges of a whole chunk that must be sent. `theirs` is the digest of the receiver's chunk,
  // and `ours` that of `chunk`. It replaces the damaged blocks of `chunk` for which the receiver has the
  // data.
  Result<std::vector<FileRange>> resolve(FileChunk& chunk, const std::optional<ChunkDigest>& ours,
                                         const std::optional<ChunkDigest>& theirs);

 private:
  Result<std::vector<int64_t>> find_damage(const FileChunk& chunk) const;
  Result<std::vector<int64_t>> recover(FileChunk& chunk, const std::vector<int64_t>& damaged,
                                       const ChunkResponse& response);
  Result<> keep_for_repair(int64_t offset, std::string_view block);
  bool is_receiver_wrong(const FileChunk& chunk, const ChunkResponse& response) const;
  // Adds the current file to a list, unless it is there already.
  void report(PathList& list);

  Options options_;
  SendResult& result_;
  std::string path_, content_, source_path_;
  bool was_source_modified_ = false;  // Its size or mtime is not the manifest's.
  std::optional<BlockChecksums> checksums_;
  std::vector<const PathList*> reported_in_;
};

}  // namespace panal::replication
