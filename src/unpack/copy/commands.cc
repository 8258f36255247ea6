// The panal-unpack commands `digest` and `copy`.
#include <fcntl.h>

#include <cerrno>

#include "base/json.h"
#include "unpack/commands.h"
#include "unpack/copy/copy.h"
#include "unpack/sandbox.h"

namespace panal {
namespace {

Result<CopyJob> read_job() {
  TRY(const std::string text, read_all(0, 256 << 20));
  return decode_json<CopyJob>(text);
}

Result<std::vector<Fd>> open_trees(const CopyJob& job) {
  std::vector<Fd> trees;
  for (size_t i = 0; i < job.trees.size(); ++i) {
    trees.emplace_back(::open(copy_tree_path(i).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    // The sandbox has mounted each tree, so even ENOENT is an internal error and not a missing source.
    if (!trees.back()) return fail(Code::kInternal, sys_error(errno, "open", copy_tree_path(i)).message);
  }
  return trees;
}

}  // namespace

Result<> digest_sources(const TreeJob& tree) {
  TRY(const CopyJob job, read_job());
  TRYV(enter_sandbox(tree));
  TRY(const auto trees, open_trees(job));
  TRY(const auto line, digest_copy(job, trees));
  return write_all(1, encode_json(line) + "\n");
}

Result<> copy_sources(const TreeJob& tree) {
  TRY(const CopyJob job, read_job());
  TRYV(enter_sandbox(tree));
  TRY(const auto trees, open_trees(job));
  const Fd base(::open(kCopyBase, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!base) return fail(Code::kInternal, sys_error(errno, "open", kCopyBase).message);
  // The layer goes to standard output.
  return write_copy(job, trees, base.get(), /*output_fd=*/1);
}

}  // namespace panal
