#include "sys/disk/raft_files.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "raft/codec.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/file_remover.h"
#include "sys/disk/posix_files.h"
#include "sys/disk/raft_records.h"
#include "sys/disk/raft_segment.h"
#include "sys/disk/raft_snapshot_file.h"

namespace panal {
namespace {

using raft::Entry;
using raft::Index;

constexpr size_t kSegmentBytes = 64 << 20, kMostWaiting = 256 << 20;

class RaftFiles final : public raft::Disk {
 public:
  RaftFiles(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)), vault_(vault) {}

  // What a process that was killed has left in the kernel's cache alone counts from here on: it is written
  // anew before it is believed.
  Result<raft::Persistent> load() override {
    if (vault_) TRYV(vault_->open());
    if (vault_ && vault_->locked())
      return fail(Code::kUnavailable, "raft: " + dir_ + " is locked by another process");
    TRYV(files_->make_dirs(dir_));
    TRYV(files_->sync_dir(dir_.substr(0, dir_.rfind('/') + 1)));
    TRYV(files_->sync_dir(dir_));
    TRY(const auto names, files_->list(dir_));
    raft::Persistent p;
    if (std::ranges::find(names, "vote") != names.end()) {
      TRY(const std::string file, files_->read(dir_ + "/vote", 4096));
      size_t at = 0;
      const auto words = split(unframe(file, at).value_or(""), ' ');
      if (words.size() != 2) return fail(Code::kInternal, "raft: " + dir_ + "/vote is damaged");
      p.term = std::strtoull(words[0].c_str(), nullptr, 10),
      p.vote = std::strtoull(words[1].c_str(), nullptr, 10);
    }
    if (std::ranges::find(names, "snapshot") != names.end()) {
      p.snapshot.emplace();
      TRY(p.snapshot->state, RaftState::open(files_, vault_, dir_ + "/snapshot", *p.snapshot));
    }
    segments_.clear();
    for (const auto& name : names)  // what a crash left half done
      if (name.ends_with(".new")) (void)files_->remove(dir_ + "/" + name);
    for (const auto& name : names)
      if (name.starts_with("log-") && !name.ends_with(".new"))
        segments_.push_back(std::strtoull(name.c_str() + 4, nullptr, 16));
    std::ranges::sort(segments_);
    TRYV(drop_empty_end());
    p.log_start = 0;
    for (size_t i = 0, count = segments_.size(); i < count; ++i) {
      std::optional<uint64_t> counts;
      if (i + 1 < count) {
        TRY(counts, previous_bytes(*files_, vault_, segment_path(segments_[i + 1])));
      }
      TRYV(load_segment(p, segments_[i], i + 1 == count, counts));
    }
    if (p.log_start == 0) p.log_start = p.snapshot ? p.snapshot->index + 1 : 1;
    next_ = p.log_start + p.entries.size();
    if (p.snapshot) seal_anew(*p.snapshot);
    if (vault_)
      vault_->on_new_key = [this, here = std::weak_ptr<char>(here_)] {
        if (!here.expired()) change_key();
      };
    return p;
  }

  Result<> save_vote(raft::Term term, raft::Id vote) override {
    return replace_durably(*files_, dir_ + "/vote", frame(std::to_string(term) + " " + std::to_string(vote)));
  }

  void append(Index from, std::vector<Entry> entries, When when,
              std::function<void(Result<>)> done) override {
    next_ = from + entries.size();
    if (buffer_.empty()) buffered_from_ = from;
    buffer_ += raft::encode_write(from, entries);
    waiting_.push_back(std::move(done));
    if (when == When::kLater) return flush();
    auto calls = std::exchange(waiting_, {});
    const std::string body = std::exchange(buffer_, {});
    Result<> written = file_ ? Result<>() : open_segment(from);
    if (written) written = write_durably(*file_, seal_record(seal_.get(), size_, body));
    if (written) size_ += kRecordHead + body.size();
    for (auto& call : calls) call(written);
  }

  std::string trouble() const override { return trouble_ ? trouble_->message : ""; }

  void aside(std::function<void()> work, std::function<void()> done) override {
    const auto finish = [here = std::weak_ptr<char>(here_), done = std::move(done)] {
      if (!here.expired()) done();
    };
    loop_.offload(std::move(work), finish, Lane::kLong);
  }

  std::shared_ptr<raft::StateWriter> write_state(const raft::Snapshot& about) override {
    const std::string path = dir_ + "/state-" + std::to_string(++states_) + ".new";
    const auto file = write_raft_state(files_, new_seal(), path, about);
    std::erase_if(on_their_way_, [](const auto& writer) { return writer.expired(); });
    on_their_way_.push_back(file);
    return file;
  }

