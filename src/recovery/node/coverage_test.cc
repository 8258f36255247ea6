#include "recovery/node/coverage.h"

#include <doctest/doctest.h>

#include "io/host_files_test.h"
#include "recovery/node/mount_size.h"

namespace panal {

TEST_CASE("backup coverage: the place of a host path") {
  using enum MountPlace;
  const ReservedPaths reserved{"/var/lib/panal", "/run/panal", {"/srv/disk/backups", "/mnt/usb/backups"}};
  const std::pair<MountPlace, std::vector<std::string>> expected[] = {
      {kUserPath,
       {"/srv/app", "/srv/disk/app", "/home/ana", "/etc/nginx/nginx.conf", "/etc/letsencrypt", "/library",
        "/etc/hosts.d", "/usr/share/hassio", "/run/media/ana/disk", "/var/lib/mysql", "/var/lib/panal-data",
        "/var/lib/panal/projects/shop/db.conf"}},
      {kOperatingSystem,
       {"/etc", "/etc/passwd", "/etc/os-release", "/usr/bin/docker", "/var/log/nginx", "/tmp"}},
      {kHostFacility, {"/run/dbus/system_bus_socket", "/lib/modules"}},
      {kSystemPath,
       {"/proc", "/dev/dri", "/run", "/run/docker.sock", "/var/run/docker.sock", "/run/panal/x",
        "/etc/localtime", "/var/lib/panal", "/var/lib/panal/swarm"}},
      {kAboveDataRoot, {"/", "/var/lib"}},
      {kAboveTarget, {"/srv", "/srv/disk/backups", "/mnt/usb"}},
      {kInTarget, {"/srv/disk/backups/index"}}};
  for (const auto& [place, paths] : expected)
    for (const std::string& path : paths) CHECK_MESSAGE(reserved.locate(path) == place, path);
}

TEST_CASE("backup coverage: the table") {
  using enum MountCoverage;
  using Place = MountPlace;
  // The settings of --bind-mounts labeled, --bind-mounts all and --all-mounts, and the last two together.
  const BackupCoverage settings[] = {{}, {true, false}, {false, true}, {true, true}};
  const struct {
    const char* name;
    MountFacts facts;
    std::array<MountCoverage, 4> expected;
  } rows[] = {
      {"writable", {.is_writable = true}, {kNotSelected, kCovered, kCovered, kCovered}},
      {"read-only", {}, {kNotSelected, kNotSelected, kCovered, kCovered}},
      {"anonymous",
       {.place = Place::kAnonymousVolume, .is_writable = true},
       {kNotSelected, kNotSelected, kCovered, kCovered}},
      {"of a task",
       {.place = Place::kTemporaryVolume, .is_included = true},
       {kTemporary, kTemporary, kTemporary, kTemporary}},
      {"large", {.is_writable = true, .is_large = true}, {kNotSelected, kCovered, kLarge, kCovered}},
      {"share", {.is_share = true}, {kNotSelected, kNotSelected, kShare, kShare}},
      {"labeled", {.is_labeled = true, .is_large = true}, {kCovered, kCovered, kCovered, kCovered}},
      {"included", {.is_included = true, .is_share = true}, {kCovered, kCovered, kCovered, kCovered}},
      {"grown", {.was_covered = true, .is_large = true}, {kNotSelected, kCovered, kCovered, kCovered}},
      {"skipped", {.is_skipped = true, .is_large = true}, {kNotSelected, kNotSelected, kSkipped, kSkipped}},
      {"granted", {.is_restricted = true}, {kNotSelected, kNotSelected, kRestricted, kRestricted}},
      {"host's file",
       {.place = Place::kOperatingSystem},
       {kNotSelected, kNotSelected, kSystemPath, kSystemPath}},
      {"host's directory",
       {.place = Place::kOperatingSystem, .is_writable = true},
       {kNotSelected, kCovered, kOperatingSystem, kCovered}},
      {"system",
       {.place = Place::kSystemPath, .is_labeled = true, .is_included = true},
       {kSystemPath, kSystemPath, kSystemPath, kSystemPath}},
      {"above the target",
       {.place = Place::kAboveTarget, .is_labeled = true, .is_included = true, .was_covered = true},
       {kHasBackups, kHasBackups, kHasBackups, kHasBackups}}};
  for (auto [name, facts, expected] : rows) {
    facts.has_container = true;
    for (size_t i = 0; i < expected.size(); ++i) {
      INFO(std::string(name), " with the settings ", i);
      CHECK(decide_coverage(facts, settings[i]) == expected[i]);
      CHECK(explain_coverage(expected[i], facts, "/srv/x").empty() == (expected[i] == kCovered));
    }
  }
  for (const BackupCoverage& coverage : settings) {
    CHECK(decide_coverage({.is_writable = true}, coverage) == kNoContainer);
    CHECK(depends_on_size({.has_container = true}, coverage) == coverage.includes_all);
    CHECK(!depends_on_size({.has_container = true, .was_covered = true}, coverage));
  }
}

TEST_CASE("backup coverage: a count ends at its limits, and enters no share") {
  test::MemoryFiles files;
  const auto add_files = [&files](const std::string& dir, int count) {
    files.entries[dir].info = {.mode = S_IFDIR};
    for (int i = 0; i < count; ++i)
      files.entries[dir + "/" + std::to_string(i)].info = {.mode = S_IFREG, .size_bytes = 10};
  };
  add_files("/small", 5);
  add_files("/many", 2000);
  const auto count = [&files](const char* dir, int64_t limit_bytes, bool is_late) {
    const MountSize size = count_tree(files, {.real_path = dir}, limit_bytes, [is_late] { return is_late; });
    return std::pair(size.size_bytes, size.is_exact);
  };
  CHECK(count("/many", INT64_MAX, false) == std::pair<int64_t, bool>(20000, true));
  CHECK(count("/many", 25, false) == std::pair<int64_t, bool>(30, false));
  CHECK(count("/many", INT64_MAX, true) == std::pair<int64_t, bool>(9990, false));
  CHECK(count("/small", INT64_MAX, true) == std::pair<int64_t, bool>(50, true));
  add_files("/small/nas", 5);
  files.mounted["/small/nas"] = {.type = "nfs4"};
  CHECK(count("/small", INT64_MAX, false) == std::pair<int64_t, bool>(50, false));
}

}  // namespace panal
