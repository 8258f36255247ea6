#include "container/logs/log_drivers.h"

#include <regex.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/go_number.h"
#include "base/text.h"

namespace panal {

namespace {

constexpr std::array<const char*, 5> kCommonOptions = {"env", "env-regex", "labels", "labels-regex", "tag"};
constexpr size_t kMaxPatternLength = 256;
constexpr int kMaxRawFiles = 1000;  // the daemon deletes them after conversion

// Returns whether a regular expression is safe to compile. regcomp(3) copies the operand of `+`, `?` and
// {n,m} at every nesting level, so "a++++..." would exhaust memory. This limits the total expansion and
// rejects consecutive quantifiers, including non-greedy ones such as "*?".
bool is_bounded(const std::string& text) {
  size_t copies = 1;
  bool after_quantifier = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool is_quantifier = c == '*' || c == '+' || c == '?' || c == '{';
    if (is_quantifier && after_quantifier) return false;
    after_quantifier = is_quantifier;
    if (c == '\\')
      ++i;
    else if (c == '+' || c == '?')
      copies *= 2;
    else if (c == '{') {
      const size_t end = text.find('}', i);
      for (const auto& number : split(text.substr(i + 1, end == std::string::npos ? end : end - i - 1), ','))
        copies *= static_cast<size_t>(std::clamp<int64_t>(parse_int(number).value_or(1), 1, 5000));
      if (end != std::string::npos) i = end;
    }
    if (copies > 4096) return false;
  }
  return true;
}

// A regular expression of labels-regex or env-regex. Go's syntax and POSIX extended syntax agree on the
// patterns that are common there.
class Pattern {
 public:
  explicit Pattern(const std::string& text)
      : valid_(text.size() <= kMaxPatternLength && is_bounded(text) &&
               ::regcomp(&compiled_, text.c_str(), REG_EXTENDED | REG_NOSUB) == 0) {}
  Pattern(const Pattern&) = delete;
  Pattern& operator=(const Pattern&) = delete;
  ~Pattern() {
    if (valid_) ::regfree(&compiled_);
  }
  bool is_valid() const { return valid_; }
  bool matches(const std::string& text) const {
    return valid_ && ::regexec(&compiled_, text.c_str(), 0, nullptr, 0) == 0;
  }

