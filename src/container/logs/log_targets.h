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
  bool must_answer = true;              // the container does not start without it
  Duration pause = 1s;                  // before it is tried again; doubles, up to a minute
  std::optional<int64_t> most_retries;  // then an entry is given up; nullopt: never
  Duration renewed_after{0};  // a connection is opened anew, so that others get their share; 0: never
};

/// What `--log-opt` may name for this driver; nullptr: it hands nothing on.
const std::set<std::string>* options_of_target(const std::string& driver);
Result<LogTarget> log_target(const std::string& driver, const std::map<std::string, std::string>& options);

struct GelfStyle {
  enum class Packing { kGzip, kZlib, kNone } packing = Packing::kGzip;
  int level = 1;
  bool datagrams = true;
};
Result<GelfStyle> gelf_style(const std::map<std::string, std::string>& options);

struct FluentdStyle {
  bool nanoseconds = false, answered = false;
};
Result<FluentdStyle> fluentd_style(const std::map<std::string, std::string>& options);

/// Go's strconv.ParseBool, with its error.
Result<bool> parse_flag(const std::string& text);

}  // namespace panal