  Result<std::shared_ptr<const raft::StoredState>> save_snapshot(const raft::Snapshot& snapshot,
                                                                 bool reset) override {
    auto state = snapshot.state;
    if (!state) {
      const auto file = write_state(snapshot);
      TRYV(file->add(snapshot.data));
      TRY(state, file->finish());
    }
    TRYV(static_cast<const RaftState&>(*state).move_to(dir_ + "/snapshot"));
    ++snapshots_;
    if (!is_as_wanted(static_cast<const RaftState&>(*state).seal())) change_key();  // begun before
    if (!reset) {
      roll_ = true;
      return state;
    }
    TRYV(files_->sync_dir(dir_));
    ++logs_;
    // The replica forgot what was on its way; a write under way ends in a file nobody reads.
    buffer_.clear();
    waiting_.clear();
    file_.reset();
    size_ = 0;
    previous_bytes_.reset();
    // The newest first: what a crash leaves never looks as if it followed on the snapshot.
    for (; !segments_.empty(); segments_.pop_back()) TRYV(files_->remove(segment_path(segments_.back())));
    TRYV(going_.finish());
    return state;
  }

  void drop_prefix(Index index) override {
    for (; segments_.size() > 1 && segments_[1] <= index + 1; segments_.erase(segments_.begin()))
      going_.add(segment_path(segments_.front()));
  }

 private:
  // What still counts of older segments is below the number.
  std::string segment_path(Index number) const {
    char name[32];
    std::snprintf(name, sizeof name, "/log-%016llx", static_cast<unsigned long long>(number));
    return dir_ + name;
  }

  // Of a vault that load() has opened.
  SealPtr new_seal() {
    if (!vault_) return nullptr;
    auto seal = vault_->make_seal();
    CHECK(seal);
    return std::move(*seal);
  }
  bool is_as_wanted(const SealPtr& seal) const { return !vault_ || (seal && vault_->is_newest(*seal)); }

  // Where there is no room for another one it stays as it is until the next snapshot.
  void seal_anew(raft::Snapshot& snapshot) {
    if (is_as_wanted(static_cast<const RaftState&>(*snapshot.state).seal())) return;
    const auto write = [&]() -> Result<std::shared_ptr<const raft::StoredState>> {
      TRY(const auto state, copy_state(*snapshot.state, *write_state(snapshot)));
      TRYV(static_cast<const RaftState&>(*state).move_to(dir_ + "/snapshot"));
      TRYV(files_->sync_dir(dir_));
      return state;
    };
    if (auto state = write())
      snapshot.state = std::move(*state);
    else
      log::warn("msg=\"failed to encrypt the latest Raft snapshot\" error=\"{}\"", state.error().message);
  }

  // What nothing came of: what comes next may not be what it was named for.
  Result<> drop_empty_end() {
    for (; !segments_.empty(); segments_.pop_back()) {
      const std::string path = segment_path(segments_.back());
      TRY(const std::string data, files_->read(path, kMostFileBytes));
      size_t at = 0;
      if (const auto name = unframe(data, at); name && !key_named(*name)) break;
      const size_t size = body_size(std::string_view(data).substr(at));
      size_t next = at + kRecordHead + size;
      if (at > 0 && unframe(data, at)) break;
      if (size > 0 && next < data.size() && unframe(data, next)) return damaged_log(path);
      TRYV(files_->remove(path));
    }
    return {};
  }

  Result<> load_segment(raft::Persistent& p, Index number, bool last, std::optional<uint64_t> counts) {
    const std::string path = segment_path(number);
    TRY(const std::string data, files_->read(path, kMostFileBytes));
    size_t at = 0;
    uint64_t place = 0;  // as plain records
    TRY(const SealPtr seal, find_seal(vault_, data, at));
    const SealPtr fresh = new_seal();
    const bool written_anew = last || !is_as_wanted(seal);
    std::string anew;
    while (at < data.size() && (!counts || place < *counts)) {
      auto body = unframe(data, at);
      if (!body) {
        const uint32_t size = body_size(std::string_view(data).substr(at));
        size_t next = at + kRecordHead + size;
        if (!last || (size > 0 && next < data.size() && unframe(data, next))) return damaged_log(path);
        log::warn("msg=\"truncated an incomplete record at the end of the Raft log\" file={} bytes={}", path,
                  data.size() - at);
        break;
      }
      if (seal) {
        auto opened = seal->open(place, *body);
        if (!opened) return damaged_log(path);
        body = std::move(*opened);
      }
      if (written_anew) anew += seal_record(fresh.get(), place, *body);
      place += kRecordHead + body->size();
      TRY(auto appends, raft::decode_write(*body));
      for (auto& [from, entries] : appends) {
        if (from < p.log_start || p.log_start == 0)
          p.log_start = from, p.entries.clear();  // all before it is cut, whatever of it is still there
        if (from > p.log_start + p.entries.size())
          return fail(Code::kInternal, "raft: " + path + ": entries are missing");
        p.entries.resize(from - p.log_start);
        std::ranges::move(entries, std::back_inserter(p.entries));
      }
    }
    if (!written_anew) return {};
    // Of the last one a sync would not do: one that failed before has left pages that the kernel takes for
    // written.
    const auto written = replace_durably(*files_, path, anew);
    if (!last) {
      if (!written)
        log::warn("msg=\"failed to encrypt a Raft log segment\" file={} error=\"{}\"", path,
                  written.error().message);
      return {};
    }
    TRYV(written);
    size_ = place;
    seal_ = fresh;
    TRY(file_, files_->open(path));
    return {};
  }

