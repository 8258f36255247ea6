#include "engine/logs/json_file_writer.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <random>

#include <fmt/format.h>

#include <doctest/doctest.h>
#include "base/text.h"
#include "engine/logs/json_lines.h"
#include "io/loop_test.h"

namespace panal {
namespace {

namespace fs = std::filesystem;
using test::ImmediateLoop;

const std::string kTimestamp = "2026-11-20T16:57:59.500000000+01:00";

// A container directory, with a fake conmon that writes the raw log and a JsonLog that converts it.
struct Fixture {
  std::string dir, attributes;
  LogLimits limits{0, 1, false};
  std::unique_ptr<JsonLog> log;
  Fd conmon;
  std::string written[3];
  int64_t ns = 0;
  Fixture() {
    char name[] = "/tmp/panal-json-log-XXXXXX";
    dir = ::mkdtemp(name);
    start_run();
    start_daemon();
  }
  ~Fixture() { fs::remove_all(dir); }
  std::string json() const { return json_log_path(dir, "box"); }
  std::string checkpoint() const { return dir + "/box-json.place"; }
  void start_run() {
    conmon = Fd(::open(raw_log_path(dir).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(static_cast<bool>(conmon));
  }
  void start_daemon(const std::string& boot_id = "boot") {
    log = std::make_unique<JsonLog>(dir, "box", limits, boot_id);
  }
  void write(const std::string& text, int stream = 1) {
    const bool complete = text.ends_with('\n');
    char time[64];
    std::snprintf(time, sizeof time, "2026-11-20T16:57:%02d.%09d+00:00", static_cast<int>(ns / 1'000'000'000),
                  static_cast<int>(ns % 1'000'000'000));
    ns += 1000;
    written[stream] += text;
    const std::string body = complete ? text.substr(0, text.size() - 1) : text;
    REQUIRE(write_all(conmon.get(), std::string(time) + (stream == 2 ? " stderr " : " stdout ") +
                                        (complete ? "F " : "P ") + body + "\n")
                .has_value());
  }
  JsonLog::StepResult step(bool exited = false) {
    const auto next = log->step(attributes, exited);
    REQUIRE_MESSAGE(next.has_value(), (next ? "" : next.error().message));
    return *next;
  }
  void convert(bool exited = false) {
    for (JsonLog::StepResult next; (next = step(exited)) != JsonLog::StepResult::kDone;)
      if (next == JsonLog::StepResult::kRotate)
        REQUIRE(log->rotate().has_value());
      else if (next == JsonLog::StepResult::kNumberRawFile)
        handle_log_rotation(raw_log_path(dir), {1, 1000, false}, OnGap::kKeepOlder);
  }
  std::vector<LogLine> lines() {
    ImmediateLoop loop;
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
  std::string read_back(int stream) {
    std::string out;
    for (const auto& l : lines())
      if (l.stream == stream) out += l.text;
    return out;
  }
};

size_t size_of(const std::string& path) { return exists(path) ? fs::file_size(path) : 0; }

}  // namespace

TEST_CASE("json-file: lines match Docker's in any time zone") {
  TimestampConverter timestamps;
  std::string out;
  const auto put = [&](const char* local) {
    out.clear();
    append_json_line(out, "a \"b\" <c>\t\x1b[0m \xc3\xb1", true, 2, "{\"tag\":\"x\"}",
                     timestamps.to_utc(local).view());
    return out;
  };
  const std::string head =
      "{\"log\":\"a \\\"b\\\" \\u003cc\\u003e\\t\\u001b[0m "
      "\xc3\xb1\\n\",\"stream\":\"stderr\",\"attrs\":{\"tag\":\"x\"},\"time\":\"";
  CHECK(put("2026-11-20T16:57:59.120000000+01:00") == head + "2026-11-20T15:57:59.12Z\"}\n");
  CHECK(put("2026-11-20T16:57:59.000000000+01:00") == head + "2026-11-20T15:57:59Z\"}\n");
  CHECK(put("2026-11-20T16:57:59.000000001-02:30") == head + "2026-11-20T19:27:59.000000001Z\"}\n");
  for (const char* invalid : {"", "now", "2026-11-20T16:57:59", "2026-11-20 25:57:59.1Z"})
    CHECK_MESSAGE(timestamps.to_utc(invalid).size == 0, std::string(invalid));
}

TEST_CASE("json-file: every byte survives a round trip") {
  std::string all;
  for (int c = 0; c < 256; ++c) all += static_cast<char>(c);
  all += "\xf0\x9f\x90\x9d \xed\xb2\x80 \xe2\x82 \xc0\x80 \xf4\x90\x80\x80 \xef\xbf\xbd";
  std::string out;
  append_json_line(out, all, false, 1, "{\"time\":\"\\\"time\\\":\"}", "2026-11-20T16:57:59Z");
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
  for (const char* invalid : {"{", R"({"log":"x)", R"({"log":"x\)", R"({"log":"\u12","stream":"stdout"})",
                              R"({"log":"x","stream":"other","time":"2026-11-20T16:57:59Z"})",
                              R"({"log":"x","stream":"stdout","time":"now"})"})
    CHECK_MESSAGE(!parse_log_line(invalid), std::string(invalid));
}

TEST_CASE("json-file: partial writes are joined into one line") {
  Fixture f;
  f.write("ho");
  f.write("er", 2);
  f.convert();
  CHECK(size_of(f.json()) == 0);
  CHECK(f.log->pending_lines().contains("\"ho\""));
  f.write("la\n");
  f.write("ror\n", 2);
  f.write("next\n");
  f.convert();
  const auto lines = f.lines();
  REQUIRE(lines.size() == 3);
  CHECK(lines[0].text + lines[1].text + lines[2].text == "hola\nerror\nnext\n");
  CHECK(f.log->pending_lines().empty());
}

TEST_CASE("json-file: an unfinished line is flushed at the exit or when it lags too far") {
  Fixture f;
  f.write("no newline");
  f.convert(true);
  CHECK(f.read_back(1) == "no newline");
  f.start_run();
  f.write("second life\n");
  f.convert();
  CHECK(f.read_back(1) == "no newlinesecond life\n");
  f.write("Password: ");
  for (int i = 0; i < 5000; ++i) f.write("busy " + std::to_string(i) + "\n", 2);
  f.convert();
  CHECK(f.read_back(1) == f.written[1]);
  CHECK((f.read_back(2) == f.written[2]));
}

TEST_CASE("json-file: the log rotates at max-size with Docker's file names") {
  Fixture f;
  f.limits = {2000, 3, false};
  f.start_daemon();
  for (int i = 0; i < 100; ++i) f.write("line " + std::to_string(i) + "\n");
  f.convert();
  CHECK(size_of(f.json()) <= 2000);
  CHECK(size_of(f.json() + ".1") <= 2000);
  CHECK(size_of(f.json() + ".2") > 1900);
  CHECK(!exists(f.json() + ".3"));
  const auto lines = f.lines();
  CHECK(lines.size() > 50);
  for (size_t i = 0; i < lines.size(); ++i)
    CHECK(lines[i].text == "line " + std::to_string(100 - lines.size() + i) + "\n");
  f.limits = {2000, 3, true};
  f.start_daemon();
  while (const auto next = f.log->next_to_compress()) REQUIRE(compress_log(*next).has_value());
  CHECK(exists(f.json() + ".1.gz"));
  CHECK(!exists(f.json() + ".1"));
  CHECK(f.lines().size() == lines.size());
  for (int i = 100; i < 130; ++i) f.write("line " + std::to_string(i) + "\n");
  f.convert();
  CHECK(exists(f.json() + ".2.gz"));
  CHECK(exists(f.json() + ".1"));
  CHECK(f.lines().back().text == "line 129\n");
  f.limits = {2000, 1, false};
  f.start_daemon();
  for (int i = 130; i < 200; ++i) f.write("line " + std::to_string(i) + "\n");
  f.convert();
  CHECK(f.lines().back().text == "line 199\n");
  CHECK(!exists(f.json() + ".1"));
}

TEST_CASE("json-file: an interrupted rotation loses no file") {
  Fixture f;
  f.limits = {100, 4, false};
  for (const char* name : {".1", ".2"}) REQUIRE(write_file(f.json() + name, name).has_value());
  REQUIRE(write_file(f.json(), "live").has_value());
  f.start_daemon();
  fs::rename(f.json() + ".2", f.json() + ".3");
  fs::rename(f.json() + ".1", f.json() + ".2");
  REQUIRE(f.log->rotate().has_value());
  CHECK(read_file(f.json() + ".1").value() == "live");
  CHECK(read_file(f.json() + ".2").value() == ".1");
  CHECK(read_file(f.json() + ".3").value() == ".2");
}

TEST_CASE("json-file: raw data is freed after conversion") {
  Fixture f;
  const std::string line(1000, 'x');
  for (int i = 0; i < 5000; ++i) f.write(line + "\n");
  f.convert();
  struct stat s{};
  REQUIRE(::stat(raw_log_path(f.dir).c_str(), &s) == 0);
  CHECK(s.st_blocks * 512 < 1'500'000);
  f.convert(true);
  REQUIRE(::stat(raw_log_path(f.dir).c_str(), &s) == 0);
  CHECK(s.st_blocks * 512 <= 8192);
  f.write("after\n");
  f.convert();
  CHECK((f.read_back(1) == f.written[1]));
}

TEST_CASE("json-file: conversion continues after the file is truncated or deleted") {
  Fixture f;
  f.write("one\n");
  f.convert();
  fs::resize_file(f.json(), 0);
  f.write("two\n");
  f.convert();
  CHECK(f.read_back(1) == "two\n");
  fs::remove(f.json());
  f.write("three\n");
  f.start_daemon();
  f.convert();
  CHECK(f.read_back(1) == "three\n");
}

TEST_CASE("json-file: the raw logs of an earlier release are converted") {
  Fixture f;
  const LogLimits old{1000, 5, false};
  f.conmon.reset();
  fs::remove(raw_log_path(f.dir));
  REQUIRE(prepare_log(raw_log_path(f.dir), old).has_value());
  f.start_run();
  for (int rotate = 0; rotate < 3; ++rotate) {
    for (int i = 0; i < 10; ++i) f.write(std::to_string(rotate) + " " + std::to_string(i) + "\n");
    const std::string temporary = raw_log_path(f.dir) + ".tmp";  // rotates as conmon does
    f.conmon = Fd(::open(temporary.c_str(), O_WRONLY | O_TRUNC | O_CREAT | O_CLOEXEC, 0600));
    REQUIRE(::rename(temporary.c_str(), raw_log_path(f.dir).c_str()) == 0);
    if (rotate < 1) handle_log_rotation(raw_log_path(f.dir), old, OnGap::kKeepOlder);
  }
  f.write("end\n");
  f.convert();
  CHECK(f.read_back(1).starts_with("0 0\n0 1\n"));
  CHECK(f.read_back(1).ends_with("end\n"));
  f.write("more\n");
  f.convert();
  CHECK(f.read_back(1).ends_with("end\nmore\n"));
}

// A killed daemon has appended some or all lines of a step, and may or may not have saved its checkpoint.
TEST_CASE("json-file: a daemon crash neither loses nor duplicates output") {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    std::mt19937 random(seed);
    const auto chance = [&](unsigned percent) { return random() % 100 < percent; };
    Fixture f;
    if (chance(50)) f.limits = {3000, 1000, false};
    f.start_daemon();
    for (int round = 0; round < 40; ++round) {
      for (unsigned i = random() % 30; i > 0; --i) {
        std::string text(random() % 60, static_cast<char>('a' + random() % 26));
        text += std::to_string(round);
        f.write(chance(70) ? text + "\n" : text, chance(50) ? 1 : 2);
      }
      std::string before = read_file(f.checkpoint()).value_or("");
      const std::string text = read_file(raw_log_path(f.dir)).value();
      const size_t size = size_of(f.json());
      const bool exited = chance(20);
      const auto next = f.step(exited);
      const size_t now = size_of(f.json());
      if (!before.empty() && chance(50)) {
        // A new file and the flush offset are saved in the checkpoint before any lines are appended.
        if (*parse_int(before.substr(63, 20)) > static_cast<int64_t>(size))
          before.replace(63, 20, fmt::format("{:020}", size));
        if (exited && *parse_int(before.substr(84, 20)) == 0)
          before.replace(84, 20, fmt::format("{:020}", text.size()));
        REQUIRE(write_file(f.checkpoint(), before).has_value());
        // raw data is freed only after the checkpoint is saved
        const Fd file(::open(raw_log_path(f.dir).c_str(), O_WRONLY | O_CLOEXEC));
        REQUIRE(::pwrite(file.get(), text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()));
        if (chance(50)) fs::resize_file(f.json(), size + random() % (now - size + 1));
        f.start_daemon();
      } else if (next == JsonLog::StepResult::kRotate) {
        REQUIRE(f.log->rotate().has_value());
        if (chance(50)) f.start_daemon();
      }
    }
    f.convert(true);
    CHECK_MESSAGE((f.read_back(1) == f.written[1]), seed);
    CHECK_MESSAGE((f.read_back(2) == f.written[2]), seed);
  }
}

TEST_CASE("json-file: conversion resumes after the last line after a power loss") {
  for (const size_t lost : {0u, 1u, 50u, 400u}) {
    Fixture f;
    for (int i = 0; i < 20; ++i) f.write(std::to_string(i) + "\n");
    f.convert();
    fs::resize_file(f.json(), size_of(f.json()) - lost);
    if (lost == 50) fs::remove(f.checkpoint());
    f.start_run();
    f.write("after\n");
    f.start_daemon("another boot");
    f.convert();
    CHECK_MESSAGE((f.read_back(1) == f.written[1]), lost);
  }
}

TEST_CASE("log reader: seek_time starts near the requested time") {
  Fixture f;
  f.ns = 0;
  const std::string line(1000, 'x');
  for (int i = 0; i < 5000; ++i) {
    f.write(line + "\n");
    f.ns += 9'999'000;  // 50 s in total
  }
  f.convert();
  ImmediateLoop loop;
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
  // starts a minute earlier, which covers the last 10 s
  const size_t recent = lines_from("2026-11-20T16:58:40Z");
  CHECK(recent >= 1000);
  CHECK(recent < 2500);
}

TEST_CASE("json-file: freed raw data is skipped after a power loss") {
  Fixture f;
  const std::string line(1000, 'x');
  for (int i = 0; i < 3000; ++i) f.write(line + "\n");
  f.convert(true);
  f.write("after\n");
  f.start_daemon("another boot");
  f.convert();
  CHECK(f.lines().size() == 3001);
}

}  // namespace panal
