// Turns the data of regular files into Data, Staged and Hole messages. It finds the changed parts of a file
// by comparing the extents of two clones, or the digests of its chunks.
//
// Data carries bytes, Hole marks a range without data, and Staged refers to bytes that the receiver has kept
// from an interrupted transfer. The base is the version of the file that the receiver already has.
#pragma once
#include <functional>
#include <vector>

#include "unpack/volume/chunk_verifier.h"
#include "unpack/volume/tree_version.h"

namespace panal::replication {

using Emit = std::function<Result<>(const Message&)>;

class ContentEncoder {
 public:
  struct Options {
    Emit emit;
    // Receives the digests of all chunks in send_whole() and send_changed_chunks(). It may be null.
    ManifestWriter* digests = nullptr;
    // Sees all data that is read. It may be null, and then every differing chunk is sent.
    ChunkVerifier* verifier = nullptr;
    // Receives the offset up to which the current file has been processed.
    std::function<void(int64_t offset)> on_progress;
    std::vector<Sha256Value> staged_chunks;  // The hashes of the chunks that the receiver has kept.
  };
  explicit ContentEncoder(Options options);

  Result<> send_whole(const FileEntry& entry, SparseFile& file);
  // Sends the ranges in which the file does not share its extents with `base_file`, its clone in an older
  // snapshot, and the range by which it has grown.
  Result<> send_changed_extents(const FileEntry& entry, SparseFile& file, const FileEntry& base,
                                const SparseFile& base_file);
  // Reads the whole file, and sends the chunks whose digests differ from those that `base` lists. `base` must
  // have just returned the old entry of the file.
  Result<> send_changed_chunks(const FileEntry& entry, SparseFile& file, TreeVersion::Cursor& base);

  // Returns the number of bytes that it has put into Data messages.
  int64_t data_bytes() const { return data_bytes_; }

 private:
  Result<> send_range(const FileEntry& entry, SparseFile& file, FileRange range);
  // Sends what the receiver needs of a whole chunk. `theirs` is the digest of the chunk that it has.
  Result<> update_chunk(const FileEntry& entry, const FileChunk& chunk,
                        const std::optional<ChunkDigest>& theirs);
  // Sends the chunk's data, and the holes between it and `position`, which it advances.
  Result<> send_chunk(const FileEntry& entry, const FileChunk& chunk, int64_t& position);
  Result<> send_hole(FileRange range);

  Options options_;
  int64_t data_bytes_ = 0;
};

}  // namespace panal::replication
