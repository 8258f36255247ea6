// The backups at one target. Its index repository has one snapshot for each backup, with the manifest and the
// swarm's state. Every item has a repository of its own, whose password is derived from the recovery key, so
// a node that gets one password can read nothing else.
#pragma once
#include "model/backup_selection.h"
#include "recovery/storage/repository.h"

namespace panal {

inline constexpr size_t kMaxBackupItems = 10'000, kItemIdLength = 12;

class BackupArchive {
 public:
  BackupArchive(const ResticHost& host, BackupTarget target, std::string key, std::string writer,
                Cancel cancel)
      : host_(host),
        target_(std::move(target)),
        key_(std::move(key)),
        writer_(std::move(writer)),
        cancel_(std::move(cancel)) {}

  const BackupTarget& target() const { return target_; }
  const std::string& key() const { return key_; }
  const std::string& writer() const { return writer_; }
  const BackupJobLog& jobs() const { return jobs_; }
  // Returns the host name of new locks and copies.
  const std::string& host_name() const { return jobs_.hosts.empty() ? writer_ : jobs_.hosts.back(); }
  const Cancel& cancel() const { return cancel_; }
  RepositoryAccess access(const std::string& repository) const;
  Repository repository(const std::string& name) const { return {host_, access(name), cancel_}; }
  // For an item that has no repository yet.
  std::string repository_name(const BackupItem& item) const;

  // It adds to the result of list() what only the swarm knows, such as which backups are foreign.
  using Annotator = std::function<void(std::vector<BackupSummary>&)>;
  void set_annotator(Annotator annotate) { annotate_ = std::move(annotate); }
  // Further writes belong to the last job of the log.
  void set_job(std::string writer, BackupJobLog jobs) {
    writer_ = std::move(writer);
    jobs_ = std::move(jobs);
  }

  // Call one of these two first. They make the target remember the key of an SFTP server.
  Task<Result<>> create_if_missing();
  // The oldest comes first.
  Task<Result<std::vector<BackupSummary>>> list();

  Task<Result<BackupManifest>> select(BackupSelection selection);
  Task<Result<BackupManifest>> read_manifest(std::string id);
  // Returns the text for decode_swarm_backup().
  Task<Result<std::string>> read_swarm(std::string id);
  // The backup exists once this succeeds. Returns its ID.
  Task<Result<std::string>> add(BackupManifest manifest, std::string swarm);

 private:
  Error explain(Error error) const;

  const ResticHost& host_;
  BackupTarget target_;
  const std::string key_;
  std::string writer_;
  const Cancel cancel_;
  BackupJobLog jobs_;
  Annotator annotate_;
};

}  // namespace panal
