// An in-memory HostFiles for unit tests and the engine simulator. Paths must be absolute and clean. Symlinks
// are stored, but never followed.
#pragma once
#include <cerrno>
#include <functional>
#include <map>

#include "io/host_files.h"

namespace panal::test {

class MemoryFiles final : public HostFiles {
 public:
  struct Entry {
    FileInfo info;
    std::string data;  // the content of a file, or the target of a symlink
  };
  std::map<std::string, Entry> entries{{"", {{S_IFDIR | 0755}}}};  // by path; "" is the root
  MountedFileSystems mounted;
  std::function<void(const std::string& path)> on_probe;
  std::string unreadable_dir;  // Listing it fails, as on a damaged disk.

  enum class Change { kAllocates, kOther };
  // Called before each change, which fails if this does.
  std::function<Result<>(const char* call, const std::string& path, Change change)> before_change;

  Result<FileInfo> stat(const std::string& path, Symlink = Symlink::kFollow) override {
    TRY(const Entry* entry, find("stat", path));
    return entry->info;
  }
  Result<std::vector<std::string>> list_dir(const std::string& path) override {
    TRYV(find("read directory", path));
    if (!path.empty() && path == unreadable_dir) return fail(sys_error(EIO, "read directory", path));
    std::vector<std::string> names;
    for (auto [it, end] = below(path); it != end; ++it)
      if (it->first.rfind('/') == path.size()) names.push_back(it->first.substr(path.size() + 1));
    return names;
  }
  Result<bool> is_empty_dir(const std::string& path) override {
    TRYV(find("open", path));
    return list_dir_or_empty(path).empty();
  }
  Result<std::string> read_file(const std::string& path, size_t = kDefaultReadLimit) override {
    TRY(const Entry* entry, find("open", path));
    return entry->data;
  }
  Result<std::string> real_path(const std::string& path) override {
    TRYV(find("stat", path));
    return path;
  }
  std::string read_link_in_root(const std::string& root, const std::string& path) override {
    const auto it = entries.find(root + path);
    return it != entries.end() && it->second.info.is_symlink() ? it->second.data : "";
  }
  std::shared_ptr<void> hold_small_files(const std::string&) override { return nullptr; }
  Result<bool> escapes_root(const std::string&, const std::string&) override { return false; }

  Result<> write_file(const std::string& path, std::string_view data, int mode = 0600) override {
    TRYV(allow("open", path, Change::kAllocates));
    TRYV(find("open", parent_of(path)));
    Entry& entry = entries.try_emplace(path, Entry{{S_IFREG | static_cast<uint32_t>(mode)}}).first->second;
    entry.data = data;
    entry.info.size_bytes = static_cast<int64_t>(data.size());
    return {};
  }
  Result<> make_dirs(const std::string& path, int mode = 0700) override {
    if (entries.contains(path)) return {};
    TRYV(make_dirs(parent_of(path), mode));
    TRYV(allow("mkdir", path, Change::kAllocates));
    entries[path].info.mode = S_IFDIR | static_cast<uint32_t>(mode);
    return {};
  }
  Result<> symlink(const std::string& target, const std::string& path) override {
    if (entries.contains(path)) return fail(sys_error(EEXIST, "symlink", path));
    TRYV(allow("symlink", path, Change::kAllocates));
    entries[path] = {{S_IFLNK | 0777}, target};
    return {};
  }
  Result<> chown(const std::string& path, uint32_t uid, uint32_t gid, Symlink = Symlink::kFollow) override {
    TRY(Entry * entry, find_to_change("chown", path));
    entry->info.uid = uid;
    entry->info.gid = gid;
    return {};
  }
  Result<> chmod(const std::string& path, uint32_t mode) override {
    TRY(Entry * entry, find_to_change("chmod", path));
    entry->info.mode = (entry->info.mode & S_IFMT) | mode;
    return {};
  }
  Result<> rename(const std::string& from, const std::string& to) override {
    TRY(const Entry* entry, find_to_change("rename", from));
    std::map<std::string, Entry> moved{{to, *entry}};
    for (auto [it, end] = below(from); it != end; ++it)
      moved[to + it->first.substr(from.size())] = it->second;
    erase_tree(from);
    entries.merge(moved);
    return {};
  }
  Result<> remove_file(const std::string& path) override {
    TRYV(find_to_change("unlink", path));
    entries.erase(path);
    return {};
  }
  Result<> remove_dir(const std::string& path) override {
    if (!list_dir_or_empty(path).empty()) return fail(sys_error(ENOTEMPTY, "rmdir", path));
    return remove_file(path);
  }
  Result<> remove_tree(const std::string& path) override {
    TRYV(allow("remove", path, Change::kOther));
    erase_tree(path);
    return {};
  }
  Result<std::vector<std::string>> mount_flags(const std::string& path) override {
    TRYV(find("statfs", path));
    return std::vector<std::string>{};
  }
  Result<> make_mount_shared(const std::string& path) override {
    return allow("mount", path, Change::kOther);
  }
  std::shared_ptr<const MountedFileSystems> mounts() override {
    return std::make_shared<MountedFileSystems>(mounted);
  }
  void probe(const std::string& path) override {
    if (on_probe) on_probe(path);
  }

 private:
  using Iterator = std::map<std::string, Entry>::iterator;

  static std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }
  // '0' is the character after '/'.
  std::pair<Iterator, Iterator> below(const std::string& path) {
    return {entries.lower_bound(path + "/"), entries.lower_bound(path + "0")};
  }
  void erase_tree(const std::string& path) {
    const auto [begin, end] = below(path);
    entries.erase(begin, end);
    entries.erase(path);
  }
  Result<> allow(const char* call, const std::string& path, Change change) const {
    return before_change ? before_change(call, path, change) : Result<>{};
  }
  Result<Entry*> find(const char* call, const std::string& path) {
    const auto it = entries.find(path);
    if (it == entries.end()) return fail(sys_error(ENOENT, call, path));
    return &it->second;
  }
  Result<Entry*> find_to_change(const char* call, const std::string& path) {
    TRYV(allow(call, path, Change::kOther));
    return find(call, path);
  }
};

}  // namespace panal::test
