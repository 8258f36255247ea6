// The messages of a replication stream, in the order of a transfer, and their encoding as records. A
// receiver's journal holds the same messages. docs/internals/volume-storage.md describes the protocol.
//
// Decoding is pure. It guarantees that every path stays below the root, and that no range overflows.
#pragma once
#include <string>
#include <variant>
#include <vector>

#include "filetree/manifest.h"

namespace panal {

// Files are hashed and sent in chunks of this size, which start at its multiples.
inline constexpr int64_t kVolumeChunkBytes = 128 << 10;

namespace replication {

inline constexpr uint64_t kProtocolVersion = 2;
inline constexpr size_t kMaxLabelBytes = 4096;
// The maximum number of StagedChunk messages from a receiver. It covers 64 GiB of staged data, and bounds
// the sender's memory.
inline constexpr size_t kMaxStagedChunks = 1 << 19;

// The receiver starts with Hello, any number of StagedChunk, and EndOfList.
struct Hello {
  uint64_t protocol_version = kProtocolVersion;
  std::string version_id;  // The manifest that the receiver's files match, or empty.
};
// Offers data that an interrupted transfer has left. See staged_chunk_hash().
struct StagedChunk {
  Sha256Value hash{};
};
struct EndOfList {};

// The sender may then request a listing. The response is a manifest: FileEntry and ChunkDigest, and
// EndOfList.
struct ListRequest {};

// The changes follow. Each one replaces whatever is at its path.
struct Remove {
  std::string path;
};
// Keeps an existing directory.
struct MakeDirectory {
  std::string path;
};
// Sets the metadata of a directory, after all changes inside it.
struct FinishDirectory {
  FileEntry entry;
};
// Creates anything but a directory. Data, Staged and Hole may follow for a regular file.
struct PutFile {
  FileEntry entry;
  // The path of the regular file that becomes this one, in the old version. It is empty for a new file.
  std::string source;
};
struct Data {
  int64_t offset = 0;
  std::string bytes;
};
// Replaces Data for a chunk that the receiver has offered.
struct Staged {
  int64_t offset = 0, length = 0;
};
struct Hole {
  int64_t offset = 0, length = 0;
};
struct HardLink {
  std::string path;
  std::string target;  // An earlier path in the new version.
};
struct Commit {
  std::string version_id, label;
};

// The receiver has applied and synced the changes.
struct Done {};

// After a listing, the sender may ask for a chunk of the receiver's old files between any two messages, and
// then waits for the response.
struct ChunkRequest {
  std::string path;
  int64_t offset = 0;  // A multiple of kVolumeChunkBytes.
};
struct ChunkResponse {
  std::string bytes;                // It is shorter than a chunk at the end of the file.
  std::vector<uint32_t> checksums;  // What the receiver has recorded for the chunk's blocks, if anything.
};

// The position of an alternative is its record type, so new ones go at the end.
using Message = std::variant<Hello, StagedChunk, EndOfList, ListRequest, FileEntry, ChunkDigest, Remove,
                             MakeDirectory, FinishDirectory, PutFile, Data, Staged, Hole, HardLink, Commit,
                             Done, ChunkRequest, ChunkResponse>;

// The record's payload is in `fields`.
Record encode_message(const Message& message, FieldWriter& fields);
Result<Message> decode_message(Record record);

std::unexpected<Error> unexpected_message();

}  // namespace replication
}  // namespace panal