 private:
  regex_t compiled_{};
  bool valid_;
};

// Parses a size such as "10m" or "1.5 GB" into bytes. Log sizes use powers of 1000, unlike memory sizes.
Result<int64_t> parse_size(const std::string& text) {
  const auto bytes = parse_go_size(text, 1000);
  if (!bytes) return fail(Code::kInvalid, "invalid size: '" + text + "'");
  return *bytes;
}

const std::string* find_option(const std::map<std::string, std::string>& options, const std::string& key) {
  const auto it = options.find(key);
  return it == options.end() ? nullptr : &it->second;
}

// Parses max-size, max-file and compress. `prefix` is "cache-" for a forwarding driver, and empty otherwise.
Result<LogLimits> parse_limits(const std::string& driver, const std::map<std::string, std::string>& options,
                               const char* prefix) {
  LogLimits limits;
  // By default, json-file keeps one uncompressed file of unlimited size.
  if (driver == "json-file") limits = {0, 1, false};
  limits.compress = driver != "json-file";
  const std::string key_prefix = prefix;
  // A max-size of -1 means unlimited. Such a log never rotates, so it has nothing to compress.
  if (const auto* text = find_option(options, key_prefix + "max-size"); text && *text != "-1") {
    TRY(limits.max_size_bytes, parse_size(*text));
    if (limits.max_size_bytes <= 0) return fail(Code::kInvalid, "max-size must be a positive number");
  } else if (text) {
    limits.max_size_bytes = 0;
    limits.compress = false;
  }
  if (const auto* text = find_option(options, key_prefix + "max-file")) {
    const auto n = parse_go_decimal(*text);
    if (!n) return fail(Code::kInvalid, "strconv.Atoi: parsing \"" + *text + "\": invalid syntax");
    if (*n < 1 || *n > 1000)
      return fail(Code::kInvalid,
                  *n < 1 ? "max-file cannot be less than 1" : "max-file cannot be more than 1000");
    limits.max_files = static_cast<int>(*n);
  }
  const bool rotated = limits.max_files > 1 && limits.max_size_bytes > 0;
  if (const auto* text = find_option(options, key_prefix + "compress")) {
    TRY(limits.compress, parse_bool_option(*text));
    if (limits.compress && (!rotated || (driver == "json-file" && !find_option(options, "max-size"))))
      return fail(Code::kInvalid,
                  driver == "json-file"
                      ? "compress cannot be true when max-file is less than 2 or max-size is not set"
                      : "compression cannot be enabled when max file count is 1");
  }
  limits.compress = limits.compress && rotated;
  return limits;
}

// Returns the limits of conmon's raw log for a json-file container whose JSON files have the limits `json`.
// They bound what conmon writes while no daemon converts it. A raw file holds as much as the user keeps, and
// at least what a busy container writes during a daemon upgrade. conmon starts a new file when one is full,
// and two files always survive that.
LogLimits raw_log_limits(const LogLimits& json) {
  constexpr int64_t kMinRawBytes = 64'000'000;
  // The fields are the size per file (0 for unlimited), the number of files and the compression.
  if (json.max_size_bytes == 0) return {0, kMaxRawFiles, false};
  const int64_t total_bytes =
      json.max_size_bytes > INT64_MAX / json.max_files ? INT64_MAX : json.max_size_bytes * json.max_files;
  return {std::max(total_bytes, kMinRawBytes), kMaxRawFiles, false};
}

Result<> check_common_options(const LogConfig& config) {
  for (const char* key : {"labels-regex", "env-regex"})
    if (const auto* text = find_option(config.config, key);
        text && !text->empty() && !Pattern(*text).is_valid())
      return fail(Code::kInvalid, "log opt " + std::string(key) +
                                      ": the regular expression is invalid or too long: " +
                                      text->substr(0, kMaxPatternLength));
  if (const auto* tag = find_option(config.config, "tag")) TRYV(expand_log_tag(*tag, Container{}));
  return {};
}

}  // namespace

Result<LogPlan> make_log_plan(const LogConfig& config) {
  LogPlan plan;
  const std::string& driver = config.type;
  if (driver == "none") {
    plan.stored = false;
    return plan;
  }
  const std::string mode = log_option(config.config, "mode");
  if (!mode.empty() && mode != "blocking" && mode != "non-blocking")
    return fail(Code::kInvalid, "logger: logging mode not supported: " + mode);
  if (const auto* buffer = find_option(config.config, "max-buffer-size")) {
    if (mode != "non-blocking")
      return fail(Code::kInvalid,
                  "logger: max-buffer-size option is only supported with 'mode=non-blocking'");
    if (!parse_bytes(*buffer))
      return fail(Code::kInvalid, "error parsing option max-buffer-size: invalid size: '" + *buffer + "'");
  }
  std::set<std::string> known(kCommonOptions.begin(), kCommonOptions.end());
  // As in Docker, every driver accepts the cache options, even if it has no cache.
  known.insert(
      {"mode", "max-buffer-size", "cache-disabled", "cache-max-size", "cache-max-file", "cache-compress"});
  // Docker words the error for an unknown option differently for the driver "local".
  std::string error_suffix = "for " + driver + " log driver";
  if (driver == "json-file" || driver == "local") {
    known.insert({"max-size", "max-file", "compress"});
    if (driver == "local") error_suffix = "for log driver local";
  } else if (const auto* driver_options = forwarding_driver_options(driver)) {
    known.insert(driver_options->begin(), driver_options->end());
    plan.forward_driver = driver;
  } else {
    return fail(Code::kInvalid, "logger: no log driver named '" + driver + "' is registered");
  }
  for (const auto& [key, value] : config.config) {
    if (!known.contains(key)) return fail(Code::kInvalid, "unknown log opt '" + key + "' " + error_suffix);
  }
  if (driver == "syslog") {
    TRYV(parse_syslog_facility(log_option(config.config, "syslog-facility")));
    const std::string format = log_option(config.config, "syslog-format");
    if (!format.empty() && format != "rfc3164" && format != "rfc5424" && format != "rfc5424micro")
      return fail(Code::kInvalid, "Invalid syslog format");
  }
  if (!plan.forward_driver.empty()) TRYV(parse_log_target(driver, config.config));
  TRYV(check_common_options(config));
  if (const auto* text = find_option(config.config, "cache-disabled"); text && !text->empty()) {
    TRY(const bool disabled, parse_bool_option(*text));
    if (disabled && !plan.forward_driver.empty())
      return fail(Code::kUnsupported,
                  "log opt cache-disabled is not supported: Panal forwards log entries from the local cache");
  }
  TRY(plan.limits, parse_limits(driver, config.config, plan.forward_driver.empty() ? "" : "cache-"));
  // conmon writes raw files, which the daemon converts to JSON. The user's limits apply to the JSON files.
  if (driver == "json-file") {
    plan.json = plan.limits;
    plan.limits = raw_log_limits(*plan.json);
  }
  return plan;
}

