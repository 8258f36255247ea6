#include "engine/logs/raw_log_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <zlib.h>

#include <algorithm>
#include <filesystem>

#include "base/log.h"
#include "base/text.h"

namespace panal {

namespace {

using Inode = std::pair<dev_t, ino_t>;

std::optional<struct stat> status_of(const std::string& path) {
  struct stat s{};
  if (::stat(path.c_str(), &s) != 0) return std::nullopt;
  return s;
}
Inode inode_of(const struct stat& s) { return {s.st_dev, s.st_ino}; }
std::string numbered(const std::string& path, uint64_t number) { return path + "." + std::to_string(number); }
std::string file_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// Replaces `path` with a relative symlink to `target`, which is in the same directory.
Result<> link_to(const std::string& path, const std::string& target) {
  ::unlink(path.c_str());
  if (::symlink(file_name(target).c_str(), path.c_str()) != 0) return fail(sys_error(errno, "symlink", path));
  return {};
}

void remove_segment(const LogSegment& s) { ::unlink(s.path.c_str()); }

// Deletes the oldest files until `max_files` remain, but never the active one.
void prune(const std::string& path, size_t max_files) {
  auto all = log_segments(path);
  for (size_t i = 0; i + max_files < all.size(); ++i)
    if (!all[i].active) remove_segment(all[i]);
}

const std::string kName = "output";
const std::string kLegacyName = "container.log";

bool has_legacy_log(const std::string& dir) {
  struct stat s{};
  return ::lstat((dir + "/" + kLegacyName).c_str(), &s) == 0;
}

void remove_files_named(const std::string& dir, const std::string& prefix) {
  for (const auto& name : list_dir_or_empty(dir))
    if (name.starts_with(prefix)) ::unlink((dir + "/" + name).c_str());
}

// Makes a legacy file also available under its current name: a symlink is recreated, and any other file gets
// a hard link.
Result<> link_under_current_name(const std::string& dir, const std::string& legacy) {
  const auto renamed = [&](const std::string& name) {
    return dir + "/" + kName + name.substr(kLegacyName.size());
  };
  const std::string from = dir + "/" + legacy;
  std::error_code not_a_link;
  const std::string target = std::filesystem::read_symlink(from, not_a_link);
  if (target.starts_with(kLegacyName)) return link_to(renamed(legacy), renamed(target));
  if (::link(from.c_str(), renamed(legacy).c_str()) != 0) return fail(sys_error(errno, "link", from));
  return {};
}

}  // namespace

std::string raw_log_path(const std::string& dir) {
  return dir + "/" + (has_legacy_log(dir) ? kLegacyName : kName);
}

bool is_raw_log_file(const std::string& name) {
  return name.starts_with(kName) || name.starts_with(kLegacyName);
}

// The removal of container.log is the commit point. A crash before it leaves the legacy files complete.
Result<> rename_legacy_log(const std::string& dir) {
  if (has_legacy_log(dir)) {
    // Files under the current name can only be left over from an interrupted attempt.
    remove_files_named(dir, kName);
    for (const auto& name : list_dir_or_empty(dir))
      if (name.starts_with(kLegacyName)) TRYV(link_under_current_name(dir, name));
    const std::string legacy = dir + "/" + kLegacyName;
    if (::unlink(legacy.c_str()) != 0) return fail(sys_error(errno, "unlink", legacy));
  }
  remove_files_named(dir, kLegacyName);
  return {};
}

std::map<uint64_t, LogSegment> numbered_files(const std::string& path) {
  std::map<uint64_t, LogSegment> out;
  const std::string dir = path.substr(0, path.rfind('/')), prefix = file_name(path) + ".";
  for (const auto& name : list_dir_or_empty(dir)) {
    if (!name.starts_with(prefix)) continue;
    std::string suffix = name.substr(prefix.size());
    const bool compressed = suffix.ends_with(".gz");
    if (compressed) suffix.resize(suffix.size() - 3);
    const auto number = parse_int(suffix);
    // A sign or a leading zero is rejected, so that each number has only one file name.
    if (!number || *number <= 0 || (suffix[0] < '1' || suffix[0] > '9')) continue;
    const auto n = static_cast<uint64_t>(*number);
    // If a crash left both files, the compressed one is complete.
    if (!out.contains(n) || compressed) out[n] = {n, dir + "/" + name, compressed};
  }
  return out;
}

std::vector<LogSegment> log_segments(const std::string& path) {
  auto files = numbered_files(path);
  const auto active = status_of(path);
  if (active) {
    bool is_numbered = false;
    for (auto& [number, segment] : files)
      if (const auto s = segment.compressed ? std::nullopt : status_of(segment.path);
          s && inode_of(*s) == inode_of(*active))
        segment.active = is_numbered = true;
    // After rotations that the daemon missed, the active file has no number yet. One number is skipped to
    // mark that lines may be missing before it.
    const uint64_t highest = files.empty() ? 0 : files.rbegin()->first;
    if (!is_numbered)
      files[highest == 0 ? 1 : highest + 2] = {highest == 0 ? 1 : highest + 2, path, false, true};
  }
  std::vector<LogSegment> out;
  out.reserve(files.size());
  for (auto& [number, segment] : files) out.push_back(std::move(segment));
  return out;
}

Result<> prepare_log(const std::string& path, const LogLimits& limits) {
  ::unlink((path + ".tmp").c_str());
  if (limits.max_size_bytes == 0) return {};
  const auto all = log_segments(path);
  uint64_t number = all.empty() ? 1 : all.back().number + 1;
  // An existing active file gets a number if it has none. conmon appends to it unless it is half full.
  if (const auto active = status_of(path)) {
    // all.back() is the active file, so this is its own number.
    --number;
    if (all.back().path == path && ::link(path.c_str(), numbered(path, number).c_str()) != 0)
      return fail(sys_error(errno, "link", path));
    if (active->st_size >= limits.max_size_bytes / 2) ++number;  // conmon counts bytes from its own start
  }
  const std::string temporary = path + ".new";
  TRYV(link_to(temporary, numbered(path, number)));
  if (::rename(temporary.c_str(), path.c_str()) != 0) return fail(sys_error(errno, "rename", temporary));
  TRYV(link_to(path + ".tmp", numbered(path, number + 1)));
  prune(path,
        static_cast<size_t>(limits.max_files) - (exists(path) ? 0 : 1));  // conmon's next file counts, too
  return {};
}

void handle_log_rotation(const std::string& path, const LogLimits& limits, OnGap on_gap) {
  // A conmon that an earlier release started may rotate even though there is no limit.
  if (limits.max_size_bytes == 0 && numbered_files(path).empty()) return;
  // conmon may rotate again while this runs, so the steps are repeated a limited number of times.
  for (int attempt = 0; attempt < 8; ++attempt) {
    auto all = log_segments(path);
    if (all.empty() || !all.back().active) return;
    const LogSegment active = all.back();
    const bool plain = active.path == path;
    // conmon has rotated without a prepared symlink, so the file needs a number and lines may be missing.
    if (plain) {
      if (::link(path.c_str(), numbered(path, active.number).c_str()) != 0) {
        log::warn("failed to rotate the log file",
                  {{"file", path}, {"error", sys_error(errno, "link", path).message}});
        return;
      }
      all.pop_back();
      if (on_gap == OnGap::kDropOlder)
        for (const auto& s : all) remove_segment(s);
    }
    const std::string next = numbered(path, active.number + 1);
    // An existing output.tmp is never removed, because conmon may have it open and exits if it cannot rename
    // it. A symlink already points to `next`, since each rotation consumes it. A plain file is a rotation in
    // progress, which will be reported.
    if (::symlink(file_name(next).c_str(), (path + ".tmp").c_str()) != 0 && errno != EEXIST)
      log::warn("failed to prepare the next log file",
                {{"error", sys_error(errno, "symlink", path + ".tmp").message}});
    const auto current = log_segments(path);
    if (!current.empty() && current.back().number == active.number && current.back().path != path)
      break;  // otherwise conmon has rotated again
  }
  prune(path, static_cast<size_t>(limits.max_files));
}

void number_active_log(const std::string& path) {
  // A size other than 0 enables rotation.
  handle_log_rotation(path, {.max_size_bytes = 1, .max_files = 1000}, OnGap::kKeepOlder);
}

std::optional<LogSegment> next_log_to_compress(const std::string& path, const LogLimits& limits) {
  if (!limits.compress) return std::nullopt;
  for (const auto& s : log_segments(path))
    if (!s.compressed && !s.active) return s;
  return std::nullopt;
}

Result<> compress_log(const LogSegment& segment) {
  Fd in(::open(segment.path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in) return fail(sys_error(errno, "open", segment.path));
  const std::string part = segment.path + ".gz.part";
  Fd out(::open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "open", part));
  const gzFile zip = ::gzdopen(::fcntl(out.get(), F_DUPFD_CLOEXEC, 0), "wb6");
  if (!zip) return fail(Code::kInternal, "gzdopen " + part + ": out of memory");
  std::string buffer(65536, '\0');
  bool ok = true;
  for (ssize_t n; ok && (n = ::read(in.get(), buffer.data(), buffer.size())) != 0;)
    ok = n > 0 && ::gzwrite(zip, buffer.data(), static_cast<unsigned>(n)) == n;
  ok = ::gzclose(zip) == Z_OK && ok;
  // A file that was deleted in the meantime must not reappear.
  if (ok)
    ok = exists(segment.path) && ::fsync(out.get()) == 0 &&
         ::rename(part.c_str(), (segment.path + ".gz").c_str()) == 0;
  ::unlink(ok ? segment.path.c_str() : part.c_str());
  return ok ? Result<>{} : fail(Code::kInternal, "failed to compress " + segment.path);
}

Result<Fd> open_segment(const LogSegment& segment) {
  Fd file(::open(segment.path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", segment.path));
  if (!segment.compressed) return file;
  return decompress_log(std::move(file), segment.path, segment.path.substr(0, segment.path.rfind('/')));
}

Result<Fd> decompress_log(Fd file, const std::string& path, const std::string& dir) {
  Fd copy(::open(dir.c_str(), O_RDWR | O_TMPFILE | O_CLOEXEC, 0600));
  if (!copy) return fail(sys_error(errno, "open a temporary file in", dir));
  const gzFile zip = ::gzdopen(file.release(), "rb");
  if (!zip) return fail(Code::kInternal, "gzdopen: out of memory");
  std::string buffer(65536, '\0');
  Result<> done;
  for (int n; done && (n = ::gzread(zip, buffer.data(), static_cast<unsigned>(buffer.size()))) > 0;)
    done = write_all(copy.get(), {buffer.data(), static_cast<size_t>(n)});
  // The readable part of a damaged file is still served, so that it does not block the newer files.
  int status = Z_OK;
  const char* const reason = ::gzerror(zip, &status);
  if (status != Z_OK)
    log::warn("skipping the damaged part of a compressed log file", {{"path", path}, {"error", reason}});
  ::gzclose_r(zip);
  if (!done) return std::unexpected(done.error());
  return copy;
}

}  // namespace panal
