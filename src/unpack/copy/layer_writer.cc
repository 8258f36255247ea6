// Writes the layer of a copy. Entries from trees and here-documents come first in sorted order, followed by
// the entries of each archive in their own order.
#include <fcntl.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "base/text.h"
#include "image/mode_change.h"
#include "unpack/copy/copy.h"
#include "unpack/copy/local_archive.h"
#include "unpack/copy/plan.h"
#include "unpack/tar_writer.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using From = CopyItem::Origin;

class CopyLayerWriter {
 public:
  CopyLayerWriter(const CopyJob& job, std::optional<ModeChange> chmod, const std::vector<Fd>& trees, int base,
                  const CopyPlan& plan)
      : job_(job), chmod_(std::move(chmod)), trees_(trees), base_(base), plan_(plan) {}
  Result<> write(int fd);

 private:
  Result<> write_created_dir(const std::string& path, const CopyItem& item);
  Result<> write_node(const std::string& path, const CopyItem& item);
  Result<> write_heredoc(const std::string& path, const CopyItem& item);
  Result<> write_archive(size_t archive);
  Result<> write_archive_entry(LocalArchiveReader& reader, archive_entry* from,
                               const std::vector<const std::string*>& paths);
  void apply_chmod(struct stat& info) const;
  // Sets the modification time, clamped to the job's epoch.
  void set_time(struct stat& info, int64_t seconds) const {
    info.st_mtim.tv_sec = job_.epoch ? std::min(seconds, *job_.epoch) : seconds;
  }
  struct stat synthetic_stat(mode_t mode, int64_t size = 0) const;

  const CopyJob& job_;
  std::optional<ModeChange> chmod_;
  const std::vector<Fd>& trees_;
  int base_;
  const CopyPlan& plan_;
  TarWriter tar_;
  EntryHandle entry_ = new_entry();
  // the first path of each hard-linked file
  std::map<std::tuple<size_t, dev_t, ino_t>, std::string> first_links_;
};

// Applies --chmod, if the job has it.
void CopyLayerWriter::apply_chmod(struct stat& info) const {
  if (chmod_ && !S_ISLNK(info.st_mode)) info.st_mode = chmod_->apply(info.st_mode);
}

// Returns the metadata for an entry that exists in no source tree.
struct stat CopyLayerWriter::synthetic_stat(mode_t mode, int64_t size) const {
  struct stat info{};
  info.st_mode = mode;
  info.st_uid = job_.uid;
  info.st_gid = job_.gid;
  info.st_size = size;
  set_time(info, job_.now);
  return info;
}

// Writes a directory that exists neither in the base nor in a source, such as a missing parent of the
// destination.
Result<> CopyLayerWriter::write_created_dir(const std::string& path, const CopyItem& item) {
  struct stat info = synthetic_stat(S_IFDIR | 0755);
  // BuildKit applies an octal mode to every directory that it creates, and a symbolic mode to none.
  const bool octal = !job_.chmod.empty() && job_.chmod[0] >= '0' && job_.chmod[0] <= '9';
  if (job_.buildkit_semantics ? octal : item.has_mode) apply_chmod(info);
  set_entry(entry_.get(), path, info);
  return tar_.write_header(entry_.get());
}

Result<> CopyLayerWriter::write_heredoc(const std::string& path, const CopyItem& item) {
  const auto content = base64_decode(job_.heredocs[item.source].content);
  if (!content) return fail(Code::kInternal, "a here-document is not valid base64");
  struct stat info = synthetic_stat(S_IFREG | 0644, std::ssize(*content));
  apply_chmod(info);
  set_entry(entry_.get(), path, info);
  TRYV(tar_.write_header(entry_.get()));
  return tar_.write_data(*content);
}

// Writes an item that comes from a source tree or from the base. Skips it if it has disappeared or changed
// its type since planning.
Result<> CopyLayerWriter::write_node(const std::string& path, const CopyItem& item) {
  const bool from_base = item.origin == From::kBase || item.origin == From::kBaseHardLink;
  const int root = from_base ? base_ : trees_[item.source].get();
  const std::string& source_path = item.origin == From::kBase ? path : item.path;
  Fd file;
  struct stat info;
  if (S_ISREG(item.kind) || S_ISDIR(item.kind)) {
    file = open_no_follow(root, source_path, O_RDONLY | (S_ISDIR(item.kind) ? O_DIRECTORY : 0));
    if (!file && (errno == ENOENT || errno == ELOOP || errno == ENOTDIR)) return {};
    if (!file || ::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "open", source_path));
    for (const auto& [name, value] : read_preserved_attributes(file.get()))
      archive_entry_xattr_add_entry(entry_.get(), name.c_str(), value.data(), value.size());
  } else if (::fstatat(root, source_path.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
    return {};
  }
  if ((info.st_mode & S_IFMT) != item.kind) return {};
  // An entry from the base keeps its metadata. A file from a stage keeps its owner unless --chown is set, and
  // a file from a context never does.
  if (!from_base) {
    if (job_.set_owner || !job_.trees[item.source].is_stage) {
      info.st_uid = job_.uid;
      info.st_gid = job_.gid;
    }
    apply_chmod(info);
    set_time(info, info.st_mtim.tv_sec);
  }
  set_entry(entry_.get(), path, info);
  if (S_ISLNK(item.kind)) archive_entry_set_symlink(entry_.get(), item.link.c_str());
  // A file from the base is in the layer only because an archive links to it, so it is tracked as a hard link
  // even if it has only one name in the base.
  if (!S_ISDIR(item.kind) && (from_base || info.st_nlink > 1)) {
    const auto [first, is_new] = first_links_.try_emplace({item.source, info.st_dev, info.st_ino}, path);
    if (!is_new) return tar_.write_hard_link(entry_.get(), first->second);
  }
  TRYV(tar_.write_header(entry_.get()));
  return S_ISREG(item.kind) ? tar_.write_file_content(file.get(), info.st_size, source_path) : Result<>{};
}

