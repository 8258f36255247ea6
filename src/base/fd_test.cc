#include "base/fd.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <cstdlib>

namespace panal {
namespace {

struct TempDirectory {
  std::string path;
  TempDirectory() {
    char name[] = "/tmp/panal-fd-XXXXXX";
    path = ::mkdtemp(name);
  }
  ~TempDirectory() { (void)remove_tree(path); }
};

}  // namespace

TEST_CASE("Fd transfers ownership on move and closes on reset") {
  auto pipe_ends = make_pipe();
  REQUIRE(pipe_ends.has_value());
  Fd read = std::move(pipe_ends->first), write = std::move(pipe_ends->second);
  const int number = write.get();
  CHECK((::fcntl(number, F_GETFD) & FD_CLOEXEC) != 0);
  REQUIRE(write_all(write.get(), "hello").has_value());
  Fd moved = std::move(write);
  CHECK(!write);  // NOLINT(bugprone-use-after-move): what is left of it is the question
  moved.reset();
  CHECK(::fcntl(number, F_GETFD) == -1);
  CHECK(read_all(read.get()).value() == "hello");
}

TEST_CASE("the error for an oversized file names the limit") {
  const auto error_at = [](size_t limit_bytes) {
    return read_file("/dev/zero", limit_bytes).error().message;
  };
  CHECK(error_at(100) == "/dev/zero: read: the data exceeds the size limit of 100 bytes");
  CHECK(error_at(64 << 10).ends_with(" of 64 KiB"));
  CHECK(error_at(1 << 20).ends_with(" of 1 MiB"));
}

TEST_CASE("an explicit mode applies regardless of the umask") {
  TempDirectory dir;
  const auto mode = [](const std::string& path) {
    struct stat s{};
    return ::stat(path.c_str(), &s) == 0 ? s.st_mode & 07777 : 0;
  };
  const mode_t old_umask = ::umask(077);
  REQUIRE(write_file(dir.path + "/open", "", 0644));
  REQUIRE(write_file_atomic(dir.path + "/whole", "", 0640));
  REQUIRE(write_file(dir.path + "/own", ""));
  REQUIRE(make_dirs(dir.path + "/a/b", 0755));
  REQUIRE(make_dirs(dir.path + "/a/b/own"));
  ::chmod((dir.path + "/a").c_str(), 02775);
  REQUIRE(make_dirs(dir.path + "/a/group", 0755));
  ::umask(old_umask);
  CHECK(mode(dir.path + "/open") == 0644);
  CHECK(mode(dir.path + "/whole") == 0640);
  CHECK(mode(dir.path + "/own") == 0600);
  CHECK(mode(dir.path + "/a/b") == 0755);
  CHECK(mode(dir.path + "/a/b/own") == 0700);
  CHECK(mode(dir.path + "/a/group") == 02755);
  CHECK(mode(dir.path + "/a") == 02775);
}

TEST_CASE("files are written atomically and read up to a limit") {
  TempDirectory dir;
  const std::string path = dir.path + "/a";
  CHECK(read_file(path).error().message == "open " + path + ": no such file or directory");
  REQUIRE(write_file_atomic(path, "one", 0600).has_value());
  REQUIRE(write_file_atomic(path, "two", 0600).has_value());
  CHECK(read_file(path).value() == "two");
  CHECK(!exists(path + ".new"));
  struct stat st{};
  REQUIRE(::stat(path.c_str(), &st) == 0);
  CHECK((st.st_mode & 0777) == 0600);
  CHECK((read_file(path, 2).error().code == Code::kTooLarge));
  CHECK(read_file(path, 3).has_value());
  CHECK(!write_file_atomic(dir.path + "/no/such", "x").has_value());
}

TEST_CASE("directories are created with their parents and removed without following symlinks") {
  TempDirectory dir;
  REQUIRE(make_dirs(dir.path + "/a/b/c").has_value());
  REQUIRE(make_dirs(dir.path + "/a/b/c/").has_value());
  REQUIRE(write_file(dir.path + "/keep", "x").has_value());
  REQUIRE(::symlink(dir.path.c_str(), (dir.path + "/a/link").c_str()) == 0);
  REQUIRE(remove_tree(dir.path + "/a").has_value());
  CHECK(!exists(dir.path + "/a"));
  CHECK(exists(dir.path + "/keep"));
  CHECK(remove_tree(dir.path + "/a").has_value());
  REQUIRE(write_file(dir.path + "/file", "x").has_value());
  CHECK(!make_dirs(dir.path + "/file/x").has_value());
}

}  // namespace panal
