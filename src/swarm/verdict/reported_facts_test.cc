#include "swarm/verdict/reported_facts.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("reported facts: they outlast their session, and only a task's own node is believed") {
  ReportedFacts table;
  NodeFacts facts;
  facts.tasks["task"].reachable = {80};
  facts.volumes = {"data", "data", "cache"};
  ClusterTask task;
  task.meta.id = "task";
  task.node_id = "a";

  table.record("b", facts);
  CHECK(table.of("a") == nullptr);
  CHECK(table.of_task(task) == nullptr);
  table.record("a", facts);
  CHECK(table.is_current("a"));
  table.mark_stale("a");
  CHECK_FALSE(table.is_current("a"));
  CHECK(table.of_task(task) != nullptr);
  CHECK(table.nodes_with_volume("data") == std::set<std::string>{"a", "b"});

  table.record("b", {});
  CHECK(table.of("b") != nullptr);
  CHECK(table.nodes_with_volume("data") == std::set<std::string>{"a"});
  table.forget("a");
  CHECK(table.of("a") == nullptr);
  CHECK(table.nodes_with_volume("data").empty());
}

TEST_CASE("reported facts: the limits keep failing containers, and make no port look closed") {
  NodeFacts facts;
  ContainerFacts exited;
  exited.status = ContainerStatus::kExited;
  exited.exit_code = 1;
  facts.containers.assign(kMaxContainerFacts + 2, exited);
  ContainerFacts& failing = facts.containers.emplace_back();
  failing.name = "web\x1b[2J";
  failing.status = ContainerStatus::kUnhealthy;
  failing.start_error = std::string(kMaxFactErrorBytes - 1, 'x') + "\xc3\xa4";
  failing.listeners.emplace();
  for (size_t port = 1; port <= kMaxPortFacts + 1; ++port) {
    failing.published_ports.push_back(static_cast<uint16_t>(port));
    facts.tasks["task"].reachable.push_back(static_cast<uint16_t>(port));
  }
  for (size_t i = 0; i <= kMaxVolumeFacts; ++i) facts.volumes.push_back(std::to_string(i));

  ReportedFacts table;
  table.record("a", std::move(facts));
  const NodeFacts& kept = *table.of("a");
  CHECK(kept.tasks.empty());
  CHECK(kept.containers.size() == kMaxContainerFacts);
  CHECK(kept.omitted_containers == 3);
  CHECK(kept.containers.back().name == "web [2J");
  CHECK(kept.containers.back().start_error.size() == kMaxFactErrorBytes - 1);
  CHECK_FALSE(kept.containers.back().listeners.has_value());
  CHECK(kept.volumes.size() == kMaxVolumeFacts);
  CHECK(kept.omitted_volumes == 1);
}

}  // namespace panal
