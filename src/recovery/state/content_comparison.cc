#include "recovery/state/content_comparison.h"

#include <algorithm>
#include <span>
#include <unordered_set>

#include "base/text.h"

namespace panal {

static constexpr int64_t kSignificantFileBytes = 4 << 10, kLostShareDivisor = 20, kCompactionFactor = 10;
static constexpr double kTraceShare = 1.0 / 16;
// FAT rounds times to two seconds.
static constexpr int64_t kTimeToleranceSeconds = 2;
static constexpr size_t kWantedFilterSize = 1 << 22;

// restic lists a name that is not UTF-8 with replacement characters.
static uint64_t hash_path(const std::string& path) { return std::hash<std::string>()(to_utf8(path)); }

static uint64_t hash_directory(const std::string& path) { return hash_path(path.substr(0, path.rfind('/'))); }

// Calls `take` with the hash of the 16 bytes up to each position. A run of one byte counts once.
template <class Take>
static void for_each_fragment(std::string_view data, uint64_t& window, Take take) {
  constexpr uint64_t kFirstMultiplier = 0x9e3779b97f4a7c15, kSecondMultiplier = 0xbf58476d1ce4e5b9;
  for (const char byte : data) {
    const uint64_t spread = (static_cast<unsigned char>(byte) + uint64_t{1}) * kFirstMultiplier;
    const uint64_t next = (window << 4) + (spread ^ (spread >> 29));
    if (next == window) continue;
    window = next;
    const uint64_t mixed = (next ^ (next >> 32)) * kSecondMultiplier;
    take(mixed ^ (mixed >> 32));
  }
}

// ---- The copy

Result<> ContentComparison::add_copied(const TreeEntry& entry) {
  if (copied_.size() >= kMaxEntries) return fail(Code::kTooLarge, "the copy has over a million files");
  indices_[hash_path(entry.path)] = static_cast<uint32_t>(copied_.size());
  copied_.push_back({.directory = hash_directory(entry.path),
                     .size_bytes = entry.is_directory ? 0 : entry.size_bytes,
                     .modified_seconds = entry.modified.time_since_epoch() / 1s,
                     .is_directory = entry.is_directory});
  return {};
}

bool ContentComparison::begin_sample(int64_t size_bytes) {
  size_t next = current_ ? *current_ + 1 : 0;
  while (next < copied_.size() && copied_[next].is_directory) ++next;
  if (next == copied_.size() || copied_[next].size_bytes != size_bytes) return false;
  current_ = next;
  window_ = 0;
  copied_[next].first_fragment = static_cast<uint32_t>(fragments_.size());
  // This limits the number of files, and with it the memory.
  return (sampled_bytes_ += kSignificantFileBytes) < kSampledBytes;
}

bool ContentComparison::sample(std::string_view data) {
  if (!current_) return false;
  CopiedEntry& file = copied_[*current_];
  uint64_t threshold = file.fragment_count == kFragmentsPerFile ? fragments_.back() : UINT64_MAX;
  for_each_fragment(data, window_, [&](uint64_t fragment) {
    if (fragment >= threshold) return;
    const auto place = std::lower_bound(fragments_.begin() + file.first_fragment, fragments_.end(), fragment);
    if (place != fragments_.end() && *place == fragment) return;
    fragments_.insert(place, fragment);
    if (file.fragment_count == kFragmentsPerFile)
      fragments_.pop_back();
    else
      ++file.fragment_count;
    if (file.fragment_count == kFragmentsPerFile) threshold = fragments_.back();
  });
  return (sampled_bytes_ += std::ssize(data)) < kSampledBytes;
}

// ---- The present files

void ContentComparison::prepare_search() {
  is_wanted_.resize(kWantedFilterSize);
  for (const uint64_t fragment : fragments_) is_wanted_[fragment % kWantedFilterSize] = 1;
  wanted_ = fragments_;
  std::ranges::sort(wanted_);
  is_found_.resize(wanted_.size());
}

bool ContentComparison::visit(const TreeEntry& entry) {
  if (is_wanted_.empty()) prepare_search();
  window_ = 0;
  const bool can_search = !entry.is_directory && searched_bytes_ < kSearchedBytes;
  const auto index = indices_.find(hash_path(entry.path));
  if (index == indices_.end() || copied_[index->second].is_directory != entry.is_directory) {
    if (!entry.is_directory) new_bytes_[hash_directory(entry.path)] += entry.size_bytes;
    return can_search;
  }
  CopiedEntry& copied = copied_[index->second];
  const int64_t age_seconds = copied.modified_seconds - entry.modified.time_since_epoch() / 1s;
  // A mount point has a time of its own.
  if (entry.is_directory && entry.path.empty()) return false;
  has_older_entry_ |= age_seconds > kTimeToleranceSeconds;
  const bool has_same_time = age_seconds >= 0 && age_seconds <= kTimeToleranceSeconds;
  has_kept_time_ |= has_same_time;
  if (entry.is_directory) return false;
  if (has_same_time && entry.size_bytes == copied.size_bytes)
    copied.fate = Fate::kUnchanged;
  else if (can_search && copied.fragment_count > 0)
    copied.fate = Fate::kSearched;
  else if (2 * entry.size_bytes >= copied.size_bytes)
    copied.fate = Fate::kPresent;
  return copied.fate == Fate::kSearched;
}

bool ContentComparison::read(std::string_view data) {
  const uint8_t* is_wanted = is_wanted_.data();
  for_each_fragment(data, window_, [&](uint64_t fragment) {
    if (is_wanted[fragment % kWantedFilterSize] == 0) return;
    const auto wanted = std::ranges::lower_bound(wanted_, fragment);
    if (wanted != wanted_.end() && *wanted == fragment)
      is_found_[static_cast<size_t>(wanted - wanted_.begin())] = true;
  });
  return (searched_bytes_ += std::ssize(data)) < kSearchedBytes;
}

// ---- The verdict

double ContentComparison::share_found(const CopiedEntry& file) const {
  if (file.fate == Fate::kUnchanged || file.fate == Fate::kPresent) return 1;
  if (file.fragment_count == 0 || wanted_.empty()) return 0;
  const auto is_found = [this](uint64_t fragment) -> bool {
    return is_found_[static_cast<size_t>(std::ranges::lower_bound(wanted_, fragment) - wanted_.begin())];
  };
  const auto fragments = std::span(fragments_).subspan(file.first_fragment, file.fragment_count);
  return static_cast<double>(std::ranges::count_if(fragments, is_found)) / file.fragment_count;
}

bool ContentComparison::is_data_gone(Origin origin) const {
  struct Amount {
    int64_t count = 0, bytes = 0, largest_bytes = 0;
    void add(const Amount& other) {
      *this = {count + other.count, bytes + other.bytes, std::max(largest_bytes, other.largest_bytes)};
    }
  };
  Amount all, lost;
  std::unordered_map<uint64_t, Amount> missing;  // by directory
  std::unordered_set<uint64_t> with_traces;  // the directories in which some of their content has survived
  for (const CopiedEntry& file : copied_) {
    if (file.size_bytes == 0) continue;
    const Amount amount{1, file.size_bytes, file.size_bytes};
    const bool is_rewritten =
        origin == Origin::kSame && file.fate == Fate::kSearched && file.size_bytes < kSignificantFileBytes;
    const double share = is_rewritten ? 1 : share_found(file);
    all.add(amount);
    if (share < (has_kept_time_ || file.fate == Fate::kMissing ? 0.5 : 0.75))
      (file.fate == Fate::kMissing ? missing[file.directory] : lost).add(amount);
    if (file.fate == Fate::kMissing && file.size_bytes >= kSignificantFileBytes && share >= kTraceShare)
      with_traces.insert(file.directory);
  }
  for (const auto& [directory, amount] : missing) {
    const bool is_replaced =
        new_bytes_.contains(directory) && new_bytes_.at(directory) * kCompactionFactor >= amount.bytes;
    if (!is_replaced || !(has_kept_time_ || with_traces.contains(directory))) lost.add(amount);
  }

  if (has_older_entry_) return true;
  if (!has_kept_time_ && lost.largest_bytes >= kSignificantFileBytes) return true;
  // A lost lock file is no loss, even beside a single other file.
  constexpr int64_t kToleratedFileCount = 10;
  return lost.bytes * kLostShareDivisor > all.bytes ||
         (lost.count > kToleratedFileCount && lost.count * kLostShareDivisor > all.count);
}

}  // namespace panal
