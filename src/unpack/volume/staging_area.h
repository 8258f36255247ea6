// Receives the changes of one transfer without touching the replica's files. It writes their data to one
// sparse file for each path, and everything else to a journal. New files are later renamed into place, so
// their data is written only once.
//
// The staged files outlive an interrupted transfer. The next one offers their hashes, and skips what matches.
//
// A patch is a changed range of a file that the replica already has. The journal is applied to the replica's
// files after the Commit message.
#pragma once
#include <optional>

#include "unpack/volume/confined_tree.h"
#include "unpack/volume/messages.h"
#include "unpack/volume/space_guard.h"
#include "unpack/volume/sparse_file.h"

namespace panal::replication {

// The name of the file that holds the data for `path`.
std::string staged_name(const std::string& path);
// The name of the hard link that keeps the old file of a renamed `path` while its old name is replaced.
std::string staged_link_name(const std::string& path);
// Hashes a run of data within one chunk together with its staged file's name and its offset, so that equal
// data at another position does not match.
Sha256Value staged_chunk_hash(const std::string& name, int64_t offset, std::string_view bytes);

// The replica lacks a file that its version should have.
inline constexpr ErrorReason kReplicaDamaged{"the replica is damaged"};

class StagingArea {
 public:
  // It owns neither the directory `dir` nor the empty file `journal`.
  StagingArea(int dir, int journal, ConfinedTree& tree, SpaceGuard& space)
      : dir_(dir), journal_(journal), tree_(tree), space_(space) {}

  // Visits the hashes of what earlier transfers have left. It stops after kMaxStagedChunks. Call it first,
  // because it also calls remove_links().
  Result<> list_chunks(const std::function<Result<>(const Sha256Value&)>& visit);
  // Removes the hard links to the replica's files that an interrupted transfer has made.
  Result<> remove_links();
  // Accepts a change or its data. Commit completes the journal, if there is space to apply it.
  Result<> add(const Message& message);

 private:
  Result<> begin_file(const PutFile& file);
  Result<> open_staged_file();
  // Checks a range of the current file, and notes that its data is in the staged file.
  Result<> add_staged_range(FileRange range);
  Result<> add_data(const Data& data);
  Result<> add_hole(FileRange range);
  Result<> check_range(FileRange range) const;
  Result<> flush_patch();
  Result<> write_journal(const Message& message);

  int dir_;
  RecordFileWriter journal_;
  ConfinedTree& tree_;
  SpaceGuard& space_;
  std::optional<PutFile> file_;  // The regular file whose data may follow.
  Fd staged_file_;
  FileRange patch_;          // Adjacent ranges of an existing file, which are not yet in the journal.
  int64_t dirty_bytes_ = 0;  // The patches that were staged since the last start of a writeback.
  int64_t journal_bytes_ = 0;
  int64_t apply_bytes_ = 0;  // The space that applying the journal may take.
};

}  // namespace panal::replication
