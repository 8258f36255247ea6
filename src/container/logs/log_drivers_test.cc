#include "container/logs/log_drivers.h"

#include "container/logs/forwarding_options.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

using Options = std::map<std::string, std::string>;
std::string error_of(const std::string& driver, Options options) {
  const auto plan = make_log_plan({driver, std::move(options)});
  return plan ? "" : plan.error().message;
}
LogLimits limits(const std::string& driver, Options options) {
  const LogPlan plan = make_log_plan({driver, std::move(options)}).value();
  return plan.json.value_or(plan.limits);
}

}  // namespace

TEST_CASE("log options: only json-file is unlimited by default") {
  for (const auto* driver : {"local", "journald", "syslog", "fluentd"})
    CHECK_MESSAGE((limits(driver, {}) == LogLimits{20'000'000, 5, true}), std::string(driver));
  CHECK(limits("json-file", {}) == LogLimits{0, 1, false});
  CHECK(limits("json-file", {{"max-size", "-1"}}).max_size_bytes == 0);
  CHECK(make_log_plan({"json-file", {}})->limits.max_size_bytes == 0);
  CHECK(make_log_plan({"json-file", {{"max-size", "1m"}, {"max-file", "3"}}})->limits.max_size_bytes ==
        64'000'000);
  CHECK(make_log_plan({"json-file", {{"max-size", "1g"}, {"max-file", "3"}}})->limits.max_size_bytes ==
        3'000'000'000);
  CHECK(!make_log_plan({"none", {{"whatever", "x"}}})->stored);
}

TEST_CASE("log options: sizes use decimal units") {
  CHECK(limits("json-file", {{"max-size", "100k"}}).max_size_bytes == 100'000);
  CHECK(limits("json-file", {{"max-size", "1.5m"}}).max_size_bytes == 1'500'000);
  CHECK(limits("json-file", {{"max-size", "2GB"}}).max_size_bytes == 2'000'000'000);
  CHECK(limits("json-file", {{"max-size", "10 MiB"}}).max_size_bytes == 10'000'000);
  CHECK(limits("json-file", {{"max-size", "512"}}).max_size_bytes == 512);
  CHECK(limits("json-file", {{"max-size", "1m"}}).max_files == 1);
  CHECK(limits("json-file", {{"max-size", "1m"}, {"max-file", "3"}, {"compress", "true"}}).compress);
  CHECK(limits("journald", {{"cache-max-size", "1m"}, {"cache-max-file", "2"}}).max_size_bytes == 1'000'000);
  for (const auto* text : {"", "x", "1x", "m", "1mm", "1 2"})
    CHECK_MESSAGE(error_of("json-file", {{"max-size", text}}) == "invalid size: '" + std::string(text) + "'",
                  std::string(text));
}

TEST_CASE("log options: invalid options get Docker's error messages") {
  CHECK(error_of("nosuch", {}) == "logger: no log driver named 'nosuch' is registered");
  CHECK(error_of("json-file", {{"nonsense", "1"}}) == "unknown log opt 'nonsense' for json-file log driver");
  CHECK(error_of("local", {{"nonsense", "1"}}) == "unknown log opt 'nonsense' for log driver local");
  CHECK(error_of("syslog", {{"max-size", "1m"}}) == "unknown log opt 'max-size' for syslog log driver");
  CHECK(error_of("json-file", {{"max-size", "0"}}) == "max-size must be a positive number");
  CHECK(error_of("json-file", {{"max-file", "0"}}) == "max-file cannot be less than 1");
  CHECK(error_of("json-file", {{"max-file", "x"}}) == "strconv.Atoi: parsing \"x\": invalid syntax");
  CHECK(error_of("json-file", {{"compress", "true"}}) ==
        "compress cannot be true when max-file is less than 2 or max-size is not set");
  CHECK(error_of("json-file", {{"compress", "maybe"}}) ==
        "strconv.ParseBool: parsing \"maybe\": invalid syntax");
  CHECK(error_of("json-file", {{"mode", "sometimes"}}) == "logger: logging mode not supported: sometimes");
  CHECK(error_of("json-file", {{"max-buffer-size", "1m"}}) ==
        "logger: max-buffer-size option is only supported with 'mode=non-blocking'");
  CHECK(error_of("json-file", {{"mode", "non-blocking"}, {"max-buffer-size", "1m"}}) == "");
  CHECK(error_of("syslog", {{"syslog-address", "http://x"}}) == "unsupported scheme: 'http'");
  CHECK(error_of("syslog", {{"syslog-facility", "nope"}}) == "invalid syslog facility");
  CHECK(error_of("syslog", {{"syslog-format", "nope"}}) == "Invalid syslog format");
  for (const char* bad : {"(", "a++", "a+++++++++++++++++++++++++++++++",
                          "((((((((((((((a+)+)+)+)+)+)+)+)+)+)+)+)+)+", "(a{1000}){1000}", "a{,5000}"})
    CHECK_MESSAGE(error_of("json-file", {{"labels-regex", bad}})
                      .starts_with("log opt labels-regex: the regular expression is invalid"),
                  std::string(bad));
  CHECK(error_of("json-file", {{"labels-regex", "^(prod|test)[a-z]+-[0-9]{1,3}\\.?.*$"}}) == "");
  CHECK(error_of("json-file", {{"tag", "{{.Nope}}"}}).starts_with("log opt tag: {{.Nope}} is not supported"));
}

TEST_CASE("log options: gelf and fluentd options are validated") {
  const std::pair<const char*, const char*> udp{"gelf-address", "udp://logs:12201"},
      tcp{"gelf-address", "tcp://logs:1"};
  CHECK(error_of("gelf", {udp, {"gelf-compression-type", "zlib"}, {"gelf-compression-level", "-1"}}) == "");
  CHECK(error_of("gelf", {}) == "gelf-address is a required parameter");
  CHECK(error_of("gelf", {{"gelf-address", "http://x:1"}}) == "gelf: endpoint needs to be TCP or UDP");
  CHECK(error_of("gelf", {{"gelf-address", "udp://x"}}) ==
        "gelf: please provide gelf-address as proto://host:port");
  CHECK(error_of("gelf", {udp, {"gelf-compression-type", "xz"}}) ==
        "unknown value \"xz\" for log opt \"gelf-compression-type\" for gelf log driver");
  CHECK(error_of("gelf", {udp, {"gelf-compression-level", "10"}}) ==
        "unknown value \"10\" for log opt \"gelf-compression-level\" for gelf log driver");
  CHECK(error_of("gelf", {tcp, {"gelf-compression-type", "gzip"}}) == "compression is only supported on UDP");
  CHECK(error_of("gelf", {udp, {"gelf-tcp-max-reconnect", "1"}}) ==
        "\"gelf-tcp-max-reconnect\" is only valid for TCP");
  CHECK(error_of("gelf", {tcp, {"gelf-tcp-reconnect-delay", "x"}}) ==
        "\"gelf-tcp-reconnect-delay\" must be a positive integer");
  CHECK(parse_log_target("gelf", {tcp, {"gelf-tcp-reconnect-delay", "3"}, {"gelf-tcp-max-reconnect", "2"}})
            ->retry_delay == 3s);

  const auto fluentd = [](Options options) { return parse_log_target("fluentd", options).value(); };
  CHECK(fluentd({}).address.target == "127.0.0.1:24224");
  CHECK(fluentd({{"fluentd-address", "logs"}}).address.target == "logs:24224");
  CHECK(fluentd({{"fluentd-address", "tls://[::1]"}}).address.target == "[::1]:24224");
  CHECK(fluentd({{"fluentd-address", "tls://[::1]"}}).address.scheme == "tcp+tls");
  CHECK(fluentd({{"fluentd-address", "unix:///run/f.sock"}}).address.target == "/run/f.sock");
  CHECK(fluentd({}).required_at_start);
  CHECK(!fluentd({{"fluentd-async", "true"}}).required_at_start);
  CHECK(fluentd({{"fluentd-retry-wait", "2s"}, {"fluentd-max-retries", "3"}}).retry_delay == 2s);
  CHECK(error_of("fluentd", {{"fluentd-buffer-limit", "8MB"}, {"fluentd-request-ack", "true"}}) == "");
  CHECK(error_of("fluentd", {{"fluentd-address", "udp://x"}}) == "invalid fluentd-address udp://x");
  CHECK(error_of("fluentd", {{"fluentd-async", "perhaps"}}) ==
        "strconv.ParseBool: parsing \"perhaps\": invalid syntax");
  CHECK(error_of("fluentd", {{"fluentd-retry-wait", "soon"}}) ==
        "invalid value for fluentd-retry-wait: time: invalid duration \"soon\"");
  CHECK(error_of("fluentd", {{"fluentd-nothing", ""}}) ==
        "unknown log opt 'fluentd-nothing' for fluentd log driver");
}

TEST_CASE("log options: the read and write timeouts of fluentd are independent") {
  const auto target =
      parse_log_target("fluentd", {{"fluentd-write-timeout", "1s"}, {"fluentd-read-timeout", "1m"}}).value();
  CHECK(target.address.write_timeout == 1s);
  CHECK(target.address.ack_timeout == 1min);
  CHECK(error_of("fluentd", {{"fluentd-read-timeout", "25h"}}) ==
        "invalid value for fluentd-read-timeout: must be between 0s and 24h");
}

TEST_CASE("syslog over TLS") {
  const std::string position = "tcp+tls://logs.example:6514";
  CHECK(error_of("syslog", {{"syslog-address", position}}) == "");
  CHECK(error_of("syslog", {{"syslog-address", "tcp://x"}, {"syslog-tls-ca-cert", "/ca"}}) ==
        "log opt syslog-tls-ca-cert requires a syslog-address that begins with tcp+tls://");
  CHECK(error_of("syslog", {{"syslog-address", position}, {"syslog-tls-cert", "/c"}}) ==
        "log opts syslog-tls-cert and syslog-tls-key must be set together");
  CHECK(error_of("syslog", {{"syslog-address", position}, {"syslog-tls-skip-verify", "perhaps"}}) ==
        "strconv.ParseBool: parsing \"perhaps\": invalid syntax");
  CHECK(error_of("syslog", {{"syslog-address", position}, {"syslog-tls-nothing", ""}}) ==
        "unknown log opt 'syslog-tls-nothing' for syslog log driver");
  const auto address = syslog_address({{"syslog-address", "tcp+tls://[::1]"},
                                       {"syslog-tls-ca-cert", "/ca"},
                                       {"syslog-tls-cert", "/c"},
                                       {"syslog-tls-key", "/k"},
                                       {"syslog-tls-skip-verify", ""},
                                       {"syslog-format", "rfc5424"}});
  REQUIRE(address.has_value());
  CHECK(address->target == "[::1]:514");
  CHECK(address->ca_file + address->certificate_file + address->key_file == "/ca/c/k");
  CHECK(address->skip_verify);
  CHECK(address->octet_counting);
  CHECK(!syslog_address({{"syslog-address", position}, {"syslog-tls-skip-verify", "false"}})->skip_verify);
  CHECK(!syslog_address({{"syslog-address", position}})->octet_counting);
}

TEST_CASE("syslog addresses and facilities") {
  CHECK(parse_syslog_address("")->target == "/dev/log");
  CHECK(parse_syslog_address("udp://host")->target == "host:514");
  CHECK(parse_syslog_address("tcp://1.2.3.4:1514")->target == "1.2.3.4:1514");
  CHECK(parse_syslog_address("tcp://[::1]")->target == "[::1]:514");
  CHECK(parse_syslog_address("unixgram:///run/x")->target == "/run/x");
  CHECK(!parse_syslog_address("udp://host:port"));
  CHECK(!parse_syslog_address("unix://relative"));
  CHECK(parse_syslog_facility("").value() == 3);
  CHECK(parse_syslog_facility("local7").value() == 23);
  CHECK(parse_syslog_facility("16").value() == 16);
  CHECK(!parse_syslog_facility("24"));
}

TEST_CASE("log options: labels, env and tag select the attributes") {
  Container c;
  c.id = std::string(64, 'a');
  c.name = "web";
  c.image_ref = "nginx";
  c.image_id = "sha256:" + std::string(64, 'b');
  c.path = "sh";
  c.args = {"-c", "x"};
  c.config.labels = {{"team", "red"}, {"prod.a", "1"}, {"prod.b", "2"}};
  c.config.env = {"HOME=/", "LANG=C", "OS=x y"};
  c.host.log_config.config = {{"labels", "team,none"},
                              {"labels-regex", "^prod"},
                              {"env", "OS"},
                              {"env-regex", "^LA"},
                              {"tag", "{{.Name}}/{{ .ImageName }}/{{.ID}}"}};
  CHECK(log_attributes(c) == Options{{"team", "red"},
                                     {"prod.a", "1"},
                                     {"prod.b", "2"},
                                     {"OS", "x y"},
                                     {"LANG", "C"},
                                     {"tag", "web/nginx/aaaaaaaaaaaa"}});
  CHECK(format_log_details({{"a", "x y"}, {"b/c", "1"}}) == "a=x+y,b%2fc=1");
  CHECK(expand_log_tag("{{.FullID}}-{{.ImageID}} {{.Command}} {{.DaemonName}}", c).value() ==
        c.id + "-bbbbbbbbbbbb sh -c x docker");
  CHECK(!expand_log_tag("{{.ID", c));
}

}  // namespace panal
