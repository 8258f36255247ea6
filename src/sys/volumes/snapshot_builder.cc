#include "sys/volumes/snapshot_builder.h"

#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <set>
#include <thread>

#include "base/log.h"
#include "filetree/block_checksums.h"
#include "filetree/extent_diff.h"
#include "sys/volumes/volume_files.h"

namespace panal {

namespace {

constexpr ErrorReason kFoundChange{"the scan found a change"};
// The time between two passes in which a file server, such as Samba, can give up its leases.
constexpr Duration kLeaseBreakDelay = 250ms;
// A prefix of the manifest's random ID, which is repeated in every entry.
constexpr size_t kGenerationNameLength = 16;
constexpr const char* kHasChecksumsAttribute = "user.panal.checksums";

FileTime read_clock(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return {now.tv_sec, static_cast<uint32_t>(now.tv_nsec)};
}

// Waits until the coarse clock, from which the kernel takes ctimes, has passed the current time. Afterwards,
// the ctimes of all earlier writes can be recorded.
void wait_for_clock_tick() {
  timespec tick{};
  ::clock_getres(CLOCK_REALTIME_COARSE, &tick);
  const FileTime start = read_clock(CLOCK_REALTIME);
  // The limit matters only if the clock is set back.
  for (int attempt = 0; attempt < 8 && read_clock(CLOCK_REALTIME_COARSE) <= start; ++attempt)
    std::this_thread::sleep_for(Duration(tick.tv_nsec) / 2);
}

// Returns false for a snapshot of a release before 0.9.
bool has_checksums(const Fd& manifest) {
  return ::fgetxattr(manifest.get(), kHasChecksumsAttribute, nullptr, 0) >= 0;
}

// Finds the clones of a snapshot by the inodes of their files, with 16 bytes for each.
class ClonesByInode {
 public:
  ClonesByInode(const SnapshotStore& store, const std::string& name) : clones_dir_(store.clones_dir()) {
    // What a missing or damaged manifest does not list is read again.
    (void)for_each_entry(store.open_manifest(name), [&](const FileEntry& entry) -> Result<> {
      if (entry.content.empty()) return {};
      const auto generation = generations_.insert(entry.content.substr(0, entry.content.find('/'))).first;
      clones_.push_back({entry.inode, &*generation});
      return {};
    });
    std::ranges::sort(clones_, {}, &Clone::inode);
  }
  ClonesByInode(const ClonesByInode&) = delete;

  // Returns a path, or an empty string.
  std::string find(uint64_t inode) const {
    const auto found = std::ranges::lower_bound(clones_, inode, {}, &Clone::inode);
    if (found == clones_.end() || found->inode != inode) return "";
    return clones_dir_ + "/" + *found->generation + "/" + std::to_string(inode);
  }

 private:
  struct Clone {
    uint64_t inode = 0;
    const std::string* generation = nullptr;
  };
  std::string clones_dir_;
  std::set<std::string> generations_;
  std::vector<Clone> clones_;
};

}  // namespace

SnapshotBuilder::SnapshotBuilder(SnapshotStore store, std::string data_dir, std::string previous)
    : store_(std::move(store)), data_dir_(std::move(data_dir)), previous_(std::move(previous)) {}

void SnapshotBuilder::count(const FileEntry& entry) {
  usage_.size_bytes += entry.size;
  if (!entry.is_directory()) ++usage_.file_count;
}

// Fills index_ from the previous snapshot's manifest. If that is missing or damaged, every file counts as
// changed.
void SnapshotBuilder::index_previous_snapshot() {
  has_indexed_previous_ = true;
  manifest_ = store_.open_manifest(previous_);
  previous_has_checksums_ = has_checksums(manifest_);
  ManifestIndex index;
  const auto read = for_each_entry(manifest_, [&](const FileEntry& entry) -> Result<> {
    index.add(entry);
    return {};
  });
  if (!read) {
    manifest_.reset();
    return;
  }
  index.finish();
  index_ = std::move(index);
}

Result<bool> SnapshotBuilder::is_unchanged() {
  if (!has_indexed_previous_) index_previous_snapshot();
  usage_ = {};
  size_t entry_count = 0;
  const auto scanned = scan_directory(data_dir_, [&](FileEntry& entry, int, const std::string&) -> Result<> {
    // The error only ends the scan at the first difference.
    if (!index_.find(entry)) return fail(Code::kCancelled, kFoundChange, "");
    ++entry_count;
    count(entry);
    return {};
  });
  if (!scanned && !scanned.error().is(kFoundChange)) return fail(scanned.error());
  // A lower count means that an entry has been deleted.
  return scanned && entry_count == index_.size();
}

Result<> SnapshotBuilder::create_generation(const std::string& manifest_id) {
  generation_ = manifest_id.substr(0, kGenerationNameLength);
  const std::string path = store_.clones_dir() + "/" + generation_;
  TRYV(make_dirs(path));
  generation_dir_ = Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!generation_dir_) return fail(sys_error(errno, "open", path));
  return {};
}

