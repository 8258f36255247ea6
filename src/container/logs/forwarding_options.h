// Parses the options of the log drivers that forward entries to a server: its address, the retry policy and
// the encoding. These functions do no I/O.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "io/log_sink.h"

namespace panal {

struct LogTarget {
  LogAddress address;
  bool required_at_start = true;       // the start fails if the server is unreachable
  Duration retry_delay = 1s;           // doubles up to one minute
  std::optional<int64_t> max_retries;  // per entry, which is then dropped; unset means unlimited
  Duration reconnect_interval{0};      // spreads the load over servers; 0 disables it
};

// Returns the --log-opt keys of a forwarding driver, or null for any other driver.
const std::set<std::string>* forwarding_driver_options(const std::string& driver);
Result<LogTarget> parse_log_target(const std::string& driver,
                                   const std::map<std::string, std::string>& options);

// Parses the value of syslog-address into a scheme and a target.
Result<LogAddress> parse_syslog_address(const std::string& text);
// Returns the address together with its TLS options.
Result<LogAddress> syslog_address(const std::map<std::string, std::string>& options);
// Returns the number of a facility such as "daemon", "local0" or "3".
Result<int> parse_syslog_facility(const std::string& text);

struct GelfOptions {
  enum class Compression { kGzip, kZlib, kNone } compression = Compression::kGzip;
  int level = 1;
  bool udp = true;
};
Result<GelfOptions> parse_gelf_options(const std::map<std::string, std::string>& options);

struct FluentdOptions {
  bool nanoseconds = false, request_ack = false;
};
Result<FluentdOptions> parse_fluentd_options(const std::map<std::string, std::string>& options);

// Returns an empty string if the option is not set.
std::string log_option(const std::map<std::string, std::string>& options, const char* key);
// Parses a boolean as Go's strconv.ParseBool does, with the same error message.
Result<bool> parse_bool_option(const std::string& text);

}  // namespace panal
