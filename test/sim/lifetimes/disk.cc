#include "sim/lifetimes/disk.h"

#include <fmt/core.h>

#include "base/path.h"

namespace panal::lifetime_sim {

using project::FileStatus;
using project::FileType;

Result<> Host::step() {
  if (between_steps && !is_killed) between_steps();
  if (calls_left && (*calls_left)-- == 0) is_killed = true;
  now += 1ms;
  return is_killed ? fail(Code::kCancelled, "the process was killed") : Result<>{};
}

static FileStatus describe_inode(const InodePtr& inode) {
  if (!inode) return {};
  FileStatus status = inode->status;
  status.size += inode->content.size();
  return status;
}

static Result<std::string> drain(const project::ByteSource& source) {
  std::string text;
  TRYV(source([&text](std::string_view chunk) {
    text += chunk;
    return Result<>{};
  }));
  return text;
}

static void mark_deleted(Inode& inode) {
  inode.is_deleted = true;
  for (const auto& [name, child] : inode.children) mark_deleted(*child);
}

MemoryDisk::MemoryDisk(Host& host, std::string name) : host_(host), name_(std::move(name)) {
  root_ = make_inode(FileType::kDirectory, {.status = {.device = 1}});
  second_disk_ = make_inode(FileType::kDirectory, {.status = {.uid = kPersonUid, .device = 2}});
  mount_point_ = make_directories(kSecondDisk);
  mount_second_disk(true);
  for (const char* path : {"/home", "/opt", "/srv"}) make_directories(path)->status.uid = kPersonUid;
  make_directories(kPersonHome);
}

void MemoryDisk::mount_second_disk(bool is_present) {
  find(parent_of(kSecondDisk))->children[name_of_file(kSecondDisk)] =
      is_present ? second_disk_ : mount_point_;
}

InodePtr MemoryDisk::find(const std::string& path, Link last) const {
  if (path.contains("/..")) return find(clean_absolute_path(path), last);
  const InodePtr* at = &root_;
  for (size_t begin = 0, end = 0; end < path.size(); begin = end + 1) {
    end = std::min(path.find('/', begin), path.size());
    const std::string_view name(path.data() + begin, end - begin);
    if (name.empty() || name == ".") continue;
    const auto child = (*at)->children.find(name);
    if (child == (*at)->children.end()) return nullptr;
    at = &child->second;
    if ((*at)->status.type != FileType::kLink || (end == path.size() && last == Link::kKeep)) continue;
    const std::string& target = (*at)->content;
    return find((target.starts_with('/') ? "" : path.substr(0, begin)) + target + path.substr(end), last);
  }
  return *at;
}

std::string MemoryDisk::text(const std::string& path) const {
  const InodePtr file = find(path);
  return file ? file->content : "";
}

InodesByPath MemoryDisk::list_files(const InodePtr& top, const std::string& prefix) {
  InodesByPath files;
  if (!top) return files;
  if (!top->status.is_directory()) files[prefix] = top;
  for (const auto& [name, child] : top->children) files.merge(list_files(child, prefix + "/" + name));
  return files;
}

InodesByPath MemoryDisk::list_all_files() const {
  InodesByPath files = list_files(root_, "");
  files.merge(list_files(has_second_disk() ? mount_point_ : second_disk_, "/hidden"));
  return files;
}

InodePtr MemoryDisk::make_inode(FileType type, const Inode& parent) {
  return std::make_shared<Inode>(FileStatus{.type = type,
                                            .mode = type == FileType::kRegular ? 0644u : 0755u,
                                            .uid = parent.status.uid,
                                            .device = parent.status.device,
                                            .inode = ++last_inode_,
                                            .modified = host_.now += 1ms});
}

InodePtr MemoryDisk::make_directories(const std::string& path) {
  if (const InodePtr found = find(path)) return found->status.is_directory() ? found : nullptr;
  const InodePtr parent = make_directories(parent_of(path));
  if (!parent || parent->children.contains(name_of_file(path))) return nullptr;
  return parent->children[name_of_file(path)] = make_inode(FileType::kDirectory, *parent);
}

InodePtr MemoryDisk::put(const std::string& path, std::string content, FileType type) {
  const InodePtr parent = make_directories(parent_of(path)), old = find(path, Link::kKeep);
  if (!parent || (old && old->status.is_directory() && !list_files(old, "").empty())) return nullptr;
  const InodePtr file = make_inode(type, *parent);
  if (old && old->status.type == type) file->status.mode = old->status.mode;
  file->content = std::move(content);
  parent->status.modified = host_.now;
  return parent->children[name_of_file(path)] = file;
}

void MemoryDisk::overwrite(Inode& file, std::string content) const {
  file.content = std::move(content);
  file.status.modified = host_.now += 1ms;
}

void MemoryDisk::erase(const std::string& path) {
  const InodePtr found = find(path, Link::kKeep);
  if (!found) return;
  mark_deleted(*found);
  const InodePtr parent = find(parent_of(path));
  parent->children.erase(name_of_file(path));
  parent->status.modified = host_.now += 1ms;
}

void MemoryDisk::copy(const std::string& from, const std::string& to, Times times) {
  const InodePtr source = find(from, Link::kKeep);
  const InodePtr target =
      source->status.is_directory() ? make_directories(to) : put(to, source->content, source->status.type);
  target->status.mode = source->status.mode;
  if (times == Times::kKept) target->status.modified = source->status.modified;
  for (const auto& [name, child] : source->children) copy(from + "/" + name, to + "/" + name, times);
}

void MemoryDisk::rename(const std::string& from, const std::string& to) {
  make_directories(parent_of(to))->children[name_of_file(to)] = find(from);
  find(parent_of(from))->children.erase(name_of_file(from));
}

FileStatus MemoryDisk::status(const std::string& path) const {
  return describe_inode(find(path, Link::kKeep));
}

FileStatus MemoryDisk::status_in(const std::string& root, const std::string& path) const {
  if (root == "/") return describe_inode(find(path));
  const auto view = views.find(root);
  return view != views.end() && view->second.contains(path) ? describe_inode(view->second.at(path))
                                                            : FileStatus();
}

Result<std::vector<std::string>> MemoryDisk::list(const std::string& path, size_t limit) const {
  const InodePtr directory = find(path);
  if (!directory || !directory->status.is_directory())
    return fail(sys_error(directory ? ENOTDIR : ENOENT, "read", path));
  std::vector<std::string> names;
  for (const auto& [name, child] : directory->children)
    if (names.size() < limit) names.push_back(name);
  return names;
}

Result<> MemoryDisk::read(const std::string& path, const project::ByteSink& sink) const {
  const InodePtr file = find(path);
  if (!file) return fail(sys_error(ENOENT, "open", path));
  if (file->status.is_directory()) return fail(Code::kConflict, "read " + path + ": is a directory");
  return sink(file->content);
}

// No simulated container has files of its own.
Result<std::string> MemoryDisk::read_in(const std::string& root, const std::string& path, size_t) const {
  return fail(sys_error(ENOENT, "open", root + path));
}

std::string MemoryDisk::read_link(const std::string& path) const {
  const InodePtr link = find(path, Link::kKeep);
  return link && link->status.type == FileType::kLink ? link->content : "";
}

std::string MemoryDisk::identify(const std::string& directory) const {
  const FileStatus found = target_status(directory);
  return found.is_directory() ? fmt::format("{}/{}/{}", name_, found.device, found.inode) : "";
}

Result<> MemoryDisk::write(const std::string&, const std::string& path, project::FileKind kind,
                           const project::ByteSource& content, const project::FileAccess& new_access) {
  TRYV(host_.step());
  const InodePtr parent = make_directories(parent_of(path));
  if (parent && is_full(*parent)) return fail(sys_error(ENOSPC, "write", path));
  TRY(const std::string bytes, drain(content));
  const bool is_new = status(path).type != FileType::kRegular;
  const InodePtr file =
      put(path, bytes, kind == project::FileKind::kLink ? FileType::kLink : FileType::kRegular);
  if (!file) return fail(sys_error(EISDIR, "rename", path));
  const uint32_t mode = is_new ? new_access.mode : file->status.mode;
  if (kind != project::FileKind::kLink)
    file->status.mode = kind == project::FileKind::kExecutable ? mode | ((mode & 0444) >> 2) : mode & 0666;
  written[path] = bytes;
  return {};
}

Result<> MemoryDisk::remove(const std::string&, const std::string& path) {
  TRYV(host_.step());
  if (!status(path).is_directory()) erase(path);
  return {};
}

Result<> MemoryDisk::save(const std::string& path, const project::ByteSource& content) {
  TRYV(host_.step());
  if (is_first_disk_full) return fail(sys_error(ENOSPC, "write", path));
  TRY(std::string bytes, drain(content));
  return put(path, std::move(bytes)) ? Result<>{} : fail(sys_error(EISDIR, "rename", path));
}

Result<> MemoryDisk::make_directory(const std::string& path, int) {
  TRYV(host_.step());
  return make_directories(path) ? Result<>{} : fail(sys_error(ENOTDIR, "mkdir", path));
}

Result<> MemoryDisk::make_owned_directory(const std::string& path, const project::FileAccess& access) {
  TRYV(make_directory(path, 0));
  project::FileStatus& created = find(path)->status;
  created.mode = access.mode;
  created.uid = access.uid.value_or(created.uid);
  created.gid = access.gid.value_or(created.gid);
  return {};
}

Result<> MemoryDisk::remove_all(const std::string& path) {
  TRYV(host_.step());
  erase(path);
  return {};
}

// Only one process runs at a time.
Result<Fd> MemoryDisk::lock(const std::string& directory, project::LockMode) {
  TRYV(make_directory(directory, 0700));
  return Fd();
}

}  // namespace panal::lifetime_sim
