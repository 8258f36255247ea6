#include "client/engine_types.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("engine types: a network from a daemon before API 1.48 has IPv4") {
  CHECK(NetworkSummary::decode(JsonObject{}).has_ipv4);
}

TEST_CASE("engine types: a write result accepts the spellings of all endpoints") {
  const WriteResult network = WriteResult::decode(*parse_json(R"({"Id": "n", "Warning": "w"})"));
  CHECK(network.id == "n");
  CHECK(network.warnings.size() == 1);
  const WriteResult service = WriteResult::decode(*parse_json(R"({"ID": "s", "Warnings": null})"));
  CHECK(service.id == "s");
  CHECK(service.warnings.empty());
}

}  // namespace panal::client
