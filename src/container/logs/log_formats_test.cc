#include "container/logs/log_formats.h"

#include <cstdlib>

#include <doctest/doctest.h>
#include "base/json.h"

namespace panal {

using namespace std::string_literals;
namespace {

Container container(std::map<std::string, std::string> options) {
  Container c;
  c.id = std::string(64, 'a');
  c.name = "web";
  c.image_ref = "nginx";
  c.config.labels = {{"team.name", "red"}};
  c.host.log_config = {"journald", std::move(options)};
  return c;
}
const LogEntry kEntry{WallTime(Duration(1'700'000'000'123'456'789)), true, false, "it broke"};

}  // namespace

TEST_CASE("journald: fields and multi-line values are encoded") {
  const auto fields = journal_fields(container({{"labels", "team.name"}, {"tag", "{{.Name}}"}}));
  CHECK(fields.at("TEAM_NAME") == "red");
  CHECK(fields.at("CONTAINER_TAG") == "web");
  CHECK(fields.at("SYSLOG_IDENTIFIER") == "web");
  CHECK(fields.at("CONTAINER_ID") == "aaaaaaaaaaaa");
  const std::string record = journal_record({{"A", "x\ny"}}, kEntry);
  CHECK(record == "MESSAGE=it broke\nPRIORITY=3\nSYSLOG_TIMESTAMP=2023-11-14T22:13:20.123456789Z\nA\n" +
                      std::string("\3\0\0\0\0\0\0\0", 8) + "x\ny\n");
  CHECK(journal_record({}, {kEntry.time, false, true, "half"}).find("PRIORITY=6\n") != std::string::npos);
  CHECK(journal_record({}, {kEntry.time, false, true, "half"}).find("CONTAINER_PARTIAL_MESSAGE=true\n") !=
        std::string::npos);
}

TEST_CASE("syslog: entries are encoded in each format") {
  ::setenv("TZ", "UTC", 1);
  const auto record = [](const char* format) {
    return syslog_record(
        syslog_options(container({{"syslog-format", format}, {"syslog-facility", "local0"}}), "host", 7),
        kEntry);
  };
  CHECK(record("") == "<131>Nov 14 22:13:20 aaaaaaaaaaaa[7]: it broke");
  CHECK(record("rfc3164") == "<131>Nov 14 22:13:20 host aaaaaaaaaaaa[7]: it broke");
  CHECK(record("rfc5424") == "<131>1 2023-11-14T22:13:20+00:00 host aaaaaaaaaaaa 7 aaaaaaaaaaaa - it broke");
  CHECK(record("rfc5424micro") ==
        "<131>1 2023-11-14T22:13:20.123456+00:00 host aaaaaaaaaaaa 7 aaaaaaaaaaaa - it broke");
}

TEST_CASE("gelf: an entry is encoded as GELF 1.1") {
  Container c = container({{"labels", "team.name"}, {"tag", "{{.Name}}"}});
  c.image_id = "sha256:b";
  c.path = "sh";
  c.args = {"-c", "x"};
  const Json json =
      parse_json(gelf_record(gelf_fields(c, "host"), {kEntry.time, true, false, "a \"b\""})).value();
  const auto text = [&](const char* key) { return str(json.at(key)); };
  CHECK(text("version") + text("host") + text("short_message") == "1.1hosta \"b\"");
  CHECK(json.at("timestamp").as_double() == doctest::Approx(1'700'000'000.123));
  CHECK(json.at("level") == 3);
  CHECK(text("_container_id") == c.id);
  CHECK(text("_container_name") + text("_image_name") + text("_image_id") == "webnginxsha256:b");
  CHECK(text("_command") + text("_tag") + text("_team.name") == "sh -c xwebred");
}

TEST_CASE("fluentd: an event of the forward protocol") {
  const FluentdSource source{"web", {{"container_id", "a"}}};
  const LogEntry entry{kEntry.time, false, false, std::string(300, 'x')};
  const std::string log = "\xa3log\xda" + std::string("\x01\x2c") + entry.text;
  const std::string head = "\xa3web",
                    id = "\xac"
                         "container_id\xa1"
                         "a",
                    from = "\xa6source\xa6stdout";
  CHECK(fluentd_record(source, entry, {}, false, "") ==
        "\x93" + head + "\xce\x65\x53\xf1\x00"s + "\x83" + id + log + from);
  const std::string precise = fluentd_record(source, entry, PartialMessage{"p", 2, true}, true, "c1");
  CHECK(precise.starts_with("\x94" + head + "\xd7\x00\x65\x53\xf1\x00\x07\x5b\xcd\x15"s + "\x87"));
  CHECK(
      precise.contains("\xafpartial_ordinal\xa1"
                       "2"));
  CHECK(precise.contains("\xacpartial_last\xa4true"));
  CHECK(
      precise.ends_with("\x81\xa5"
                        "chunk\xa2"
                        "c1"));
}

}  // namespace panal
