#include "builder/mount_stubs.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("file mount points are removed from a layer") {
  const std::filesystem::path root = std::filesystem::temp_directory_path() / "panal-stubs";
  std::filesystem::remove_all(root);
  const auto create_file = [&](const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  };
  create_file("run/secrets/tok", "");
  create_file("etc/kept", "text");
  create_file("etc/hosts", "");
  create_file("work/full", "written");
  std::filesystem::create_directories(root / "cache/deep/dir");
  std::filesystem::create_directories(root / "outside");
  create_file("outside/file", "");
  std::filesystem::create_symlink("outside", root / "link");
  remove_mount_stubs(root, {"/run/secrets/tok", "/etc/hosts", "/cache/deep/dir/", "/work/full", "/link/file",
                            "/not/there", "/", "/run/../outside"});
  CHECK(!std::filesystem::exists(root / "run"));
  CHECK(std::filesystem::exists(root / "cache/deep/dir"));
  CHECK(!std::filesystem::exists(root / "etc/hosts"));
  CHECK(std::filesystem::exists(root / "etc/kept"));
  CHECK(std::filesystem::exists(root / "work/full"));
  CHECK(std::filesystem::exists(root / "outside/file"));
  std::filesystem::remove_all(root);
}

}  // namespace panal
