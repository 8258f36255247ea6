#include "unpack/copy/plan.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>

#include "unpack/copy/local_archive.h"
#include "unpack/paths.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using Origin = CopyItem::Origin;

std::unexpected<Error> not_a_directory_error(const std::string& path) {
  return fail(Code::kInvalid, "cannot copy to non-directory: /" + path);
}

}  // namespace

Result<CopyPlan> CopyPlan::make(const CopyJob& job, const std::vector<Fd>& trees, int base) {
  CopyPlan plan(trees, base);
  // A plan without a base serves only the digest. It puts all sources into the root, whatever the
  // destination.
  if (base < 0) {
    plan.is_dir_ = true;
    return plan;
  }
  const std::string requested_path = absolute_path(job.destination);
  bool via_planned_link = false;
  TRY(plan.destination_, follow_links(requested_path, [&](const std::string& prefix) {
        return plan.read_link(prefix, via_planned_link);
      }));
  TRY(const Existing existing, plan.find_existing(plan.destination_));
  plan.is_dir_ = existing.kind == S_IFDIR || requested_path.ends_with('/') ||
                 base_name(requested_path) == "." || job.parents;
  // A job without sources is WORKDIR, which only creates the destination.
  if (job.sources.empty() && job.heredocs.empty()) {
    if (existing.kind && existing.kind != S_IFDIR)
      return fail(Code::kInvalid, "Cannot mkdir: " + job.destination + " is not a directory");
    TRYV(plan.add_destination());
  }
  return plan;
}

bool CopyPlan::changes_nothing() const {
  return std::ranges::all_of(items_, [](const auto& item) { return item.second.origin == Origin::kBase; });
}

// Returns whether the base's content of a directory is still visible. The path must contain no symlinks.
bool CopyPlan::is_base_visible_in(const std::string& dir) const {
  if (dir.empty()) return base_ >= 0;
  if (const auto it = items_.find(dir); it != items_.end()) return it->second.base_visible;
  return is_base_visible_in(parent_dir(dir));
}

