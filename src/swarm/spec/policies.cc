#include "swarm/spec/policies.h"

#include <algorithm>

#include "base/text.h"
#include "container/api_label.h"
#include "container/devices/devices.h"
#include "model/container.h"
#include "model/device_labels.h"
#include "model/port_check_label.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

static constexpr std::string_view kPrefix = "panal.";

namespace {

// Splits a label value such as "2..10 cpu=70%" into positional arguments and named options. Each option can
// be taken once, and check_all_taken() rejects the rest.
class LabelParser {
 public:
  static Result<LabelParser> create(std::string label, const std::string& value) {
    LabelParser out;
    out.label_ = std::move(label);
    for (const auto& token : split(value, ' ')) {
      if (trim(token).empty()) continue;
      const size_t equals = token.find('=');
      if (equals == std::string::npos)
        out.args_.emplace_back(trim(token));
      else if (!out.options_.emplace(lower(trim(token.substr(0, equals))), trim(token.substr(equals + 1)))
                    .second)
        return out.error("option " + token.substr(0, equals) + " is given twice");
    }
    return out;
  }

  const std::vector<std::string>& args() const { return args_; }
  std::optional<std::string> take(const std::string& name) {
    auto found = options_.extract(name);
    return found ? std::optional(std::move(found.mapped())) : std::nullopt;
  }
  Result<> take_duration(const std::string& name, Duration& out) {
    const auto text = take(name);
    if (!text) return {};
    const auto duration = parse_duration(*text);
    if (!duration || *duration < 1s || *duration > 240h)
      return error(name + "=" + *text + " must be a duration from 1s to 240h");
    out = *duration;
    return {};
  }
  Result<> check_all_taken() const {
    if (options_.empty()) return {};
    return error("unknown option " + options_.begin()->first);
  }
  std::unexpected<Error> error(const std::string& reason) const {
    return fail(Code::kInvalid, "label " + label_ + ": " + reason);
  }

 private:
  std::string label_;
  std::vector<std::string> args_;
  std::map<std::string, std::string> options_;
};

}  // namespace

// Parses a label whose only positional argument is yes or no.
static Result<bool> parse_switch(const LabelParser& label) {
  const auto value = parse_yes_no(label.args().size() == 1 ? label.args()[0] : "");
  return value ? Result<bool>(*value) : label.error("the value must be yes or no");
}

static Result<std::optional<RebalancePolicy>> parse_rebalance(const ServiceSpec& spec,
                                                              const std::string& value) {
  TRY(LabelParser label, LabelParser::create(kRebalanceLabel, value));
  TRY(const bool enabled, parse_switch(label));
  RebalancePolicy out;
  TRYV(label.take_duration("after", out.stable_for));
  TRYV(label.check_all_taken());
  if (!enabled) return std::nullopt;
  if (spec.mode != ServiceMode::kReplicated) return label.error("only replicated services can be rebalanced");
  return out;
}

// ---- Autoscaling

static constexpr int64_t kMaxAutoscaleReplicas = 100'000;  // the size of the largest supported swarm

// Takes an option such as "cpu=70%", and returns it as a fraction. Returns nullopt if the option is absent.
static Result<std::optional<double>> take_percentage(LabelParser& label, const std::string& name) {
  const auto text = label.take(name);
  if (!text) return std::optional<double>();
  const auto n = parse_int(text->ends_with('%') ? std::string_view(*text).substr(0, text->size() - 1) : "");
  if (!n || *n < 1 || *n > 100)
    return label.error(name + "=" + *text + " must be a percentage from 1% to 100%");
  return std::optional(static_cast<double>(*n) / 100);
}

// Takes a rate per second and task, such as "50". `unit` appears in the error message.
static Result<std::optional<double>> take_rate(LabelParser& label, const std::string& name,
                                               const std::string& unit) {
  const auto text = label.take(name);
  if (!text) return std::optional<double>();
  const auto n = parse_int(*text);
  if (!n || *n < 1)
    return label.error(name + "=" + *text + " must be a positive number of " + unit + " per second per task");
  return std::optional(static_cast<double>(*n));
}

