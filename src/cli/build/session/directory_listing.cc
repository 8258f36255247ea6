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

constexpr size_t kMostLinks = 255;  // on the way to one file, as the kernel has it

/// Finds what patterns lead to: each link on the way is wanted itself, and so is its target.
class Follower {
 public:
  explicit Follower(std::string root) : root_(std::move(root)) {}

  void add(const std::string& pattern) { follow("", split(clean_path(pattern), '/'), 0); }
  /// Paths below the root; empty: the whole folder.
  std::vector<std::string> found() const {
    if (found_.contains("")) return {};
    return {found_.begin(), found_.end()};
  }

 private:
  static std::string below(const std::string& folder, const std::string& name) {
    return folder.empty() ? name : folder + "/" + name;
  }

  void follow(const std::string& folder, std::vector<std::string> rest, size_t links) {
    if (!rest.empty() && rest[0].empty()) rest.erase(rest.begin());
    if (rest.empty()) {
      found_.insert(folder);
      return;
    }
    const std::string part = rest[0];
    rest.erase(rest.begin());
    if (part.find_first_of("*?[\\") == part.npos) return step(folder, part, rest, links);
    if (part == "**") {  // any number of folders: what is in them is looked through by the pattern itself
      found_.insert(below(folder, part + (rest.empty() ? "" : "/" + join(rest, "/"))));
      return;
    }
    for (const auto& name : list_dir(root_ + "/" + folder))
      if (match_component(part, name).value_or(false)) step(folder, name, rest, links);
  }

  void step(const std::string& folder, const std::string& name, const std::vector<std::string>& rest,
            size_t links) {
    const std::string path = below(folder, name);
    std::error_code none;
    const auto target = std::filesystem::read_symlink(root_ + "/" + path, none);
    if (none) return follow(path, rest, links);
    found_.insert(path);
    if (links >= kMostLinks) return;
    std::vector<std::string> way;
    if (!target.is_absolute()) way = split(folder, '/');
    for (const auto& part : split(target.string(), '/')) {
      if (part == ".." && !way.empty()) way.pop_back();
      if (!part.empty() && part != "." && part != "..") way.push_back(part);
    }
    way.insert(way.end(), rest.begin(), rest.end());
    follow("", way, links + 1);
  }

  std::string root_;
  std::set<std::string> found_;
};

std::map<std::string, std::string> attributes_of(const std::string& file) {
  constexpr const char* kCapabilities = "security.capability";
  char value[256];
  const ssize_t size = ::lgetxattr(file.c_str(), kCapabilities, value, sizeof value);
  if (size <= 0) return {};
  return {{kCapabilities, std::string(value, static_cast<size_t>(size))}};
}

class Lister {
 public:
  Lister(std::string root, PathPatterns outside, PathPatterns ignored)
      : root_(std::move(root)), outside_(std::move(outside)), ignored_(std::move(ignored)) {}

  Result<> walk(const std::string& folder) {
    for (const auto& name : list_dir(root_ + "/" + folder)) {
      const std::string path = folder.empty() ? name : folder + "/" + name, file = root_ + "/" + path;
      struct stat info{};
      if (::lstat(file.c_str(), &info) != 0) {
        if (errno == ENOENT) continue;  // gone since
        return fail(sys_error(errno, "lstat", file));
      }
      if (S_ISSOCK(info.st_mode)) continue;
      const bool is_wanted = !outside_.match(path) && !ignored_.match(path);
      if (is_wanted) TRYV(put(path, file, info));
      if (S_ISDIR(info.st_mode) && (is_wanted || may_hold(path))) TRYV(walk(path));
    }
    return {};
  }

  FileList take() { return std::move(out_); }

 private:
  bool may_hold(const std::string& folder) const {
    return (!outside_.match(folder) || outside_.may_except_below(folder)) &&
           (!ignored_.match(folder) || ignored_.may_except_below(folder));
  }

  // A folder that is not wanted itself comes with the first file in it that is.
  Result<> put_folders_above(const std::string& path) {
    for (size_t slash = path.find('/'); slash != path.npos; slash = path.find('/', slash + 1)) {
      const std::string folder = path.substr(0, slash), file = root_ + "/" + folder;
      struct stat info{};
      if (folders_.contains(folder)) continue;
      if (::lstat(file.c_str(), &info) != 0) return fail(sys_error(errno, "lstat", file));
      TRYV(put_entry(folder, file, info));
    }
    return {};
  }

  Result<> put(const std::string& path, const std::string& file, const struct stat& info) {
    TRYV(put_folders_above(path));
    return put_entry(path, file, info);
  }

  Result<> put_entry(const std::string& path, const std::string& file, const struct stat& info) {
    TRY(kit::Stat entry, entry_of(file, info));
    entry.set_path(path);
    if (S_ISDIR(info.st_mode)) folders_.insert(path);
    if (S_ISREG(info.st_mode)) {
      for (const auto& [name, value] : attributes_of(file)) (*entry.mutable_attributes())[name] = value;
      if (info.st_nlink > 1) {
        const auto [first, is_new] = linked_.try_emplace({info.st_dev, info.st_ino}, path);
        if (!is_new) entry.set_link(first->second);
      }
    }
    out_.entries.push_back(std::move(entry));
    out_.files.push_back(file);
    return {};
  }

  std::string root_;
  PathPatterns outside_, ignored_;  // not asked for; asked for, but not to be given
  FileList out_;
  std::set<std::string> folders_;
  std::map<std::pair<dev_t, ino_t>, std::string> linked_;
};

}  // namespace

Result<FileList> list_folder(const std::string& root, const FolderView& view) {
  std::vector<std::string> wanted = view.include;
  if (!view.follow.empty()) {
    Follower follower(root);
    for (const auto& path : view.follow) follower.add(path);
    const auto found = follower.found();
    wanted.insert(wanted.end(), found.begin(), found.end());
    if (found.empty()) wanted.clear();
  }
  PathPatterns outside, ignored;
  if (!wanted.empty()) TRYV(outside.add("**"));
  for (const auto& path : wanted) TRYV(outside.add("!" + path));
  for (const auto& line : view.exclude) TRYV(ignored.add(line));
  Lister lister(root, std::move(outside), std::move(ignored));
  TRYV(lister.walk(""));
  return lister.take();
}

}  // namespace panal::cli
