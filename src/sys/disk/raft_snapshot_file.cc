#include "sys/disk/raft_snapshot_file.h"

#include "raft/codec.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/raft_records.h"

namespace panal {

// What is written goes to the disk in portions: the log's own syncs do not wait for all of it at once.
static constexpr size_t kSyncBytes = 1 << 20;

static std::unexpected<Error> damaged() { return fail(Code::kInternal, "raft: the snapshot is damaged"); }

Result<std::string> RaftState::record(const Place& place) const {
  TRY(const std::string bytes, reader_->read(place.offset, kRecordHead + place.size));
  size_t at = 0;
  auto body = unframe(bytes, at);
  if (!body) return damaged();
  if (seal_) return seal_->open(place.number, *body);
  return std::move(*body);
}

Result<std::string> RaftState::read(size_t piece) const {
  TRY(std::string body, record(pieces_.at(piece)));
  if (in_one_) {
    TRY(auto whole, raft::decode_snapshot(body));
    return std::move(whole.data);
  }
  TRY(auto data, raft::decode_piece(piece + 1, body));
  if (!data) return damaged();
  return std::move(*data);
}

Result<std::shared_ptr<const RaftState>> RaftState::open(std::shared_ptr<DurableFiles> files, Vault* vault,
                                                         std::string path, raft::Snapshot& about) {
  std::shared_ptr<RaftState> state(new RaftState(std::move(files), ""));
  TRY(state->reader_, state->files_->open_to_read(path));
  std::vector<Place> places;
  for (;;) {
    TRY(const std::string head, state->reader_->read(state->bytes_, kRecordHead));
    if (head.empty()) break;
    if (body_size(head) == 0) return damaged();
    places.push_back({state->bytes_, body_size(head), places.size()});
    state->bytes_ += kRecordHead + body_size(head);
  }
  if (places.empty()) return damaged();
  TRY(const std::string begin, state->reader_->read(0, kRecordHead + places.front().size));
  size_t behind = 0;
  TRY(state->seal_, find_seal(vault, begin, behind));
  if (state->seal_) {
    places.erase(places.begin());
    for (auto& place : places) --place.number;
    if (places.empty()) return damaged();
  }
  TRY(const std::string first, state->record(places.front()));
  TRY(about, raft::decode_snapshot(first));
  state->in_one_ = !std::exchange(about.apart, false);
  about.data.clear();
  if (!state->in_one_) {
    TRY(const std::string last, state->record(places.back()));
    TRY(const auto more, raft::decode_piece(places.size() - 1, last));
    if (more) return damaged();
    places.erase(places.begin());
    places.pop_back();
  }
  state->pieces_ = std::move(places);
  return state;
}

RaftState::~RaftState() {
  if (!path_.empty()) (void)files_->remove(path_);
}

Result<> RaftState::move_to(const std::string& path) const {
  if (path_.empty()) return {};  // it lies there
  TRYV(files_->rename(path_, path));
  path_.clear();
  return {};
}

class RaftStateWriter final : public raft::StateWriter {
 public:
  RaftStateWriter(std::shared_ptr<DurableFiles> files, SealPtr seal, std::string path, raft::Snapshot about)
      : about_(std::move(about)), state_(new RaftState(std::move(files), std::move(path))) {
    state_->seal_ = std::move(seal);
    about_.data.clear();
    about_.apart = true;
  }

  Result<> add(const std::string& piece) override {
    if (!file_) {
      TRY(file_, state_->files_->create(state_->path_));
      TRYV(put(raft::encode_snapshot(about_)));
      state_->pieces_.clear();
    }
    return put(raft::encode_piece(state_->pieces_.size() + 1, piece));
  }

  Result<std::shared_ptr<const raft::StoredState>> finish() override {
    TRYV(put(raft::encode_piece(state_->pieces_.size() + 1, std::nullopt)));
    state_->pieces_.pop_back();
    TRYV(file_->sync());
    file_.reset();
    TRY(state_->reader_, state_->files_->open_to_read(state_->path_));
    return std::move(state_);
  }

 private:
  Result<> put(const std::string& body) {
    const Seal* seal = state_->seal_.get();
    const std::string record = seal_record(seal, records_, body);
    TRYV(write_all(*file_, record));
    const size_t size = body.size() + (seal ? kSealBytes : 0);
    const uint64_t offset = state_->bytes_ + record.size() - size - kRecordHead;
    state_->pieces_.push_back({offset, static_cast<uint32_t>(size), records_++});
    state_->bytes_ += record.size();
    unsynced_ += record.size();
    if (unsynced_ < kSyncBytes) return {};
    unsynced_ = 0;
    return file_->sync();
  }

  raft::Snapshot about_;
  std::shared_ptr<RaftState> state_;
  std::shared_ptr<DurableFiles::File> file_;
  uint64_t records_ = 0;
  size_t unsynced_ = 0;
};

Result<std::shared_ptr<const raft::StoredState>> copy_state(const raft::StoredState& from,
                                                            raft::StateWriter& to) {
  for (size_t i = 0; i < from.pieces(); ++i) {
    TRY(const std::string piece, from.read(i));
    TRYV(to.add(piece));
  }
  return to.finish();
}

std::shared_ptr<raft::StateWriter> write_raft_state(std::shared_ptr<DurableFiles> files, SealPtr seal,
                                                    std::string path, const raft::Snapshot& about) {
  return std::make_shared<RaftStateWriter>(std::move(files), std::move(seal), std::move(path), about);
}

}  // namespace panal
