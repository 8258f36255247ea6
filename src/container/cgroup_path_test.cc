#include "container/cgroup_path.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a slice stands where systemd has it") {
  CHECK(group_of("a-b.slice", "id") == "/a.slice/a-b.slice/id");
  CHECK(group_of("user-1000-x.slice", "id") == "/user.slice/user-1000.slice/user-1000-x.slice/id");
  CHECK(group_of("machine.slice", "id") == "/machine.slice/id");
  CHECK(group_of("-.slice", "id") == "/id");
}

TEST_CASE("any other parent is a path") {
  CHECK(group_of("", "id") == "/panal/id");
  CHECK(group_of("jobs", "id") == "/jobs/id");
  CHECK(group_of("/jobs/", "id") == "/jobs/id");
  CHECK(group_of("/system.slice/a-b.slice", "id") == "/system.slice/a-b.slice/id");
}

}  // namespace panal
