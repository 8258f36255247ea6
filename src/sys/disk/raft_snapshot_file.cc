#include "sys/disk/raft_snapshot_file.h"

#include <algorithm>

#include "raft/codec.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/raft_records.h"

namespace panal {

// The file is synced in steps, so that a sync of the log never waits for the whole snapshot.
static constexpr size_t kSyncBytes = 1 << 20;

static std::unexpected<Error> corrupt_snapshot_error() {
  return fail(Code::kInternal, "raft: the snapshot is damaged");
}

Result<std::string> RaftSnapshotFile::read_record(const RecordLocation& location) const {
  TRY(const std::string bytes, reader_->read(location.offset, kRecordHeaderBytes + location.size));
  size_t offset = 0;
  auto body = decode_record(bytes, offset);
  if (!body) return corrupt_snapshot_error();
  if (seal_) return seal_->decrypt(location.number, *body);
  return std::move(*body);
}

Result<std::string> RaftSnapshotFile::read(size_t chunk) const {
  TRY(std::string body, read_record(chunks_.at(chunk)));
  if (is_single_record_) {
    TRY(auto snapshot, raft::decode_snapshot(body));
    return std::move(snapshot.data);
  }
  TRY(auto data, raft::decode_chunk(chunk + 1, body));
  if (!data) return corrupt_snapshot_error();
  return std::move(*data);
}

Result<std::shared_ptr<const RaftSnapshotFile>> RaftSnapshotFile::open(std::shared_ptr<DurableFiles> files,
                                                                       Vault* vault, std::string path,
                                                                       raft::Snapshot& metadata) {
  std::shared_ptr<RaftSnapshotFile> state(new RaftSnapshotFile(std::move(files), ""));
  TRY(state->reader_, state->files_->open_to_read(path));
  // The first pass reads only the headers, to find where each record is.
  std::vector<RecordLocation> locations;
  for (;;) {
    TRY(const std::string header, state->reader_->read(state->bytes_, kRecordHeaderBytes));
    if (header.empty()) break;
    if (record_body_size(header) == 0) return corrupt_snapshot_error();
    locations.push_back({state->bytes_, record_body_size(header), locations.size()});
    state->bytes_ += kRecordHeaderBytes + record_body_size(header);
  }
  if (locations.empty()) return corrupt_snapshot_error();
  TRY(const std::string first_record, state->reader_->read(0, kRecordHeaderBytes + locations.front().size));
  size_t name_end = 0;
  TRY(state->seal_, find_seal(vault, first_record, name_end));
  if (state->seal_) {
    // The first record is the seal's name. Record numbers are authenticated by the encryption, and do not
    // count it.
    locations.erase(locations.begin());
    for (auto& location : locations) --location.number;
    if (locations.empty()) return corrupt_snapshot_error();
  }
  TRY(const std::string first, state->read_record(locations.front()));
  TRY(metadata, raft::decode_snapshot(first));
  // The caller gets only the metadata, and reads the state through read() in either format.
  state->is_single_record_ = !std::exchange(metadata.is_chunked, false);
  metadata.data.clear();
  if (!state->is_single_record_) {
    // The last record must be the end marker. If it has data, the file is truncated.
    TRY(const std::string last, state->read_record(locations.back()));
    TRY(const auto extra_chunk, raft::decode_chunk(locations.size() - 1, last));
    if (extra_chunk) return corrupt_snapshot_error();
    // The chunks are the records between the metadata and the end marker.
    locations.erase(locations.begin());
    locations.pop_back();
  }
  state->chunks_ = std::move(locations);
  return state;
}

RaftSnapshotFile::~RaftSnapshotFile() {
  if (!path_.empty()) (void)files_->remove(path_);  // The next load removes what is left.
}

Result<> RaftSnapshotFile::move_to(const std::string& path) const {
  if (path_.empty()) return {};  // It is already in place.
  TRYV(files_->rename(path_, path));
  path_.clear();
  return {};
}

class RaftSnapshotWriter final : public raft::SnapshotWriter {
 public:
  RaftSnapshotWriter(std::shared_ptr<DurableFiles> files, SealPtr seal, std::string path,
                     raft::Snapshot metadata)
      : metadata_(std::move(metadata)), state_(new RaftSnapshotFile(std::move(files), std::move(path))) {
    state_->seal_ = std::move(seal);
    metadata_.data.clear();
    metadata_.is_chunked = true;
  }

