#include "engine/containers/masked_paths.h"

#include <doctest/doctest.h>

#include <cstdlib>

#include "base/fd.h"
#include "container/oci_spec.h"

namespace panal {

TEST_CASE("masked paths include thermal_throttle of each CPU that has it") {
  std::string dir = "/tmp/panal-cpus-XXXXXX";
  REQUIRE(::mkdtemp(dir.data()));
  for (const char* path :
       {"/cpu10/thermal_throttle", "/cpu2/thermal_throttle", "/cpu3", "/cpufreq/thermal_throttle"})
    REQUIRE(make_dirs(dir + path, 0755));

  auto expected = default_masked_paths();
  CHECK(host_masked_paths(dir + "/missing") == expected);
  expected.push_back(dir + "/cpu2/thermal_throttle");
  expected.push_back(dir + "/cpu10/thermal_throttle");
  CHECK(host_masked_paths(dir) == expected);
  CHECK(remove_tree(dir));
}

}  // namespace panal
