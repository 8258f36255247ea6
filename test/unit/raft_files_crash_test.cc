// Tests the Raft files on the simulated disk, which crashes at any call, tears unsynced data, fills up and
// fails syncs. The log must always load again, with every acknowledged write and nothing that was never
// written.
#include <set>

#include "base/log.h"
#include "sim/disk.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/raft_files.h"

#include <doctest/doctest.h>
#include "io/loop_test.h"

namespace panal {
namespace {

using raft::Entry;
using raft::EntryType;
using raft::Index;

using test::ManualLoop;
// The expected log after one call.
struct Log {
  Index start = 1;
  std::vector<Entry> entries;
  Index end() const { return start + entries.size(); }
};

class Trial {
 public:
  explicit Trial(uint64_t seed) : random_(seed), files_(std::make_shared<sim::SimFiles>(random_.fork(1))) {
    files_->short_writes = random_.chance(0.5);
    loop_.timers = true;
  }

  // Returns the first failure, or an empty string.
  std::string run() {
    open();
    for (int i = 0; i < 80 && failure_.empty(); ++i) {
      if (random_.chance(0.1)) files_->freeze_after(random_.below(15));
      if (random_.chance(0.03)) files_->failing_syncs = 1;
      if (random_.chance(0.03)) files_->free_bytes = random_.below(300);
      run_random_operation();
      if (random_.chance(0.1)) files_->free_bytes.reset();
      if (files_->is_frozen() || broken_ || random_.chance(0.03)) crash();
    }
    // Once the disk works again, all pending writes must complete.
    files_->heal();
    for (int i = 0; i < 100 && !loop_.work.empty(); ++i) loop_.run_one();
    if (!files_->is_frozen() && acknowledged_ + 1 != logs_.size())
      report("a write is still not acknowledged");
    return failure_;
  }

 private:
  void report(const std::string& what) {
    if (failure_.empty()) failure_ = what;
  }
  const Log& log() const { return logs_.back(); }

  void run_random_operation() {
    if (vault_ && random_.chance(0.05)) return lock();
    const auto roll = random_.below(10);
    if (roll < 5)
      append();
    else if (roll < 7 && !loop_.work.empty())
      loop_.run_one();
    else if (roll == 7)
      vote();
    else if (roll == 8)
      snapshot();
    else if (log().end() > log().start) {
      const Index upto = log().start + random_.below(log().entries.size());
      if (snapshot_ >= upto) {
        dropped_ = std::max(dropped_, upto);
        disk_->drop_prefix(upto);
      }
    }
  }
  void append() {
    Log next = log();
    // Usually append at the end. Sometimes overwrite entries, even acknowledged ones, as a new leader can.
    Index from = next.end();
    const Index min_index = std::max(next.start, std::max(snapshot_, dropped_) + 1);
    if (from > min_index && random_.chance(0.2)) from = min_index + random_.below(from - min_index);
    next.entries.resize(from - next.start);
    std::vector<Entry> entries;
    for (uint64_t n = random_.chance(0.1) ? 0 : 1 + random_.below(4); n > 0; --n)
      entries.push_back(
          {++term_, EntryType::kCommand,
           std::string(random_.below(random_.chance(0.1) ? 3000 : 60), static_cast<char>('a' + term_ % 26))});
    next.entries.insert(next.entries.end(), entries.begin(), entries.end());
    logs_.push_back(std::move(next));
    disk_->append(from, std::move(entries), raft::Disk::WriteMode::kAsync,
                  [this, number = logs_.size() - 1](Result<> done) {
                    if (!done)
                      broken_ = true;
                    else
                      acknowledged_ = std::max(acknowledged_, number);
                  });
  }
  void lock() {
    const std::string key = random_.chance(0.3) ? "" : "key " + std::to_string(++unlock_version_);
    if (vault_->set_unlock_key(key, unlock_version_))
      unlock_keys_ = {key};
    else
      unlock_keys_.push_back(key);
  }
  // Enables encryption at a random restart and keeps it on, like an upgrade from a release without it.
  void open_keys() {
    if (!vault_ && !random_.chance(0.3)) return;
    vault_ = open_vault(files_, "/swarm");
    if (!vault_->open()) return;
    if (vault_->locked() && std::ranges::none_of(unlock_keys_, [&](const std::string& key) {
          return vault_->unlock(key).has_value();
        }))
      report("no unlock key opens the vault");
  }
  void vote() {
    const uint64_t next = votes_.back() + 1;
    if (disk_->save_vote(next, next * 2))
      votes_ = {next};
    else {
      votes_.push_back(next);
      broken_ = true;
    }
  }
  void snapshot() {
    const bool reset = random_.chance(0.3);
    if (!reset && acknowledged_ + 1 != logs_.size()) return;  // A snapshot covers only durable entries.
    const Index min_index = std::max(snapshot_ + 1, log().start);
    if (!reset && min_index >= log().end()) return;
    const Index index =
        reset ? log().end() + random_.below(20) : min_index + random_.below(log().end() - min_index);
    const raft::Term term = reset ? ++term_ : log().entries[index - log().start].term;
    const auto saved = disk_->save_snapshot({index, term, {}, 0, std::to_string(index)}, reset);
    if (!saved) {
      broken_ = true;
      attempted_snapshot_ = index;
      return;
    }
    if (reset)
      older_snapshots_.clear();
    else
      older_snapshots_.insert(snapshot_);
    snapshot_ = index;
    snapshot_term_ = term;
    if (reset) {
      logs_ = {{index + 1, {}}};
      acknowledged_ = 0;
      dropped_ = index;
    }
  }

