#include "engine/logs/raw_log_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include "base/log.h"
#include "engine/logs/log_reader.h"
#include "io/loop_test.h"

namespace panal {
namespace {

namespace fs = std::filesystem;

using test::ImmediateLoop;
// Imitates conmon's logging: it writes to its open file and rotates by name.
struct FakeConmon {
  ImmediateLoop loop;
  std::string dir, path;
  Fd fd;
  int written = 0;
  FakeConmon() {
    char name[] = "/tmp/panal-log-files-XXXXXX";
    dir = ::mkdtemp(name);
    path = dir + "/container.log";
  }
  ~FakeConmon() { fs::remove_all(dir); }
  void start() {
    fd = Fd(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(static_cast<bool>(fd));
  }
  void write(int lines) {
    for (int i = 0; i < lines; ++i)
      REQUIRE(write_all(fd.get(),
                        "2026-11-20T16:57:59.000000001+00:00 stdout F " + std::to_string(++written) + "\n")
                  .has_value());
  }
  void rotate() {
    const std::string temporary = path + ".tmp";
    fd = Fd(::open(temporary.c_str(), O_WRONLY | O_TRUNC | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(static_cast<bool>(fd));
    REQUIRE(::rename(temporary.c_str(), path.c_str()) == 0);
  }
  std::string numbers() const {
    std::string out;
    for (const auto& s : log_segments(path))
      out += (out.empty() ? "" : " ") + std::to_string(s.number) + (s.compressed ? "z" : "") +
             (s.active ? "*" : "");
    return out;
  }
  bool advance(LogReader& reader) {
    bool more = false;
    Scope scope;
    const auto run = [&]() -> Task<void> { more = co_await reader.advance(loop); };
    scope.spawn(run());
    return more;
  }
  std::vector<int> read_remaining(LogReader& reader) {
    std::vector<int> out;
    do
      while (auto l = reader.next()) out.push_back(std::stoi(l->text));
    while (advance(reader));
    return out;
  }
  std::vector<int> tail(size_t lines) {
    LogReader reader(path);
    Scope scope;
    const auto run = [&]() -> Task<void> {
      REQUIRE((co_await reader.seek_tail(loop, lines, [](const LogLine&) { return true; })).has_value());
    };
    scope.spawn(run());
    return read_remaining(reader);
  }
  std::vector<int> all() {
    LogReader reader(path);
    return read_remaining(reader);
  }
  static std::vector<int> range(int first, int last) {
    std::vector<int> out;
    for (int i = first; i <= last; ++i) out.push_back(i);
    return out;
  }
};

const LogLimits kThreeFiles{1000, 3, false};

}  // namespace

TEST_CASE("a truncated compressed log file is read as far as possible, with a warning") {
  FakeConmon conmon;
  conmon.start();
  conmon.write(1000);
  REQUIRE(compress_log({.path = conmon.path}).has_value());
  const LogSegment segment{.path = conmon.path + ".gz", .compressed = true};
  std::string warnings;
  log::set_sink([&warnings](log::Level, std::string_view record) { warnings += record; });
  CHECK(open_segment(segment).has_value());
  CHECK(warnings.empty());

  fs::resize_file(segment.path, fs::file_size(segment.path) / 2);
  const auto text = open_segment(segment);
  log::set_sink(nullptr);
  CHECK(warnings.contains(segment.path));
  REQUIRE(text.has_value());
  CHECK(::lseek(text->get(), 0, SEEK_END) > 0);
}

TEST_CASE("log files: a rotation keeps the previous file and deletes the oldest") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  conmon.write(2);
  CHECK(conmon.numbers() == "1*");
  for (int rotate = 2; rotate <= 5; ++rotate) {
    conmon.rotate();
    handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
    conmon.write(2);
  }
  CHECK(conmon.numbers() == "3 4 5*");
  CHECK(conmon.all() == FakeConmon::range(5, 10));
  CHECK(conmon.tail(3) == FakeConmon::range(8, 10));
  CHECK(conmon.tail(0).empty());
  CHECK(conmon.tail(99) == FakeConmon::range(5, 10));
}

TEST_CASE("log files: a rotation in progress is not disturbed") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  conmon.write(2);
  conmon.rotate();
  conmon.write(2);
  const std::string temporary = conmon.path + ".tmp";
  conmon.fd = Fd(::open(temporary.c_str(), O_WRONLY | O_TRUNC | O_CREAT | O_CLOEXEC,
                        0600));  // the first half of a second rotation
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  REQUIRE(::rename(temporary.c_str(), conmon.path.c_str()) == 0);  // conmon exits if this fails
  conmon.write(2);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kKeepOlder);
  CHECK(conmon.all() == FakeConmon::range(1, 6));
}

TEST_CASE("log files: one rotation without a daemon loses nothing") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  conmon.write(2);
  conmon.rotate();
  conmon.write(2);
  CHECK(conmon.all() == FakeConmon::range(1, 4));  // even before the daemon handles the rotation
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kKeepOlder);
  conmon.rotate();
  conmon.write(1);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kKeepOlder);
  CHECK(conmon.numbers() == "1 2 3*");
  CHECK(conmon.all() == FakeConmon::range(1, 5));
}

