// The recurring work of a primary: a snapshot for the replicas at each interval, the named snapshots and
// backups of the options `keep` and `backup`, and a monthly verification. An unchanged volume causes no
// snapshot.
#pragma once
#include "agent/volumes/backups.h"
#include "agent/volumes/operations.h"
#include "agent/volumes/sender.h"

namespace panal {

class VolumeSchedules {
 public:
  VolumeSchedules(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeSender& sender,
                  VolumeBackups& backups)
      : context_(context), snapshots_(snapshots), sender_(sender), backups_(backups) {}

  // run_interval() takes the snapshots for the replicas, and run_calendar() runs the named snapshots, backups
  // and verifications. Both run until the term ends. They are separate so that a long backup does not delay
  // the replicas.
  Task<void> run_interval(CopyPtr copy, Term term);
  Task<void> run_calendar(CopyPtr copy, Term term);

  // Takes a snapshot, compares each replica with it, and repairs what fails its checksums. A replica that
  // cannot be compared or still differs has an error in its ReplicaCheck, and does not fail the call.
  Task<Result<std::vector<ReplicaCheck>>> verify(CopyPtr copy, SendOptions::Mode mode);

 private:
  // A job that runs once in each period.
  struct Job {
    std::string kind, key;  // `kind` names the work in warnings, and `key` identifies the job across runs.
    Duration period;
    std::function<Task<Result<>>()> run;
  };

  struct Attempt {
    WallTime period;                      // the start of the period in which the job ran
    MonoTime retry_at = MonoTime::max();  // The maximum means that it has not failed.
  };

  void clear_solved_problems(VolumeCopy& copy, const std::vector<Job>& jobs,
                             std::map<std::string, Attempt>& attempts);
  Duration interval_of(const CopyPtr& copy) const;
  void check_lag(const CopyPtr& copy);
  std::vector<Job> jobs_of(const CopyPtr& copy, const Term& term);
  Task<Result<>> keep_snapshot(CopyPtr copy, RetentionRule rule);
  Task<Result<>> name_group(Group group, std::string name, std::string rule);
  Task<Result<>> measure_snapshots(CopyPtr copy);
  Task<Result<>> verify_if_due(CopyPtr copy);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeSender& sender_;
  VolumeBackups& backups_;
};

}  // namespace panal
