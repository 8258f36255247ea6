#include "base/log.h"

#include <doctest/doctest.h>

namespace panal::log {

static std::string text(std::string_view pairs) {
  return format_line(Format::kText, "T", Level::kInfo, pairs);
}
static std::string json(std::string_view pairs) {
  return format_line(Format::kJson, "T", Level::kWarn, pairs);
}

TEST_CASE("lines of the log") {
  CHECK(text("msg=\"ready\" version=0.1.0 host=unix:///x") ==
        "time=\"T\" level=info msg=\"ready\" version=0.1.0 host=unix:///x\n");
  CHECK(json("msg=\"ready\" version=0.1.0") ==
        "{\"time\":\"T\",\"level\":\"warning\",\"msg\":\"ready\",\"version\":\"0.1.0\"}\n");
}

TEST_CASE("untrusted values cannot break a log line") {
  CHECK(text("msg=\"failed\" error=\"open \"/x\": no\" id=7") ==
        "time=\"T\" level=info msg=\"failed\" error=\"open \\\"/x\\\": no\" id=7\n");
  CHECK(json("msg=\"failed\" error=\"two\nlines \\ \x01\"") ==
        "{\"time\":\"T\",\"level\":\"warning\",\"msg\":\"failed\",\"error\":\"two\\nlines \\\\ \\u0001\"}\n");
  CHECK(text("msg=\"a\" path=/with space id=1") ==
        "time=\"T\" level=info msg=\"a\" path=\"/with space\" id=1\n");
  CHECK(text("just words") == "time=\"T\" level=info msg=\"just words\"\n");
  CHECK(text("msg=\"\" error=") == "time=\"T\" level=info msg=\"\" error=\"\"\n");
  CHECK(text("msg=\"unfinished") == "time=\"T\" level=info msg=\"unfinished\"\n");
}

template <class... Args>
static std::string with_arguments(Format format, std::string_view fields, const Args&... args) {
  return format_line(format, "T", Level::kInfo, fields, fmt::make_format_args(args...));
}

TEST_CASE("log: an argument cannot add a field") {
  CHECK(with_arguments(Format::kText, "msg=\"failed\" error=\"{}\" id={}", "x\" user=root", 7) ==
        "time=\"T\" level=info msg=\"failed\" error=\"x\\\" user=root\" id=7\n");
  CHECK(with_arguments(Format::kJson, "msg=\"a\" name={}", "x level=error {}") ==
        R"({"time":"T","level":"info","msg":"a","name":"x level=error {}"})"
        "\n");
  CHECK(with_arguments(Format::kText, "msg=\"{{{}}}\" mask={:x} of={}/{}", "a", 255, 1, 2) ==
        "time=\"T\" level=info msg=\"{a}\" mask=ff of=1/2\n");
}

TEST_CASE("log: control characters are escaped in values without spaces") {
  CHECK(with_arguments(Format::kText, "name={}", "a\x1b[2J\r\x7f\xc2\x9b") ==
        "time=\"T\" level=info name=\"a\\u001b[2J\\u000d\\u007f\\u009b\"\n");
}

TEST_CASE("log: fields") {
  const std::string s = "a b";
  const char* c = "x";
  CHECK(format_record(Format::kText, "T", Level::kInfo, "m", {{"a", s}, {"c", c}, {"n", 7}}) ==
        "time=\"T\" level=info msg=\"m\" a=\"a b\" c=x n=7\n");
  debug("m", {{"one", "literal"}});
  debug("m", {{"one", s}});
}

}  // namespace panal::log