TEST_CASE("log files: many rotations without a daemon keep the last file and skip a number") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  for (int i = 0; i < 6; ++i) {
    conmon.write(2);
    conmon.rotate();
  }
  conmon.write(2);
  CHECK(conmon.numbers() == "1 2 4*");
  CHECK(conmon.all() == std::vector<int>{1, 2, 3, 4, 13, 14});
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kKeepOlder);
  CHECK(conmon.numbers() == "1 2 4*");
  conmon.rotate();
  conmon.write(1);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kKeepOlder);
  CHECK(conmon.numbers() == "2 4 5*");
  CHECK(conmon.all() == std::vector<int>{3, 4, 13, 14, 15});
}

TEST_CASE("log files: rotations that outpace the daemon leave no gap") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  for (int i = 0; i < 6; ++i) {
    conmon.write(2);
    conmon.rotate();
  }
  conmon.write(2);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  CHECK(conmon.all() == FakeConmon::range(13, 14));
}

TEST_CASE("log files: a follower continues across rotations") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  conmon.write(1);
  LogReader reader(conmon.path);
  CHECK(conmon.read_remaining(reader) == FakeConmon::range(1, 1));
  conmon.write(2);
  conmon.rotate();
  conmon.write(2);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  CHECK(conmon.read_remaining(reader) == FakeConmon::range(2, 5));
  CHECK(conmon.read_remaining(reader).empty());
  for (int i = 0; i < 5; ++i) {
    conmon.write(2);
    conmon.rotate();
    handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  }
  conmon.write(1);
  CHECK(conmon.read_remaining(reader).back() == conmon.written);
  // A reader that has missed rotations continues with the oldest remaining file.
  LogReader lagging(conmon.path);
  REQUIRE(conmon.advance(lagging));
  const int first = std::stoi(lagging.next()->text);
  for (int i = 0; i < 5; ++i) {
    conmon.write(2);
    conmon.rotate();
    handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  }
  const auto read_remaining = conmon.read_remaining(lagging);
  CHECK(read_remaining.front() == first + 1);  // from the file that it has open
  CHECK(read_remaining.back() == conmon.written);
}

TEST_CASE("log files: a restart continues in the same file unless it is half full") {
  FakeConmon conmon;
  const LogLimits two{400, 2, false};
  REQUIRE(prepare_log(conmon.path, two).has_value());
  conmon.start();
  conmon.write(2);
  REQUIRE(prepare_log(conmon.path, two).has_value());
  conmon.start();
  conmon.write(5);
  CHECK(conmon.numbers() == "1*");
  REQUIRE(prepare_log(conmon.path, two).has_value());
  conmon.start();
  conmon.write(1);
  CHECK(conmon.numbers() == "1 2*");
  CHECK(conmon.all() == FakeConmon::range(1, 8));
  conmon.rotate();
  handle_log_rotation(conmon.path, two, OnGap::kDropOlder);
  CHECK(conmon.numbers() == "2 3*");
}

TEST_CASE("log files: max-file=1 keeps one file, and an older daemon's plain file is adopted") {
  FakeConmon conmon;
  conmon.start();
  conmon.write(3);
  CHECK(conmon.numbers() == "1*");
  const LogLimits one{100, 1, false};
  REQUIRE(prepare_log(conmon.path, one).has_value());
  conmon.start();
  conmon.write(1);
  CHECK(conmon.numbers() == "2*");
  conmon.rotate();
  conmon.write(1);
  handle_log_rotation(conmon.path, one, OnGap::kDropOlder);
  CHECK(conmon.numbers() == "3*");
  CHECK(conmon.all() == FakeConmon::range(5, 5));
}

TEST_CASE("log files: compressed files are read and counted like others") {
  FakeConmon conmon;
  const LogLimits compressed{1000, 4, true};
  REQUIRE(prepare_log(conmon.path, compressed).has_value());
  conmon.start();
  for (int i = 0; i < 4; ++i) {
    conmon.write(3);
    conmon.rotate();
    handle_log_rotation(conmon.path, compressed, OnGap::kDropOlder);
    while (const auto next = next_log_to_compress(conmon.path, compressed))
      REQUIRE(compress_log(*next).has_value());
  }
  conmon.write(1);
  CHECK(conmon.numbers() == "2z 3z 4z 5*");
  CHECK(conmon.all() == FakeConmon::range(4, 13));
  CHECK(conmon.tail(5) == FakeConmon::range(9, 13));
  // A crash between compressing and deleting leaves both files.
  REQUIRE(write_file(conmon.path + ".4", "half").has_value());
  CHECK(conmon.numbers() == "2z 3z 4z 5*");
}

TEST_CASE("log files: a reader resumes at a saved position") {
  FakeConmon conmon;
  REQUIRE(prepare_log(conmon.path, kThreeFiles).has_value());
  conmon.start();
  conmon.write(3);
  LogReader reader(conmon.path);
  REQUIRE(conmon.advance(reader));
  (void)reader.next();
  (void)reader.next();
  const auto position = reader.position();
  conmon.rotate();
  conmon.write(1);
  handle_log_rotation(conmon.path, kThreeFiles, OnGap::kDropOlder);
  LogReader current(conmon.path);
  Scope scope;
  const auto run = [&]() -> Task<void> { co_await current.seek(conmon.loop, position); };
  scope.spawn(run());
  CHECK(conmon.read_remaining(current) == FakeConmon::range(3, 4));
}

}  // namespace panal
