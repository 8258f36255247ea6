#include "swarm/spec/policies.h"

#include <doctest/doctest.h>

#include "swarm/spec/label_scope.h"

namespace panal {

static ServiceSpec labelled_spec(const char* label, const char* value) {
  ServiceSpec spec;
  spec.name = "web";
  spec.task.container.image = "nginx:1";
  spec.ports = {{"", "tcp", PublishMode::kIngress, 80, 8080}};
  spec.labels = {{label, value}, {"panal", "x"}, {"other", "y"}};
  return spec;
}
static std::string parse_error(const ServiceSpec& spec) {
  const auto read = parse_policies(spec);
  return read ? "" : read.error().message;
}
static std::string parse_error(const char* label, const char* value) {
  return parse_error(labelled_spec(label, value));
}

TEST_CASE("a service without policy labels has no policies") {
  const auto none = parse_policies(labelled_spec("panalize", "yes"));
  REQUIRE(none.has_value());
  CHECK(!none->rebalance);
  CHECK((!none->autoscale && !none->schedule && !none->follow_tag));
}

TEST_CASE("rebalance") {
  CHECK(parse_policies(labelled_spec("panal.rebalance", " Yes "))->rebalance->stable_for == 30s);
  CHECK(parse_policies(labelled_spec("panal.rebalance", "yes after=2m"))->rebalance->stable_for == 2min);
  CHECK(!parse_policies(labelled_spec("panal.rebalance", "off"))->rebalance);
  CHECK(parse_error("panal.rebalance", "sometimes") == "label panal.rebalance: the value must be yes or no");
  auto global = labelled_spec("panal.rebalance", "yes");
  global.mode = ServiceMode::kGlobal;
  CHECK(parse_error(global) == "label panal.rebalance: only replicated services can be rebalanced");
}

TEST_CASE("autoscale") {
  const auto a =
      parse_policies(labelled_spec("panal.autoscale", "2..10  cpu=70% connections=50 down=10m"))->autoscale;
  REQUIRE(a.has_value());
  CHECK(
      (a->min_replicas == 2 && a->max_replicas == 10 && a->cpu == 0.7 && a->connections == 50 && !a->memory));
  CHECK((a->scale_up_delay == 30s && a->scale_down_delay == 10min));
  auto busy = labelled_spec("panal.autoscale", "2..10 requests=50");
  CHECK(parse_policies(busy)->autoscale->requests == 50);
  busy.task.networks.emplace_back().target = "host";
  CHECK(parse_error(busy).contains("traffic cannot be measured"));
  for (const auto& [value, message] : std::map<const char*, const char*>{
           {"cpu=70%",
            "the value must begin with the minimum and maximum number of replicas, as in 2..10 cpu=70%"},
           {"10..2 cpu=70%",
            "the value must begin with the minimum and maximum number of replicas, as in 2..10 cpu=70%"},
           {"2..10", "a scaling target is required, such as cpu=70%, memory=80% or requests=50"},
           {"2..10 requests=many", "requests=many must be a positive number of requests per second per task"},
           {"2..1000000 cpu=70%", "the range 2..1000000 exceeds the limit of 100000 replicas"},
           {"2..10 cpu=0.7", "cpu=0.7 must be a percentage from 1% to 100%"},
           {"2..10 cpu=70% cpu=80%", "option cpu is given twice"},
           {"2..10 cpu=70% disk=3", "unknown option disk"},
           {"2..10 cpu=70% up=never", "up=never must be a duration from 1s to 240h"},
           {"2..10 memory=80%",
            "memory= is a percentage of the memory limit, but the service has no limit: set --limit-memory"}})
    CHECK(parse_error("panal.autoscale", value) == std::string("label panal.autoscale: ") + message);
}

TEST_CASE("schedule") {
  auto job = labelled_spec("panal.schedule", "0 3 * * * zone=Europe/Madrid running=replace");
  CHECK(parse_error(job) ==
        "label panal.schedule: only jobs can run on a schedule: use --mode replicated-job or global-job");
  job.mode = ServiceMode::kReplicatedJob;
  const auto t = parse_policies(job)->schedule;
  REQUIRE(t.has_value());
  CHECK(t->concurrency == ConcurrencyPolicy::kReplace);
  CHECK(rfc3339(*t->cron.next(*parse_rfc3339("2026-12-20T05:44:34Z"))) == "2026-12-21T02:00:00Z");
  job.labels["panal.schedule"] = "0 3 * *";
  CHECK(parse_error(job).starts_with("label panal.schedule: \"0 3 * *\" is not a valid cron schedule"));
}

TEST_CASE("follow-tag") {
  const auto f = parse_policies(labelled_spec("panal.follow-tag", "every=1h window=22:30-02:00"))->follow_tag;
  REQUIRE(f.has_value());
  CHECK((f->interval == 1h && f->window_start && f->window_length == 210min));
  CHECK(parse_policies(labelled_spec("panal.follow-tag", "yes"))->follow_tag->interval == 10min);
  CHECK(parse_error("panal.follow-tag", "every=5s") == "label panal.follow-tag: every= must be at least 1m");
  CHECK(parse_error("panal.follow-tag", "window=22-23") ==
        "label panal.follow-tag: window=22-23 must be a time range such as 02:00-04:00");
  auto fixed = labelled_spec("panal.follow-tag", "yes");
  fixed.task.container.image = "registry:5000/nginx@sha256:00";
  CHECK(parse_error(fixed).contains("has a digest but no tag"));
}

static std::string validation_error(const Labels& labels, const Labels& container_labels = {},
                                    bool is_unchanged = false) {
  ServiceSpec spec;
  spec.labels = labels;
  spec.task.container.labels = container_labels;
  const auto result = check_policies(spec, is_unchanged ? &spec : nullptr);
  return result ? "" : result.error().message;
}

TEST_CASE("misspelled and misplaced policy labels are rejected") {
  CHECK(validation_error({{"panal.autoscal", ""}}) ==
        "unknown label panal.autoscal: did you mean panal.autoscale?");
  CHECK(validation_error({{"Panal.Schedule", ""}}).ends_with("did you mean panal.schedule?"));
  CHECK(validation_error({{"panal.color", ""}, {"com.example", ""}}).empty());
  CHECK(validation_error({}, {{"panal.rebalance", "yes"}}).contains("deploy.labels in a stack file"));
  CHECK(validation_error({{"panal.versions", "3"}}) ==
        "label panal.versions has no effect here: it applies only to secrets and configs");
  CHECK(
      explain_ineffective_label("panal.managr", LabelScope::kNode).ends_with("did you mean panal.manager?"));
  CHECK(explain_ineffective_label("panal.manager", LabelScope::kNode).empty());
  CHECK(!check_label_scope({{"panal.version", "3"}}, {}, LabelScope::kSecret));
  CHECK(
      check_label_scope({{"panal.version", "3"}}, {{"panal.version", "2"}}, LabelScope::kSecret).has_value());
}

TEST_CASE("an invalid label from an older release does not block other updates") {
  CHECK(!validation_error({{"panal.schedule", "nightly"}}).empty());
  CHECK(validation_error({{"panal.schedule", "nightly"}}, {}, true).empty());
}

}  // namespace panal
