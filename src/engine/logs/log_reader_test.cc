#include "engine/logs/log_reader.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include "base/fd.h"
#include "io/loop_test.h"

namespace panal {
namespace {

using test::ImmediateLoop;
ImmediateLoop now_loop;

template <class T>
T wait_for(Task<T> task) {
  std::optional<T> out;
  Scope scope;
  const auto run = [&]() -> Task<void> { out.emplace(co_await std::move(task)); };
  scope.spawn(run());
  return std::move(*out);
}

std::string read_remaining(LogReader& reader) {
  std::string out;
  do
    while (auto l = reader.next()) out += l->text;
  while (wait_for(reader.advance(now_loop)));
  return out;
}

struct LogFile {
  std::string dir, path;
  LogFile() {
    char name[] = "/tmp/panal-logs-XXXXXX";
    dir = ::mkdtemp(name);
    path = dir + "/log";
    add("");
  }
  ~LogFile() { std::filesystem::remove_all(dir); }
  std::string content;
  void add(const std::string& text) {
    content += text;
    REQUIRE(write_file(path, content).has_value());
  }
  void line(const std::string& text, const char* stream = "stdout", char tag = 'F') {
    add("2026-11-20T16:57:59.000000001+00:00 " + std::string(stream) + " " + tag + " " + text + "\n");
  }
  std::string tail(
      size_t lines,
      const std::function<bool(const LogLine&)>& filter = [](const LogLine&) { return true; }) const {
    LogReader reader(path);
    REQUIRE(wait_for(reader.seek_tail(now_loop, lines, filter)).has_value());
    return read_remaining(reader);
  }
};

}  // namespace

TEST_CASE("log reader: a raw line is parsed") {
  const auto l = parse_log_line("2026-11-20T16:57:59.5+01:00 stderr F hello  world ");
  REQUIRE(l.has_value());
  CHECK(rfc3339(l->time) == "2026-11-20T15:57:59.5Z");
  CHECK(l->stream == 2);
  CHECK(l->text == "hello  world \n");
  CHECK(parse_log_line("2026-11-20T16:57:59Z stdout P part")->text == "part");
  CHECK(parse_log_line("2026-11-20T16:57:59Z stdout F ")->text == "\n");
  for (const auto* text :
       {"", "x", "2026-11-20T16:57:59Z", "2026-11-20T16:57:59Z stdout", "2026-11-20T16:57:59Z stdout F",
        "2026-11-20T16:57:59Z stdout FF x", "when stdout F x"})
    CHECK_MESSAGE(!parse_log_line(text), std::string(text));
}

TEST_CASE("log reader: only complete lines of a growing file are returned") {
  LogFile f;
  LogReader r(f.path);
  CHECK(!r.next());
  f.line("one");
  CHECK(wait_for(r.advance(now_loop)));
  CHECK(r.next()->text == "one\n");
  CHECK(!r.next());
  f.add("2026-11-20T16:57:59Z stdout F half");
  CHECK(!r.next());
  f.add(" done\nnonsense\n");
  f.line("after");
  CHECK(r.next()->text == "half done\n");
  CHECK(r.next()->text == "after\n");
  LogReader none(f.dir + "/none");
  CHECK(!wait_for(none.advance(now_loop)));
}

TEST_CASE("log reader: lines longer than a block are not split") {
  LogFile f;
  f.line(std::string(200'000, 'x'));
  f.line("end");
  LogReader r(f.path);
  REQUIRE(wait_for(r.advance(now_loop)));
  CHECK(r.next()->text.size() == 200'001);
  CHECK(r.next()->text == "end\n");
  CHECK(f.tail(1) == "end\n");
  CHECK(f.tail(2).size() == 200'005);
}

TEST_CASE("the tail counts lines, with partial ones joined") {
  LogFile f;
  f.line("1");
  f.line("2a", "stdout", 'P');
  f.line("2b", "stdout", 'P');
  f.line("2c");
  f.line("3");
  CHECK(f.tail(0).empty());
  CHECK(f.tail(1) == "3\n");
  CHECK(f.tail(2) == "2a2b2c\n3\n");
  CHECK(f.tail(3) == "1\n2a2b2c\n3\n");
  CHECK(f.tail(99) == "1\n2a2b2c\n3\n");
  f.line("4 unfinished", "stdout", 'P');
  CHECK(f.tail(1) == "4 unfinished");
  CHECK(f.tail(2) == "3\n4 unfinished");
}

TEST_CASE("the tail counts only lines that pass the filter") {
  LogFile f;
  for (int i = 0; i < 6; ++i) f.line(std::to_string(i), i % 2 ? "stderr" : "stdout");
  const auto out = [](const LogLine& l) { return l.stream == 1; };
  CHECK(f.tail(1, out) == "4\n5\n");
  CHECK(f.tail(2, out) == "2\n3\n4\n5\n");
}

TEST_CASE("an interleaved stream does not break a partial line") {
  LogFile f;
  f.line("0");
  f.line("a1", "stdout", 'P');
  f.line("err", "stderr");
  f.line("a2");
  f.line("z");
  const auto out = [](const LogLine& l) { return l.stream == 1; };
  CHECK(f.tail(2, out) == "a1err\na2\nz\n");
}

TEST_CASE("a reader starts a truncated file again, unless only an unfinished line was removed") {
  LogFile f;
  LogReader reader(f.path);
  for (const std::string text :
       {"the first line", "short", "a line that makes the file longer than before"}) {
    f.content.clear();
    f.line(text);
    CHECK(read_remaining(reader) == text + "\n");
  }
  const std::string complete = f.content;
  f.add("2026-11-20T16:57:59.000000001+00:00 stdout F ne");
  CHECK(read_remaining(reader).empty());
  f.content = complete;
  f.add("");
  CHECK(read_remaining(reader).empty());
  f.line("next");
  CHECK(read_remaining(reader) == "next\n");
}

TEST_CASE("the tail spans many blocks") {
  LogFile f;
  std::string text;
  std::vector<std::string> lines;
  for (int i = 0; i < 5000; ++i) {
    lines.push_back(std::string(static_cast<size_t>(i * 7 % 90), 'x') + std::to_string(i));
    text += "2026-11-20T16:57:59.000000001+00:00 stdout F " + lines.back() + "\n";
  }
  f.add(text);
  for (const size_t n : {1u, 2u, 100u, 700u, 1500u, 4999u, 5000u, 5001u}) {
    std::string expected;
    for (size_t i = n < lines.size() ? lines.size() - n : 0; i < lines.size(); ++i)
      expected += lines[i] + "\n";
    CHECK_MESSAGE((f.tail(n) == expected), n);
  }
}

TEST_CASE("the tail ignores an incomplete last line") {
  LogFile f;
  f.line("1");
  f.line("2");
  f.add("2026-11-20T16:57:59Z stdout F hal");
  CHECK(f.tail(1) == "2\n");
}

}  // namespace panal
