#include "base/log.h"

#include <doctest/doctest.h>

namespace panal::log {

static std::string as_text(std::string_view message, Fields fields = {}) {
  return format_record(Format::kText, "T", Level::kInfo, message, fields);
}

static std::string as_json(std::string_view message, Fields fields = {}) {
  return format_record(Format::kJson, "T", Level::kWarn, message, fields);
}

TEST_CASE("log: records are formatted as logfmt or JSON") {
  CHECK(as_text("ready", {{"version", "0.1.0"}, {"host", "unix:///x"}}) ==
        "time=\"T\" level=info msg=\"ready\" version=0.1.0 host=unix:///x\n");
  CHECK(as_json("ready", {{"version", "0.1.0"}}) ==
        "{\"time\":\"T\",\"level\":\"warning\",\"msg\":\"ready\",\"version\":\"0.1.0\"}\n");
  CHECK(as_text("just words") == "time=\"T\" level=info msg=\"just words\"\n");
  CHECK(as_text("", {{"error", ""}}) == "time=\"T\" level=info msg=\"\" error=\"\"\n");
}

TEST_CASE("log: a field accepts any value that fmt can format") {
  const std::string path = "/with space";
  CHECK(as_text("a", {{"path", path}, {"id", 1}, {"ratio", 0.5}, {"ready", true}}) ==
        "time=\"T\" level=info msg=\"a\" path=\"/with space\" id=1 ratio=0.5 ready=true\n");
}

TEST_CASE("log: untrusted values cannot break a line") {
  CHECK(as_text("failed", {{"error", "open \"/x\": no"}, {"id", 7}}) ==
        "time=\"T\" level=info msg=\"failed\" error=\"open \\\"/x\\\": no\" id=7\n");
  CHECK(as_json("failed", {{"error", "two\nlines \\ \x01"}}) ==
        "{\"time\":\"T\",\"level\":\"warning\",\"msg\":\"failed\",\"error\":\"two\\nlines \\\\ \\u0001\"}\n");
}

TEST_CASE("log: untrusted values cannot add a field") {
  CHECK(as_text("failed", {{"error", "x\" user=root"}, {"id", 7}}) ==
        "time=\"T\" level=info msg=\"failed\" error=\"x\\\" user=root\" id=7\n");
  CHECK(as_json("a", {{"name", "x level=error {}"}}) ==
        R"({"time":"T","level":"warning","msg":"a","name":"x level=error {}"})"
        "\n");
  CHECK(as_text("{a}\" user=root") == "time=\"T\" level=info msg=\"{a}\\\" user=root\"\n");
}

TEST_CASE("log: control characters are escaped in values without spaces") {
  CHECK(as_text("a", {{"name", "a\x1b[2J\r\x7f\xc2\x9b"}}) ==
        "time=\"T\" level=info msg=\"a\" name=\"a\\u001b[2J\\u000d\\u007f\\u009b\"\n");
}

}  // namespace panal::log
