#include "recovery/storage/job_log.h"

#include "recovery/storage/history.h"

namespace panal {
namespace {

using TargetBackups = std::vector<BackupSummary>;

// Copying it makes a clone, or the snapshot of a VM.
struct LoggedMachine {
  std::string name = "a";
  BackupSettings settings{.writer = "w"};
  BackupJobLog log;
  int job_count = 0;

  // Returns the backup that the job is going to write.
  BackupSummary begin(const TargetBackups& target) {
    const std::string id = name + std::to_string(++job_count);
    record_job({id, "w" + id}, target, settings, log);
    return {.id = id,
            .writer = settings.writer,
            .sequence = target.empty() ? 1 : target.back().sequence + 1,
            .job = id};
  }
  void back_up(TargetBackups& target) {
    target.push_back(begin(target));
    log.may_have_locks = false;
  }
  LoggedMachine clone() const { return {"b", settings, log}; }
  TargetBackups list(TargetBackups target) const {
    mark_foreign_backups(settings, log, target);
    return target;
  }
  bool reports(const TargetBackups& target) const { return find_other_writer(list(target)) != nullptr; }
  std::string foreign_ids(const TargetBackups& target) const {
    std::string ids;
    for (const BackupSummary& backup : list(target)) ids += backup.is_foreign ? backup.id : "";
    return ids;
  }
};

}  // namespace

TEST_CASE("backup clones: both machines notice, and own only what they have written") {
  TargetBackups target;
  LoggedMachine original;
  original.back_up(target);
  LoggedMachine clone = original.clone();
  clone.back_up(target);
  CHECK(original.foreign_ids(target) == "b1");
  original.back_up(target);
  clone.back_up(target);
  CHECK((original.reports(target) && clone.reports(target)));
  CHECK(original.settings.writer != clone.settings.writer);
  CHECK(original.foreign_ids(target) == "b1b2");
  CHECK(clone.foreign_ids(target) == "a2");

  original.log.dismissed_sequence = target.back().sequence;
  CHECK((!original.reports(target) && original.foreign_ids(target) == "b1b2"));
  clone.back_up(target);
  CHECK(original.reports(target));
}

TEST_CASE("backup clones: simultaneous backups have their own locks, and are never confused") {
  TargetBackups target;
  LoggedMachine original;
  original.back_up(target);
  LoggedMachine clone = original.clone();
  const BackupSummary slow = clone.begin(target);
  original.back_up(target);
  CHECK(std::ranges::count(original.log.hosts, clone.log.hosts.back()) == 0);
  CHECK(std::ranges::count(clone.log.hosts, original.log.hosts.back()) == 0);
  original.back_up(target);
  target.insert(target.begin() + 2, slow);

  for (int i = 0; i < 120; ++i) original.back_up(target);
  CHECK(original.foreign_ids(target) == "b1");
  CHECK(original.log.ids.size() == 50);
}

TEST_CASE("backup clones: crashes, elections, deletions and upgrades are none") {
  TargetBackups target = {{.id = "old", .writer = "w", .sequence = 7}};
  LoggedMachine machine;
  // The former leader's write ends after the new one has listed the backups.
  const BackupSummary late = machine.begin(target);
  const std::string host = machine.log.hosts.back();
  machine.back_up(target);
  target.push_back(late);
  CHECK(machine.log.hosts.back() == host);
  for (int i = 0; i < 120; ++i) {
    i % 3 == 0 ? void(machine.begin(target)) : machine.back_up(target);
    if (i == 70) target.resize(2);
    REQUIRE(machine.foreign_ids(target).empty());
  }
  // An older release leads for a while.
  machine.log = {};
  target.push_back({.id = "untagged", .writer = "w", .sequence = target.back().sequence + 1});
  machine.back_up(target);
  CHECK((machine.foreign_ids(target).empty() && machine.settings.writer == "w"));

  // Its clone has not been upgraded.
  target.push_back({.id = "clone", .writer = "w", .sequence = target.back().sequence + 1});
  CHECK(machine.foreign_ids(target) == "clone");
}

TEST_CASE("backup clones: the report after a reset to a snapshot ends by itself") {
  TargetBackups target;
  LoggedMachine machine;
  machine.back_up(target);
  LoggedMachine reset = machine.clone();
  machine.back_up(target);
  reset.back_up(target);
  CHECK(reset.reports(target));
  reset.back_up(target);
  target.back().time += std::chrono::days(8);
  CHECK((!reset.reports(target) && reset.foreign_ids(target) == "a2"));
}

}  // namespace panal