  Result<> add_chunk(const std::string& chunk) override {
    if (!file_) {
      TRY(file_, state_->files_->create(state_->path_));
      TRYV(write_record(raft::encode_snapshot(metadata_)));
      // write_record() lists every record as a chunk, but the metadata is not one.
      state_->chunks_.clear();
    }
    return write_record(raft::encode_chunk(state_->chunks_.size() + 1, chunk));
  }

  Result<std::shared_ptr<const raft::SnapshotFile>> finish() override {
    // A record without data is the end marker, which does not count as a chunk.
    TRYV(write_record(raft::encode_chunk(state_->chunks_.size() + 1, std::nullopt)));
    state_->chunks_.pop_back();
    TRYV(file_->sync());
    file_.reset();
    TRY(state_->reader_, state_->files_->open_to_read(state_->path_));
    return std::move(state_);
  }

 private:
  // Appends one record, notes its location in `chunks_`, and syncs the file after each kSyncBytes.
  Result<> write_record(const std::string& body) {
    const Seal* seal = state_->seal_.get();
    const std::string record = seal_record(seal, records_, body);
    TRYV(write_all(*file_, record));
    const size_t size = body.size() + (seal ? kSealOverheadBytes : 0);
    // In an encrypted file, the first `record` is preceded by the seal's name, so this counts from the end.
    const uint64_t offset = state_->bytes_ + record.size() - size - kRecordHeaderBytes;
    state_->chunks_.push_back({offset, static_cast<uint32_t>(size), records_++});
    state_->bytes_ += record.size();
    unsynced_ += record.size();
    if (unsynced_ < kSyncBytes) return {};
    unsynced_ = 0;
    return file_->sync();
  }

  raft::Snapshot metadata_;
  std::shared_ptr<RaftSnapshotFile> state_;
  std::shared_ptr<DurableFiles::File> file_;
  uint64_t records_ = 0;
  size_t unsynced_ = 0;
};

Result<std::shared_ptr<const raft::SnapshotFile>> copy_snapshot(const raft::SnapshotFile& from,
                                                                raft::SnapshotWriter& to) {
  for (size_t i = 0; i < from.chunk_count(); ++i) {
    TRY(const std::string chunk, from.read(i));
    TRYV(to.add_chunk(chunk));
  }
  return to.finish();
}

Result<std::shared_ptr<const RaftSnapshotFile>> RaftSnapshots::open_current(raft::Snapshot& metadata) const {
  return RaftSnapshotFile::open(files_, vault_, dir_ + "/snapshot", metadata);
}

std::shared_ptr<raft::SnapshotWriter> RaftSnapshots::create_writer(const raft::Snapshot& metadata) {
  const std::string path = dir_ + "/state-" + std::to_string(++writer_count_) + ".new";
  auto writer = std::make_shared<RaftSnapshotWriter>(files_, create_seal(vault_), path, metadata);
  std::erase_if(writers_, [](const auto& other) { return other.expired(); });
  writers_.push_back(writer);
  return writer;
}

bool RaftSnapshots::has_writers() const {
  return !std::ranges::all_of(writers_, &std::weak_ptr<raft::SnapshotWriter>::expired);
}

Result<> RaftSnapshots::replace_current(const raft::SnapshotFile& file) {
  TRYV(static_cast<const RaftSnapshotFile&>(file).move_to(dir_ + "/snapshot"));
  ++generation_;
  return {};
}

bool RaftSnapshots::needs_reencryption(const raft::SnapshotFile& file) const {
  return !uses_newest_key(vault_, static_cast<const RaftSnapshotFile&>(file).seal());
}

}  // namespace panal