Result<std::string> expand_log_tag(const std::string& text, const Container& c) {
  if (text.size() > 1024)
    return fail(Code::kInvalid, "log opt tag: the value exceeds the limit of 1024 bytes");
  const std::string image = c.image_id.starts_with("sha256:") ? c.image_id.substr(7) : c.image_id;
  std::string command = c.path;
  for (const auto& a : c.args) command += " " + a;
  const std::map<std::string, std::string> values = {{".ID", c.id.substr(0, 12)},
                                                     {".FullID", c.id},
                                                     {".Name", c.name},
                                                     {".ImageID", image.substr(0, 12)},
                                                     {".ImageFullID", c.image_id},
                                                     {".ImageName", c.image_ref},
                                                     {".Command", command},
                                                     {".DaemonName", "docker"},
                                                     {".ContainerID", c.id},
                                                     {".ContainerName", "/" + c.name},
                                                     {".ContainerImageID", c.image_id},
                                                     {".ContainerImageName", c.image_ref},
                                                     {".ContainerEntrypoint", c.path}};
  std::string out;
  for (size_t position = 0;;) {
    const size_t open = text.find("{{", position),
                 close = open == std::string::npos ? open : text.find("}}", open);
    out += text.substr(position, open == std::string::npos ? open : open - position);
    if (open == std::string::npos) return out;
    if (close == std::string::npos)
      return fail(Code::kInvalid, "log opt tag: missing closing braces in template '" + text + "'");
    const std::string field(trim(text.substr(open + 2, close - open - 2)));
    const auto value = values.find(field);
    if (value == values.end())
      return fail(Code::kUnsupported, "log opt tag: {{" + field +
                                          "}} is not supported: use .ID, .FullID, .Name, .ImageID, "
                                          ".ImageFullID, .ImageName, .Command or .DaemonName");
    out += value->second;
    position = close + 2;
  }
}

std::map<std::string, std::string> log_attributes(const Container& c) {
  std::map<std::string, std::string> out, env;
  for (const auto& e : c.config.env)
    if (const size_t equals = e.find('='); equals != std::string::npos)
      env[e.substr(0, equals)] = e.substr(equals + 1);
  const auto& options = c.host.log_config.config;
  const auto select = [&](const char* key, const std::map<std::string, std::string>& source) {
    if (const auto* names = find_option(options, key))
      for (const auto& name : split(*names, ','))
        if (const auto* value = find_option(source, name)) out[name] = *value;
    if (const auto* pattern = find_option(options, std::string(key) + "-regex");
        pattern && !pattern->empty()) {
      const Pattern matcher(*pattern);
      for (const auto& [name, value] : source)
        if (matcher.matches(name)) out[name] = value;
    }
  };
  select("labels", c.config.labels);
  select("env", env);
  if (const auto* tag = find_option(options, "tag"); tag && !tag->empty())
    out["tag"] = expand_log_tag(*tag, c).value_or("");
  return out;
}

std::string format_log_details(const std::map<std::string, std::string>& attributes) {
  const auto escaped = [](const std::string& text) {  // as in a URL query, a space becomes "+"
    std::string out;
    for (const auto& word : split(text, ' ')) out += "+" + url_encode(word);
    return out.substr(1);
  };
  std::string out;
  for (const auto& [key, value] : attributes)
    out += (out.empty() ? "" : ",") + escaped(key) + "=" + escaped(value);
  return out;
}

}  // namespace panal
