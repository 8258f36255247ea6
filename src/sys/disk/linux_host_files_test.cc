#include "sys/disk/linux_host_files.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "base/fd.h"

namespace panal {

// Returns the paths below `dir` that this process has open, as /proc shows them.
static std::set<std::string> open_paths_below(const std::string& dir) {
  std::set<std::string> paths;
  for (const auto& fd : list_dir_or_empty("/proc/self/fd")) {
    std::error_code ignored;
    const std::string target = std::filesystem::read_symlink("/proc/self/fd/" + fd, ignored);
    if (target.starts_with(dir + "/")) paths.insert(target.substr(dir.size() + 1));
  }
  return paths;
}

TEST_CASE("held files can be removed, and large files and symlink targets are not held") {
  const std::string dir = std::filesystem::canonical(std::filesystem::temp_directory_path()) /
                          ("panal-held-files-" + std::to_string(::getpid()));
  LinuxHostFiles files;
  REQUIRE(make_dirs(dir + "/tree"));
  REQUIRE(make_dirs(dir + "/outside"));
  REQUIRE(write_file(dir + "/outside/file", "text"));
  REQUIRE(write_file(dir + "/tree/small", "text"));
  REQUIRE(write_file(dir + "/tree/large", std::string(8 << 20, 'x')));
  REQUIRE(files.symlink(dir + "/outside", dir + "/tree/link"));

  auto held = files.hold_small_files(dir + "/tree");
  REQUIRE(files.remove_tree(dir + "/tree"));
  CHECK_FALSE(exists(dir + "/tree"));
  const auto open = open_paths_below(dir);
  CHECK(open.contains("tree/small (deleted)"));
  CHECK_FALSE(open.contains("tree/large (deleted)"));
  CHECK_FALSE(open.contains("outside/file"));
  held.reset();
  CHECK(open_paths_below(dir).empty());
  CHECK(remove_tree(dir));
}

}  // namespace panal
