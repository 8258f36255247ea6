#include "sim/lifetimes/mover.h"

#include <algorithm>

#include "base/path.h"

namespace panal::lifetime_sim {

static constexpr uint64_t kFreeBytes = uint64_t{100} << 30;

static MemoryMover::Paths make_absolute(const std::string& directory, MemoryMover::Paths paths) {
  for (std::string& path : paths) path = directory + "/" + path;
  return paths;
}

Result<project::Place> MemoryMover::locate(const std::string& path) const {
  const std::string resolved =
      project::resolve_links("/", path, [this](const std::string& link) { return disk_.read_link(link); });
  if (is_within(resolved, kShare)) return project::Place{.path = resolved, .is_share = true};
  const InodePtr found = disk_.find(path);
  if (!found) return fail(sys_error(ENOENT, "open", path));
  return project::Place{.path = resolved,
                        .top = found->status.device == 2 ? kSecondDisk : "/",
                        .free_bytes = disk_.is_full(*found) ? 0 : kFreeBytes};
}

MemoryMover::Paths MemoryMover::list_mount_points(const std::string& directory) const {
  const bool has_disk =
      disk_.has_second_disk() && directory != kSecondDisk && is_within(kSecondDisk, directory);
  return has_disk ? Paths{kSecondDisk} : Paths();
}

Result<InodePtr> MemoryMover::provide_directory(const std::string& path, const Inode& model) {
  if (!disk_.exists(path) && disk_.is_full(model)) return fail(sys_error(ENOSPC, "mkdir", path));
  InodePtr directory = disk_.make_directories(path);
  if (!directory) return fail(sys_error(ENOTDIR, "mkdir", path));
  if (directory->status.device != model.status.device) return fail(sys_error(EXDEV, "rename", path));
  return directory;
}

Result<> MemoryMover::sync_file_system(const std::string& path) {
  TRYV(host_.step());
  std::string existing = path;
  while (!disk_.exists(existing)) existing = parent_of(existing);
  const uint64_t device = disk_.target_status(existing).device;
  std::erase_if(unsynced_, [device](const UnsyncedChange& change) { return change.device == device; });
  return {};
}

Result<> MemoryMover::copy(const project::CopyJob& job, const std::function<void(uint64_t)>& progress) {
  TRYV(host_.step());
  const InodePtr source = disk_.find(job.source, MemoryDisk::Link::kKeep);
  if (!source) return fail(sys_error(ENOENT, "open", job.source));
  TRYV(provide_directory(job.directory, *source));
  disk_.put(job.directory + "/records", job.source);
  copied_bytes_ = 0;
  Paths excluded = make_absolute(job.source, job.excluded);
  std::ranges::copy(list_mount_points(job.source), std::back_inserter(excluded));
  excluded.push_back(job.directory);
  TRYV(copy_entry(source, job.source, job.data(), excluded));
  progress(copied_bytes_);
  return sync_file_system(job.directory);
}

// An existing copy of a file is updated in place.
Result<> MemoryMover::copy_entry(const InodePtr& source, const std::string& from, const std::string& to,
                                 const Paths& excluded) {
  if (disk_.status(to).type != source->status.type) TRYV(remove_entry(to));
  if (source->status.is_directory()) {
    TRY(const InodePtr directory, provide_directory(to, *source));
    auto entries = source->children;
    std::erase_if(entries, [&](const auto& entry) {
      return std::ranges::count(excluded, from + "/" + entry.first) > 0;
    });
    for (const auto& [name, child] : auto(directory->children))
      if (!entries.contains(name)) TRYV(remove_entry(to + "/" + name));
    for (const auto& [name, child] : entries)
      TRYV(copy_entry(child, from + "/" + name, to + "/" + name, excluded));
    return {};
  }

  TRYV(host_.step());
  InodePtr file = disk_.find(to, MemoryDisk::Link::kKeep);
  if (!file || file->content != source->content) {
    if (!file) file = disk_.put(to, "", source->status.type);
    const auto tear = [file] { file->content.resize(file->content.size() / 2); };
    file->content = source->content;
    if (disk_.is_full(*file)) {
      tear();
      return fail(sys_error(ENOSPC, "write", to));
    }
    unsynced_.push_back({file->status.device, tear});
  }
  file->status.mode = source->status.mode;
  file->status.size = source->status.size;
  file->status.modified = source->status.modified;
  copied_bytes_ += disk_.status(to).size;
  transfers.push_back({from, to, file, /*is_copy=*/true});
  return {};
}

Result<> MemoryMover::move(const std::string& from, const std::string& to, const Paths& kept) {
  const InodePtr source = disk_.find(from, MemoryDisk::Link::kKeep);
  if (!source && !disk_.exists(to)) return fail(sys_error(ENOENT, "open", from));
  if (source && source->status.is_directory()) {
    TRYV(move_entry(from, to, make_absolute(from, kept)));
  } else if (source) {
    TRYV(rename(from, to));
  }
  return sync_file_system(to);
}

Result<> MemoryMover::move_entry(const std::string& from, const std::string& to, const Paths& kept) {
  TRYV(host_.step());
  const InodePtr source = disk_.find(from);
  TRYV(provide_directory(to, *source));
  for (const auto& [name, child] : auto(source->children)) {
    const std::string path = from + "/" + name;
    if (std::ranges::count(kept, path) > 0) continue;
    const auto is_below = [&path](const std::string& other) { return is_within(other, path); };
    const bool is_entered = child->status.is_directory() && std::ranges::any_of(kept, is_below);
    TRYV(is_entered ? move_entry(path, to + "/" + name, kept) : rename(path, to + "/" + name));
  }
  return {};
}

Result<> MemoryMover::rename(const std::string& from, const std::string& to) {
  TRYV(host_.step());
  const InodePtr entry = disk_.find(from, MemoryDisk::Link::kKeep), source = disk_.find(parent_of(from));
  if (is_within(to, from)) return fail(sys_error(EINVAL, "rename", from));
  TRY(const InodePtr target, provide_directory(parent_of(to), *entry));
  if (!target->children.emplace(name_of_file(to), entry).second) return fail(sys_error(EEXIST, "rename", to));
  source->children.erase(name_of_file(from));
  unsynced_.push_back({entry->status.device, [=] {
                         if (source->children.emplace(name_of_file(from), entry).second)
                           target->children.erase(name_of_file(to));
                       }});
  for (const auto& [path, file] : MemoryDisk::list_files(entry, ""))
    transfers.push_back({from + path, to + path, file, /*is_copy=*/false});
  return {};
}

Result<> MemoryMover::remove_entry(const std::string& path) {
  const InodePtr entry = disk_.find(path, MemoryDisk::Link::kKeep);
  if (!entry) return {};
  for (const auto& [name, child] : auto(entry->children)) TRYV(remove_entry(path + "/" + name));
  TRYV(host_.step());
  disk_.erase(path);
  return {};
}

Result<> MemoryMover::discard(const std::string& directory) {
  TRYV(remove_entry(directory));
  return sync_file_system(directory);
}

void MemoryMover::cut_power(sim::Random& random) {
  for (size_t i = unsynced_.size(); i-- > 0;)
    if (random.chance(0.5)) unsynced_[i].revert();
  unsynced_.clear();
}

}  // namespace panal::lifetime_sim