static Result<AutoscalePolicy> parse_autoscale(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelParser label, LabelParser::create(kAutoscaleLabel, value));
  if (spec.mode != ServiceMode::kReplicated) return label.error("only replicated services can be autoscaled");
  const std::string range = label.args().size() == 1 ? label.args()[0] : "";
  const size_t dots = range.find("..");
  const auto min_replicas = parse_int(range.substr(0, dots));
  const auto max_replicas = dots == std::string::npos ? std::nullopt : parse_int(range.substr(dots + 2));
  if (!min_replicas || !max_replicas || *min_replicas < 1 || *max_replicas < *min_replicas)
    return label.error(
        "the value must begin with the minimum and maximum number of replicas, as in 2..10 cpu=70%");
  if (*max_replicas > kMaxAutoscaleReplicas)
    return label.error("the range " + range + " exceeds the limit of " +
                       std::to_string(kMaxAutoscaleReplicas) + " replicas");
  AutoscalePolicy out;
  out.min_replicas = static_cast<uint64_t>(*min_replicas);
  out.max_replicas = static_cast<uint64_t>(*max_replicas);
  TRY(out.cpu, take_percentage(label, "cpu"));
  TRY(out.memory, take_percentage(label, "memory"));
  TRY(out.requests, take_rate(label, "requests", "requests"));
  TRY(out.connections, take_rate(label, "connections", "new connections"));
  TRYV(label.take_duration("up", out.scale_up_delay));
  TRYV(label.take_duration("down", out.scale_down_delay));
  TRYV(label.check_all_taken());
  if (!out.cpu && !out.memory && !out.requests && !out.connections)
    return label.error("a scaling target is required, such as cpu=70%, memory=80% or requests=50");
  // Traffic is counted for each network namespace, so such a task would report that of the whole host.
  // connections= is still accepted, and is documented to count all of the host's connections.
  const auto is_host = [](const NetworkAttachment& n) { return n.target == "host"; };
  if (out.requests && std::ranges::any_of(spec.task.networks, is_host))
    return label.error(
        "traffic cannot be measured for a service on the \"host\" network: scale by cpu= or memory= instead");
  if (out.memory && spec.task.limits.memory_bytes == 0)
    return label.error(
        "memory= is a percentage of the memory limit, but the service has no limit: set --limit-memory");
  return out;
}

// ---- Schedules and update windows

static Result<JobSchedule> parse_schedule(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelParser label, LabelParser::create(kScheduleLabel, value));
  if (!is_job(spec.mode))
    return label.error("only jobs can run on a schedule: use --mode replicated-job or global-job");
  auto cron = Cron::parse(join(label.args(), " "), label.take("zone").value_or(""));
  if (!cron) return label.error(cron.error().message);
  JobSchedule out{std::move(*cron)};
  if (const auto running = label.take("running")) {
    const std::string token = lower(*running);
    if (token != "skip" && token != "wait" && token != "replace")
      return label.error("running=" + *running + " must be skip, wait or replace");
    out.concurrency = token == "skip"   ? ConcurrencyPolicy::kSkip
                      : token == "wait" ? ConcurrencyPolicy::kWait
                                        : ConcurrencyPolicy::kReplace;
  }
  TRYV(label.check_all_taken());
  return out;
}

// Converts a time such as "02:30" to minutes since midnight.
static std::optional<int> minute_of_day(std::string_view text) {
  const size_t colon = text.find(':');
  const auto hour = parse_int(text.substr(0, colon));
  const auto minute = colon == std::string_view::npos ? std::nullopt : parse_int(text.substr(colon + 1));
  if (!hour || !minute || *hour < 0 || *hour > 23 || *minute < 0 || *minute > 59) return std::nullopt;
  return static_cast<int>(*hour * 60 + *minute);
}

// Parses a value such as "yes" or "every=10m window=02:00-04:00". Returns nullopt for "no".
static Result<std::optional<FollowTagPolicy>> parse_follow_tag(const ServiceSpec& spec,
                                                               const std::string& value) {
  TRY(LabelParser label, LabelParser::create(kFollowTagLabel, value));
  if (!label.args().empty()) {
    TRY(const bool enabled, parse_switch(label));
    if (!enabled) return std::nullopt;
  }
  if (is_job(spec.mode))
    return label.error("jobs do not need automatic updates, because each run resolves the image tag again");
  const auto image = std::string_view(spec.task.container.image);
  // Look for the tag after the last slash, because an earlier colon belongs to the registry's port.
  if (image.contains('@') && !image.substr(0, image.find('@')).substr(image.rfind('/') + 1).contains(':'))
    return label.error("the service's image has a digest but no tag, so it can never change: add a tag");
  FollowTagPolicy out;
  TRYV(label.take_duration("every", out.interval));
  if (out.interval < 1min) return label.error("every= must be at least 1m");
  const std::string zone = label.take("zone").value_or("");
  if (const auto window = label.take("window")) {
    const size_t dash = window->find('-');
    const auto from = minute_of_day(window->substr(0, dash));
    const auto to = dash == std::string::npos ? std::nullopt : minute_of_day(window->substr(dash + 1));
    if (!from || !to || *from == *to)
      return label.error("window=" + *window + " must be a time range such as 02:00-04:00");
    // The start of the window is stored as a daily cron schedule, which handles the time zone.
    auto window_start =
        Cron::parse(std::to_string(*from % 60) + " " + std::to_string(*from / 60) + " * * *", zone);
    if (!window_start) return label.error(window_start.error().message);
    out.window_start = std::move(*window_start);
    // The window may span midnight.
    out.window_length = std::chrono::minutes((*to - *from + 24 * 60) % (24 * 60));
  } else if (!zone.empty()) {
    return label.error("zone= sets the time zone of window=, which is missing");
  }
  TRYV(label.check_all_taken());
  return out;
}

