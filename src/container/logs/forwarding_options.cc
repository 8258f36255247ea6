#include "container/logs/forwarding_options.h"

#include <array>

#include "base/text.h"

namespace panal {

using Options = std::map<std::string, std::string>;

std::string log_option(const Options& options, const char* key) {
  const auto it = options.find(key);
  return it == options.end() ? "" : it->second;
}

const std::set<std::string>* forwarding_driver_options(const std::string& driver) {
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

Result<bool> parse_bool_option(const std::string& text) {
  if (const auto value = parse_bool(text)) return *value;
  return fail(Code::kInvalid, "strconv.ParseBool: parsing \"" + text + "\": invalid syntax");
}

static Result<bool> bool_option(const Options& options, const char* key) {
  const std::string text = log_option(options, key);
  return text.empty() ? Result<bool>(false) : parse_bool_option(text);
}

// Returns whether `target` is "host:port" with a valid port.
static bool has_port(const std::string& target) {
  const size_t colon = target.rfind(':');
  // A colon before a closing bracket is part of an IPv6 address.
  if (colon == std::string::npos || colon == 0 || target.find(']', colon) != std::string::npos) return false;
  const auto port = parse_int(target.substr(colon + 1));
  return port && *port >= 1 && *port <= 65535 && target.size() <= 255;
}

static Result<LogTarget> gelf_target(const Options& options) {
  const std::string address = log_option(options, "gelf-address");
  if (address.empty()) return fail(Code::kInvalid, "gelf-address is a required parameter");
  const bool udp = address.starts_with("udp://"), tcp = address.starts_with("tcp://");
  if (!udp && !tcp) return fail(Code::kInvalid, "gelf: endpoint needs to be TCP or UDP");
  LogTarget out;
  out.address.scheme = udp ? "udp" : "tcp";
  out.address.target = address.substr(6);
  // Over TCP, a null byte ends each GELF message.
  out.address.delimiter = std::string(1, '\0');
  if (!has_port(out.address.target))
    return fail(Code::kInvalid, "gelf: please provide gelf-address as proto://host:port");
  for (const char* key : {"gelf-tcp-max-reconnect", "gelf-tcp-reconnect-delay"}) {
    if (!options.contains(key)) continue;
    if (udp) return fail(Code::kInvalid, "\"" + std::string(key) + "\" is only valid for TCP");
    const auto n = parse_int(log_option(options, key));
    if (!n || *n < 0 || *n > 1'000'000)
      return fail(Code::kInvalid, "\"" + std::string(key) + "\" must be a positive integer");
    if (std::string_view(key).ends_with("delay"))
      out.retry_delay = std::chrono::seconds(*n);
    else
      out.max_retries = n;
  }
  // This only validates the compression options, which are not part of the target.
  TRYV(parse_gelf_options(options));
  return out;
}

Result<GelfOptions> parse_gelf_options(const Options& options) {
  GelfOptions out;
  out.udp = log_option(options, "gelf-address").starts_with("udp:");
  if (!out.udp) out.compression = GelfOptions::Compression::kNone;
  for (const char* key : {"gelf-compression-type", "gelf-compression-level"}) {
    if (!options.contains(key)) continue;
    if (!out.udp) return fail(Code::kInvalid, "compression is only supported on UDP");
    const std::string text = log_option(options, key);
    // The levels are zlib's: 0 to 9, or -1 for its default.
    const auto level = parse_int(text);
    if (std::string_view(key).ends_with("level") && level && *level >= -1 && *level <= 9)
      out.level = static_cast<int>(*level);
    else if (text == "gzip" && std::string_view(key).ends_with("type"))
      out.compression = GelfOptions::Compression::kGzip;
    else if (text == "zlib" && std::string_view(key).ends_with("type"))
      out.compression = GelfOptions::Compression::kZlib;
    else if (text == "none" && std::string_view(key).ends_with("type"))
      out.compression = GelfOptions::Compression::kNone;
    else
      return fail(Code::kInvalid,
                  "unknown value \"" + text + "\" for log opt \"" + key + "\" for gelf log driver");
  }
  return out;
}

static Result<LogAddress> fluentd_address(const std::string& text) {
  const auto invalid = [&text] { return fail(Code::kInvalid, "invalid fluentd-address " + text); };
  LogAddress out;
  // MessagePack values need no delimiter.
  out.delimiter = "";
  const size_t colon = text.find("://");
  const std::string scheme = colon == std::string::npos ? "tcp" : text.substr(0, colon);
  out.scheme = scheme == "tls" ? "tcp+tls" : scheme;
  out.target = colon == std::string::npos ? text : text.substr(colon + 3);
  if (scheme == "unix") {
    // The path must fit into the address of a Unix socket.
    if (!out.target.starts_with('/') || out.target.size() > 100) return invalid();
    return out;
  }
  if (scheme != "tcp" && scheme != "tls") return invalid();
  if (out.target.empty() && colon != std::string::npos) return invalid();
  if (out.target.empty() || out.target.starts_with(':')) out.target.insert(0, "127.0.0.1");
  // A host name or a bracketed IPv6 address without a port gets Fluentd's default port.
  if (out.target.find(':') == std::string::npos || out.target.ends_with(']')) out.target += ":24224";
  if (!has_port(out.target)) return invalid();
  return out;
}

// Parses a duration from 0 to 24 hours, or returns `fallback` if the option is not set. As in Go, a duration
// other than 0 needs a unit.
static Result<Duration> duration_option(const Options& options, const char* key, Duration fallback) {
  const std::string text = log_option(options, key);
  if (text.empty()) return fallback;
  const auto out = parse_duration(text);
  if (out && (*out < Duration{0} || *out > 24h))
    return fail(Code::kInvalid, "invalid value for " + std::string(key) + ": must be between 0s and 24h");
  if (!out)
    return fail(Code::kInvalid,
                "invalid value for " + std::string(key) + ": time: invalid duration \"" + text + "\"");
  return *out;
}

static Result<LogTarget> fluentd_target(const Options& options) {
  LogTarget out;
  TRY(out.address, fluentd_address(log_option(options, "fluentd-address")));
  if (!log_option(options, "fluentd-async").empty() && !log_option(options, "fluentd-async-connect").empty())
    return fail(Code::kInvalid,
                "conflicting options: cannot specify both 'fluentd-async' and 'fluentd-async-connect'");
  for (const char* key : {"fluentd-async", "fluentd-async-connect"}) {
    TRY(const bool is_async, bool_option(options, key));
    if (is_async) out.required_at_start = false;
  }
  TRY(out.retry_delay, duration_option(options, "fluentd-retry-wait", 1s));
  // A timeout of 0 selects the default.
  TRY(const Duration write_timeout, duration_option(options, "fluentd-write-timeout", Duration{0}));
  if (write_timeout > Duration{0}) out.address.write_timeout = write_timeout;
  TRY(const Duration read_timeout, duration_option(options, "fluentd-read-timeout", Duration{0}));
  if (read_timeout > Duration{0}) out.address.ack_timeout = read_timeout;
  TRY(out.reconnect_interval, duration_option(options, "fluentd-async-reconnect-interval", Duration{0}));
  if (out.reconnect_interval > Duration{0} &&
      (out.reconnect_interval < 100ms || out.reconnect_interval > 10s))
    return fail(Code::kInvalid, "invalid value for fluentd-async-reconnect-interval: value (" +
                                    log_option(options, "fluentd-async-reconnect-interval") +
                                    ") must be between 100ms and 10s");
  if (const std::string text = log_option(options, "fluentd-max-retries"); !text.empty()) {
    const auto n = parse_int(text);
    if (!n || *n < 0)
      return fail(Code::kInvalid, "strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
    out.max_retries = n;
  }
  // The limit is validated but unused, because unsent entries wait in the log files.
  if (const std::string text = log_option(options, "fluentd-buffer-limit");
      !text.empty() && !parse_bytes(text))
    return fail(Code::kInvalid, "invalid size: '" + text + "'");
  // This only validates the remaining options, which are not part of the target.
  TRYV(parse_fluentd_options(options));
  return out;
}

Result<FluentdOptions> parse_fluentd_options(const Options& options) {
  FluentdOptions out;
  TRY(out.nanoseconds, bool_option(options, "fluentd-sub-second-precision"));
  TRY(out.request_ack, bool_option(options, "fluentd-request-ack"));
  return out;
}

Result<LogAddress> parse_syslog_address(const std::string& text) {
  if (text.empty()) return LogAddress{"unix", "/dev/log"};
  const size_t colon = text.find("://");
  const std::string scheme = text.substr(0, colon == std::string::npos ? 0 : colon);
  std::string target = colon == std::string::npos ? "" : text.substr(colon + 3);
  if (scheme != "unix" && scheme != "unixgram" && scheme != "udp" && scheme != "tcp" && scheme != "tcp+tls")
    return fail(Code::kInvalid, "unsupported scheme: '" + scheme + "'");
  if (target.empty() || target.size() > 255)
    return fail(Code::kInvalid, "log opt syslog-address: '" + text + "' does not contain an address");
  if (scheme.starts_with("unix")) {
    // The length limit keeps the path within the 108 bytes of a Unix socket address.
    if (target[0] != '/' || target.size() > 100)
      return fail(Code::kInvalid,
                  "log opt syslog-address: the socket path must be absolute: '" + target + "'");
    return LogAddress{scheme, target};
  }
  // A colon before "]" is part of an IPv6 address. Without a port, syslog's standard port applies.
  const size_t port = target.rfind(':');
  if (port == std::string::npos || target.find(']', port) != std::string::npos)
    target += ":514";
  else if (const auto n = parse_int(target.substr(port + 1)); !n || *n < 1 || *n > 65535)
    return fail(Code::kInvalid, "log opt syslog-address: invalid port: '" + target + "'");
  return LogAddress{scheme, target};
}

Result<LogAddress> syslog_address(const Options& options) {
  TRY(LogAddress out, parse_syslog_address(log_option(options, "syslog-address")));
  for (const auto& [key, text] : options)
    if (key.starts_with("syslog-tls-") && out.scheme != "tcp+tls")
      return fail(Code::kInvalid,
                  "log opt " + key + " requires a syslog-address that begins with tcp+tls://");
  out.ca_file = log_option(options, "syslog-tls-ca-cert");
  out.certificate_file = log_option(options, "syslog-tls-cert");
  out.key_file = log_option(options, "syslog-tls-key");
  if (out.certificate_file.empty() != out.key_file.empty())
    return fail(Code::kInvalid, "log opts syslog-tls-cert and syslog-tls-key must be set together");
  if (const auto skip = options.find("syslog-tls-skip-verify"); skip != options.end()) {
    TRY(out.skip_verify, skip->second.empty() ? true : parse_bool_option(skip->second));
  }
  // RFC 5425 prefixes each message with its length instead of ending it with a delimiter.
  out.octet_counting = out.scheme == "tcp+tls" && log_option(options, "syslog-format").starts_with("rfc5424");
  return out;
}

Result<int> parse_syslog_facility(const std::string& text) {
  // The index is the facility's number in RFC 5424. The default, 3, is "daemon".
  static constexpr std::array<const char*, 24> kNames = {
      "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",    "news",
      "uucp",   "cron",   "authpriv", "ftp",    "",       "",       "",       "",
      "local0", "local1", "local2",   "local3", "local4", "local5", "local6", "local7"};
  if (text.empty()) return 3;
  for (size_t i = 0; i < kNames.size(); ++i)
    if (text == kNames[i]) return static_cast<int>(i);
  if (const auto n = parse_int(text); n && *n >= 0 && *n <= 23) return static_cast<int>(*n);
  return fail(Code::kInvalid, "invalid syslog facility");
}

Result<LogTarget> parse_log_target(const std::string& driver, const Options& options) {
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