void SnapshotBuilder::discard(const std::string& name) const {
  if (generation_.empty()) return;
  // A manifest that has its name needs its clones. The next removal of a snapshot deletes whatever stays.
  if (exists(store_.tree(name).manifest_path))
    (void)store_.remove({name});
  else
    (void)remove_tree(store_.clones_dir() + "/" + generation_);
}

// publish() syncs the file system. A file that cannot be read is logged and stays without checksums, because
// one bad sector must not stop the snapshots of all other files.
Result<> SnapshotBuilder::record_checksums() const {
  using Durability = BlockChecksums::Durability;
  const ClonesByInode base(store_, store_.checksum_base(previous_));
  const std::string new_prefix = generation_ + "/";
  bool has_failed = false;
  TRYV(for_each_entry(manifest_, [&](const FileEntry& entry) -> Result<> {
    const bool is_new = entry.content.starts_with(new_prefix);
    if (entry.content.empty() || (!is_new && previous_has_checksums_)) return {};
    const std::string path = store_.clones_dir() + "/" + entry.content;
    if (BlockChecksums::open(path)) return {};  // Hard links share a clone.
    // An older clone already belongs to a snapshot, which would see incomplete checksums after a crash.
    const auto recorded = BlockChecksums::record(path, base.find(entry.inode),
                                                 is_new ? Durability::kNoSync : Durability::kSync);
    if (!recorded && !std::exchange(has_failed, true))
      log::warn("failed to record the checksums of a file",
                {{"path", entry.path}, {"error", recorded.error().message}});
    return {};
  }));
  if (::fsetxattr(manifest_.get(), kHasChecksumsAttribute, "1", 1, 0) != 0)
    return fail(sys_error(errno, "setxattr", kHasChecksumsAttribute));
  return {};
}

Result<> SnapshotBuilder::defer_checksums() const {
  const std::string base = store_.checksum_base(previous_);
  return base.empty() || base == kReceivedSnapshot ? Result<>{} : store_.copy(base, kReceivedSnapshot);
}

