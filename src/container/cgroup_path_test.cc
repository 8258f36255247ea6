#include "container/cgroup_path.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("cgroup path: a slice is nested as systemd nests it") {
  CHECK(cgroup_path("a-b.slice", "id") == "/a.slice/a-b.slice/id");
  CHECK(cgroup_path("user-1000-x.slice", "id") == "/user.slice/user-1000.slice/user-1000-x.slice/id");
  CHECK(cgroup_path("machine.slice", "id") == "/machine.slice/id");
  CHECK(cgroup_path("-.slice", "id") == "/id");
}

TEST_CASE("cgroup path: any other parent is a plain path") {
  CHECK(cgroup_path("", "id") == "/panal/id");
  CHECK(cgroup_path("jobs", "id") == "/jobs/id");
  CHECK(cgroup_path("/jobs/", "id") == "/jobs/id");
  CHECK(cgroup_path("/system.slice/a-b.slice", "id") == "/system.slice/a-b.slice/id");
}

}  // namespace panal
