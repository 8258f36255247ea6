#include "swarm/spec/policies.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/label_scope.h"

namespace panal {

static constexpr std::string_view kPrefix = "panal.";

namespace {

/// "2..10 cpu=70%": words, and options by name. Each is taken once; what is left over is refused.
class LabelWords {
 public:
  static Result<LabelWords> read(std::string label, const std::string& value) {
    LabelWords out;
    out.label_ = std::move(label);
    for (const auto& word : split(value, ' ')) {
      if (trim(word).empty()) continue;
      const size_t equals = word.find('=');
      if (equals == std::string::npos)
        out.words_.emplace_back(trim(word));
      else if (!out.options_.emplace(lower(trim(word.substr(0, equals))), trim(word.substr(equals + 1)))
                    .second)
        return out.refuse("option " + word.substr(0, equals) + " is given twice");
    }
    return out;
  }

  const std::vector<std::string>& words() const { return words_; }
  std::optional<std::string> take(const std::string& name) {
    auto found = options_.extract(name);
    return found ? std::optional(std::move(found.mapped())) : std::nullopt;
  }
  Result<> take_duration(const std::string& name, Duration& out) {
    const auto text = take(name);
    if (!text) return {};
    const auto d = parse_duration(*text);
    if (!d || *d < 1s || *d > 240h) return refuse(name + "=" + *text + " must be a duration from 1s to 240h");
    out = *d;
    return {};
  }
  Result<> check_all_taken() const {
    if (options_.empty()) return {};
    return refuse("unknown option " + options_.begin()->first);
  }
  std::unexpected<Error> refuse(const std::string& why) const {
    return fail(Code::kInvalid, "label " + label_ + ": " + why);
  }

 private:
  std::string label_;
  std::vector<std::string> words_;
  std::map<std::string, std::string> options_;
};

}  // namespace

static Result<bool> read_switch(const LabelWords& label) {
  const std::string word = label.words().size() == 1 ? lower(label.words()[0]) : "";
  if (word == "yes" || word == "on") return true;
  if (word == "no" || word == "off") return false;
  const auto value = parse_bool(word);
  return value ? Result<bool>(*value) : label.refuse("the value must be yes or no");
}

static Result<std::optional<Rebalance>> read_rebalance(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelWords label, LabelWords::read(kRebalance, value));
  TRY(const bool wanted, read_switch(label));
  Rebalance out;
  TRYV(label.take_duration("after", out.after));
  TRYV(label.check_all_taken());
  if (!wanted) return std::nullopt;
  if (spec.mode != ServiceMode::kReplicated)
    return label.refuse("only replicated services can be rebalanced");
  return out;
}

// ---- autoscale

static constexpr int64_t kMostTasks = 100'000;  // the biggest swarm that is meant to work has as many

static Result<std::optional<double>> take_share(LabelWords& label, const std::string& name) {
  const auto text = label.take(name);
  if (!text) return std::optional<double>();
  const auto n = parse_int(text->ends_with('%') ? std::string_view(*text).substr(0, text->size() - 1) : "");
  if (!n || *n < 1 || *n > 100)
    return label.refuse(name + "=" + *text + " must be a percentage from 1% to 100%");
  return std::optional(static_cast<double>(*n) / 100);
}

// "50": of `what` a second, for each task.
static Result<std::optional<double>> take_rate(LabelWords& label, const std::string& name,
                                               const std::string& what) {
  const auto text = label.take(name);
  if (!text) return std::optional<double>();
  const auto n = parse_int(*text);
  if (!n || *n < 1)
    return label.refuse(name + "=" + *text + " must be a positive number of " + what +
                        " per second per task");
  return std::optional(static_cast<double>(*n));
}

static Result<Autoscale> read_autoscale(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelWords label, LabelWords::read(kAutoscale, value));
  if (spec.mode != ServiceMode::kReplicated)
    return label.refuse("only replicated services can be autoscaled");
  const std::string range = label.words().size() == 1 ? label.words()[0] : "";
  const size_t dots = range.find("..");
  const auto least = parse_int(range.substr(0, dots));
  const auto most = dots == std::string::npos ? std::nullopt : parse_int(range.substr(dots + 2));
  if (!least || !most || *least < 1 || *most < *least)
    return label.refuse(
        "the value must begin with the minimum and maximum number of replicas, as in 2..10 cpu=70%");
  if (*most > kMostTasks)
    return label.refuse("the range " + range + " exceeds the limit of " + std::to_string(kMostTasks) +
                        " replicas");
  Autoscale out;
  out.least = static_cast<uint64_t>(*least);
  out.most = static_cast<uint64_t>(*most);
  TRY(out.cpu, take_share(label, "cpu"));
  TRY(out.memory, take_share(label, "memory"));
  TRY(out.requests, take_rate(label, "requests", "requests"));
  TRY(out.connections, take_rate(label, "connections", "new connections"));
  TRYV(label.take_duration("up", out.up));
  TRYV(label.take_duration("down", out.down));
  TRYV(label.check_all_taken());
  if (!out.cpu && !out.memory && !out.requests && !out.connections)
    return label.refuse("a scaling target is required, such as cpu=70%, memory=80% or requests=50");
  const auto is_host = [](const NetworkAttachment& n) { return n.target == "host"; };
  if (out.requests && std::ranges::any_of(spec.task.networks, is_host))
    return label.refuse(
        "traffic cannot be measured for a service on the \"host\" network: scale by cpu= or memory= instead");
  if (out.memory && spec.task.limits.memory_bytes == 0)
    return label.refuse(
        "memory= is a percentage of the memory limit, but the service has no limit: set --limit-memory");
  return out;
}

