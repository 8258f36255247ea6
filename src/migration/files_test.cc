#include "migration/files.h"

#include <unistd.h>

#include "base/fd.h"

namespace panal::migration {

static std::string make_files_test_directory() {
  std::string path = "/tmp/panal-files.XXXXXX";
  REQUIRE(::mkdtemp(path.data()) != nullptr);
  return trace_path(path).back();
}

TEST_CASE("migration files: a directory that cannot be read is not empty") {
  const std::string root = make_files_test_directory();
  CHECK_FALSE(has_data(root).value_or(true));
  const std::string loop = root + "/loop";
  REQUIRE(::symlink("loop", loop.c_str()) == 0);
  CHECK_FALSE(read_names(loop).has_value());
  CHECK_FALSE(has_data(loop + "/_data").has_value());
  CHECK(may_exist(loop + "/_data"));
  CHECK(has_data(loop).value_or(false));
  CHECK_FALSE(has_data(root + "/missing").value_or(true));
  CHECK(remove_tree(root));
}

TEST_CASE("migration files: a trace has every symlink on the way") {
  const std::string root = make_files_test_directory();
  REQUIRE(make_dirs(root + "/docker"));
  REQUIRE(::symlink("../disk", (root + "/docker/second").c_str()) == 0);
  REQUIRE(::symlink((root + "/docker/second/").c_str(), (root + "/first").c_str()) == 0);
  CHECK(trace_path(root + "/./first//photos/") ==
        std::vector<std::string>{root + "/first", root + "/docker/second", root + "/disk/photos"});
  CHECK(remove_tree(root));
}

}  // namespace panal::migration
