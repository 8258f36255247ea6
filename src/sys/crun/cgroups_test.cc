#include "sys/crun/cgroups.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"

namespace panal {

namespace {

struct Fixture {
  std::string base = std::filesystem::temp_directory_path() / ("panal-groups-" + std::to_string(::getpid())),
              state = base + "/state", cgroup_root = base + "/groups";
  Fixture() {
    for (const char* group : {"/memory/panal/abc", "/pids/panal/abc", "/pids/panal/other", "/devices/panal"})
      REQUIRE(make_dirs(cgroup_root + group));
    REQUIRE(write_file(cgroup_root + "/cgroup.procs", ""));
    REQUIRE(make_dirs(state));
    REQUIRE(write_file(state + "/seccomp.bpf", "x"));
  }
  ~Fixture() { (void)remove_tree(base); }
  void status(std::string text) { REQUIRE(write_file(state + "/status", text)); }
};

}  // namespace

TEST_CASE("the state of an exited container is removed without running crun") {
  Fixture f;
  f.status(
      R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "/panal/abc", "systemd-cgroup": false})");
  CHECK(remove_exited_container(f.state, f.cgroup_root));
  CHECK(!exists(f.state));
  CHECK(!exists(f.cgroup_root + "/memory/panal/abc"));
  CHECK(!exists(f.cgroup_root + "/pids/panal/abc"));
  CHECK(exists(f.cgroup_root + "/pids/panal/other"));
}

TEST_CASE("an interrupted removal is completed") {
  Fixture f;
  f.status(
      R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "/panal/abc", "systemd-cgroup": false})");
  REQUIRE(remove_tree(f.cgroup_root + "/memory/panal/abc"));
  REQUIRE(remove_tree(f.state + "/seccomp.bpf"));
  CHECK(remove_exited_container(f.state, f.cgroup_root));
  CHECK(!exists(f.state));
  REQUIRE(make_dirs(f.state));
  CHECK(remove_exited_container(f.state, f.cgroup_root));
  CHECK(!exists(f.state));
}

TEST_CASE("unknown state and live containers are left to the runtime") {
  Fixture f;
  const auto is_kept = [&] {
    return !remove_exited_container(f.state, f.cgroup_root) && exists(f.state + "/seccomp.bpf") &&
           exists(f.cgroup_root + "/pids/panal/abc");
  };
  CHECK(is_kept());  // runc has no status file
  for (const char* text :
       {"", "[]", "{}",
        R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "/panal/abc", "systemd-cgroup": true})",
        R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "", "systemd-cgroup": false})",
        R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "/../x", "systemd-cgroup": false})"}) {
    f.status(text);
    CHECK(is_kept());
  }
  const std::string own_stat = *read_file("/proc/self/stat");
  const std::string after = own_stat.substr(own_stat.rfind(')') + 2);
  size_t at = 0;
  for (int n = 0; n < 19; ++n) at = after.find(' ', at) + 1;
  f.status(R"({"pid": )" + std::to_string(::getpid()) + R"(, "process-start-time": )" +
           after.substr(at, after.find(' ', at) - at) +
           R"(, "cgroup-path": "/panal/abc", "systemd-cgroup": false})");
  CHECK(is_kept());
  f.status(
      R"({"pid": 4194305, "process-start-time": 12, "cgroup-path": "/panal/abc", "systemd-cgroup": false})");
  REQUIRE(make_dirs(f.cgroup_root + "/pids/panal/abc/nested"));
  CHECK(is_kept());
}

TEST_CASE("the empty cgroups of a failed create are removed") {
  Fixture f;
  REQUIRE(make_dirs(f.cgroup_root + "/pids/panal/abc/nested"));
  remove_empty_cgroups("/panal/abc", f.cgroup_root);
  CHECK(!exists(f.cgroup_root + "/memory/panal/abc"));
  CHECK(exists(f.cgroup_root + "/pids/panal/abc/nested"));
  CHECK(exists(f.cgroup_root + "/pids/panal/other"));
  remove_empty_cgroups("/../groups/pids/panal/other", f.cgroup_root);
  CHECK(exists(f.cgroup_root + "/pids/panal/other"));
}

TEST_CASE("a frozen cgroup is detected in v1 and v2") {
  Fixture f;
  CHECK(!is_cgroup_frozen("/panal/abc", f.cgroup_root));
  for (const auto& [state, frozen] :
       {std::pair{"THAWED\n", false}, {"FREEZING\n", true}, {"FROZEN\n", true}}) {
    REQUIRE(make_dirs(f.cgroup_root + "/freezer/panal/abc"));
    REQUIRE(write_file(f.cgroup_root + "/freezer/panal/abc/freezer.state", state));
    CHECK(is_cgroup_frozen("/panal/abc", f.cgroup_root) == frozen);
  }
  REQUIRE(make_dirs(f.cgroup_root + "/panal/new"));
  REQUIRE(write_file(f.cgroup_root + "/panal/new/cgroup.freeze", "0\n"));
  CHECK(!is_cgroup_frozen("/panal/new", f.cgroup_root));
  REQUIRE(write_file(f.cgroup_root + "/panal/new/cgroup.freeze", "1\n"));
  CHECK(is_cgroup_frozen("/panal/new", f.cgroup_root));
}

}  // namespace panal
