#include "engine/logs/json_log.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <random>

#include <fmt/format.h>

#include "base/text.h"
#include "engine/logs/json_lines.h"
#include "io/loop_test.h"
#undef CHECK
#include <doctest/doctest.h>

namespace panal {
namespace {

namespace fs = std::filesystem;
using test::NowLoop;

const std::string kStamp = "2026-11-20T16:57:59.500000000+01:00";

/// A container's folder with a conmon as far as its log goes, and the daemon that moves the log.
struct Folder {
  std::string dir, attributes;
  LogLimits limits{0, 1, false};
  std::unique_ptr<JsonLog> log;
  Fd monitor;
  std::string said[3];
  int64_t ns = 0;
  Folder() {
    char name[] = "/tmp/panal-json-log-XXXXXX";
    dir = ::mkdtemp(name);
    begin_life();
    begin_daemon();
  }
  ~Folder() { fs::remove_all(dir); }
  std::string json() const { return json_log_in(dir, "box"); }
  std::string place() const { return dir + "/box-json.place"; }
  void begin_life() {
    monitor = Fd(::open(log_in(dir).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(static_cast<bool>(monitor));
  }
  void begin_daemon(const std::string& boot = "boot") {
    log = std::make_unique<JsonLog>(dir, "box", limits, boot);
  }
  void write(const std::string& text, int stream = 1) {
    const bool whole = text.ends_with('\n');
    char time[64];
    std::snprintf(time, sizeof time, "2026-11-20T16:57:%02d.%09d+00:00", static_cast<int>(ns / 1'000'000'000),
                  static_cast<int>(ns % 1'000'000'000));
    ns += 1000;
    said[stream] += text;
    const std::string body = whole ? text.substr(0, text.size() - 1) : text;
    REQUIRE(write_all(monitor.get(), std::string(time) + (stream == 2 ? " stderr " : " stdout ") +
                                         (whole ? "F " : "P ") + body + "\n")
                .has_value());
  }
  JsonLog::Next step(bool ended = false) {
    const auto next = log->step(attributes, ended);
    REQUIRE_MESSAGE(next.has_value(), (next ? "" : next.error().message));
    return *next;
  }
  void move(bool ended = false) {
    for (JsonLog::Next next; (next = step(ended)) != JsonLog::Next::kNothing;)
      if (next == JsonLog::Next::kTurn)
        REQUIRE(log->turn().has_value());
      else if (next == JsonLog::Next::kNumber)
        log_turned(log_in(dir), {1, 1000, false}, Hole::kKeepOlder);
  }
  std::vector<LogLine> lines() {
    NowLoop loop;
    std::vector<LogLine> out;
    LogReader reader(log->path(), [this] { return log->segments(); });
    Scope scope;
    const auto run = [&]() -> Task<void> {
      do
        while (auto l = reader.next()) out.push_back(std::move(*l));
      while (co_await reader.advance(loop));
    };
    scope.spawn(run());
    return out;
  }
  std::string heard(int stream) {
    std::string out;
    for (const auto& l : lines())
      if (l.stream == stream) out += l.text;
    return out;
  }
};

size_t size_of(const std::string& path) { return exists(path) ? fs::file_size(path) : 0; }

}  // namespace

TEST_CASE("json-file: a line is as Docker's, whatever the machine's time zone") {
  Stamps stamps;
  std::string out;
  const auto put = [&](const char* local) {
    out.clear();
    put_json_line(out, "a \"b\" <c>\t\x1b[0m \xc3\xb1", true, 2, "{\"tag\":\"x\"}", stamps.utc(local).view());
    return out;
  };
  const std::string head =
      "{\"log\":\"a \\\"b\\\" \\u003cc\\u003e\\t\\u001b[0m "
      "\xc3\xb1\\n\",\"stream\":\"stderr\",\"attrs\":{\"tag\":\"x\"},\"time\":\"";
  CHECK(put("2026-11-20T16:57:59.120000000+01:00") == head + "2026-11-20T15:57:59.12Z\"}\n");
  CHECK(put("2026-11-20T16:57:59.000000000+01:00") == head + "2026-11-20T15:57:59Z\"}\n");
  CHECK(put("2026-11-20T16:57:59.000000001-02:30") == head + "2026-11-20T19:27:59.000000001Z\"}\n");
  for (const char* wrong : {"", "now", "2026-11-20T16:57:59", "2026-11-20 25:57:59.1Z"})
    CHECK_MESSAGE(stamps.utc(wrong).size == 0, std::string(wrong));
}

TEST_CASE("json-file: every byte comes back") {
  std::string all;
  for (int c = 0; c < 256; ++c) all += static_cast<char>(c);
  all += "\xf0\x9f\x90\x9d \xed\xb2\x80 \xe2\x82 \xc0\x80 \xf4\x90\x80\x80 \xef\xbf\xbd";
  std::string out;
  put_json_line(out, all, false, 1, "{\"time\":\"\\\"time\\\":\"}", "2026-11-20T16:57:59Z");
  CHECK(std::ranges::count(out, '\n') == 1);
  CHECK(to_utf8(out) == out);
  out.pop_back();
  const auto line = parse_log_line(out);
  REQUIRE(line.has_value());
  CHECK((line->text == all));
  CHECK(line->stream == 1);
  CHECK(rfc3339(line->time) == "2026-11-20T16:57:59Z");
  CHECK(parse_json_line(R"({"log":"\ud83d\udc1d\u00f1","stream":"stdout","time":"2026-11-20T16:57:59Z"})")
            ->text == "\xf0\x9f\x90\x9d\xc3\xb1");
  for (const char* wrong : {"{", R"({"log":"x)", R"({"log":"x\)", R"({"log":"\u12","stream":"stdout"})",
                            R"({"log":"x","stream":"other","time":"2026-11-20T16:57:59Z"})",
                            R"({"log":"x","stream":"stdout","time":"now"})"})
    CHECK_MESSAGE(!parse_log_line(wrong), std::string(wrong));
}

TEST_CASE("json-file: what a program writes in pieces is one line") {
  Folder f;
  f.write("ho");
  f.write("er", 2);
  f.move();
  CHECK(size_of(f.json()) == 0);
  CHECK(f.log->rest().contains("\"ho\""));
  f.write("la\n");
  f.write("ror\n", 2);
  f.write("next\n");
  f.move();
  const auto lines = f.lines();
  REQUIRE(lines.size() == 3);
  CHECK(lines[0].text + lines[1].text + lines[2].text == "hola\nerror\nnext\n");
  CHECK(f.log->rest().empty());
}

TEST_CASE("json-file: an unfinished line ends with the container, and holds nothing up for ever") {
  Folder f;
  f.write("no newline");
  f.move(true);
  CHECK(f.heard(1) == "no newline");
  f.begin_life();
  f.write("second life\n");
  f.move();
  CHECK(f.heard(1) == "no newlinesecond life\n");
  f.write("Password: ");
  for (int i = 0; i < 5000; ++i) f.write("busy " + std::to_string(i) + "\n", 2);
  f.move();
  CHECK(f.heard(1) == f.said[1]);
  CHECK((f.heard(2) == f.said[2]));
}

TEST_CASE("json-file: turned over at max-size, as Docker names the files") {
  Folder f;
  f.limits = {2000, 3, false};
  f.begin_daemon();
  for (int i = 0; i < 100; ++i) f.write("line " + std::to_string(i) + "\n");
  f.move();
  CHECK(size_of(f.json()) <= 2000);
  CHECK(size_of(f.json() + ".1") <= 2000);
  CHECK(size_of(f.json() + ".2") > 1900);
  CHECK(!exists(f.json() + ".3"));
  const auto lines = f.lines();
  CHECK(lines.size() > 50);
  for (size_t i = 0; i < lines.size(); ++i)
    CHECK(lines[i].text == "line " + std::to_string(100 - lines.size() + i) + "\n");
  f.limits = {2000, 3, true};
  f.begin_daemon();
  while (const auto next = f.log->to_pack()) REQUIRE(pack_log(*next).has_value());
  CHECK(exists(f.json() + ".1.gz"));
  CHECK(!exists(f.json() + ".1"));
  CHECK(f.lines().size() == lines.size());
  for (int i = 100; i < 130; ++i) f.write("line " + std::to_string(i) + "\n");
  f.move();
  CHECK(exists(f.json() + ".2.gz"));
  CHECK(exists(f.json() + ".1"));
  CHECK(f.lines().back().text == "line 129\n");
  f.limits = {2000, 1, false};
  f.begin_daemon();
  for (int i = 130; i < 200; ++i) f.write("line " + std::to_string(i) + "\n");
  f.move();
  CHECK(f.lines().back().text == "line 199\n");
  CHECK(!exists(f.json() + ".1"));
}

TEST_CASE("json-file: a turn that was cut short loses no file") {
  Folder f;
  f.limits = {100, 4, false};
  for (const char* name : {".1", ".2"}) REQUIRE(write_file(f.json() + name, name).has_value());
  REQUIRE(write_file(f.json(), "live").has_value());
  f.begin_daemon();
  fs::rename(f.json() + ".2", f.json() + ".3");
  fs::rename(f.json() + ".1", f.json() + ".2");
  REQUIRE(f.log->turn().has_value());
  CHECK(read_file(f.json() + ".1").value() == "live");
  CHECK(read_file(f.json() + ".2").value() == ".1");
  CHECK(read_file(f.json() + ".3").value() == ".2");
}

TEST_CASE("json-file: the text goes from the disk when it is moved") {
  Folder f;
  const std::string line(1000, 'x');
  for (int i = 0; i < 5000; ++i) f.write(line + "\n");
  f.move();
  struct stat s{};
  REQUIRE(::stat(log_in(f.dir).c_str(), &s) == 0);
  CHECK(s.st_blocks * 512 < 1'500'000);
  f.move(true);
  REQUIRE(::stat(log_in(f.dir).c_str(), &s) == 0);
  CHECK(s.st_blocks * 512 <= 8192);
  f.write("after\n");
  f.move();
  CHECK((f.heard(1) == f.said[1]));
}

TEST_CASE("json-file: somebody empties or removes the file") {
  Folder f;
  f.write("one\n");
  f.move();
  fs::resize_file(f.json(), 0);
  f.write("two\n");
  f.move();
  CHECK(f.heard(1) == "two\n");
  fs::remove(f.json());
  f.write("three\n");
  f.begin_daemon();
  f.move();
  CHECK(f.heard(1) == "three\n");
}

TEST_CASE("json-file: what an earlier release has written is moved, too") {
  Folder f;
  const LogLimits old{1000, 5, false};
  f.monitor.reset();
  fs::remove(log_in(f.dir));
  REQUIRE(prepare_log(log_in(f.dir), old).has_value());
  f.begin_life();
  for (int turn = 0; turn < 3; ++turn) {
    for (int i = 0; i < 10; ++i) f.write(std::to_string(turn) + " " + std::to_string(i) + "\n");
    const std::string fresh = log_in(f.dir) + ".tmp";  // as conmon turns it over
    f.monitor = Fd(::open(fresh.c_str(), O_WRONLY | O_TRUNC | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(::rename(fresh.c_str(), log_in(f.dir).c_str()) == 0);
    if (turn < 1) log_turned(log_in(f.dir), old, Hole::kKeepOlder);
  }
  f.write("end\n");
  f.move();
  CHECK(f.heard(1).starts_with("0 0\n0 1\n"));
  CHECK(f.heard(1).ends_with("end\n"));
  f.write("more\n");
  f.move();
  CHECK(f.heard(1).ends_with("end\nmore\n"));
}

// A daemon that is killed has appended some of a step's lines, or all, and has noted its place, or not.
TEST_CASE("json-file: a daemon killed at any moment neither loses nor doubles a byte") {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    std::mt19937 random(seed);
    const auto chance = [&](unsigned percent) { return random() % 100 < percent; };
    Folder f;
    if (chance(50)) f.limits = {3000, 1000, false};
    f.begin_daemon();
    for (int round = 0; round < 40; ++round) {
      for (unsigned i = random() % 30; i > 0; --i) {
        std::string text(random() % 60, static_cast<char>('a' + random() % 26));
        text += std::to_string(round);
        f.write(chance(70) ? text + "\n" : text, chance(50) ? 1 : 2);
      }
      std::string before = read_file(f.place()).value_or("");
      const std::string text = read_file(log_in(f.dir)).value();
      const size_t size = size_of(f.json());
      const bool ended = chance(20);
      const auto next = f.step(ended);
      const size_t now = size_of(f.json());
      if (!before.empty() && chance(50)) {
        // What is noted before the lines are appended: a new file, and where unfinished lines are cut.
        if (*parse_int(before.substr(63, 20)) > static_cast<int64_t>(size))
          before.replace(63, 20, fmt::format("{:020}", size));
        if (ended && *parse_int(before.substr(84, 20)) == 0)
          before.replace(84, 20, fmt::format("{:020}", text.size()));
        REQUIRE(write_file(f.place(), before).has_value());
        const Fd file(
            ::open(log_in(f.dir).c_str(), O_WRONLY | O_CLOEXEC));  // it goes after the place is noted
        REQUIRE(::pwrite(file.get(), text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()));
        if (chance(50)) fs::resize_file(f.json(), size + random() % (now - size + 1));
        f.begin_daemon();
      } else if (next == JsonLog::Next::kTurn) {
        REQUIRE(f.log->turn().has_value());
        if (chance(50)) f.begin_daemon();
      }
    }
    f.move(true);
    CHECK_MESSAGE((f.heard(1) == f.said[1]), seed);
    CHECK_MESSAGE((f.heard(2) == f.said[2]), seed);
  }
}

TEST_CASE("json-file: after a crash of the machine it goes on behind the last line") {
  for (const size_t lost : {0u, 1u, 50u, 400u}) {
    Folder f;
    for (int i = 0; i < 20; ++i) f.write(std::to_string(i) + "\n");
    f.move();
    fs::resize_file(f.json(), size_of(f.json()) - lost);
    if (lost == 50) fs::remove(f.place());
    f.begin_life();
    f.write("after\n");
    f.begin_daemon("another boot");
    f.move();
    CHECK_MESSAGE((f.heard(1) == f.said[1]), lost);
  }
}

TEST_CASE("a reader that wants lines from a time on begins near them") {
  Folder f;
  f.ns = 0;
  const std::string line(1000, 'x');
  for (int i = 0; i < 5000; ++i) {
    f.write(line + "\n");
    f.ns += 9'999'000;  // 50 s in all
  }
  f.move();
  NowLoop loop;
  const auto lines_from = [&](const char* time) {
    LogReader reader(f.log->path(), [&f] { return f.log->segments(); });
    Scope scope;
    const auto run = [&]() -> Task<void> { co_await reader.seek_time(loop, *parse_rfc3339(time)); };
    scope.spawn(run());
    size_t out = 0;
    while (reader.next()) ++out;
    return out;
  };
  CHECK(lines_from("2026-11-20T16:57:10Z") == 5000);
  const size_t late = lines_from("2026-11-20T16:58:40Z");  // a minute before: the last 10 s
  CHECK(late >= 1000);
  CHECK(late < 2500);
}

TEST_CASE("json-file: a place in a hole of freed text is no line") {
  Folder f;
  const std::string line(1000, 'x');
  for (int i = 0; i < 3000; ++i) f.write(line + "\n");
  f.move(true);
  f.write("after\n");
  f.begin_daemon("another boot");
  f.move();
  CHECK(f.lines().size() == 3001);
}

}  // namespace panal