  // After a write that failed the last segment's end is anybody's guess: the next one says how much of it
  // counts. One that holds nothing yet begins anew.
  Result<> open_segment(Index from) {
    Index number = segments_.empty() ? from : std::max(from, segments_.back() + 1);
    if (trouble_ && size_ > 0) previous_bytes_ = size_;
    if (size_ == 0 && !segments_.empty()) number = segments_.back();
    TRY(auto file, files_->create(segment_path(number)));
    if (segments_.empty() || segments_.back() != number) segments_.push_back(number);
    size_ = 0;
    file_.reset();
    TRYV(files_->sync_dir(dir_));
    file_ = std::move(file);
    seal_ = new_seal();
    roll_ = false;
    return {};
  }

  // One write at a time; what gathers meanwhile goes with the next one. A new segment begins only here, when
  // nothing is on its way to the old one.
  void flush() {
    if (writing_ || retry_) return;
    if (std::exchange(key_changed_, false)) use_new_key();
    if (std::exchange(retires_, false)) finish_renewal();
    if (waiting_.empty()) return;
    if (file_ && size_ == 0) roll_ = false;  // it is a new one
    if (!file_ || roll_ || size_ >= kSegmentBytes)
      if (auto opened = open_segment(buffered_from_); !opened) return wait_for_room(opened.error());
    struct Write {
      std::string body;
      Index from;
      std::vector<std::function<void(Result<>)>> calls;
      size_t size = 0;
      Result<> done;
    };
    writing_ = true;
    auto write =
        std::make_shared<Write>(std::exchange(buffer_, {}), buffered_from_, std::exchange(waiting_, {}));
    const std::string previous = previous_bytes_ ? raft::encode_previous(*previous_bytes_) : "";
    loop_.offload(
        [file = file_, seal = seal_, at = size_, previous, write] {
          const std::string body = previous + write->body;
          write->size = kRecordHead + body.size();
          write->done = write_durably(*file, seal_record(seal.get(), at, body));
        },
        [this, here = std::weak_ptr<char>(here_), file = file_, write] {
          if (here.expired()) return;  // its manager is gone
          writing_ = false;
          if (file != file_) return flush();  // the log was replaced meanwhile
          if (!write->done) {
            // Behind it comes what has gathered since: together they are one write.
            buffer_.insert(0, write->body);
            buffered_from_ = write->from;
            std::ranges::move(waiting_, std::back_inserter(write->calls));
            waiting_ = std::move(write->calls);
            file_.reset();
            return wait_for_room(write->done.error());
          }
          size_ += write->size;
          previous_bytes_.reset();
          if (std::exchange(trouble_, std::nullopt))
            log::info("msg=\"writes to the Raft log have resumed\" dir={}", dir_);
          for (auto& call : write->calls) call({});
          flush();
        },
        Lane::kLog);
  }

  // ---- another key

  void change_key() {
    key_changed_ = true;
    loop_.call_after(0s, [this, here = std::weak_ptr<char>(here_)] {
      if (!here.expired()) flush();
    });
  }

  // What comes next is sealed with it. What lies there is written anew aside, one file after the other.
  void use_new_key() {
    if (file_ && size_ == 0)
      seal_ = new_seal();
    else if (file_ && !open_segment(next_))
      roll_ = true;  // with the next write
    old_ = segments_;
    if (size_ == 0 || file_) old_.resize(old_.size() - std::min<size_t>(old_.size(), 1));
    renew_next();
  }

  void renew_next() {
    if (renewing_) return;
    while (!old_.empty()) {
      const Index number = old_.back();
      old_.pop_back();
      if (std::ranges::find(segments_, number) != segments_.end() && renew_segment(number)) return;
    }
    if (!renew_snapshot()) finish_renewal();
  }

