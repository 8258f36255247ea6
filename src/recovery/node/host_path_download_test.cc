#include "recovery/node/host_path_download.h"

#include "io/host_files_test.h"

namespace panal {

TEST_CASE("bind mount restore: a directory that cannot be read does not count as empty") {
  test::MemoryFiles files;
  CHECK(has_other_files(files, "/srv/wiki", {}) == false);
  REQUIRE(files.make_dirs("/srv/wiki/pages"));
  CHECK(has_other_files(files, "/srv/wiki", {}) == false);
  REQUIRE(files.write_file("/srv/wiki/pages/start", "text"));
  CHECK(has_other_files(files, "/srv/wiki", {}) == true);

  for (const char* dir : {"/srv/wiki", "/srv/wiki/pages"}) {
    files.unreadable_dir = dir;
    CHECK(!has_other_files(files, "/srv/wiki", {}).has_value());
  }
}

}  // namespace panal
