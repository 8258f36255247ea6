#include "filesync/validate.h"

#include <doctest/doctest.h>
#include <sys/stat.h>

namespace panal {

static constexpr uint32_t kGoModeDir = 1u << 31, kGoModeSymlink = 1u << 27;

static std::vector<buildkit::Stat> make_file_list(std::vector<std::pair<std::string, uint32_t>> entries) {
  std::vector<buildkit::Stat> out;
  for (const auto& [path, mode] : entries) {
    buildkit::Stat& entry = out.emplace_back();
    entry.set_path(path);
    entry.set_mode(mode);
  }
  return out;
}

TEST_CASE("a file list cannot escape its root directory") {
  CHECK(validate_file_list(
      make_file_list({{"a", kGoModeDir | 0755}, {"a/b", 0644}, {"c", kGoModeSymlink | 0777}})));
  for (const char* path : {"", "/etc", "..", "../x", "a/../b", "a//b", "a/", "./a", "."})
    CHECK_FALSE(validate_file_list(make_file_list({{"a", kGoModeDir}, {path, 0644}})));
  CHECK_FALSE(validate_file_list(make_file_list({{"a", kGoModeSymlink}, {"a/passwd", 0644}})));
  CHECK_FALSE(validate_file_list(make_file_list({{"a/b", 0644}})));
  CHECK_FALSE(validate_file_list(make_file_list({{"a", 0644}, {"a", kGoModeSymlink}})));
}

TEST_CASE("file types and modes survive conversion to Go's format and back") {
  for (const uint32_t kind : {S_IFREG, S_IFDIR, S_IFLNK, S_IFCHR, S_IFBLK, S_IFIFO, S_IFSOCK})
    for (const uint32_t mode : {0644u, 04755u, 02755u, 01777u, 0u})
      CHECK(unix_mode(go_mode(kind | mode)) == (kind | mode));
  CHECK(unix_mode(2147484141) == (S_IFDIR | 0755u));
}

}  // namespace panal
