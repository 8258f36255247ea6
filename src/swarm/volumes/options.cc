#include "swarm/volumes/options.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/suggest.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxNameBytes = 200;  // leaves room for the suffix of a diverged volume
static constexpr size_t kMaxOptionBytes = 4096;
static constexpr int64_t kMaxReplicas = 8;
static constexpr int64_t kMaxRetained = 1000;
// A volume holds 1,000 named snapshots. The rest is for those that users and restores take.
static constexpr uint32_t kMaxScheduledSnapshots = 900;
static constexpr int64_t kMinSizeBytes = 1 << 20;

static std::unexpected<Error> invalid(const std::string& reason) { return fail(Code::kInvalid, reason); }

Result<> check_volume_name(const std::string& name) {
  const auto is_alphanumeric = [](unsigned char c) { return c < 0x80 && std::isalnum(c) != 0; };
  const auto is_allowed = [&](char c) { return is_alphanumeric(c) || c == '_' || c == '.' || c == '-'; };
  if (name.size() >= 2 && name.size() <= kMaxNameBytes && is_alphanumeric(name[0]) &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return invalid(fmt::format(
      "invalid cluster volume name \"{}\": it must match [a-zA-Z0-9][a-zA-Z0-9_.-]+ and have at most {} "
      "characters",
      to_utf8(name.substr(0, kMaxNameBytes)), kMaxNameBytes));
}

static Result<Duration> parse_bounded_duration(const std::string& text, Duration min, Duration max,
                                               const char* range) {
  const auto duration = parse_duration(text, DurationSyntax::kCompose);
  if (!duration || *duration < min || *duration > max)
    return invalid(std::string("expected a duration ") + range);
  return *duration;
}

const std::map<std::string, Duration>& retention_periods() {
  static const std::map<std::string, Duration> kPeriods = {
      {"hourly", 1h}, {"daily", 24h}, {"weekly", 7 * 24h}, {"monthly", 30 * 24h}};
  return kPeriods;
}

// Parses entries such as "hourly:24". The result is sorted by period. An error states `new_limit`, the limit
// for a new schedule, although a stored one may have counts up to kMaxRetained.
static Result<std::vector<RetentionRule>> parse_retention(std::span<const std::string> entries,
                                                          int64_t new_limit) {
  const auto& periods = retention_periods();
  std::vector<RetentionRule> rules;
  for (const std::string& entry : entries) {
    const auto parts = split(entry, ':');
    const auto period = parts.size() == 2 ? periods.find(lower(trim(parts[0]))) : periods.end();
    if (period == periods.end())
      return invalid("expected hourly, daily, weekly or monthly with a count, such as daily:7");
    const auto count = parse_int(trim(parts[1]));
    if (!count || *count < 1 || *count > kMaxRetained)
      return invalid(fmt::format("the count of {} must be from 1 to {}", period->first, new_limit));
    if (std::ranges::find(rules, period->first, &RetentionRule::name) != rules.end())
      return invalid(period->first + " is given twice");
    rules.push_back({period->first, period->second, static_cast<uint32_t>(*count)});
  }
  std::ranges::sort(rules, {}, &RetentionRule::period);
  return rules;
}

static Result<> parse_backup(const std::string& value, VolumeOptions& options) {
  const auto parts = split(value, ',');
  if (parts.size() < 2 || !parts[0].starts_with('/') || parts[0].contains('\0'))
    return invalid("expected an absolute directory and a schedule, such as /mnt/nas,daily:7");
  options.backup_directory = std::filesystem::path(parts[0]).lexically_normal().string();
  if (options.backup_directory.size() > 1 && options.backup_directory.ends_with('/'))
    options.backup_directory.pop_back();
  TRY(options.backup_keep, parse_retention(std::span(parts).subspan(1), kMaxRetained));
  return {};
}

// Parses one option into `options`. check_option_name() has already rejected unknown keys. An empty `keep`,
// `backup`, `size` or `max-lag` counts as absent, so that a stack file can take it from a variable.
static Result<> parse_option(const std::string& key, const std::string& value, VolumeOptions& options) {
  if (key == "replicas") {
    const auto replicas = parse_int(value);
    if (!replicas || *replicas < 0 || *replicas > kMaxReplicas)
      return invalid(fmt::format("expected a number from 0 to {}", kMaxReplicas));
    options.replicas = static_cast<uint32_t>(*replicas);
  } else if (key == "interval") {
    TRY(options.interval, parse_bounded_duration(value, 1s, 7 * 24h, "from 1s to 7d"));
  } else if (key == "max-pause") {
    TRY(options.max_pause, parse_bounded_duration(value, 1ms, 1min, "from 1ms to 1m"));
  } else if (key == "max-lag" && !value.empty()) {
    TRY(options.max_lag, parse_bounded_duration(value, 1s, 365 * 24h, "from 1s to 365d"));
  } else if (key == "size" && !value.empty()) {
    const auto size = parse_bytes(value);
    if (!size || (*size != 0 && *size < kMinSizeBytes))
      return invalid("expected a size of at least 1m, such as 10g, or 0 for no limit");
    options.size_bytes = static_cast<uint64_t>(*size);
  } else if (key == "failover") {
    if (!from_name(lower(value), options.failover)) return invalid("expected manual or auto");
  } else if (key == "keep" && !value.empty()) {
    TRY(options.keep, parse_retention(split(value, ','), kMaxScheduledSnapshots));
  } else if (key == "backup" && !value.empty()) {
    return parse_backup(value, options);
  }
  return {};
}

static Result<> check_option_name(const std::string& key) {
  static const std::vector<std::string> kKnown = {"replicas", "interval", "failover", "max-pause",
                                                  "keep",     "backup",   "size",     "max-lag"};
  if (std::ranges::find(kKnown, key) != kKnown.end()) return {};
  // These are the local driver's mount options.
  if (key == "type" || key == "device" || key == "o")
    return invalid("the panal driver does not support the option \"" + key +
                   "\": use the local driver to mount a device or a network share");
  const std::string hint = did_you_mean(key, kKnown);
  return invalid("unknown option \"" + key + "\"" +
                 (hint.empty() ? ": the panal driver accepts " + join(kKnown, ", ") : hint));
}

Result<VolumeOptions> parse_volume_options(const std::map<std::string, std::string>& options) {
  VolumeOptions parsed;
  for (const auto& [key, value] : options) {
    if (key.size() + value.size() > kMaxOptionBytes)
      return invalid(fmt::format("an option exceeds the limit of {} bytes", kMaxOptionBytes));
    TRYV(check_option_name(key));
    if (const auto result = parse_option(key, std::string(trim(value)), parsed); !result)
      return invalid(fmt::format("invalid option {}={}: {}", key, value, result.error().message));
  }
  if (parsed.failover == FailoverMode::kAuto && parsed.replicas == 0)
    return invalid("failover=auto needs at least one replica, but replicas is 0");
  if (parsed.max_lag != Duration{} && parsed.max_lag < 2 * parsed.interval)
    return invalid("max-lag must be at least two intervals, which is " +
                   format_go_duration(2 * parsed.interval));
  return parsed;
}

Result<> check_retention(const VolumeOptions& options) {
  uint32_t total = 0;
  for (const RetentionRule& rule : options.keep) total += rule.count;
  if (total <= kMaxScheduledSnapshots) return {};
  return invalid(fmt::format(
      "invalid option keep: its counts add up to {}, but a schedule can keep at most {} snapshots", total,
      kMaxScheduledSnapshots));
}

std::string describe_group_mismatch(const std::string& name, const VolumeOptions& options,
                                    const std::string& other_name, const VolumeOptions& other) {
  if (options.replicas != other.replicas)
    return fmt::format(
        "volume {} has replicas={} and volume {} has replicas={}, but they can fail over only to a node that "
        "has both",
        name, options.replicas, other_name, other.replicas);
  if (options.failover == other.failover) return {};
  return fmt::format(
      "volume {} has failover={} and volume {} has failover={}, but they fail over together, and so only on "
      "request",
      name, name_of(options.failover), other_name, name_of(other.failover));
}

Result<> set_volume_options(ClusterVolume& volume, const std::map<std::string, std::string>& options) {
  const auto parsed = parse_volume_options(options);
  if (!parsed) return fail(wrap("volume " + volume.name, parsed.error()));
  // The primary may not learn of the new mode, so the leader waits until it asks for a lease.
  if (parsed->failover != volume.options.failover) volume.is_lease_enforced = false;
  volume.options = *parsed;
  volume.driver_options = options;
  return {};
}

Result<ClusterVolume> make_volume(const std::string& name, const Labels& labels,
                                  const std::map<std::string, std::string>& options) {
  TRYV(check_volume_name(name));
  ClusterVolume volume;
  volume.name = name;
  volume.labels = labels;
  TRYV(set_volume_options(volume, options));
  return volume;
}

}  // namespace panal
