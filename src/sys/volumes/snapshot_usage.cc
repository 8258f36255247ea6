#include "sys/volumes/snapshot_usage.h"

#include <fcntl.h>
#include <linux/fiemap.h>

#include <algorithm>
#include <set>
#include <unordered_map>

#include "filetree/extent_diff.h"
#include "sys/volumes/volume_files.h"

namespace panal {
namespace {

struct DiskRange {
  int64_t begin = 0, end = 0;
};
using DiskRanges = std::vector<DiskRange>;

Result<> append_extents(int fd, DiskRanges& ranges) {
  for (ExtentReader reader(fd);;) {
    TRY(const auto extent, reader.next());
    if (!extent) return {};
    // Such an extent has no blocks of its own.
    if ((extent->flags & (FIEMAP_EXTENT_UNKNOWN | FIEMAP_EXTENT_NOT_ALIGNED)) != 0) continue;
    ranges.push_back({extent->physical, extent->physical + extent->length});
  }
}

// Returns sorted ranges that do not overlap.
DiskRanges merge_ranges(DiskRanges ranges) {
  std::ranges::sort(ranges, {}, &DiskRange::begin);
  DiskRanges merged;
  for (const DiskRange& range : ranges) {
    if (merged.empty() || merged.back().end < range.begin)
      merged.push_back(range);
    else
      merged.back().end = std::max(merged.back().end, range.end);
  }
  return merged;
}

int64_t total_length(const DiskRanges& ranges) {
  int64_t total = 0;
  for (const DiskRange& range : ranges) total += range.end - range.begin;
  return total;
}

// `excluded` comes from merge_ranges().
DiskRanges subtract_ranges(const DiskRanges& ranges, const DiskRanges& excluded) {
  DiskRanges rest;
  for (DiskRange range : ranges) {
    for (auto it = std::ranges::upper_bound(excluded, range.begin, {}, &DiskRange::end);
         it != excluded.end() && it->begin < range.end; ++it) {
      if (range.begin < it->begin) rest.push_back({range.begin, it->begin});
      range.begin = it->end;
    }
    if (range.begin < range.end) rest.push_back(range);
  }
  return rest;
}

Result<DiskRanges> list_live_ranges(const std::string& data_dir) {
  DiskRanges ranges;
  TRYV(scan_directory(data_dir, [&](FileEntry& entry, int dir, const std::string& name) -> Result<> {
    if (entry.size == 0) return {};
    // A file that has disappeared or is leased only makes the result too high.
    const auto file = open_scanned_file(entry, dir, name, O_RDONLY);
    return file ? append_extents(file->get(), ranges) : Result<>{};
  }));
  return merge_ranges(std::move(ranges));
}

}  // namespace

Result<SnapshotUsage> measure_snapshots(const SnapshotStore& store, const std::string& data_dir) {
  TRY(const DiskRanges live, list_live_ranges(data_dir));
  DiskRanges held;
  std::unordered_map<std::string, int64_t> bytes_by_clone;  // Only of the clones that hold any.
  for (const std::string& generation : list_dir_or_empty(store.clones_dir())) {
    for (const std::string& name : list_dir_or_empty(store.clones_dir() + "/" + generation)) {
      const std::string content = generation + "/" + name;
      const Fd clone(::open((store.clones_dir() + "/" + content).c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
      if (!clone) continue;  // Its snapshot has just been removed.
      DiskRanges ranges;
      TRYV(append_extents(clone.get(), ranges));
      ranges = subtract_ranges(ranges, live);
      if (!ranges.empty()) bytes_by_clone[content] = total_length(ranges);
      held.insert(held.end(), ranges.begin(), ranges.end());
    }
  }

  SnapshotUsage usage{.total_bytes = total_length(merge_ranges(std::move(held)))};
  for (const std::string& name : store.list()) {
    int64_t& bytes = usage.bytes_by_name[name];
    std::set<std::string> counted;  // Hard links share a clone.
    // A manifest that is damaged, or has just been removed, counts as far as it can be read.
    (void)for_each_entry(store.open_manifest(name), [&](const FileEntry& entry) -> Result<> {
      const auto clone = bytes_by_clone.find(entry.content);
      if (clone != bytes_by_clone.end() && counted.insert(entry.content).second) bytes += clone->second;
      return {};
    });
  }
  return usage;
}

}  // namespace panal
