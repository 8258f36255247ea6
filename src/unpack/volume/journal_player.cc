#include "unpack/volume/journal_player.h"

#include <fcntl.h>

#include <cerrno>

#include "unpack/volume/sparse_file.h"
#include "unpack/volume/staging_area.h"

namespace panal::replication {

Result<> JournalPlayer::apply(const Message& message) {
  if (const auto* staged = std::get_if<Staged>(&message)) return copy_staged(*staged);
  if (const auto* hole = std::get_if<Hole>(&message))
    return punch_hole(file_.get(), {hole->offset, hole->offset + hole->length});

  // Staged and Hole continue the current file. Any other message ends it.
  TRYV(finish_file());
  if (const auto* file = std::get_if<PutFile>(&message)) return begin_file(*file);
  if (const auto* removal = std::get_if<Remove>(&message)) return tree_.remove(removal->path);
  if (const auto* directory = std::get_if<MakeDirectory>(&message))
    return tree_.make_directory(directory->path);
  if (const auto* directory = std::get_if<FinishDirectory>(&message))
    return tree_.set_metadata(directory->entry);
  if (const auto* link = std::get_if<HardLink>(&message)) return tree_.link(link->target, link->path);
  return std::holds_alternative<Commit>(message) ? Result<>{} : unexpected_message();
}

Result<> JournalPlayer::begin_file(const PutFile& file) {
  const std::string& path = file.entry.path;
  if (!file.entry.is_regular()) return tree_.create_special(file.entry);
  entry_ = file.entry;
  // A new file was staged whole. An existing one is patched in place, and if it was renamed, its staged hard
  // link first moves to the new path.
  if (file.source.empty()) return tree_.move_in(staging_dir_, staged_name(path), path);
  if (file.source != path) TRYV(tree_.move_in(staging_dir_, staged_link_name(path), path));
  TRY(file_, tree_.open_file(path, O_WRONLY));
  if (::ftruncate(file_.get(), file.entry.size) != 0) return fail(sys_error(errno, "truncate", path));
  return {};
}

// Copies one range of the file's staged data to the same offset of the file that is being patched.
Result<> JournalPlayer::copy_staged(const Staged& staged) {
  if (!file_) return unexpected_message();
  if (!staged_file_)
    staged_file_ =
        Fd(::openat(staging_dir_, staged_name(entry_->path).c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!staged_file_) return fail(sys_error(errno, "open the staged data of", entry_->path));
  return copy_range(staged_file_.get(), file_.get(), {staged.offset, staged.offset + staged.length});
}

Result<> JournalPlayer::finish_file() {
  file_.reset();
  staged_file_.reset();
  return entry_ ? tree_.set_metadata(*std::exchange(entry_, std::nullopt)) : Result<>{};
}

}  // namespace panal::replication
