#include "doctor/volume_backup_check.h"

#include <doctest/doctest.h>

#include "doctor/problem_list.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal::test {

TEST_CASE("doctor: the volumes of running services without a backup get one hint, which info omits") {
  Cluster c;
  c.add_node("a");
  const auto add = [&c](const std::string& name, uint64_t replicas, const Labels& labels) {
    ServiceSpec spec = c.make_spec(name, replicas);
    spec.labels = labels;
    Mount& mount = spec.task.container.mounts.emplace_back();
    mount.type = "volume";
    mount.source = name;
    mount.target = "/data";
    c.add_service(spec);
    c.settle();
  };
  const auto check = [&c](BackupsConfigured backups) {
    DoctorReport report;
    check_volumes_have_backups(c.store, backups, report);
    return report;
  };
  add("stopped", 0, {});
  add("cache", 1, {{"panal.backup", "skip"}});
  CHECK(check(BackupsConfigured::kNo).hints.empty());

  add("wiki", 1, {});
  add("db", 1, {});
  const DoctorReport report = check(BackupsConfigured::kNo);
  REQUIRE(report.hints.size() == 1);
  CHECK(report.hints[0].message.starts_with("The volumes of db, wiki have no backup"));
  CHECK(report.problems.empty());
  CHECK(problem_warnings(report).empty());
  CHECK(check(BackupsConfigured::kYes).hints.empty());
}

}  // namespace panal::test
