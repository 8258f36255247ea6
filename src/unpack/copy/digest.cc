// Computes the content digest of a copy's sources, which is part of the step's cache key.
#include "sys/tls/sha256_digest.h"

#include <fcntl.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>

#include "unpack/copy/copy.h"
#include "unpack/copy/plan.h"
#include "unpack/read_buffer.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

using From = CopyItem::Origin;
using CopyItems = std::map<std::string, CopyItem>;

// Checkpoints lie further apart in large sources, so that their number suffices for about 50 GiB.
constexpr int64_t kMinCheckpointIntervalBytes = 4 << 20, kCheckpointIntervalDivisor = 16;
constexpr size_t kMaxCheckpoints = 128;
static_assert(std::is_trivially_copyable_v<Sha256Digest>);

// Returns whether any later change of the file gets another ctime. That is uncertain within the same clock
// tick, and on a file system that stores whole seconds.
bool has_reliable_ctime(const struct stat& info) {
  timespec now{};
  (void)::clock_gettime(CLOCK_REALTIME_COARSE, &now);  // After a failure, no ctime is older.
  return info.st_ctim.tv_nsec != 0 &&
         std::pair(info.st_ctim.tv_sec, info.st_ctim.tv_nsec) < std::pair(now.tv_sec, now.tv_nsec);
}

// Hashes a sequence of entries. Each field is prefixed with its length, so different trees never produce the
// same input.
class TreeDigest {
 public:
  TreeDigest(const CopyJob& job, const std::vector<Fd>& trees) : job_(job), trees_(trees) {}
  Result<> add_items(const CopyItems& items);
  Result<> add_archive(const std::string& name, size_t tree, const std::string& path);
  CopyDigestLine finish(std::string kind) {
    return {std::move(kind), state_.digest.finish_hex(), std::move(checkpoints_)};
  }

 private:
  enum class Content { kRead, kSkip };
  struct State {
    Sha256Digest digest, fingerprint;
    int64_t entry_count = 0, content_bytes = 0;
  };

  Result<> resume(const CopyItems& items);
  Result<> add(const std::string& path, const CopyItem& item, Content content);
  void add_fields(std::initializer_list<std::string_view> fields);
  Result<> add_content(int fd, const struct stat& info, const std::string& path, Content content);
  std::string fingerprint() const { return Sha256Digest(state_.fingerprint).finish_hex(); }

  const CopyJob& job_;
  const std::vector<Fd>& trees_;
  State state_;
  std::vector<CopyDigestCheckpoint> checkpoints_;
  // The inode numbers of a stage's overlay mount do not identify its files.
  bool can_checkpoint_ = std::ranges::none_of(job_.trees, &CopyJobTree::is_stage);
  std::string line_;
  std::unique_ptr<ReadBuffer> chunk_ = std::make_unique_for_overwrite<ReadBuffer>();
};

void TreeDigest::add_fields(std::initializer_list<std::string_view> fields) {
  line_.clear();
  for (const auto field : fields) {
    line_ += std::to_string(field.size()) + ':';
    line_ += field;
  }
  line_ += '\n';
  state_.digest.add(line_);
  state_.fingerprint.add(line_);
}

Result<> TreeDigest::add_content(int fd, const struct stat& info, const std::string& path, Content content) {
  const int64_t size = info.st_size;
  const int64_t identity[] = {static_cast<int64_t>(info.st_dev),
                              static_cast<int64_t>(info.st_ino),
                              info.st_ctim.tv_sec,
                              info.st_ctim.tv_nsec,
                              info.st_mtim.tv_sec,
                              info.st_mtim.tv_nsec};
  state_.fingerprint.add({reinterpret_cast<const char*>(identity), sizeof identity});
  state_.content_bytes += size;
  if (content == Content::kSkip) return {};

  can_checkpoint_ = can_checkpoint_ && has_reliable_ctime(info);
  if (size > std::ssize(*chunk_)) (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
  int64_t remaining = size;
  while (remaining > 0) {
    const ssize_t n = ::read(fd, chunk_->data(), std::min(static_cast<size_t>(remaining), chunk_->size()));
    if (n < 0) return fail(sys_error(errno, "read", path));
    if (n == 0) break;
    state_.digest.add({chunk_->data(), static_cast<size_t>(n)});
    remaining -= n;
  }
  // The file shrank while it was read, so the digest records how many bytes are missing.
  if (remaining > 0) add_fields({"short", std::to_string(remaining)});
  return {};
}

// Hashes one item of the plan: its `path` in the plan, its metadata and its content.
Result<> TreeDigest::add(const std::string& path, const CopyItem& item, Content content) {
  ++state_.entry_count;
  // A directory that the plan creates has no source to hash.
  if (item.origin == From::kCreated) return {};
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
  return S_ISREG(info.st_mode) ? add_content(file.get(), info, item.path, content) : Result<>{};
}

// Hashes an archive that ADD extracts as one opaque file, without reading its entries.
Result<> TreeDigest::add_archive(const std::string& name, size_t tree, const std::string& path) {
  const Fd file = open_no_follow(trees_[tree].get(), path, O_RDONLY);
  struct stat info;
  if (!file || ::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "open", path));
  add_fields({"archive", name, std::to_string(info.st_size)});
  return add_content(file.get(), info, path, Content::kRead);
}

// Advances to the last of the job's checkpoints up to which nothing has changed.
Result<> TreeDigest::resume(const CopyItems& items) {
  State verified = state_;
  auto item = items.begin();
  for (const CopyDigestCheckpoint& checkpoint : job_.checkpoints) {
    for (; item != items.end() && state_.entry_count < checkpoint.entry_count; ++item)
      TRYV(add(item->first, item->second, Content::kSkip));
    const std::string saved = base64_decode(checkpoint.state).value_or("");
    if (fingerprint() != checkpoint.fingerprint || saved.size() != sizeof state_.digest) break;
    std::memcpy(&state_.digest, saved.data(), saved.size());
    verified = state_;
    checkpoints_.push_back(checkpoint);
  }
  state_ = verified;
  return {};
}

Result<> TreeDigest::add_items(const CopyItems& items) {
  TRYV(resume(items));
  int64_t checkpoint_bytes = state_.content_bytes;
  for (auto item = std::next(items.begin(), state_.entry_count); item != items.end(); ++item) {
    TRYV(add(item->first, item->second, Content::kRead));
    const int64_t interval =
        std::max(kMinCheckpointIntervalBytes, checkpoint_bytes / kCheckpointIntervalDivisor);
    if (!can_checkpoint_ || state_.content_bytes < checkpoint_bytes + interval ||
        checkpoints_.size() >= kMaxCheckpoints)
      continue;
    checkpoint_bytes = state_.content_bytes;
    checkpoints_.push_back(
        {state_.entry_count, fingerprint(),
         base64_encode({reinterpret_cast<const char*>(&state_.digest), sizeof state_.digest})});
  }
  return {};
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
  TRYV(digest.add_items(plan.items()));
  // The kind is the word by which Docker's image history describes the sources.
  const bool is_dir = sources.size() == 1 && (sources[0].kind == ResolvedSource::Kind::kDirectory ||
                                              sources[0].kind == ResolvedSource::Kind::kParents);
  return digest.finish(sources.size() != 1 ? "multi" : is_dir ? "dir" : "file");
}

}  // namespace panal