// Returns what is at `path` in the root file system that results from the base and the items so far.
Result<CopyPlan::Existing> CopyPlan::find_existing(const std::string& path) const {
  if (path.empty()) return Existing{S_IFDIR, base_ >= 0};
  if (const auto it = items_.find(path); it != items_.end())
    return Existing{it->second.kind, it->second.base_visible};
  if (!is_base_visible_in(parent_dir(path))) return Existing{};
  struct stat info;
  if (::fstatat(base_, path.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0)
    return Existing{info.st_mode & S_IFMT, S_ISDIR(info.st_mode)};
  if (errno == ENOENT || errno == ENOTDIR) return Existing{};
  return fail(sys_error(errno, "stat", "/" + path));
}

// Returns the target if `path` is a symlink in the plan or the base. One in the plan sets `via_planned_link`.
std::optional<std::string> CopyPlan::read_link(const std::string& path, bool& via_planned_link) const {
  if (const auto it = items_.find(path); it != items_.end()) {
    if (!S_ISLNK(it->second.kind)) return std::nullopt;
    via_planned_link = true;
    return it->second.link;
  }
  return is_base_visible_in(parent_dir(path)) ? read_link_target(base_, path) : std::nullopt;
}

// Adds every parent of `path` to the layer. A parent from the base keeps its metadata, so the layer does not
// change it.
Result<> CopyPlan::add_parent_dirs(const std::string& path) {
  const std::string dir = parent_dir(path);
  if (dir.empty()) return {};
  if (const auto it = items_.find(dir); it != items_.end())
    return S_ISDIR(it->second.kind) ? Result<>{} : not_a_directory_error(dir);
  TRYV(add_parent_dirs(dir));
  TRY(const Existing existing, find_existing(dir));
  if (existing.kind && existing.kind != S_IFDIR) return not_a_directory_error(dir);
  return add_item(
      dir, {.origin = existing.kind ? Origin::kBase : Origin::kCreated, .base_visible = existing.kind != 0});
}

// Records the item, and replaces any earlier one at `path`. The caller must have added its parents.
Result<> CopyPlan::add_item(const std::string& path, CopyItem item) {
  // In a layer, such a name would be a whiteout that deletes another file.
  if (item.origin != Origin::kBase && path.compare(path.rfind('/') + 1, 4, ".wh.") == 0)
    return fail(Code::kInvalid, "/" + path + ": a layer cannot contain a file whose name begins with .wh.");
  // Entries mostly arrive in sorted order, so the hint saves the search.
  const size_t previous_size = items_.size();
  const auto it = items_.insert_or_assign(items_.end(), path, std::move(item));
  const bool replaced = items_.size() == previous_size;
  // If a directory was replaced by something else, its planned content is dropped.
  if (replaced && !S_ISDIR(it->second.kind))
    items_.erase(items_.lower_bound(path + "/"), items_.lower_bound(path + "0"));  // '0' follows '/'
  return {};
}

// Ensures that the destination is a directory, and plans its creation if it is missing.
Result<> CopyPlan::add_destination() {
  TRY(const Existing existing, find_existing(destination_));
  if (existing.kind == S_IFDIR) return {};
  if (existing.kind) return not_a_directory_error(destination_);
  TRYV(add_parent_dirs(destination_));
  return add_item(destination_, {.origin = Origin::kCreated, .has_mode = true});
}

// Plans the copy of one file, directory or here-document to `path`. Fails if it would replace a directory
// with a file, or the reverse.
Result<> CopyPlan::add_node(const ResolvedSource& source, const CopyNode& node, const std::string& path) {
  TRY(const Existing existing, find_existing(path));
  if (node.kind == S_IFDIR && existing.kind && existing.kind != S_IFDIR) return not_a_directory_error(path);
  if (node.kind != S_IFDIR && existing.kind == S_IFDIR)
    return fail(Code::kInvalid, "cannot replace to directory /" + path + " with file");
  // A directory that --parents only passes through does not replace the metadata of an existing one.
  if (node.implied && existing.kind) return {};
  TRYV(add_parent_dirs(path));
  CopyItem item{.origin = source.kind == ResolvedSource::Kind::kHeredoc ? Origin::kHeredoc : Origin::kTree,
                .source = source.index,
                .path = node.path,
                .kind = node.kind,
                .base_visible = existing.base_visible};
  if (S_ISLNK(node.kind)) {
    auto target = read_link_target(trees_[source.index].get(), node.path);
    if (!target) return {};  // removed concurrently
    item.link = std::move(*target);
  }
  return add_item(path, std::move(item));
}

Result<> CopyPlan::add(const ResolvedSource& source) {
  using Kind = ResolvedSource::Kind;
  if (source.kind == Kind::kArchive) return add_archive(source);
  // A single file is copied into the destination if that is a directory, and otherwise becomes the
  // destination.
  if (source.kind == Kind::kFile || source.kind == Kind::kHeredoc)
    return add_node(source, source.nodes[0],
                    is_dir_ ? join_relative(destination_, source.nodes[0].destination) : destination_);
  TRYV(add_destination());
  // The destination is a directory now, so later files are copied into it.
  is_dir_ = true;
  for (const auto& node : source.nodes)
    // A node without a destination is the source directory itself, of which only the content is copied.
    if (!node.destination.empty())
      TRYV(add_node(source, node, join_relative(destination_, node.destination)));
  return {};
}

// Plans the extraction of a local archive into the destination, as ADD does. The archive stays open in
// `archives_`, because its content is read later.
Result<> CopyPlan::add_archive(const ResolvedSource& source) {
  TRYV(add_destination());
  is_dir_ = true;
  archives_.push_back({open_no_follow(trees_[source.index].get(), source.nodes[0].path, O_RDONLY),
                       source.nodes[0].destination});
  if (!archives_.back().file) return fail(sys_error(errno, "open", source.nodes[0].path));
  LocalArchiveReader reader;
  TRYV(reader.open(archives_.back().file.get(), archives_.back().name));
  for (int64_t number = 0;; ++number) {
    TRY(archive_entry* const entry, reader.next());
    if (!entry) return {};
    if (auto added = add_entry(entry, number); !added)
      return fail(wrap(archives_.back().name, added.error()));
  }
}

// Resolves the name of an archive entry. Symlinks are followed in all components except the last.
Result<std::string> CopyPlan::entry_path(const std::string& name) const {
  // `relative` is nullopt if the name leads outside the destination, which is reported below.
  const auto relative = confined_path(name);
  bool via_planned_link = false;
  const std::string full_path = relative ? join_relative(destination_, *relative) : "";
  TRY(const std::string dir,
      follow_links(relative ? parent_dir(full_path) : "",
                   [&](const std::string& prefix) { return read_link(prefix, via_planned_link); }));
  // A symlink of the base may lead anywhere, but one that this copy has added must stay in the destination.
  const bool escapes = via_planned_link && !destination_.empty() && dir != destination_ &&
                       !dir.starts_with(destination_ + "/");
  if (!relative || escapes) return fail(Code::kInvalid, name + " is outside of /" + destination_);
  return relative->empty() ? destination_ : join_relative(dir, full_path.substr(full_path.rfind('/') + 1));
}

// Plans an archive's hard link as a second item for the same file. `target` is a name in the archive.
Result<> CopyPlan::add_hard_link(const std::string& path, const std::string& target) {
  TRY(const std::string first, entry_path(target));
  TRY(const Existing existing, find_existing(first));
  if (!existing.kind || existing.kind == S_IFDIR)
    return fail(Code::kInvalid, "link " + target + " /" + path + ": no such file or directory");
  if (first == path) return {};
  auto it = items_.find(first);
  // A hard link's target must be in the same layer, so the file is copied from the base.
  if (it == items_.end()) {
    TRYV(add_parent_dirs(first));
    CopyItem file{.origin = Origin::kBaseHardLink, .path = first, .kind = existing.kind};
    if (S_ISLNK(file.kind)) file.link = read_link_target(base_, first).value_or("");
    TRYV(add_item(first, std::move(file)));
    it = items_.find(first);
  }
  CopyItem linked = it->second;
  return add_item(path, std::move(linked));
}

// Plans one entry of the archive that was added last. `number` is its position in that archive.
Result<> CopyPlan::add_entry(archive_entry* entry, int64_t number) {
  const char* name = archive_entry_pathname(entry);
  if (!name) return fail(Code::kInvalid, "archive/tar: invalid tar header");
  TRY(const std::string path, entry_path(name));
  if (path.empty()) return {};  // the root directory is left unchanged
  TRYV(add_parent_dirs(path));
  if (const char* hard_link_target = archive_entry_hardlink(entry))
    return add_hard_link(path, hard_link_target);
  CopyItem item{.origin = Origin::kArchive,
                .source = archives_.size() - 1,
                .entry = number,
                .kind = static_cast<mode_t>(archive_entry_filetype(entry))};
  if (item.kind != S_IFREG && item.kind != S_IFDIR && item.kind != S_IFLNK && item.kind != S_IFCHR &&
      item.kind != S_IFBLK && item.kind != S_IFIFO)
    return fail(Code::kInvalid, "unsupported file type in the archive: " + std::string(name));
  if (const char* target = archive_entry_symlink(entry); target && S_ISLNK(item.kind)) item.link = target;
  // A directory is merged with an existing one. If it replaces anything else, it starts empty.
  if (item.kind == S_IFDIR) {
    TRY(const Existing existing, find_existing(path));
    item.base_visible = existing.kind == S_IFDIR && existing.base_visible;
  }
  return add_item(path, std::move(item));
}

}  // namespace panal
