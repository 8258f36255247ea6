// Computes the content digest of a copy's sources, which is part of the step's cache key.
#include "sys/tls/sha256_digest.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <memory>

#include "unpack/copy/copy.h"
#include "unpack/copy/plan.h"
#include "unpack/read_buffer.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using From = CopyItem::Origin;

// Hashes a sequence of entries. Each field is prefixed with its length, so different trees never produce the
// same input.
class TreeDigest {
 public:
  TreeDigest(const CopyJob& job, const std::vector<Fd>& trees) : job_(job), trees_(trees) {}
  Result<> add(const std::string& path, const CopyItem& item);
  Result<> add_archive(const std::string& name, size_t tree, const std::string& path);
  std::string text() { return digest_.finish_hex(); }

 private:
  void add_fields(std::initializer_list<std::string_view> fields);
  Result<> add_content(int fd, int64_t size, const std::string& path);

  const CopyJob& job_;
  const std::vector<Fd>& trees_;
  Sha256Digest digest_;
  std::string line_;
  std::unique_ptr<ReadBuffer> chunk_ = std::make_unique_for_overwrite<ReadBuffer>();
};

void TreeDigest::add_fields(std::initializer_list<std::string_view> fields) {
  line_.clear();
  for (const auto field : fields) {
    line_ += std::to_string(field.size()) + ':';
    line_ += field;
  }
  digest_.add(line_ + '\n');
}

Result<> TreeDigest::add_content(int fd, int64_t size, const std::string& path) {
  if (size > std::ssize(*chunk_)) (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
  int64_t remaining = size;
  while (remaining > 0) {
    const ssize_t n = ::read(fd, chunk_->data(), std::min(static_cast<size_t>(remaining), chunk_->size()));
    if (n < 0) return fail(sys_error(errno, "read", path));
    if (n == 0) break;
    digest_.add({chunk_->data(), static_cast<size_t>(n)});
    remaining -= n;
  }
  // The file shrank while it was read, so the digest records how many bytes are missing.
  if (remaining > 0) add_fields({"short", std::to_string(remaining)});
  return {};
}

// Hashes one item of the plan: its `path` in the plan, its metadata and its content.
Result<> TreeDigest::add(const std::string& path, const CopyItem& item) {
  if (item.origin == From::kHeredoc) {
    add_fields({"text", path, job_.heredocs[item.source].content});
    return {};
  }
  const int root = trees_[item.source].get();
  Fd file;
  struct stat info;
  if (S_ISREG(item.kind) || S_ISDIR(item.kind)) {
    file = open_no_follow(root, item.path, O_RDONLY | (S_ISDIR(item.kind) ? O_DIRECTORY : 0));
    if (!file || ::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "open", item.path));
  } else if (::fstatat(root, item.path.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
    return fail(sys_error(errno, "stat", item.path));
  }
  const bool has_device = S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode);
  // Only files from a stage keep their owner in the layer, so the owners in a build context must not affect
  // the cache.
  if (job_.trees[item.source].is_stage)
    add_fields({"owner", std::to_string(info.st_uid), std::to_string(info.st_gid)});
  add_fields({"node", path, std::to_string(info.st_mode), item.link,
              std::to_string(has_device ? info.st_rdev : 0),
              std::to_string(S_ISREG(info.st_mode) ? info.st_size : 0)});
  // Only regular files and directories were opened. For the other types, the fields above are all that is
  // hashed.
  if (!file) return {};
  for (const auto& [name, value] : read_preserved_attributes(file.get()))
    add_fields({"attribute", name, value});
  return S_ISREG(info.st_mode) ? add_content(file.get(), info.st_size, item.path) : Result<>{};
}

// Hashes an archive that ADD extracts as one opaque file, without reading its entries.
Result<> TreeDigest::add_archive(const std::string& name, size_t tree, const std::string& path) {
  const Fd file = open_no_follow(trees_[tree].get(), path, O_RDONLY);
  struct stat info;
  if (!file || ::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "open", path));
  add_fields({"archive", name, std::to_string(info.st_size)});
  return add_content(file.get(), info.st_size, path);
}

}  // namespace

Result<CopyDigestLine> digest_copy(const CopyJob& job, const std::vector<Fd>& trees) {
  TRY(const auto sources, resolve_sources(job, trees));
  // The plan has no base (-1), so the digest depends on neither the image nor the destination.
  TRY(CopyPlan plan, CopyPlan::make(job, trees, -1));
  TreeDigest digest(job, trees);
  // An archive is hashed at once. The other sources are expanded into the plan, whose items are hashed below.
  for (const auto& source : sources) {
    TRYV(source.kind == ResolvedSource::Kind::kArchive
             ? digest.add_archive(source.nodes[0].destination, source.index, source.nodes[0].path)
             : plan.add(source));
  }
  for (const auto& [path, item] : plan.items())
    // A directory that the plan creates has no source to hash.
    if (item.origin != From::kCreated) TRYV(digest.add(path, item));
  // The kind is the word by which Docker's image history describes the sources.
  const bool is_dir = sources.size() == 1 && (sources[0].kind == ResolvedSource::Kind::kDirectory ||
                                              sources[0].kind == ResolvedSource::Kind::kParents);
  return CopyDigestLine{sources.size() != 1 ? "multi" : is_dir ? "dir" : "file", digest.text()};
}

}  // namespace panal
