// Validates --log-driver and --log-opt with Docker's error messages, and derives how a container's output is
// stored and forwarded.
//
// With every driver except "none", the output is stored in files that `docker logs` reads, like Docker's
// cache for drivers that cannot be read. As in Docker, json-file is unlimited unless max-size is set, and the
// other drivers are unlimited only if max-size (cache-max-size for a forwarding driver) is -1.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "container/logs/forwarding_options.h"
#include "model/container.h"

namespace panal {

struct LogLimits {
  int64_t max_size_bytes = 20'000'000;  // per file; 0 means unlimited
  int max_files = 5;                    // including the active file
  bool compress = false;                // applies to rotated files
  bool operator==(const LogLimits&) const = default;
};

struct LogPlan {
  bool stored = true;             // false for the driver "none"
  LogLimits limits;               // for the raw files that conmon writes
  std::optional<LogLimits> json;  // for the JSON files, with json-file only
  std::string forward_driver;     // empty unless entries go to a log server
};

// Validates the driver and its options, and returns how the container's output is stored and forwarded.
Result<LogPlan> make_log_plan(const LogConfig& config);

// Returns the attributes that the options labels, labels-regex, env, env-regex and tag select.
std::map<std::string, std::string> log_attributes(const Container& c);
// Expands the template of the tag option. An unknown field is an error.
Result<std::string> expand_log_tag(const std::string& text, const Container& c);
// Formats attributes as `docker logs --details` shows them: "key=value,key=value", URL-encoded.
std::string format_log_details(const std::map<std::string, std::string>& attributes);

}  // namespace panal