// Writes the entry under the first of `paths`, and the other paths as hard links to it.
Result<> CopyLayerWriter::write_archive_entry(LocalArchiveReader& reader, archive_entry* from,
                                              const std::vector<const std::string*>& paths) {
  struct stat info{};
  info.st_mode = static_cast<mode_t>(archive_entry_filetype(from)) | archive_entry_perm(from);
  info.st_rdev = archive_entry_rdev(from);
  info.st_size = archive_entry_size(from);
  info.st_uid = job_.set_owner ? job_.uid : static_cast<uid_t>(archive_entry_uid(from));
  info.st_gid = job_.set_owner ? job_.gid : static_cast<gid_t>(archive_entry_gid(from));
  set_time(info, archive_entry_mtime(from));
  for (const auto* path : paths) {
    archive_entry_clear(entry_.get());
    set_entry(entry_.get(), *path, info);
    if (path != paths[0]) {
      TRYV(tar_.write_hard_link(entry_.get(), *paths[0]));
      continue;
    }
    if (S_ISLNK(info.st_mode)) archive_entry_set_symlink(entry_.get(), archive_entry_symlink(from));
    for (const auto& [name, value] : entry_xattrs(from))
      if (is_preserved_attribute(name))
        archive_entry_xattr_add_entry(entry_.get(), name.c_str(), value.data(), value.size());
    TRYV(tar_.write_header(entry_.get()));
    if (S_ISREG(info.st_mode)) TRYV(reader.copy_content(tar_, info.st_size));
  }
  return {};
}

// Reads the plan's archive with this index again, and writes those of its entries that the plan contains.
Result<> CopyLayerWriter::write_archive(size_t archive) {
  // Paths that share an entry are hard links to the same file.
  std::map<int64_t, std::vector<const std::string*>> paths_by_entry;
  for (const auto& [path, item] : plan_.items())
    if (item.origin == From::kArchive && item.source == archive) paths_by_entry[item.entry].push_back(&path);
  LocalArchiveReader reader;
  TRYV(reader.open(plan_.archives()[archive].file.get(), plan_.archives()[archive].name));
  // The plan refers to entries by their position. It lacks those that a later entry or source has replaced.
  for (int64_t number = 0; !paths_by_entry.empty(); ++number) {
    TRY(archive_entry* const entry, reader.next());
    if (!entry)
      return fail(Code::kInternal,
                  plan_.archives()[archive].name + ": the file changed while it was being read");
    const auto it = paths_by_entry.find(number);
    if (it == paths_by_entry.end()) continue;
    TRYV(write_archive_entry(reader, entry, it->second));
    paths_by_entry.erase(it);
  }
  return {};
}

Result<> CopyLayerWriter::write(int fd) {
  TRYV(tar_.open(fd));
  for (const auto& [path, item] : plan_.items()) {
    archive_entry_clear(entry_.get());
    // An archive can only be read in its own order, so its entries follow below.
    if (item.origin == From::kArchive) continue;
    TRYV(item.origin == From::kCreated   ? write_created_dir(path, item)
         : item.origin == From::kHeredoc ? write_heredoc(path, item)
                                         : write_node(path, item));
  }
  for (size_t i = 0; i < plan_.archives().size(); ++i) TRYV(write_archive(i));
  return tar_.close();
}

}  // namespace

Result<> write_copy(const CopyJob& job, const std::vector<Fd>& trees, int base, int output_fd) {
  std::optional<ModeChange> chmod;
  if (!job.chmod.empty()) {
    TRY(chmod, ModeChange::parse(job.chmod));
  }
  TRY(const auto sources, resolve_sources(job, trees));
  TRY(CopyPlan plan, CopyPlan::make(job, trees, base));
  for (const auto& source : sources) TRYV(plan.add(source));
  return plan.changes_nothing() ? Result<>{}
                                : CopyLayerWriter(job, std::move(chmod), trees, base, plan).write(output_fd);
}

}  // namespace panal
