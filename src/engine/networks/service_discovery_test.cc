#include "engine/networks/service_discovery.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

enum class RowState { kStarting, kServing, kStopping };

struct Table {
  Table() {
    table.network.network.name = "Net";
    table.rows.reserve(8);  // task() returns references
    table.vips = {{"blue", "10.0.1.100"}, {"db", "10.0.1.101"}, {"green", "10.0.1.102"}};
  }

  EndpointRow& task(const std::string& service, RowState state) {
    const std::string number = std::to_string(table.rows.size() + 1);
    EndpointRow& row = table.rows.emplace_back();
    row.service_id = row.service_name = service;
    row.names = {service};
    row.task_name = service + "." + number + ".id";
    row.address = "10.0.1." + number;
    row.node_id = "node" + number;
    row.serving = state == RowState::kServing;
    row.starting = state == RowState::kStarting;
    return row;
  }

  std::string resolve(const std::string& name, const std::string& stack = "",
                      const std::string& client = "") {
    auto found = resolve_name(table, {name, stack, client}, silent);
    if (!found) return "unknown";
    std::ranges::sort(*found);
    return join(*found, " ");
  }

  NetworkTable table;
  std::set<std::string> silent;
};

}  // namespace

TEST_CASE("service discovery: a shared alias resolves to every available service") {
  Table t;
  t.task("blue", RowState::kServing).names.push_back("shop");
  EndpointRow& green = t.task("green", RowState::kStarting);
  green.names.push_back("shop");
  t.task("dnsrr", RowState::kServing).names.push_back("shop");
  CHECK(t.resolve("shop") == "10.0.1.100 10.0.1.3");
  CHECK(t.resolve("green") == "10.0.1.102");
  green.serving = true;
  CHECK(t.resolve("shop.net") == "10.0.1.100 10.0.1.102 10.0.1.3");
  t.silent = {"node1"};
  CHECK(t.resolve("shop") == "10.0.1.102 10.0.1.3");
  CHECK(t.resolve("blue") == "10.0.1.100");
  CHECK(t.resolve("shop.other") == "unknown");
}

TEST_CASE("service discovery: a hostname that equals the service's name") {
  Table t;
  t.task("db", RowState::kStopping).hostnames = {"db", "old"};
  CHECK(t.resolve("db") == "10.0.1.101");
  CHECK(t.resolve("old") == "10.0.1.1");
  t.task("db", RowState::kStarting).hostnames = {"DB"};
  CHECK(t.resolve("db") == "10.0.1.2");
  t.task("db", RowState::kServing).hostnames = {"db"};
  CHECK(t.resolve("db") == "10.0.1.101");
  CHECK(t.resolve("tasks.db") == "10.0.1.3");
}

TEST_CASE("service discovery: only a starting task sees the starting tasks of its service") {
  Table t;
  t.task("db", RowState::kStarting);
  t.task("db", RowState::kStarting);
  t.task("db", RowState::kStopping);
  t.task("blue", RowState::kStarting);
  CHECK(t.resolve("tasks.db", "", "10.0.1.1") == "10.0.1.1 10.0.1.2");
  CHECK(t.resolve("tasks.db", "", "10.0.1.3") == "");
  CHECK(t.resolve("tasks.db", "", "10.0.1.4") == "");
}

TEST_CASE("service discovery: a stack keeps its names while a service has no task") {
  Table t;
  t.task("db", RowState::kServing).stack = "blog";
  CHECK(t.resolve("db", "blog") == "10.0.1.101");
  CHECK(t.resolve("db", "shop") == "unknown");
  t.table.stack_services = {{"shop_db", "shop", {"db"}}};
  CHECK(t.resolve("db", "shop") == "");
  CHECK(t.resolve("tasks.db", "shop") == "");
}

TEST_CASE("service discovery: reverse lookups, and tasks without IPv6") {
  Table t;
  t.table.network.network.pools = {{"10.0.1.0/24", "", ""}};
  t.table.network.pools6 = {{"fd00::/64", "", ""}};
  t.task("dnsrr", RowState::kServing);
  t.task("dnsrr", RowState::kServing).ipv6_disabled = true;
  CHECK(t.resolve("dnsrr") == "10.0.1.1 10.0.1.2 fd00::a00:101");
  CHECK(resolve_address(t.table, "10.0.1.2") == "dnsrr.2.id");
  CHECK(resolve_address(t.table, "fd00::a00:101") == "dnsrr.1.id");
  CHECK(!resolve_address(t.table, "fd00::a00:102"));
}

}  // namespace panal