// ---- times

static Result<Timetable> read_timetable(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelWords label, LabelWords::read(kSchedule, value));
  if (!is_job(spec.mode))
    return label.refuse("only jobs can run on a schedule: use --mode replicated-job or global-job");
  auto cron = Cron::parse(join(label.words(), " "), label.take("zone").value_or(""));
  if (!cron) return label.refuse(cron.error().message);
  Timetable out{std::move(*cron)};
  if (const auto running = label.take("running")) {
    const std::string word = lower(*running);
    if (word != "skip" && word != "wait" && word != "replace")
      return label.refuse("running=" + *running + " must be skip, wait or replace");
    out.running = word == "skip"   ? StillRunning::kSkip
                  : word == "wait" ? StillRunning::kWait
                                   : StillRunning::kReplace;
  }
  TRYV(label.check_all_taken());
  return out;
}

// "02:30", in minutes.
static std::optional<int> minute_of_day(std::string_view text) {
  const size_t colon = text.find(':');
  const auto hour = parse_int(text.substr(0, colon));
  const auto minute = colon == std::string_view::npos ? std::nullopt : parse_int(text.substr(colon + 1));
  if (!hour || !minute || *hour < 0 || *hour > 23 || *minute < 0 || *minute > 59) return std::nullopt;
  return static_cast<int>(*hour * 60 + *minute);
}

static Result<std::optional<FollowTag>> read_follow_tag(const ServiceSpec& spec, const std::string& value) {
  TRY(LabelWords label, LabelWords::read(kFollowTag, value));
  if (!label.words().empty()) {
    TRY(const bool wanted, read_switch(label));
    if (!wanted) return std::nullopt;
  }
  if (is_job(spec.mode))
    return label.refuse("jobs do not need automatic updates, because each run resolves the image tag again");
  const auto image = std::string_view(spec.task.container.image);
  if (image.contains('@') && !image.substr(0, image.find('@')).substr(image.rfind('/') + 1).contains(':'))
    return label.refuse("the service's image has a digest but no tag, so it can never change: add a tag");
  FollowTag out;
  TRYV(label.take_duration("every", out.every));
  if (out.every < 1min) return label.refuse("every= must be at least 1m");
  const std::string zone = label.take("zone").value_or("");
  if (const auto window = label.take("window")) {
    const size_t dash = window->find('-');
    const auto from = minute_of_day(window->substr(0, dash));
    const auto to = dash == std::string::npos ? std::nullopt : minute_of_day(window->substr(dash + 1));
    if (!from || !to || *from == *to)
      return label.refuse("window=" + *window + " must be a time range such as 02:00-04:00");
    auto opens = Cron::parse(std::to_string(*from % 60) + " " + std::to_string(*from / 60) + " * * *", zone);
    if (!opens) return label.refuse(opens.error().message);
    out.opens = std::move(*opens);
    out.open_for = std::chrono::minutes((*to - *from + 24 * 60) % (24 * 60));
  } else if (!zone.empty()) {
    return label.refuse("zone= sets the time zone of window=, which is missing");
  }
  TRYV(label.check_all_taken());
  return out;
}

Result<Policies> policies_of(const ServiceSpec& spec) {
  Policies out;
  for (auto it = spec.labels.lower_bound(std::string(kPrefix));
       it != spec.labels.end() && it->first.starts_with(kPrefix); ++it) {
    const auto& [name, value] = *it;
    if (name == kRebalance) {
      TRY(out.rebalance, read_rebalance(spec, value));
    } else if (name == kAutoscale) {
      TRY(out.autoscale, read_autoscale(spec, value));
    } else if (name == kSchedule) {
      TRY(out.timetable, read_timetable(spec, value));
    } else if (name == kFollowTag) {
      TRY(out.follow_tag, read_follow_tag(spec, value));
    }
  }
  return out;
}

const std::vector<std::string>& policy_labels() {
  static const std::vector<std::string> kKnown = {kRebalance, kAutoscale, kSchedule, kFollowTag};
  return kKnown;
}
static bool is_known(const std::string& label) {
  return std::ranges::find(policy_labels(), label) != policy_labels().end();
}

static Result<> check_names(const ServiceSpec& spec) {
  for (const auto& [label, value] : spec.task.container.labels)
    if (is_known(label))
      return fail(Code::kInvalid, "label " + label +
                                      " must be a service label, not a container label: use --label, or "
                                      "deploy.labels in a stack file");
  for (const auto& [label, value] : spec.labels)
    if (const std::string why = why_idle(label, LabelOf::kService); !why.empty())
      return fail(Code::kInvalid, why);
  return {};
}

static Result<> check_all(const Store& store, const ServiceSpec& spec) {
  TRYV(check_names(spec));
  TRYV(policies_of(spec));
  for (const auto& label : policy_labels())
    if (spec.labels.contains(label)) return check_managers_know(store, "label " + label, kRelease5);
  return {};
}

Result<> check_policies(const Store& store, const ServiceSpec& spec, const ServiceSpec* before) {
  auto checked = check_all(store, spec);
  if (checked || !before) return checked;
  const auto then = check_all(store, *before);
  return !then && then.error().message == checked.error().message ? Result<>{} : checked;
}

}  // namespace panal
