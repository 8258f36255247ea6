// Log drivers that hand entries to another program: where it listens, and how long it is waited for. Pure.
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
  bool required_at_start = true;       // the container does not start without it
  Duration retry_delay = 1s;           // before it is tried again; doubles, up to a minute
  std::optional<int64_t> max_retries;  // then an entry is given up; nullopt: never
  Duration reconnect_interval{0};  // a connection is opened anew, so that others get their share; 0: never
};

/// What `--log-opt` may name for this driver; nullptr: it hands nothing on.
const std::set<std::string>* forwarding_driver_options(const std::string& driver);
Result<LogTarget> parse_log_target(const std::string& driver,
                                   const std::map<std::string, std::string>& options);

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

/// Go's strconv.ParseBool, with its error.
Result<bool> parse_bool_option(const std::string& text);

}  // namespace panal
