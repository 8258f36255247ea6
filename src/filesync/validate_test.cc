#include "filesync/validate.h"

#include <sys/stat.h>
#undef CHECK
#include <doctest/doctest.h>

namespace panal {

static constexpr uint32_t kFolder = 1u << 31, kSymlink = 1u << 27;

static std::vector<kit::Stat> list(std::vector<std::pair<std::string, uint32_t>> entries) {
  std::vector<kit::Stat> out;
  for (const auto& [path, mode] : entries) {
    kit::Stat& e = out.emplace_back();
    e.set_path(path);
    e.set_mode(mode);
  }
  return out;
}

TEST_CASE("a client's list of files leads nowhere but below its folder") {
  CHECK(check_entries(list({{"a", kFolder | 0755}, {"a/b", 0644}, {"c", kSymlink | 0777}})));
  for (const char* path : {"", "/etc", "..", "../x", "a/../b", "a//b", "a/", "./a", "."})
    CHECK_FALSE(check_entries(list({{"a", kFolder}, {path, 0644}})));
  CHECK_FALSE(check_entries(list({{"a", kSymlink}, {"a/passwd", 0644}})));
  CHECK_FALSE(check_entries(list({{"a/b", 0644}})));
  CHECK_FALSE(check_entries(list({{"a", 0644}, {"a", kSymlink}})));
}

TEST_CASE("kinds and modes of files survive the way there and back") {
  for (const uint32_t kind : {S_IFREG, S_IFDIR, S_IFLNK, S_IFCHR, S_IFBLK, S_IFIFO, S_IFSOCK})
    for (const uint32_t mode : {0644u, 04755u, 02755u, 01777u, 0u})
      CHECK(unix_mode(go_mode(kind | mode)) == (kind | mode));
  CHECK(unix_mode(2147484141) == (S_IFDIR | 0755u));
}

}  // namespace panal
