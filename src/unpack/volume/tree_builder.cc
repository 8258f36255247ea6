#include "unpack/volume/tree_builder.h"

#include <algorithm>
#include <cerrno>

namespace panal {

// A copy checks the free space in steps of this size instead of for the whole file, because it may be a
// reflink, which takes no space.
static constexpr int64_t kCopyStepBytes = 32 << 20;

Result<> TreeBuilder::add(const FileEntry& entry, const std::function<Result<>(int fd)>& write_data) {
  TRYV(space_.claim(kFileOverheadBytes));
  TRYV(tree_.make_parents(entry.path));
  if (entry.is_directory()) {
    TRYV(tree_.make_directory(entry.path));
    // finish() sets these times, because each entry that is added to the directory changes them.
    directories_.push_back({entry.path, entry.atime, entry.mtime});
  } else if (entry.is_regular()) {
    TRY(const Fd file, tree_.create_file(entry.path));
    if (::ftruncate(file.get(), entry.size) != 0) return fail(sys_error(errno, "truncate", entry.path));
    TRYV(write_data(file.get()));
  } else {
    return tree_.create_special(entry);
  }
  return tree_.set_metadata(entry);
}

Result<> TreeBuilder::add_hard_link(const std::string& path, const std::string& target) {
  TRYV(tree_.make_parents(path));
  return tree_.link(target, path);
}

Result<> TreeBuilder::add_copy_of(TreeVersion& version) {
  return version.for_each([&](const FileEntry& entry, const std::string& link_to) -> Result<> {
    if (!link_to.empty()) return add_hard_link(entry.path, link_to);
    return add(entry, [&](int fd) -> Result<> {
      TRY(SparseFile source, version.open_data(entry));
      return copy_data(source, fd, entry.size);
    });
  });
}

// Copies only the ranges of `from` that hold data, so its holes stay holes in the file `to`.
Result<> TreeBuilder::copy_data(SparseFile& from, int to, int64_t size) {
  for (int64_t position = 0; position < size;) {
    TRY(FileRange data, from.next_data({position, size}));
    data.end = data.begin + std::min(data.length(), kCopyStepBytes);
    TRYV(space_.claim(data.length()));
    TRYV(copy_range(from.fd(), to, data));
    position = data.end;
  }
  return {};
}

Result<> TreeBuilder::finish() {
  // An error means that a later entry has replaced the directory or one of its parents.
  for (const auto& directory : directories_)
    (void)tree_.set_times({.path = directory.path, .atime = directory.atime, .mtime = directory.mtime});
  return tree_.sync();
}

}  // namespace panal