// Reflinks a file into the generation, and stores the clone's path in `entry`. Returns false if the file
// changed meanwhile, in which case the clone may be incomplete.
Result<bool> SnapshotBuilder::clone_file(FileEntry& entry, int dir, const std::string& name) {
  TRY(const Fd source, open_scanned_file(entry, dir, name, O_RDONLY));
  const std::string inode = std::to_string(entry.inode);
  const Fd clone(::openat(generation_dir_.get(), inode.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!clone) return fail(sys_error(errno, "create the clone of", entry.path));
  entry.content = generation_ + "/" + inode;
  const Result<> cloned = update_clone(source.get(), clone.get());

  struct stat info{};
  if (::fstat(source.get(), &info) != 0) return fail(sys_error(errno, "stat", entry.path));
  FileEntry after;
  set_stat_fields(after, info);
  if (after.ctime != entry.ctime || after.size != entry.size) return false;
  if (!cloned) return fail(wrap(entry.path, cloned.error()));
  return true;
}

// Completes the entry of a file that has changed, and clones its data. The file is `name` in the directory
// `dir`. Returns false if the file has disappeared.
Result<bool> SnapshotBuilder::capture(FileEntry& entry, int dir, const std::string& name) {
  const FileTime tick = read_clock(CLOCK_REALTIME_COARSE);
  Result<bool> is_stable = true;
  if (auto read = read_entry_details(entry, dir, name); !read)
    is_stable = fail(read.error());
  else if (entry.size > 0)
    is_stable = clone_file(entry, dir, name);
  // `is_stable` is false for a file that the next pass must repeat, and kNotFound for one that has
  // disappeared.
  if (!is_stable && is_stable.error().is(kFileIsLeased)) {
    is_breaking_lease_ = true;
    is_stable = false;
  }
  if (!is_stable && is_stable.error().code != Code::kNotFound) return is_stable;

  const bool is_intact = is_stable.value_or(false);
  if (!is_intact) was_disturbed_ = true;
  // A write in the same clock tick could leave the ctime unchanged, so such a ctime is cleared, and the next
  // pass captures the file again. One in the future is from before the clock was set back, so a later write
  // changes it.
  const bool could_repeat = entry.ctime >= tick && entry.ctime <= read_clock(CLOCK_REALTIME);
  if (!is_intact || could_repeat) entry.ctime = {};
  return is_stable.has_value();
}

Result<bool> SnapshotBuilder::capture_changes() {
  TRY(changes_, store_.create_manifest());
  TRY(ManifestWriter writer, ManifestWriter::create(changes_.get()));
  if (generation_.empty()) {
    TRYV(create_generation(writer.id()));
    wait_for_clock_tick();
  }
  usage_ = {};
  was_disturbed_ = false;
  is_breaking_lease_ = false;
  is_unchanged_.assign(index_.size(), false);
  TRYV(scan_directory(data_dir_, [&](FileEntry& entry, int dir, const std::string& name) -> Result<> {
    // The root always counts as changed, because a manifest must start with it.
    if (const auto known = index_.find(entry); known && !entry.path.empty()) {
      is_unchanged_[*known] = true;
    } else {
      TRY(const bool exists, capture(entry, dir, name));
      if (!exists) return {};
      TRYV(writer.add(entry));
    }
    count(entry);
    return {};
  }));
  TRYV(writer.finish());
  return !was_disturbed_;
}

Result<> SnapshotBuilder::write_manifest() {
  TRY(Fd manifest, store_.create_manifest());
  TRY(ManifestWriter writer, ManifestWriter::create(manifest.get()));
  TRY(ManifestReader changes, ManifestReader::open(changes_.get()));
  TRY(auto changed, changes.next());
  ManifestIndex index;
  const auto add = [&](const FileEntry& entry) {
    index.add(entry);
    return writer.add(entry);
  };
  const auto add_next_change = [&]() -> Result<> {
    TRYV(add(*changed));
    TRY(changed, changes.next());
    return {};
  };
  // Both manifests are in path order, so they are merged like two sorted lists. An old entry that the scan
  // did not mark as unchanged has been replaced or deleted.
  const auto add_if_unchanged = [&](const FileEntry& old) -> Result<> {
    if (const auto known = index_.find(old); !known || !is_unchanged_[*known]) return {};
    while (changed && path_precedes(changed->path, old.path)) TRYV(add_next_change());
    return add(old);
  };
  if (manifest_) TRYV(for_each_entry(manifest_, add_if_unchanged));
  while (changed) TRYV(add_next_change());
  TRYV(writer.finish());
  index.finish();
  manifest_ = std::move(manifest);
  index_ = std::move(index);
  changes_.reset();
  return {};
}

Result<> SnapshotBuilder::run_pass() {
  TRYV(capture_changes());  // The next pass repeats the files that changed meanwhile.
  if (is_breaking_lease_) std::this_thread::sleep_for(kLeaseBreakDelay);
  return write_manifest();
}

Result<> update_received_snapshot(const SnapshotStore& store, const std::string& data_dir) {
  const std::string base = store.checksum_base();
  const std::string partial = std::string(kReceivedSnapshot) + ".partial";
  SnapshotBuilder builder(store, data_dir, base);
  TRY(const bool is_unchanged, builder.is_unchanged());
  if (is_unchanged && base == kReceivedSnapshot && has_checksums(store.open_manifest(base))) return {};
  const auto build = [&]() -> Result<> {
    TRYV(remove_tree(store.tree(partial).manifest_path));
    TRYV(builder.run_pass());
    TRYV(builder.record_checksums());
    return builder.publish(partial);
  };
  if (auto built = build(); !built) {
    builder.discard(partial);
    return built;
  }
  TRYV(store.rename(partial, kReceivedSnapshot));
  return store.remove({});
}

}  // namespace panal