  // False: there is nothing to do, or no way to.
  bool renew_segment(Index number) {
    const std::string path = segment_path(number);
    const auto reader = files_->open_to_read(path);
    const auto head = reader ? (*reader)->read(0, 4096) : std::unexpected(reader.error());
    size_t at = 0;
    const auto old = head ? find_seal(vault_, *head, at) : std::unexpected(head.error());
    if (!old || is_as_wanted(*old)) return false;
    const auto done = std::make_shared<Result<>>();
    renewing_ = true;
    loop_.offload(
        [files = files_, path, old = *old, at, fresh = new_seal(), done] {
          *done = copy_sealed(*files, path, path + ".new", old.get(), at, *fresh);
        },
        [this, here = std::weak_ptr<char>(here_), number, path, done, log = logs_] {
          if (here.expired()) return;
          renewing_ = false;
          const bool is_there = log == logs_ && std::ranges::find(segments_, number) != segments_.end();
          if (!*done || !is_there || !files_->rename(path + ".new", path) || !files_->sync_dir(dir_))
            (void)files_->remove(path + ".new");
          renew_next();
        },
        Lane::kLong);
    return true;
  }

  bool renew_snapshot() {
    raft::Snapshot about;
    const auto old = RaftState::open(files_, vault_, dir_ + "/snapshot", about);
    if (!old || is_as_wanted((*old)->seal())) return false;
    struct Work {
      std::shared_ptr<raft::StateWriter> file;
      Result<std::shared_ptr<const raft::StoredState>> done;
    };
    const auto work = std::make_shared<Work>(write_state(about));
    renewing_ = true;
    loop_.offload(
        [old = *old, work] {
          work->done = copy_state(*old, *work->file);
          work->file.reset();
        },
        [this, here = std::weak_ptr<char>(here_), work, number = snapshots_] {
          if (here.expired()) return;
          renewing_ = false;
          if (!work->done) return finish_renewal();
          if (number == snapshots_ && static_cast<const RaftState&>(**work->done).move_to(dir_ + "/snapshot"))
            (void)files_->sync_dir(dir_);
          renew_next();
        },
        Lane::kLong);
    return true;
  }

  // What is on its way to the disk may need an older key still.
  void finish_renewal() {
    const bool all = std::ranges::all_of(on_their_way_, &std::weak_ptr<raft::StateWriter>::expired);
    retires_ = writing_;
    if (all && !writing_ && !key_changed_ && going_.finish()) vault_->retire();
  }

  // A full disk, mostly: what could not be written is kept until it can.
  void wait_for_room(const Error& why) {
    if (!trouble_)
      log::warn("msg=\"failed to write the Raft log; retrying every second\" error=\"{}\"", why.message);
    trouble_ = why;
    retry_ = true;
    if (buffer_.size() > kMostWaiting) {  // for good
      const auto calls = std::exchange(waiting_, {});
      buffer_.clear();
      for (auto& call : calls) call(std::unexpected(why));
      return;
    }
    loop_.call_after(1s, [this, here = std::weak_ptr<char>(here_)] {
      if (here.expired()) return;
      retry_ = false;
      flush();
    });
  }

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  std::string buffer_;
  Index buffered_from_ = 0;  // the first that buffer_ holds
  std::vector<std::function<void(Result<>)>> waiting_;
  std::shared_ptr<DurableFiles::File> file_;
  SealPtr seal_;     // of file_
  size_t size_ = 0;  // of file_, as plain records
  std::vector<Index> segments_;
  Removals going_{loop_, files_, dir_};  // segments
  Index next_ = 1;                       // behind the last entry
  uint64_t states_ = 0;                  // that were begun
  bool writing_ = false, roll_ = false, retry_ = false;
  // Another key
  bool key_changed_ = false, renewing_ = false, retires_ = false;
  std::vector<Index> old_;             // segments that are to be written anew
  uint64_t snapshots_ = 0, logs_ = 0;  // that others took the place of
  std::vector<std::weak_ptr<raft::StateWriter>> on_their_way_;
  std::optional<Error> trouble_;            // since a write failed, until one has not
  std::optional<uint64_t> previous_bytes_;  // for the first record of the segment that is open
  std::shared_ptr<char> here_ = std::make_shared<char>();
};

}  // namespace

std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, std::shared_ptr<DurableFiles> files,
                                            const std::string& dir, Vault* vault) {
  return std::make_unique<RaftFiles>(loop, std::move(files), dir, vault);
}
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, const std::string& dir, Vault* vault) {
  return open_raft_files(loop, make_posix_files(), dir, vault);
}

}  // namespace panal