Result<Policies> parse_policies(const ServiceSpec& spec) {
  Policies out;
  for (auto it = spec.labels.lower_bound(std::string(kPrefix));
       it != spec.labels.end() && it->first.starts_with(kPrefix); ++it) {
    const auto& [name, value] = *it;
    if (name == kRebalanceLabel) {
      TRY(out.rebalance, parse_rebalance(spec, value));
    } else if (name == kAutoscaleLabel) {
      TRY(out.autoscale, parse_autoscale(spec, value));
    } else if (name == kScheduleLabel) {
      TRY(out.schedule, parse_schedule(spec, value));
    } else if (name == kFollowTagLabel) {
      TRY(out.follow_tag, parse_follow_tag(spec, value));
    }
  }
  return out;
}

const std::vector<std::string>& policy_labels() {
  static const std::vector<std::string> kKnown = {kRebalanceLabel, kAutoscaleLabel, kScheduleLabel,
                                                  kFollowTagLabel};
  return kKnown;
}

const std::vector<std::string>& service_labels() {
  static const std::vector<std::string> kKnown = [] {
    std::vector<std::string> labels = policy_labels();
    labels.insert(labels.end(), std::begin(kDeviceLabels), std::end(kDeviceLabels));
    labels.emplace_back(kVolumeAffinityLabel);
    labels.insert(labels.end(), {kPreSnapshotLabel, kPostSnapshotLabel, kApiLabel});
    return labels;
  }();
  return kKnown;
}

Result<TaskDevices> requested_devices(const ServiceSpec& spec) {
  TRY(TaskDevices devices, parse_device_labels(spec.labels));
  for (const std::string& rule : devices.cgroup_rules)
    if (const auto parsed = parse_device_rule(rule); !parsed)
      return fail(wrap(std::string("label ") + kCgroupRulesLabel, parsed.error()));
  return devices;
}

// Rejects Panal's service labels on the containers, and misplaced or misspelled ones on the service.
static Result<> check_label_names(const ServiceSpec& spec) {
  for (const auto& [label, value] : spec.task.container.labels)
    if (std::ranges::find(service_labels(), label) != service_labels().end())
      return fail(Code::kInvalid, "label " + label +
                                      " must be a service label, not a container label: use --label, or "
                                      "deploy.labels in a stack file");
  for (const auto& [label, value] : spec.labels)
    if (const std::string reason = explain_ineffective_label(label, LabelScope::kService); !reason.empty())
      return fail(Code::kInvalid, reason);
  return {};
}

// Runs the checks of check_policies() on one spec, without tolerating any error.
static Result<> check_spec_policies(const ServiceSpec& spec) {
  TRYV(requested_devices(spec));
  TRYV(wants_read_api(spec.labels));
  TRYV(check_label_names(spec));
  TRYV(parse_policies(spec));
  TRYV(validate_port_check_label(spec.labels));
  TRYV(validate_port_check_label(spec.task.container.labels));
  TRYV(check_volume_affinity(spec.labels));
  TRYV(check_api_label_spelling(spec.labels));
  if (!spec.labels.contains(kApiLabel)) TRYV(check_api_label_spelling(spec.task.container.labels));
  return {};
}

Result<> check_policies(const ServiceSpec& spec, const ServiceSpec* before) {
  auto result = check_spec_policies(spec);
  if (result || !before) return result;
  const auto previous_result = check_spec_policies(*before);
  return !previous_result && previous_result.error().message == result.error().message ? Result<>{} : result;
}

std::optional<AutoscalePolicy> autoscale_policy(const ServiceSpec& spec) {
  if (spec.mode != ServiceMode::kReplicated || !spec.labels.contains(kAutoscaleLabel)) return std::nullopt;
  const auto policy = parse_policies(spec);
  return policy ? policy->autoscale : std::nullopt;
}

bool counts_requests(const ServiceSpec& spec) {
  const auto policy = autoscale_policy(spec);
  return policy && policy->requests;
}

std::string schedule_label(const ServiceSpec& spec) {
  const auto label = spec.labels.find(kScheduleLabel);
  return label == spec.labels.end() || !is_job(spec.mode) ? "" : label->second;
}

bool has_schedule(const ServiceSpec& spec) { return !schedule_label(spec).empty(); }

std::optional<WallTime> next_job_run(const Service& job) {
  if (!has_schedule(job.spec)) return std::nullopt;
  const auto policies = parse_policies(job.spec);
  return policies && policies->schedule ? policies->schedule->cron.next(job.schedule_cursor) : std::nullopt;
}

}  // namespace panal
