#include "cli/compose/operations/watch_rule.h"

#include <sys/stat.h>

#include "base/path.h"
#include "cli/compose/operations/local_files.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

namespace fs = std::filesystem;

// The temporary files of Vim, Emacs, Kate, the JetBrains IDEs and the Go compiler.
constexpr const char* kTemporaryFilePatterns[] = {
    "**/4913",  "**/*~",          "**/.*.sw[nopx]",   "**/.#*",           "**/#*#",
    "**/.idea", "**/.*.kate-swp", "**/*___jb_old___", "**/*___jb_tmp___", "**/*-go-tmp-umask"};

static Result<> add_watch_patterns(PathPatterns& patterns, const YamlNode& rule, std::string_view field) {
  for (const YamlNode& item : field_or_empty(rule, field).items) TRYV(patterns.add(item.text));
  return {};
}

Result<> WatchRule::validate(const YamlEntry& service, const YamlNode& rule) {
  const std::string action = rule.text_of("action");
  const auto lacks = [&](const std::string& what) {
    return fail(Code::kInvalid,
                "services." + service.key + ".develop.watch: the action " + action + " needs " + what);
  };
  if (action == "rebuild" && !service.value.find("build")) return lacks("a build section in the service");
  if (action.starts_with("sync") && rule.text_of("target").empty()) return lacks("a target");
  return {};
}

Result<WatchRule> WatchRule::create(const YamlEntry& service, const YamlNode& rule) {
  Filter filter;
  // These come first, so that a "!" pattern of the rule can include such a file.
  for (const char* pattern : kTemporaryFilePatterns) TRYV(filter.ignored.add(pattern));
  TRYV(add_watch_patterns(filter.ignored, rule, "ignore"));
  TRYV(filter.ignored.add(".git"));
  TRYV(add_watch_patterns(filter.included, rule, "include"));
  // Only a local build context, whose path is absolute, has a .dockerignore file to read.
  const YamlNode* context = find_path(service.value, {"build", "context"});
  if (context && context->text.starts_with('/')) {
    if (const auto text = read_project_file(context->text + "/.dockerignore")) {
      filter.context = context->text;
      TRY(filter.dockerignore, PathPatterns::parse(*text));
    }
  }
  return WatchRule(service.key, rule, std::move(filter));
}

bool WatchRule::has_initial_sync() const {
  return syncs() && (is_enabled(rule_, "initial_sync") || is_enabled(rule_, "x-initialSync"));
}

FileChanges WatchRule::poll_changes() {
  Stamps current = scan();
  FileChanges out;
  for (const auto& [path, stamp] : current) {
    const auto previous = stamps_.find(path);
    if (previous == stamps_.end() || previous->second != stamp) out.updated.insert(path);
    if (previous != stamps_.end() && previous->second.type != stamp.type) out.removed.insert(path);
  }
  for (const auto& [path, stamp] : stamps_) {
    if (current.contains(path)) continue;
    // A scan also misses the files that it fails to read.
    std::error_code error;
    const fs::path source = source_of(path);
    const fs::file_status status =
        path.empty() ? fs::status(source, error) : fs::symlink_status(source, error);
    if (status.type() == fs::file_type::not_found)
      out.removed.insert(path);
    else
      current.emplace(path, stamp);
  }
  stamps_ = std::move(current);
  return out;
}

std::set<std::string> WatchRule::all_files() const {
  std::set<std::string> out;
  for (const auto& [path, stamp] : stamps_) out.insert(path);
  return out;
}

std::string WatchRule::source_of(const std::string& path) const {
  return rule_.text_of("path") + (path.empty() ? "" : "/" + path);
}

std::string WatchRule::target_of(const std::string& path) const {
  return clean_absolute_path(rule_.text_of("target") + "/" + path);
}

// Returns the stamps of all files that the rule watches. Only the rule's own path is followed if it is a
// link.
WatchRule::Stamps WatchRule::scan() const {
  const auto stamp_of = [](const struct stat& info) {
    return Stamp{info.st_mode & S_IFMT, info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec,
                 info.st_size};
  };
  Stamps out;
  struct stat info{};
  const fs::path root = source_of("");
  if (::stat(root.c_str(), &info) == 0 && S_ISREG(info.st_mode)) out[""] = stamp_of(info);
  std::error_code error;
  fs::recursive_directory_iterator entry(root, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (::lstat(entry->path().c_str(), &info) != 0) continue;
    const std::string path = entry->path().lexically_relative(root).string();
    const bool excluded = is_excluded(path, *entry);
    const bool is_watched = !excluded && (filter_.included.empty() || filter_.included.matches(path));
    if (S_ISDIR(info.st_mode)) {
      if (is_watched && syncs()) out[path] = {.type = S_IFDIR};
      // An excluded directory is still scanned if a "!" pattern may include a file in it.
      if (excluded && !filter_.ignored.may_include_descendant(path) &&
          !filter_.dockerignore.may_include_descendant(path_in_context(*entry)))
        entry.disable_recursion_pending();
    } else if (is_watched && (S_ISREG(info.st_mode) || S_ISLNK(info.st_mode))) {
      out[path] = stamp_of(info);
    }
  }
  return out;
}

// Returns the path relative to the build context, as the .dockerignore patterns need it, or an empty string
// if the path is outside the context.
std::string WatchRule::path_in_context(const fs::path& full_path) const {
  const std::string path =
      filter_.context.empty() ? "" : full_path.lexically_relative(filter_.context).string();
  return path.starts_with("..") ? "" : path;
}

bool WatchRule::is_excluded(const std::string& path, const fs::path& full_path) const {
  if (filter_.ignored.matches(path)) return true;
  const std::string context_path = path_in_context(full_path);
  return !context_path.empty() && filter_.dockerignore.matches(context_path);
}

}  // namespace panal::compose
