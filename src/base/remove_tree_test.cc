#include <doctest/doctest.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cstdlib>

#include "base/fd.h"

namespace panal {
namespace {

struct TempDirectory {
  std::string path;
  TempDirectory() {
    char name[] = "/tmp/panal-remove-XXXXXX";
    path = ::mkdtemp(name);
  }
  ~TempDirectory() { (void)remove_tree(path); }
};

struct LowDescriptorLimit {
  rlimit original{};
  LowDescriptorLimit() {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &original) == 0);
    const rlimit low_limit{64, original.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &low_limit) == 0);
  }
  ~LowDescriptorLimit() { (void)::setrlimit(RLIMIT_NOFILE, &original); }
};

// Creates nested directories. Every tenth also holds a second directory, a file and a symlink.
void make_deep_tree(const std::string& path, int levels) {
  REQUIRE(make_dirs(path).has_value());
  Fd current(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  for (int i = 0; i < levels; ++i) {
    REQUIRE(::mkdirat(current.get(), "deeper", 0700) == 0);
    if (i % 10 == 0) {
      REQUIRE(::mkdirat(current.get(), "beside", 0700) == 0);
      REQUIRE(::symlinkat("/tmp", current.get(), "link") == 0);
      REQUIRE(Fd(::openat(current.get(), "file", O_CREAT | O_WRONLY | O_CLOEXEC, 0600)));
    }
    current = Fd(::openat(current.get(), "deeper", O_PATH | O_DIRECTORY | O_CLOEXEC));
    REQUIRE(current);
  }
}

}  // namespace

TEST_CASE("a tree 20,000 directories deep is removed with few descriptors") {
  TempDirectory dir;
  make_deep_tree(dir.path + "/tree", 20000);
  make_deep_tree(dir.path + "/tree/0", 100);  // Occupy names that remove_tree() would use.
  REQUIRE(write_file(dir.path + "/tree/1", "x").has_value());
  const LowDescriptorLimit low_limit;
  REQUIRE(remove_tree(dir.path + "/tree").has_value());
  CHECK(!exists(dir.path + "/tree"));
}

TEST_CASE("remove_tree handles files, symlinks, missing paths and errors") {
  TempDirectory dir;
  REQUIRE(make_dirs(dir.path + "/kept/in").has_value());
  REQUIRE(::symlink((dir.path + "/kept").c_str(), (dir.path + "/link").c_str()) == 0);
  REQUIRE(write_file(dir.path + "/file", "x").has_value());
  for (const char* name : {"/link", "/file", "/none", "/none/at/all"})
    CHECK(remove_tree(dir.path + name).has_value());
  CHECK(list_dir_or_empty(dir.path) == std::vector<std::string>{"kept"});
  CHECK(exists(dir.path + "/kept/in"));
  CHECK(remove_tree("/proc/self/fdinfo").error().message.starts_with("remove /proc/self/fdinfo/"));
}

TEST_CASE("remove_tree does not enter a mount point") {
  TempDirectory dir;
  REQUIRE(make_dirs(dir.path + "/tree/a/mount").has_value());
  REQUIRE(make_dirs(dir.path + "/other/kept").has_value());
  const pid_t child = ::fork();
  if (child == 0) {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        ::mount((dir.path + "/other").c_str(), (dir.path + "/tree/a/mount").c_str(), nullptr, MS_BIND,
                nullptr) != 0)
      ::_exit(77);
    const auto removed = remove_tree(dir.path + "/tree");
    const std::string expected = "remove " + dir.path + "/tree/a/mount: device or resource busy";
    ::_exit(!removed && removed.error().message == expected && exists(dir.path + "/other/kept") ? 0 : 1);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  if (WEXITSTATUS(status) != 77) CHECK(WEXITSTATUS(status) == 0);
}

}  // namespace panal
