#include "history/container_records.h"

#include <doctest/doctest.h>
#include "history/explanations.h"

namespace panal::history {

static Container compose_container() {
  Container container;
  container.name = "0123456789ab_shop-web-1";
  container.config.labels = {{"com.docker.compose.project", "shop"},
                             {"com.docker.compose.service", "web"},
                             {"com.docker.compose.config-hash", "1"}};
  container.host.log_config.type = "json-file";
  container.state.started_at = WallTime(1s);
  return container;
}

TEST_CASE("history: labels cannot give a container an incarnation, or a task another stack") {
  Container container = compose_container();
  container.config.labels.insert({{"com.docker.swarm.service.id", "id"},
                                  {"com.docker.swarm.service.name", "blog_web"},
                                  {"com.docker.stack.namespace", "shop"}});
  CHECK(workload_of(container).key() == "project,shop,web,");
  container.managed_by_swarm = true;
  CHECK(workload_of(container).key() == "service,blog_web,,id");
  container.managed_by_swarm = false;
  container.config.labels["com.docker.compose.project"] = "../a,b\n";
  CHECK(workload_of(container).key() == "project,.._a_b_,web,");
}

TEST_CASE("history: one-off containers and the log driver none leave nothing") {
  Container container = compose_container();
  CHECK(retains_log(container));
  CHECK(log_origin_of(container).value().container == "shop-web-1");
  container.host.log_config.type = "none";
  CHECK(!log_origin_of(container));
  container.config.labels["com.docker.compose.oneoff"] = "True";
  CHECK(!retains_log(container));
  CHECK(!ContainerEventMapper().map(container, "start"));
}

TEST_CASE("history: only a recovery counts as healthy") {
  ContainerEventMapper mapper;
  CHECK(!mapper.map(compose_container(), "health_status: healthy"));
  CHECK(mapper.map(compose_container(), "health_status: unhealthy").value().type == EventType::kUnhealthy);
  CHECK(mapper.map(compose_container(), "health_status: healthy").value().type == EventType::kHealthy);
}

TEST_CASE("history: a problem gets the kills of its own service") {
  const auto kill = [](const char* id, int64_t count) {
    return TimelineEvent{.workload = {.incarnation = id},
                         .detail = "its limit is 256 MiB",
                         .first_time = WallTime(1'700'000'000s),
                         .count = count};
  };
  Problem problem;
  problem.subject = ProblemSubject::service("web");
  explain_with_kills(problem, {kill("web", 3), kill("db", 5), kill("web", 1)});
  CHECK(problem.message ==
        " It was killed for lack of memory 4 times since 2023-11-14 22:13 UTC; its limit is 256 MiB.");
}

}  // namespace panal::history
