#include "engine/containers/host_mounts.h"

#include <doctest/doctest.h>

#include "io/host_files_test.h"

namespace panal {

static test::MemoryFiles host_with_mounts() {
  test::MemoryFiles files;
  for (const char* dir : {"/proc/self", "/private", "/srv/a b", "/srv/open/sub"})
    REQUIRE(files.make_dirs(dir, 0755));
  REQUIRE(files.make_dirs("/srv/closed/sub", 0700));
  REQUIRE(files.write_file("/proc/self/mountinfo",
                           "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
                           "2 1 8:2 / /srv/a\\040b rw shared:1 - ext4 /dev/sda2 rw\n"
                           "3 1 8:3 / /srv/open/sub rw master:1 - ext4 /dev/sda3 rw\n"
                           "4 1 8:4 / /srv/closed/sub rw - ext4 /dev/sda4 rw\n"));
  return files;
}

TEST_CASE("bind sources: the host's mount must pass on the requested mount events") {
  test::MemoryFiles files = host_with_mounts();
  const auto prepare = [&](const char* source, const char* propagation) {
    return prepare_bind_source(files, {}, {.type = "bind", .source = source, .propagation = propagation},
                               "/data");
  };
  CHECK(prepare("/private", "rprivate"));
  CHECK(prepare("/srv/a b", "rshared"));
  CHECK(prepare("/srv/open/sub", "rslave"));
  CHECK(!prepare("/srv/open/sub", "rshared"));
  CHECK(prepare("/private", "rslave").error().message ==
        "path /private is mounted on / but it is not a shared or slave mount");
}

TEST_CASE("bind sources: a missing one is created unless it comes from --mount") {
  test::MemoryFiles files;
  const MountPoint point{.type = "bind", .source = "/new", .destination = "/in"};
  HostConfig host;
  host.mounts.emplace_back().target = "/in/";
  CHECK(!prepare_bind_source(files, host, point, "/data"));
  CHECK(prepare_bind_source(files, {}, point, "/data"));
  CHECK(files.is_directory("/new"));
}

TEST_CASE("submounts: only those that the mapped root can reach are listed") {
  test::MemoryFiles files = host_with_mounts();
  Container c;
  c.state.root_uid = 100000;
  c.state.root_gid = 100000;
  c.mounts.push_back({.type = "bind", .source = "/srv", .destination = "/in"});
  const auto submounts = find_submounts(files, c, "/run/roots");
  REQUIRE(submounts.size() == 2);
  CHECK(submounts[0].destination == "/in/a b");
  CHECK(submounts[1].destination == "/in/open/sub");
}

}  // namespace panal
