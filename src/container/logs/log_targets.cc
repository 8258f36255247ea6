#include "container/logs/log_targets.h"

#include "base/text.h"
#include "container/logs/log_options.h"

namespace panal {

using Options = std::map<std::string, std::string>;

static std::string value_of(const Options& options, const char* key) {
  const auto it = options.find(key);
  return it == options.end() ? "" : it->second;
}

const std::set<std::string>* options_of_target(const std::string& driver) {
  static const std::map<std::string, std::set<std::string>> kOptions = {
      {"journald", {}},
      {"syslog",
       {"syslog-address", "syslog-facility", "syslog-format", "syslog-tls-ca-cert", "syslog-tls-cert",
        "syslog-tls-key", "syslog-tls-skip-verify"}},
      {"gelf",
       {"gelf-address", "gelf-compression-type", "gelf-compression-level", "gelf-tcp-max-reconnect",
        "gelf-tcp-reconnect-delay"}},
      {"fluentd",
       {"fluentd-address", "fluentd-async", "fluentd-async-connect", "fluentd-async-reconnect-interval",
        "fluentd-buffer-limit", "fluentd-max-retries", "fluentd-read-timeout", "fluentd-request-ack",
        "fluentd-retry-wait", "fluentd-sub-second-precision", "fluentd-write-timeout"}},
  };
  const auto it = kOptions.find(driver);
  return it == kOptions.end() ? nullptr : &it->second;
}

Result<bool> parse_flag(const std::string& text) {
  if (const auto value = parse_bool(text)) return *value;
  return fail(Code::kInvalid, "strconv.ParseBool: parsing \"" + text + "\": invalid syntax");
}

static Result<bool> flag_of(const Options& options, const char* key) {
  const std::string text = value_of(options, key);
  return text.empty() ? Result<bool>(false) : parse_flag(text);
}

// "host:port" with a port that is one.
static bool has_port(const std::string& target) {
  const size_t colon = target.rfind(':');
  if (colon == std::string::npos || colon == 0 || target.find(']', colon) != std::string::npos) return false;
  const auto port = parse_int(target.substr(colon + 1));
  return port && *port >= 1 && *port <= 65535 && target.size() <= 255;
}

// ---- GELF

static Result<LogTarget> gelf_target(const Options& options) {
  const std::string address = value_of(options, "gelf-address");
  if (address.empty()) return fail(Code::kInvalid, "gelf-address is a required parameter");
  const bool udp = address.starts_with("udp://"), tcp = address.starts_with("tcp://");
  if (!udp && !tcp) return fail(Code::kInvalid, "gelf: endpoint needs to be TCP or UDP");
  LogTarget out;
  out.address.scheme = udp ? "udp" : "tcp";
  out.address.target = address.substr(6);
  out.address.end = std::string(1, '\0');
  if (!has_port(out.address.target))
    return fail(Code::kInvalid, "gelf: please provide gelf-address as proto://host:port");
  for (const char* key : {"gelf-tcp-max-reconnect", "gelf-tcp-reconnect-delay"}) {
    if (!options.contains(key)) continue;
    if (udp) return fail(Code::kInvalid, "\"" + std::string(key) + "\" is only valid for TCP");
    const auto n = parse_int(value_of(options, key));
    if (!n || *n < 0 || *n > 1'000'000)
      return fail(Code::kInvalid, "\"" + std::string(key) + "\" must be a positive integer");
    if (std::string_view(key).ends_with("delay"))
      out.pause = std::chrono::seconds(*n);
    else
      out.most_retries = *n;
  }
  TRYV(gelf_style(options));
  return out;
}

Result<GelfStyle> gelf_style(const Options& options) {
  GelfStyle out;
  out.datagrams = value_of(options, "gelf-address").starts_with("udp:");
  if (!out.datagrams) out.packing = GelfStyle::Packing::kNone;
  for (const char* key : {"gelf-compression-type", "gelf-compression-level"}) {
    if (!options.contains(key)) continue;
    if (!out.datagrams) return fail(Code::kInvalid, "compression is only supported on UDP");
    const std::string text = value_of(options, key);
    const auto level = parse_int(text);
    if (std::string_view(key).ends_with("level") && level && *level >= -1 && *level <= 9)
      out.level = static_cast<int>(*level);
    else if (text == "gzip" && std::string_view(key).ends_with("type"))
      out.packing = GelfStyle::Packing::kGzip;
    else if (text == "zlib" && std::string_view(key).ends_with("type"))
      out.packing = GelfStyle::Packing::kZlib;
    else if (text == "none" && std::string_view(key).ends_with("type"))
      out.packing = GelfStyle::Packing::kNone;
    else
      return fail(Code::kInvalid,
                  "unknown value \"" + text + "\" for log opt \"" + key + "\" for gelf log driver");
  }
  return out;
}

// ---- Fluentd

static Result<LogAddress> fluentd_address(const std::string& text) {
  const auto wrong = [&text] { return fail(Code::kInvalid, "invalid fluentd-address " + text); };
  LogAddress out;
  out.end = "";
  const size_t colon = text.find("://");
  const std::string scheme = colon == std::string::npos ? "tcp" : text.substr(0, colon);
  out.scheme = scheme == "tls" ? "tcp+tls" : scheme;
  out.target = colon == std::string::npos ? text : text.substr(colon + 3);
  if (scheme == "unix") {
    if (!out.target.starts_with('/') || out.target.size() > 100) return wrong();
    return out;
  }
  if (scheme != "tcp" && scheme != "tls") return wrong();
  if (out.target.empty() && colon != std::string::npos) return wrong();
  if (out.target.empty()) out.target = "127.0.0.1";
  if (out.target.find(':') == std::string::npos || out.target.ends_with(']')) out.target += ":24224";
  if (!has_port(out.target)) return wrong();
  return out;
}

// A number alone is nothing in Go, but 0.
static Result<Duration> duration_of(const Options& options, const char* key, Duration otherwise) {
  const std::string text = value_of(options, key);
  if (text.empty()) return otherwise;
  const auto out = parse_duration(text);
  if (!out || *out < Duration{0} || *out > 24h)
    return fail(Code::kInvalid,
                "invalid value for " + std::string(key) + ": time: invalid duration \"" + text + "\"");
  return *out;
}

static Result<LogTarget> fluentd_target(const Options& options) {
  LogTarget out;
  TRY(out.address, fluentd_address(value_of(options, "fluentd-address")));
  if (!value_of(options, "fluentd-async").empty() && !value_of(options, "fluentd-async-connect").empty())
    return fail(Code::kInvalid,
                "conflicting options: cannot specify both 'fluentd-async' and 'fluentd-async-connect'");
  for (const char* key : {"fluentd-async", "fluentd-async-connect"}) {
    TRY(const bool later, flag_of(options, key));
    if (later) out.must_answer = false;
  }
  TRY(out.pause, duration_of(options, "fluentd-retry-wait", 1s));
  for (const char* key : {"fluentd-write-timeout", "fluentd-read-timeout"}) {
    TRY(const Duration patience, duration_of(options, key, Duration{0}));
    if (patience > Duration{0}) out.address.patience = patience;
  }
  TRY(out.renewed_after, duration_of(options, "fluentd-async-reconnect-interval", Duration{0}));
  if (out.renewed_after > Duration{0} && (out.renewed_after < 100ms || out.renewed_after > 10s))
    return fail(Code::kInvalid, "invalid value for fluentd-async-reconnect-interval: value (" +
                                    value_of(options, "fluentd-async-reconnect-interval") +
                                    ") must be between 100ms and 10s");
  if (const std::string text = value_of(options, "fluentd-max-retries"); !text.empty()) {
    const auto n = parse_int(text);
    if (!n || *n < 0)
      return fail(Code::kInvalid, "strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
    out.most_retries = *n;
  }
  // What waits is in the log's own files.
  if (const std::string text = value_of(options, "fluentd-buffer-limit"); !text.empty() && !parse_bytes(text))
    return fail(Code::kInvalid, "invalid size: '" + text + "'");
  TRYV(fluentd_style(options));
  return out;
}

Result<FluentdStyle> fluentd_style(const Options& options) {
  FluentdStyle out;
  TRY(out.nanoseconds, flag_of(options, "fluentd-sub-second-precision"));
  TRY(out.answered, flag_of(options, "fluentd-request-ack"));
  return out;
}

Result<LogTarget> log_target(const std::string& driver, const Options& options) {
  if (driver == "gelf") return gelf_target(options);
  if (driver == "fluentd") return fluentd_target(options);
  LogTarget out;
  if (driver == "journald") {
    out.address.scheme = "unixgram";
    out.address.target = "/run/systemd/journal/socket";
  } else {
    TRY(out.address, syslog_address(options));
  }
  return out;
}

}  // namespace panal
