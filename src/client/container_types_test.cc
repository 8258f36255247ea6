#include "client/container_types.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("container types: null, missing and mistyped fields have their defaults") {
  CHECK(decode_list<ContainerSummary>(Json()).empty());
  const auto containers = decode_list<ContainerSummary>(
      *parse_json(R"([{"Id": "abc", "Names": ["/web"], "Ports": null, "Labels": 7, "Unknown": {}}, null])"));
  REQUIRE(containers.size() == 2);
  CHECK(containers[0].id == "abc");
  CHECK(containers[0].names == std::vector<std::string>{"web"});
  CHECK(containers[0].ports.empty());
  CHECK(containers[0].labels.empty());
  CHECK(containers[1].id.empty());
}

TEST_CASE("container types: stats are computed as in the Docker CLI") {
  const ContainerStats stats = ContainerStats::decode(*parse_json(R"({
    "cpu_stats": {"cpu_usage": {"total_usage": 300}, "system_cpu_usage": 2000, "online_cpus": 4},
    "precpu_stats": {"cpu_usage": {"total_usage": 50}, "system_cpu_usage": 1000},
    "memory_stats": {"usage": 100, "stats": {"inactive_file": 30}},
    "networks": {"eth0": {"rx_bytes": 1, "tx_bytes": 2}, "eth1": {"rx_bytes": 10, "tx_bytes": 20}},
    "blkio_stats": {"io_service_bytes_recursive": [{"op": "Read", "value": 5}, {"op": "total", "value": 9}]}
  })"));
  CHECK(stats.cpu_percent == 100);
  CHECK(stats.memory_bytes == 70);
  CHECK(stats.received_bytes == 11);
  CHECK(stats.sent_bytes == 22);
  CHECK(stats.read_bytes == 5);
  CHECK(stats.written_bytes == 0);
  CHECK(!ContainerStats::decode(JsonObject{}).has_usage);
}

}  // namespace panal::client
