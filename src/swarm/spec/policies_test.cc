#include "swarm/spec/policies.h"

#include <doctest/doctest.h>

#include "swarm/spec/label_scope.h"

namespace panal {

static ServiceSpec service(const char* label, const char* value) {
  ServiceSpec spec;
  spec.name = "web";
  spec.task.container.image = "nginx:1";
  spec.ports = {{"", "tcp", "ingress", 80, 8080}};
  spec.labels = {{label, value}, {"panal", "x"}, {"other", "y"}};
  return spec;
}
static std::string why(const ServiceSpec& spec) {
  const auto read = policies_of(spec);
  return read ? "" : read.error().message;
}
static std::string why(const char* label, const char* value) { return why(service(label, value)); }

TEST_CASE("a service without such labels asks for nothing") {
  const auto none = policies_of(service("panalize", "yes"));
  REQUIRE(none.has_value());
  CHECK(!none->rebalance);
  CHECK((!none->autoscale && !none->timetable && !none->follow_tag));
}

TEST_CASE("rebalance") {
  CHECK(policies_of(service("panal.rebalance", " Yes "))->rebalance->after == 30s);
  CHECK(policies_of(service("panal.rebalance", "yes after=2m"))->rebalance->after == 2min);
  CHECK(!policies_of(service("panal.rebalance", "off"))->rebalance);
  CHECK(why("panal.rebalance", "sometimes") == "label panal.rebalance: the value must be yes or no");
  auto everywhere = service("panal.rebalance", "yes");
  everywhere.mode = ServiceMode::kGlobal;
  CHECK(why(everywhere) == "label panal.rebalance: only replicated services can be rebalanced");
}

TEST_CASE("autoscale") {
  const auto a = policies_of(service("panal.autoscale", "2..10  cpu=70% connections=50 down=10m"))->autoscale;
  REQUIRE(a.has_value());
  CHECK((a->least == 2 && a->most == 10 && a->cpu == 0.7 && a->connections == 50 && !a->memory));
  CHECK((a->up == 30s && a->down == 10min));
  auto busy = service("panal.autoscale", "2..10 requests=50");
  CHECK(policies_of(busy)->autoscale->requests == 50);
  busy.task.networks.emplace_back().target = "host";
  CHECK(why(busy).contains("traffic cannot be measured"));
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
    CHECK(why("panal.autoscale", value) == std::string("label panal.autoscale: ") + message);
}

TEST_CASE("schedule") {
  auto job = service("panal.schedule", "0 3 * * * zone=Europe/Madrid running=replace");
  CHECK(why(job) ==
        "label panal.schedule: only jobs can run on a schedule: use --mode replicated-job or global-job");
  job.mode = ServiceMode::kReplicatedJob;
  const auto t = policies_of(job)->timetable;
  REQUIRE(t.has_value());
  CHECK(t->running == StillRunning::kReplace);
  CHECK(rfc3339(*t->cron.next(*parse_rfc3339("2026-12-20T05:44:34Z"))) == "2026-12-21T02:00:00Z");
  job.labels["panal.schedule"] = "0 3 * *";
  CHECK(why(job).starts_with("label panal.schedule: \"0 3 * *\" is not a valid cron schedule"));
}

TEST_CASE("follow-tag") {
  const auto f = policies_of(service("panal.follow-tag", "every=1h window=22:30-02:00"))->follow_tag;
  REQUIRE(f.has_value());
  CHECK((f->every == 1h && f->opens && f->open_for == 210min));
  CHECK(policies_of(service("panal.follow-tag", "yes"))->follow_tag->every == 10min);
  CHECK(why("panal.follow-tag", "every=5s") == "label panal.follow-tag: every= must be at least 1m");
  CHECK(why("panal.follow-tag", "window=22-23") ==
        "label panal.follow-tag: window=22-23 must be a time range such as 02:00-04:00");
  auto fixed = service("panal.follow-tag", "yes");
  fixed.task.container.image = "registry:5000/nginx@sha256:00";
  CHECK(why(fixed).contains("has a digest but no tag"));
}

static std::string refusal(const Labels& labels, const Labels& of_containers = {}, bool had_them = false) {
  Store store;
  ServiceSpec spec;
  spec.labels = labels;
  spec.task.container.labels = of_containers;
  const auto checked = check_policies(store, spec, had_them ? &spec : nullptr);
  return checked ? "" : checked.error().message;
}

TEST_CASE("labels that are nearly ours, or stand in the wrong place") {
  CHECK(refusal({{"panal.autoscal", ""}}) == "unknown label panal.autoscal: did you mean panal.autoscale?");
  CHECK(refusal({{"Panal.Schedule", ""}}).ends_with("did you mean panal.schedule?"));
  CHECK(refusal({{"panal.color", ""}, {"com.example", ""}}).empty());
  CHECK(refusal({}, {{"panal.rebalance", "yes"}}).contains("deploy.labels in a stack file"));
  CHECK(refusal({{"panal.versions", "3"}}) ==
        "label panal.versions has no effect here: it applies only to secrets and configs");
  CHECK(why_idle("panal.managr", LabelOf::kNode).ends_with("did you mean panal.manager?"));
  CHECK(why_idle("panal.manager", LabelOf::kNode).empty());
  CHECK(!check_places({{"panal.version", "3"}}, {}, LabelOf::kFile));
  CHECK(check_places({{"panal.version", "3"}}, {{"panal.version", "2"}}, LabelOf::kFile).has_value());
}

TEST_CASE("what a service of an earlier release has stands in no other change's way") {
  CHECK(!refusal({{"panal.schedule", "nightly"}}).empty());
  CHECK(refusal({{"panal.schedule", "nightly"}}, {}, true).empty());
}

TEST_CASE("a label of ours waits until every manager knows it") {
  Store store;
  store.nodes["a"].spec.role = NodeRole::kManager;
  store.nodes["a"].description.hostname = "node1";
  store.nodes["a"].description.engine_version = "0.4.0";
  const auto checked = check_policies(store, service("panal.rebalance", "yes"), nullptr);
  REQUIRE(!checked);
  CHECK(checked.error().message ==
        "node1 runs Panal 0.4.0, which does not support label panal.rebalance: upgrade it first");
}

}  // namespace panal