  void crash() {
    disk_.reset();
    loop_.work.clear();
    files_->freeze();
    files_->reboot(random_.chance(0.6));
    open();
  }
  void open() {
    for (int tries = 0; failure_.empty(); ++tries) {
      files_->free_bytes.reset();
      broken_ = false;
      if (tries < 3 && random_.chance(0.3)) files_->freeze_after(random_.below(6));
      open_keys();
      disk_ = open_raft_files(loop_, files_, "/swarm/raft", vault_.get());
      const int errors = files_->errors;
      const auto p = disk_->load();
      if (p && !files_->is_frozen()) {
        if (vault_ && random_.chance(0.5)) vault_->remove_unused_keys();
        if (compare(*p)) return;
      } else if (!p && !files_->is_frozen() && files_->errors == errors) {
        return report("does not start: " + p.error().message);
      }
      files_->freeze();
      files_->reboot(random_.chance(0.5));
    }
  }

  // Returns false if the recovery itself was interrupted.
  bool compare(const raft::PersistentState& p) {
    if (p.term != votes_.front() && std::ranges::find(votes_, p.term) == votes_.end())
      report("vote " + std::to_string(p.term) + " was never cast, or an older one");
    if (p.vote != p.term * 2) report("term and vote do not belong together");
    votes_ = {p.term};
    const Index snapshot_index = p.snapshot ? p.snapshot->index : 0;
    if (snapshot_index != snapshot_ && snapshot_index != attempted_snapshot_ &&
        !older_snapshots_.contains(snapshot_index))
      report("snapshot " + std::to_string(snapshot_index) + " instead of " + std::to_string(snapshot_));
    if (snapshot_index != snapshot_ && snapshot_index != attempted_snapshot_ &&
        p.log_start > snapshot_index + 1)
      report("the log does not follow on the earlier snapshot " + std::to_string(snapshot_index));
    older_snapshots_.clear();
    if (snapshot_index && p.snapshot->file->read(0).value_or("") != std::to_string(snapshot_index))
      report("a snapshot holds something else");
    snapshot_ = snapshot_index;
    attempted_snapshot_ = 0;
    snapshot_term_ = snapshot_index ? p.snapshot->term : 0;
    const bool inside = snapshot_index >= p.log_start && snapshot_index < p.log_start + p.entries.size();
    if (snapshot_index && p.log_start != snapshot_index + 1 &&
        !(inside && p.entries[snapshot_index - p.log_start].term ==
                        snapshot_term_)) {  // Repair an interrupted install, like Replica::start().
      if (auto saved = disk_->save_snapshot(*p.snapshot, true); !saved) {
        attempted_snapshot_ = snapshot_index;
        return false;
      }
      logs_ = {{snapshot_index + 1, {}}};
      acknowledged_ = 0;
      dropped_ = snapshot_index;
      return true;
    }
    const bool installed = p.log_start == snapshot_index + 1 && p.entries.empty();
    for (size_t k = logs_.size(); k-- > acknowledged_;)
      if (installed || same(p, logs_[k])) {
        logs_ = {{p.log_start, p.entries}};
        acknowledged_ = 0;
        return true;
      }
    report("log " + std::to_string(p.log_start) + " to " + std::to_string(p.log_start + p.entries.size()) +
           " is none of those from " + std::to_string(logs_[acknowledged_].start) + " to " +
           std::to_string(logs_[acknowledged_].end()) + " or later, dropped " + std::to_string(dropped_));
    return true;
  }
  bool same(const raft::PersistentState& p, const Log& log) const {
    if (p.log_start + p.entries.size() != log.end()) return false;
    if (p.log_start > std::max(dropped_ + 1, log.start) && p.log_start != log.end()) return false;
    for (Index i = std::max({p.log_start, log.start, dropped_ + 1}); i < log.end(); ++i)
      if (p.entries[i - p.log_start] != log.entries[i - log.start]) return false;
    return true;
  }

  sim::Random random_;
  std::shared_ptr<sim::SimFiles> files_;
  ManualLoop loop_;
  std::unique_ptr<Vault> vault_;
  std::vector<std::string> unlock_keys_{""};  // The durable key and those attempted since.
  uint64_t unlock_version_ = 0;
  std::unique_ptr<raft::Disk> disk_;
  // The log after each call since the last start. logs_[acknowledged_] is durable.
  std::vector<Log> logs_{Log{}};
  size_t acknowledged_ = 0;
  std::vector<uint64_t> votes_{0};  // The durable vote and those attempted since.
  Index snapshot_ = 0, attempted_snapshot_ = 0, dropped_ = 0;
  std::set<Index> older_snapshots_;  // Snapshots to which a crash may fall back.
  raft::Term term_ = 0, snapshot_term_ = 0;
  bool broken_ = false;
  std::string failure_;
};

}  // namespace

TEST_CASE("the Raft log recovers every acknowledged write after any disk fault") {
  const char* configured = std::getenv("PANAL_SEEDS");
  const uint64_t seeds = configured && *configured ? std::strtoull(configured, nullptr, 10) : 2000;
  log::set_level(log::Level::kError);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const std::string failure = Trial(seed).run();
    CHECK_MESSAGE(failure.empty(), "seed " << seed << ": " << failure);
  }
  log::set_level(log::Level::kInfo);
}

}  // namespace panal
