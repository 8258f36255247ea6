// Compares two versions of a volume in one pass over their manifests, and emits the changes that turn the
// base into the target. A file keeps its identity through renames and hard links, so only changed data is
// sent.
//
// At most one change names each path, and a directory is created before its children.
//
// The base is the version that the receiver has. A manifest lists the entries of one version. An inode of a
// version is the number that TreeVersion::find_inode() returns, which all hard links of a file share.
#pragma once
#include <optional>
#include <vector>

#include "unpack/volume/content_encoder.h"

namespace panal::replication {

class ChangeEncoder {
 public:
  struct Options {
    Emit emit;
    // Receives each path that differs. The sender reports it as damage if the receiver claims to have the
    // target already.
    std::function<void(const std::string& path)> on_difference;
    std::function<void(int64_t done_bytes)> on_progress;
    // See ContentEncoder::Options for these two.
    std::vector<Sha256Value> staged_chunks;
    ChunkVerifier* verifier = nullptr;

    // The remaining options are for a live target. `sent` records what the receiver gets in this pass (one
    // transfer of a live directory), and becomes the base of the next pass.
    ManifestWriter* sent = nullptr;
    // If set, a file that cannot be opened is sent as a hole, and the next pass corrects it.
    bool is_changing = false;
    // If a file's ctime is earlier than this, every write after this pass has read the file will change it.
    FileTime reliable_ctimes_before;
  };
  ChangeEncoder(TreeVersion& base, TreeVersion& target, Options options);
  ChangeEncoder(const ChangeEncoder&) = delete;

  // Encodes all changes. Call it only once.
  Result<> run();
  int64_t data_bytes() const { return content_.data_bytes(); }

 private:
  using OldEntry = std::optional<FileEntry>;  // What the base has at the same path.
  struct OpenDirectory {
    FileEntry entry;
    bool has_changed = false;
  };

  // Compares the target's next entry with the base. The next four functions handle one kind of entry each.
  Result<> add_entry(const FileEntry& entry, const std::string& link_to);
  Result<> add_directory(const FileEntry& entry, const OldEntry& old);
  Result<> add_hard_link(const FileEntry& entry, const OldEntry& old, const std::string& link_to);
  Result<> add_special(const FileEntry& entry, const OldEntry& old);
  Result<> add_regular(const FileEntry& entry, const OldEntry& old);
  // Emits the data of `entry` that differs from `source`, its old version. The cursor `base` must have just
  // returned `source`.
  Result<> update_regular(const FileEntry& entry, const FileEntry& source, TreeVersion::Cursor& base);
  void begin_verifying(const FileEntry& entry, const FileEntry* source) const;
  // Opens the file's data, and adds its entry to the sent manifest.
  Result<SparseFile> open_and_record(const FileEntry& entry);
  Result<> record(const FileEntry& entry) { return options_.sent ? options_.sent->add(entry) : Result<>{}; }

  // Returns the inode of the base that should become `entry`, unless another file has taken it.
  std::optional<size_t> find_source(const FileEntry& entry, const OldEntry& old) const;
  // Records that the base's inode `source` becomes `entry`, so that no other file can be derived from it.
  void take_source(const FileEntry& entry, size_t source);

  // Advances `next_old_` past its entry and, if that is a directory, past everything inside it.
  Result<> skip_old_subtree();
  // Emits the removal of `next_old_`, which the target lacks, and advances past its subtree.
  Result<> remove_next_old();
  // Finishes the open directories that do not contain `path`.
  Result<> leave_directories(const std::string& path);
  // Emits a message that changes `path`, reports the difference, and marks the parent directory as changed.
  Result<> emit_change(const std::string& path, const Message& message);
  Result<> emit_pending_file();

  TreeVersion& base_;
  TreeVersion& target_;
  Options options_;
  ContentEncoder content_;
  TreeVersion::Cursor base_cursor_;
  OldEntry next_old_;
  std::vector<OpenDirectory> directories_;  // From the root to the parent of the current entry.
  // The current file. It is held back until a difference is found.
  std::optional<PutFile> pending_file_;
  std::vector<bool> is_taken_;                  // By inode of the base.
  std::vector<std::optional<size_t>> sources_;  // The inode of the base, by inode of the target.
  int64_t done_bytes_ = 0;
};

}  // namespace panal::replication
