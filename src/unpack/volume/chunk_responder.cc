#include "unpack/volume/chunk_responder.h"

#include <fcntl.h>

#include <algorithm>

#include "filetree/block_checksums.h"
#include "unpack/volume/sparse_file.h"

namespace panal::replication {

ChunkResponder::ChunkResponder(ConfinedTree& files, VolumeTree snapshot)
    : files_(files),
      snapshot_(std::move(snapshot)),
      manifest_(::open(snapshot_.manifest_path.c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC)) {}

std::string ChunkResponder::find_clone(const std::string& path) {
  if (!reader_ || !entry_ || path_precedes(path, entry_->path)) {
    auto reader = ManifestReader::open(manifest_.get());
    if (!reader) return "";
    reader_ = std::move(*reader);
    entry_ = FileEntry{};
  }
  while (entry_ && path_precedes(entry_->path, path)) entry_ = reader_->next().value_or(std::nullopt);
  if (!entry_ || entry_->path != path || entry_->content.empty()) return "";
  return snapshot_.content_dir + "/" + entry_->content;
}

Result<ChunkResponse> ChunkResponder::respond(const ChunkRequest& request) {
  const auto length_in = [&](int64_t file_size) {
    return std::clamp<int64_t>(file_size - request.offset, 0, kVolumeChunkBytes);
  };
  ChunkResponse response;
  TRY(const Fd file, files_.open_file(request.path, O_RDONLY));
  response.bytes.resize(length_in(::lseek(file.get(), 0, SEEK_END)));
  TRYV(read_exactly(file.get(), request.offset, response.bytes));
  if (const auto recorded = BlockChecksums::open(find_clone(request.path))) {
    const int64_t count = (length_in(recorded->file_size()) + kChecksumBlockBytes - 1) / kChecksumBlockBytes;
    TRY(response.checksums, recorded->read(request.offset / kChecksumBlockBytes, count));
  }
  return response;
}

}  // namespace panal::replication
