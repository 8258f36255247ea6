#include "migration/old_copies.h"

#include <sys/stat.h>

#include <filesystem>

#include "base/fd.h"
#include "migration/files.h"

namespace panal::migration {

static constexpr const char* kOldCopySuffix = ".before-panal";

static std::string original_data_path(const Journal& journal, const std::string& volume) {
  return journal.docker_dir("volumes") + "/" + volume + "/_data";
}

static Result<> rename_copy(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return fail(sys_error(errno, "rename", from + " to " + to));
  return {};
}

std::string docker_volume_data(const Journal& journal, const std::string& volume) {
  const std::string original = original_data_path(journal, volume);
  return may_exist(original + kOldCopySuffix) ? original + kOldCopySuffix : original;
}

Result<> set_old_copies_aside(const Journal& journal) {
  for (const std::string& volume : journal.copied_volumes)
    if (const std::string data = docker_volume_data(journal, volume);
        !data.ends_with(kOldCopySuffix) && may_exist(data))
      TRYV(rename_copy(data, data + kOldCopySuffix));
  return {};
}

Result<> restore_old_copies(const Journal& journal) {
  for (const std::string& volume : journal.copied_volumes) {
    const std::string original = original_data_path(journal, volume), aside = original + kOldCopySuffix;
    if (!may_exist(aside)) continue;
    TRY(const bool is_taken, has_data(original));
    if (is_taken) TRYV(rename_copy(original, original + ".panal-" + std::to_string(::time(nullptr))));
    ::rmdir(original.c_str());  // The old copy may be a link, which replaces no directory.
    TRYV(rename_copy(aside, original));
  }
  return {};
}

// No program can set this time back.
static Result<int64_t> read_change_time_ns(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return fail(sys_error(errno, "lstat", path));
  return status.st_ctim.tv_sec * 1'000'000'000 + status.st_ctim.tv_nsec;
}

// A journal from before 0.20.0 lacks the time. Its migration has changed both of these just afterwards.
static int64_t find_switch_time_ns(const Journal& journal) {
  if (journal.switch_time_ns != 0) return journal.switch_time_ns;
  std::optional<int64_t> earliest;
  for (const std::string& path : {journal.set_aside_dir(), kStateDir + std::string("/baseline.json")})
    if (const auto time = read_change_time_ns(path)) earliest = std::min(*time, earliest.value_or(*time));
  return earliest.value_or(0);
}

// Returns an empty string if there is none. A directory counts, because a move into it changes no file.
static Result<std::string> find_changed_entry(const std::string& directory, int64_t since_ns) {
  if (!is_real_directory(directory)) return "";
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    TRY(const int64_t time_ns, read_change_time_ns(it->path()));
    if (time_ns > since_ns) return it->path().string();
  }
  if (error) return fail(sys_error(error.value(), "readdir", directory));
  return "";
}

Result<std::vector<ChangedCopy>> find_changed_copies(const Journal& journal) {
  const int64_t switch_time_ns = find_switch_time_ns(journal);
  std::vector<ChangedCopy> changed;
  for (const std::string& volume : journal.copied_volumes) {
    const std::string copy = docker_volume_data(journal, volume);
    // A program may have created the original path again, and all files there are its own.
    for (const std::string& directory : std::set{copy, original_data_path(journal, volume)}) {
      TRY(const std::string example, find_changed_entry(directory, directory == copy ? switch_time_ns : 0));
      if (!example.empty()) changed.push_back({volume, directory, example});
    }
  }
  return changed;
}

}  // namespace panal::migration
