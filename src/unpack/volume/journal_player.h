// Applies the messages of a committed journal to a replica's files. Playing any part of a journal and then
// the whole journal has the same result as playing it once, so a crash needs no record of the progress.
#pragma once
#include <optional>

#include "unpack/volume/confined_tree.h"
#include "unpack/volume/messages.h"

namespace panal::replication {

class JournalPlayer {
 public:
  // `staging_dir` is the directory of the StagingArea that wrote the journal. The player does not own it.
  JournalPlayer(int staging_dir, ConfinedTree& tree) : staging_dir_(staging_dir), tree_(tree) {}
  Result<> apply(const Message& message);

 private:
  Result<> begin_file(const PutFile& file);
  Result<> copy_staged(const Staged& staged);
  // Sets the metadata last, because writing changes the mtime and clears set-ID bits and capabilities.
  Result<> finish_file();

  int staging_dir_;
  ConfinedTree& tree_;
  std::optional<FileEntry> entry_;  // The regular file that is being changed.
  Fd file_, staged_file_;
};

}  // namespace panal::replication
