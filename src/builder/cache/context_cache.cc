#include "builder/cache/context_cache.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/fd.h"
#include "base/file_mode.h"
#include "base/log.h"

namespace panal {

static constexpr size_t kMaxCachedContexts = 32, kMaxListBytes = 1 << 30;

static Result<> remove_cached_context(const std::string& path) {
  (void)::unlink((path + ".list").c_str());  // first, because it marks the copy as valid
  return remove_tree(path);
}

// Marks a file whose mtime is a whole second for another transfer, and returns true if it has done so. buildx
// identifies a directory by its last path element only, so two projects can share a copy. Their files can
// have the same size and mtime when an archive, a package or `touch` set the mtime, which then has no
// fraction of a second. The budget limits these transfers, which keeps large trees incremental.
static bool distrust_coarse_time(buildkit::Stat& entry, int64_t& budget_bytes) {
  constexpr int64_t kMinCostBytes = 8 << 10;
  const int64_t cost = std::max(entry.size(), kMinCostBytes);
  if (!S_ISREG(unix_mode(entry.mode())) || entry.modified() % 1'000'000'000 != 0 || cost > budget_bytes)
    return false;
  budget_bytes -= cost;
  entry.set_size(-1);  // matches no file of the client
  return true;
}

// A stored list is a buildkit::ContextList: this header, followed by the encoded entries.
static std::string context_list_header(const std::string& boot_id) {
  buildkit::ContextList header;
  header.set_boot(boot_id);
  return header.SerializeAsString();
}

// Reads the file list of a copy, and fails if it was written before the last boot. Up to 16 MiB of files are
// marked for another transfer; see distrust_coarse_time().
static Result<EncodedFileList> read_context_list(const std::string& file, const std::string& boot_id) {
  TRY(const std::string text, read_file(file, kMaxListBytes));
  const std::string header = context_list_header(boot_id);
  if (!text.starts_with(header)) return fail(Code::kInvalid, file + " was written before the last boot");
  int64_t budget_bytes = 16 << 20;
  return EncodedFileList::load(std::string_view(text).substr(header.size()), [&](buildkit::Stat& entry) {
    return distrust_coarse_time(entry, budget_bytes);
  });
}

Task<Result<ContextCache::Copy>> ContextCache::acquire(std::string key, bool reusable) {
  Copy out;
  // If another build holds the copy, this build gets a temporary one and does not wait.
  out.reusable = reusable && !in_use_.contains(key);
  out.name = out.reusable ? key : key + "." + std::to_string(++temporary_count_);
  out.path = dir_ + "/" + out.name;
  in_use_.insert(out.name);
  const auto work = [this, &out]() -> Result<> {
    const std::string file = out.path + ".list";
    auto entries = read_context_list(file, boot_id_);
    (void)::unlink(file.c_str());  // the copy is invalid until release()
    // Without a valid list, the content of the directory is unknown, so the copy starts empty.
    if (entries)
      out.entries = std::move(*entries);
    else
      TRYV(remove_tree(out.path));
    TRYV(make_dirs(dir_, 0700));
    return make_dirs(out.path, 0755);
  };
  auto result = co_await blocking(loop_, work, Lane::kLong);
  if (!result) {
    in_use_.erase(out.name);
    co_return std::unexpected(result.error());
  }
  co_return out;
}

std::string ContextCache::identity(const Copy& copy) {
  constexpr size_t kMaxGenerations = 1024;
  if (generations_.size() > kMaxGenerations) generations_.clear();  // most belong to evicted copies
  const auto [it, is_new] = generations_.try_emplace(copy.name);
  if (is_new) it->second = ++last_generation_;
  return "context " + std::to_string(it->second);
}

// Returns the names of the least recently used copies in `dir` that exceed the limit.
static std::vector<std::string> excess_context_names(const std::string& dir) {
  // The negated mtime of each list sorts the newest first.
  std::vector<std::pair<int64_t, std::string>> by_age;
  for (const auto& name : list_dir_or_empty(dir)) {
    struct stat info{};
    if (!name.ends_with(".list") || ::stat((dir + "/" + name).c_str(), &info) != 0) continue;
    by_age.emplace_back(-info.st_mtim.tv_sec, name.substr(0, name.size() - 5));
  }
  std::ranges::sort(by_age);
  std::vector<std::string> names;
  for (size_t i = kMaxCachedContexts; i < by_age.size(); ++i) names.push_back(by_age[i].second);
  return names;
}

Task<void> ContextCache::release(Copy copy, std::optional<EncodedFileList> entries) {
  std::vector<std::string> excess;
  const auto work = [&]() -> Result<> {
    if (!copy.reusable || !entries) return remove_tree(copy.path);
    const std::string file = copy.path + ".list";
    TRYV(write_file(file + ".new", context_list_header(boot_id_) + entries->encoded()));
    if (::rename((file + ".new").c_str(), file.c_str()) != 0) return fail(sys_error(errno, "rename", file));
    excess = excess_context_names(dir_);
    return {};
  };
  if (auto result = co_await blocking(loop_, work, Lane::kLong); !result)
    log::warn("failed to save the build context for reuse", {{"error", result.error().message}});

  for (const std::string& name : excess) {
    // Another build may have acquired the copy since the scan. remove() keeps later builds away from it.
    if (in_use_.contains(name)) continue;
    if (auto removed = co_await remove(name); !removed)
      log::warn("failed to evict a build context", {{"error", removed.error().message}});
  }
  in_use_.erase(copy.name);
}

std::vector<CacheDirectory> ContextCache::list_copies() const {
  std::vector<CacheDirectory> out;
  for (const auto& name : list_dir_or_empty(dir_))
    if (!name.contains(".list")) out.push_back({name, dir_ + "/" + name, in_use_.contains(name)});
  return out;
}

Task<Result<>> ContextCache::remove(std::string name) {
  if (!in_use_.insert(name).second) co_return fail(Code::kConflict, "context " + name + " is in use");
  const auto work = [path = dir_ + "/" + name] { return remove_cached_context(path); };
  auto removed = co_await blocking(loop_, work, Lane::kLong);
  in_use_.erase(name);
  co_return removed;
}

}  // namespace panal
