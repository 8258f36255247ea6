#include "cli/build/session/directory_listing.h"

#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "dockerfile/ignore.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxSymlinks = 255;  // while resolving one path

// Resolves path patterns. The result contains each symlink that a pattern passes through, and its target.
class SymlinkResolver {
 public:
  explicit SymlinkResolver(std::string root) : root_(std::move(root)) {}

  void add(const std::string& pattern) { resolve("", split(clean_path(pattern), '/'), 0); }
  // Returns paths relative to the root. An empty result selects the whole directory.
  std::vector<std::string> resolved_paths() const {
    if (resolved_.contains("")) return {};
    return {resolved_.begin(), resolved_.end()};
  }

 private:
  static std::string join_path(const std::string& dir, const std::string& name) {
    return dir.empty() ? name : dir + "/" + name;
  }

  // Resolves the `remaining` pattern components below `dir`. `link_count` counts the symlinks followed so
  // far.
  void resolve(const std::string& dir, std::vector<std::string> remaining, size_t link_count) {
    // split() yields an empty first component for a leading slash and for the empty path.
    if (!remaining.empty() && remaining[0].empty()) remaining.erase(remaining.begin());
    if (remaining.empty()) {
      resolved_.insert(dir);
      return;
    }
    const std::string component = remaining[0];
    remaining.erase(remaining.begin());
    // A component without wildcards or escapes names one entry, so the directory need not be listed.
    if (component.find_first_of("*?[\\") == component.npos)
      return resolve_entry(dir, component, remaining, link_count);
    if (component == "**") {  // The walker matches "**" itself, so the pattern is kept.
      resolved_.insert(join_path(dir, component + (remaining.empty() ? "" : "/" + join(remaining, "/"))));
      return;
    }
    for (const auto& name : list_dir_or_empty(root_ + "/" + dir))
      if (match_component(component, name).value_or(false)) resolve_entry(dir, name, remaining, link_count);
  }

  // Continues at the entry `name`. For a symlink, it records the link and starts again at the link's target.
  // An absolute target and ".." stay within the root.
  void resolve_entry(const std::string& dir, const std::string& name,
                     const std::vector<std::string>& remaining, size_t link_count) {
    const std::string path = join_path(dir, name);
    std::error_code error;
    const auto target = std::filesystem::read_symlink(root_ + "/" + path, error);
    // An error means that the entry is not a symlink, or that it does not exist.
    if (error) return resolve(path, remaining, link_count);
    resolved_.insert(path);
    if (link_count >= kMaxSymlinks) return;
    std::vector<std::string> components;
    if (!target.is_absolute()) components = split(dir, '/');
    for (const auto& component : split(target.string(), '/')) {
      if (component == ".." && !components.empty()) components.pop_back();
      if (!component.empty() && component != "." && component != "..") components.push_back(component);
    }
    components.insert(components.end(), remaining.begin(), remaining.end());
    resolve("", components, link_count + 1);
  }

  std::string root_;
  std::set<std::string> resolved_;
};

// Returns the file's capabilities, as set by setcap. No other extended attribute is sent to the builder.
std::map<std::string, std::string> read_capability_xattr(const std::string& file) {
  constexpr const char* kCapabilities = "security.capability";
  char value[256];
  const ssize_t size = ::lgetxattr(file.c_str(), kCapabilities, value, sizeof value);
  if (size <= 0) return {};
  return {{kCapabilities, std::string(value, static_cast<size_t>(size))}};
}

// Lists the files that match neither set of patterns: `unrequested` matches what the builder did not ask for,
// and `excluded` what .dockerignore excludes.
class DirectoryWalker {
 public:
  DirectoryWalker(std::string root, PathPatterns unrequested, PathPatterns excluded)
      : root_(std::move(root)), unrequested_(std::move(unrequested)), excluded_(std::move(excluded)) {}

