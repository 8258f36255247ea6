// Interprets what restic 0.14 and later print. It does no I/O.
#pragma once
#include <vector>

#include "base/result.h"
#include "model/backups.h"

namespace panal {

inline constexpr ErrorReason kRepositoryMissing{"the repository does not exist"};
inline constexpr ErrorReason kWrongRepositoryPassword{"the password does not open the repository"};
inline constexpr ErrorReason kRepositoryLocked{"the repository is locked"};
inline constexpr ErrorReason kTargetFull{"the target has no space left"};
inline constexpr ErrorReason kUnknownResticFlag{"this release of restic lacks a flag"};
// The target has responded, and what it has is wrong or incomplete.
inline constexpr ErrorReason kRepositoryDamaged{"the repository is damaged"};
// That is also how a firewall limits the rate of connections.
inline constexpr ErrorReason kSshRefused{"the SFTP server has refused or closed the connection"};

struct ResticSnapshot {
  std::string id, hostname;
  WallTime time;
  std::vector<std::string> tags;
};

// Reads the standard error of `restic restore`, which can have a line for each file.
class RestoreErrors {
 public:
  void append(std::string_view data);
  // Whether restic has finished, and each error that it has counted is about an extended attribute.
  bool are_all_about_attributes() const { return attribute_count_ > 0 && attribute_count_ == total_count_; }
  // It is empty if all were restored.
  std::string describe_attributes() const;
  // Returns the first lines that are about something else.
  const std::string& other_lines() const { return other_lines_; }

 private:
  void add_line(const std::string& line);

  std::string partial_line_, other_lines_, first_attribute_error_;
  int64_t attribute_count_ = 0, total_count_ = 0;  // as restic reports them
  int64_t lost_count_ = 0;  // of the files whose failures panal-unpack has kept from restic
};

// A file or a directory that `restic backup` has left out of a snapshot.
struct SkippedEntry {
  std::string path;   // below the source, with a leading slash; empty if it is not known
  std::string error;  // empty if restic gives no cause, or one that a removal also has
};
// Reads the standard error of a backup that has failed after it has saved its snapshot. The result lacks the
// entries that were certainly deleted meanwhile.
std::vector<SkippedEntry> parse_skipped_entries(const std::string& errors);

// Reduces restic's standard error to its cause, and sets one of the reasons above if it applies.
Error explain_restic_error(Error error);
// Reads the output of `restic snapshots --json`. The oldest comes first.
Result<std::vector<ResticSnapshot>> parse_snapshots(std::string_view text);
// Reads the summary from the end of the output of `restic backup --json`.
Result<BackupCopy> parse_backup_summary(std::string_view text);
// Whether the text can be passed to restic as a snapshot's ID.
bool is_snapshot_id(std::string_view text);

}  // namespace panal
