#include "recovery/storage/snapshot_files.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "base/path.h"
#include "base/tar_header.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxFileListBytes = 64 << 20, kMaxDamageReportBytes = 128 << 10;
static constexpr size_t kListingStartBytes = 1 << 20;
static constexpr std::string_view kFileErrorPrefix = "ignoring error for /data/";

static std::string escape_pattern(const std::string& text, std::string_view special = "\\[]*?") {
  std::string pattern;
  for (const char c : text) {
    if (special.contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

static std::string pattern_of_path(const std::string& path) {
  return fmt::format("{}/{}", kResticDataDir, escape_pattern(path));
}

static Task<Result<>> run_into(Repository& repository, ResticJob job, std::string& output,
                               size_t limit_bytes) {
  const Sink collect = [&](std::string_view data) -> Task<Result<>> {
    if (output.size() + data.size() > limit_bytes) co_return fail(Code::kTooLarge, "too many files");
    output += data;
    co_return Result<>{};
  };
  co_return co_await repository.run(std::move(job), collect);
}

static Task<Result<std::vector<SnapshotFile>>> run_find(Repository& repository,
                                                        std::set<std::string> snapshots,
                                                        std::vector<std::string> args) {
  ResticJob job{.args = {"find", "--no-lock", "--json"}};
  for (const std::string& id : snapshots) job.args.push_back("--snapshot=" + id);
  job.args.insert(job.args.end(), args.begin(), args.end());
  std::string output;
  CO_TRYV(co_await run_into(repository, std::move(job), output, kMaxFileListBytes));
  CO_TRY(const Json json, parse_json(output));

  std::vector<SnapshotFile> files;
  for (const Json& group : array_at(json, {}))
    for (const Json& match : array_at(group, {"matches"}))
      if (const std::string path = string_at(match, {"path"}); path.starts_with(pattern_of_path("")))
        files.push_back({string_at(group, {"snapshot"}), path.substr(pattern_of_path("").size()),
                         string_at(match, {"type"}) == "dir", int_at(match, {"size"}),
                         parse_rfc3339(string_at(match, {"mtime"})).value_or(WallTime{})});
  co_return files;
}

Task<Result<std::vector<SnapshotFile>>> search_files(Repository& repository, std::set<std::string> snapshots,
                                                     std::string text) {
  std::string pattern = escape_pattern(clean_path(text), "\\[]");
  if (text.find_first_of("*?") == text.npos) pattern = pattern.empty() ? "*" : "*" + pattern + "*";
  return run_find(repository, std::move(snapshots), {"--ignore-case", pattern_of_path("") + "**/" + pattern});
}

Task<Result<std::vector<SnapshotFile>>> find_files(Repository& repository, std::string snapshot,
                                                   std::set<std::string> paths) {
  std::vector<std::string> patterns;
  std::ranges::transform(paths, std::back_inserter(patterns), pattern_of_path);
  return run_find(repository, {std::move(snapshot)}, std::move(patterns));
}

Task<Result<>> extract_paths(Repository& repository, std::string snapshot, std::set<std::string> paths,
                             std::string dir) {
  ResticJob job{.args = {"--target", kResticRestoreDir, std::move(snapshot)},
                .destination_dir = std::move(dir)};
  for (const std::string& path : paths) job.args.push_back("--include=" + pattern_of_path(path));
  return repository.restore_and_sync(std::move(job));
}

// Takes a directory as `restic ls` lists it, with the mode in the format of Go's fs.FileMode.
static std::string format_directory_entry(const Json& node) {
  constexpr int64_t kGoSetuid = 1 << 23, kGoSetgid = 1 << 22, kGoSticky = 1 << 20;
  const int64_t mode = int_at(node, {"mode"});
  const WallTime modified = parse_rfc3339(string_at(node, {"mtime"})).value_or(WallTime{});
  const TarHeader header{
      .type = DIRTYPE,
      .name = clean_path(string_at(node, {"path"})) + "/",
      .mode = static_cast<uint32_t>((mode & 0777) | (mode & kGoSetuid ? TSUID : 0) |
                                    (mode & kGoSetgid ? TSGID : 0) | (mode & kGoSticky ? TSVTX : 0)),
      .uid = static_cast<uint32_t>(int_at(node, {"uid"})),
      .gid = static_cast<uint32_t>(int_at(node, {"gid"})),
      .mtime_seconds = modified.time_since_epoch() / 1s};
  return format_pax_records(pax_record("path", header.name) + pax_record("uid", std::to_string(header.uid)) +
                            pax_record("gid", std::to_string(header.gid))) +
         format_ustar_block(header);
}

// Returns an empty string unless the snapshot has a directory at that absolute path.
static Task<Result<std::string>> read_directory_entry(Repository& repository, std::string snapshot,
                                                      std::string path) {
  // The directory precedes its entries, so the start of the listing is enough.
  std::string output;
  const auto listed = co_await run_into(repository, {.args = {"ls", "--no-lock", "--json", snapshot, path}},
                                        output, kListingStartBytes);
  for (const std::string& line : split(output, '\n'))
    if (const auto node = parse_json(line); node && string_at(*node, {"path"}) == path)
      co_return string_at(*node, {"type"}) == "dir" ? format_directory_entry(*node) : "";
  if (!listed) co_return fail(listed.error());
  co_return "";
}

// restic's archive has only what is inside the directory.
Task<Result<>> dump_path(Repository& repository, std::string snapshot, std::string path, Sink sink) {
  path = clean_absolute_path(fmt::format("{}/{}", kResticDataDir, clean_path(path)));
  CO_TRY(std::string entry, co_await read_directory_entry(repository, snapshot, path));
  // Nothing is written before restic's first bytes, so that its error can still be the response.
  const Sink prepend_entry = [&](std::string_view data) -> Task<Result<>> {
    if (const std::string first = std::exchange(entry, {}); !first.empty()) CO_TRYV(co_await sink(first));
    co_return co_await sink(data);
  };
  co_return co_await repository.dump(std::move(snapshot), std::move(path), prepend_entry);
}

bool reports_damage(std::string_view restic_error) {
  return restic_error.contains("ciphertext verification failed") ||
         restic_error.contains("wrong data returned");
}

// A line has a path and a cause, and either may have the separator. Returns the possible paths.
static std::vector<std::string> paths_in_error(std::string_view line) {
  std::vector<std::string> paths;
  if (!line.starts_with(kFileErrorPrefix)) return paths;
  line.remove_prefix(kFileErrorPrefix.size());
  for (size_t end = line.find(": "); end != line.npos; end = line.find(": ", end + 1))
    paths.emplace_back(line.substr(0, end));
  return paths;
}

Task<Result<std::vector<std::string>>> extract_despite_damage(Repository& repository, std::string snapshot,
                                                              std::string dir) {
  ResticJob job{.args = {"restore", "--quiet", "--no-lock", "--target", kResticRestoreDir, snapshot},
                .destination_dir = std::move(dir),
                .sends_errors_to_output = true};
  std::string output;
  const auto restored = co_await run_into(repository, std::move(job), output, kMaxDamageReportBytes);
  if (restored) co_return std::vector<std::string>();
  std::vector<std::string> lines = split(output, '\n');
  std::erase_if(lines, [](const std::string& line) { return !line.starts_with("ignoring error for "); });
  if (!output.contains(fmt::format("Fatal: There were {} errors", lines.size())))
    co_return fail(wrap("restore the intact files", restored.error()));

  std::set<std::string> candidates, damaged;
  for (const std::string& line : lines)
    if (reports_damage(line))
      for (std::string& path : paths_in_error(line)) candidates.insert(std::move(path));
  if (!candidates.empty()) {
    CO_TRY(const auto files, co_await find_files(repository, snapshot, candidates));
    for (const SnapshotFile& file : files)
      if (!file.is_directory && candidates.contains(file.path)) damaged.insert(file.path);
  }
  // restic also fails to set the times of a file that it has not written.
  for (const std::string& line : lines)
    if (std::ranges::none_of(paths_in_error(line), [&](const auto& path) { return damaged.contains(path); }))
      co_return fail(explain_restic_error({restored.error().code, line}));
  co_return std::vector(damaged.begin(), damaged.end());
}

}  // namespace panal