  // Lists `dir`, which is relative to the root. It also enters an excluded directory if a "!" pattern may
  // include something in it.
  Result<> walk(const std::string& dir) {
    for (const auto& name : list_dir_or_empty(root_ + "/" + dir)) {
      const std::string path = dir.empty() ? name : dir + "/" + name, file = root_ + "/" + path;
      struct stat info{};
      if (::lstat(file.c_str(), &info) != 0) {
        if (errno == ENOENT) continue;  // The file was removed meanwhile.
        return fail(sys_error(errno, "lstat", file));
      }
      // An image layer is a tar archive, which cannot represent sockets.
      if (S_ISSOCK(info.st_mode)) continue;
      const bool is_included = !unrequested_.matches(path) && !excluded_.matches(path);
      if (is_included) TRYV(add_with_parents(path, file, info));
      if (S_ISDIR(info.st_mode) && (is_included || may_contain_included(path))) TRYV(walk(path));
    }
    return {};
  }

  FileList take_files() { return std::move(files_); }

 private:
  bool may_contain_included(const std::string& dir) const {
    return (!unrequested_.matches(dir) || unrequested_.may_include_descendant(dir)) &&
           (!excluded_.matches(dir) || excluded_.may_include_descendant(dir));
  }

  // A directory that is not included itself is listed before the first included file in it.
  Result<> add_parents(const std::string& path) {
    for (size_t slash = path.find('/'); slash != path.npos; slash = path.find('/', slash + 1)) {
      const std::string dir = path.substr(0, slash), file = root_ + "/" + dir;
      struct stat info{};
      if (listed_dirs_.contains(dir)) continue;
      if (::lstat(file.c_str(), &info) != 0) return fail(sys_error(errno, "lstat", file));
      TRYV(add_entry(dir, file, info));
    }
    return {};
  }

  Result<> add_with_parents(const std::string& path, const std::string& file, const struct stat& info) {
    TRYV(add_parents(path));
    return add_entry(path, file, info);
  }

  // Appends one entry. `path` is relative to the root, and `file` is its path in the local file system.
  Result<> add_entry(const std::string& path, const std::string& file, const struct stat& info) {
    TRY(buildkit::Stat entry, make_stat_entry(file, info));
    entry.set_path(path);
    if (S_ISDIR(info.st_mode)) listed_dirs_.insert(path);
    if (S_ISREG(info.st_mode)) {
      for (const auto& [name, value] : read_capability_xattr(file))
        (*entry.mutable_attributes())[name] = value;
      // Later names of the same inode are sent as hard links to the first one.
      if (info.st_nlink > 1) {
        const auto [first, is_new] = hard_links_.try_emplace({info.st_dev, info.st_ino}, path);
        if (!is_new) entry.set_link(first->second);
      }
    }
    files_.entries.push_back(std::move(entry));
    files_.local_paths.push_back(file);
    return {};
  }

  std::string root_;
  PathPatterns unrequested_, excluded_;
  FileList files_;
  std::set<std::string> listed_dirs_;
  std::map<std::pair<dev_t, ino_t>, std::string> hard_links_;
};

}  // namespace

Result<FileList> list_directory(const std::string& root, const DirectoryFilter& filter) {
  std::vector<std::string> requested = filter.include_patterns;
  if (!filter.follow_paths.empty()) {
    SymlinkResolver resolver(root);
    for (const auto& path : filter.follow_paths) resolver.add(path);
    const auto resolved = resolver.resolved_paths();
    requested.insert(requested.end(), resolved.begin(), resolved.end());
    // An empty result selects the whole directory.
    if (resolved.empty()) requested.clear();
  }
  // The requested paths become exclusion patterns: "**" excludes everything, and "!PATH" includes PATH again.
  PathPatterns unrequested, excluded;
  if (!requested.empty()) TRYV(unrequested.add("**"));
  for (const auto& path : requested) TRYV(unrequested.add("!" + path));
  for (const auto& line : filter.exclude_patterns) TRYV(excluded.add(line));
  DirectoryWalker walker(root, std::move(unrequested), std::move(excluded));
  TRYV(walker.walk(""));
  return walker.take_files();
}

}  // namespace panal::cli
