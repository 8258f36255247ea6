#include "recovery/backups/damage.h"

#include "io/backup_host.h"

namespace panal {
namespace {

// The backups 1 to 3 each have a copy of the volumes "films" and "notes".
struct CheckedTarget {
  std::vector<BackupManifest> backups;
  RepositoryFindings findings = {{kIndexRepository, {}}};
  BackupState state;

  CheckedTarget() {
    for (const std::string id : {"3", "2", "1"}) {
      BackupManifest& manifest = backups.emplace_back(BackupManifest{.id = id});
      for (const std::string name : {"films", "notes"}) {
        manifest.items.push_back({.name = name, .repository = name, .copy = {name + id}, .id = name});
        findings[name].snapshots->push_back({name + id});
      }
    }
  }

  CheckResult check() {
    CopyCensus census;
    for (const BackupManifest& manifest : backups) census.add(manifest);
    CheckResult result = census.judge(findings, state);
    state.damaged_copies = result.damaged_copies;
    state.damaged_repositories = result.damaged_repositories;
    return result;
  }
};

}  // namespace

TEST_CASE("backup damage: the loss of a removed item's repository is reported once") {
  CheckedTarget target;
  CHECK(target.check().error.empty());
  target.backups[0].items.erase(target.backups[0].items.begin());
  target.findings["films"].snapshots = fail(Code::kNotFound, kRepositoryMissing, "missing");
  CHECK(target.check().error.contains("local volume films: its copy is missing"));

  const CheckResult again = target.check();
  CHECK((again.error.empty() && again.is_conclusive && again.spare_backups.empty()));
  REQUIRE(again.damaged_copies.size() == 1);
  CHECK((again.damaged_copies[0].snapshots == std::vector<std::string>{"films1", "films2"}));
  CHECK((again.damaged_backups == std::vector<std::string>{"1", "2"}));
}

TEST_CASE("backup damage: a lost last copy stays reported, and spares the earlier ones") {
  CheckedTarget target;
  target.backups[0].items[0].loss = DataLoss::kRemoved;
  std::erase_if(*target.findings["films"].snapshots, [](const auto& other) { return other.id != "films1"; });
  target.check();
  const CheckResult again = target.check();
  CHECK((!again.error.empty() && again.is_conclusive && again.damaged_copies.at(0).has_vanished));
  CHECK(again.spare_backups == std::vector<std::string>{"1"});
}

TEST_CASE("backup damage: an outage neither adds nor ends any") {
  const auto outage = fail(Code::kInternal, "503 Service Unavailable");
  CheckedTarget target;
  target.findings["films"].checked = outage;
  const CheckResult unknown = target.check();
  CHECK((!unknown.error.empty() && !unknown.is_conclusive));
  CHECK((unknown.damaged_copies.empty() && unknown.damaged_repositories.empty()));

  target.findings["films"].checked = fail(Code::kInternal, kRepositoryDamaged, "damaged");
  const CheckResult damaged = target.check();
  CHECK((damaged.is_conclusive && damaged.damaged_repositories == std::vector<std::string>{"films"}));
  CHECK((damaged.spare_backups == std::vector<std::string>{"1", "2"}));
  target.findings["films"].snapshots = outage;
  CHECK(target.check().damaged_copies.at(0).snapshots.size() == 3);
}

}  // namespace panal
