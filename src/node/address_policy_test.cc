#include "node/address_policy.h"

#include "node/address_options.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

using SourceKind = AddressSource::Kind;

const InterfaceAddress kBridge{"panal0", "172.17.0.1", 16};
const InterfaceAddress kVpn{
    .interface = "wg0", .address = "10.9.0.2", .prefix_length = 24, .is_point_to_point = true};

LocalAddresses advertising(std::string address, AddressSource source) {
  return {.advertise = std::move(address),
          .data_path = "",
          .listen = "0.0.0.0",
          .sources = {.advertise = std::move(source), .data_path = {}, .listen = {SourceKind::kExternal}}};
}

std::string advertised(const LocalAddresses& current, const NetworkFacts& facts) {
  return reconcile_addresses(current, facts).addresses.advertise;
}

AddressOptions advertise_option(std::string value, std::string listen = "0.0.0.0:2377") {
  return {.listen = std::move(listen), .advertise = std::move(value), .data_path = "", .bridges = {}};
}

}  // namespace

TEST_CASE("a detected address follows its interface") {
  const LocalAddresses node = advertising("192.168.1.5", {SourceKind::kDetected, "eth0"});
  CHECK(advertised(node, {{kBridge, {"eth0", "192.168.1.9"}, {"eth0", "192.168.1.5"}}}) == "192.168.1.5");
  CHECK(advertised(node, {{{"wlan0", "192.168.1.4"}, {"eth0", "10.0.0.7"}}}) == "10.0.0.7");
  CHECK(advertised(node, {{{"eth0", "10.0.0.7"}, {"eth0", "192.168.1.77"}}}) == "192.168.1.77");
}

TEST_CASE("a detected address uses another interface only until its own has an address again") {
  const LocalAddresses node = advertising("192.168.1.5", {SourceKind::kDetected, "eth0"});
  const std::vector<InterfaceAddress> two = {{"virbr0", "192.168.122.1"}, {"wlan0", "10.0.0.7"}};
  CHECK(advertised(node, {two, "10.0.0.7"}) == "10.0.0.7");
  CHECK(advertised(node, {two}) == "192.168.1.5");
  CHECK(advertised(node, {{kBridge, {"wlan0", "10.0.0.7"}}}) == "10.0.0.7");

  const LocalAddresses away = advertising("10.0.0.7", {SourceKind::kDetected, "eth0"});
  CHECK(advertised(away, {two}) == "10.0.0.7");
  CHECK(advertised(away, {{{"wlan0", "10.0.0.7"}, {"eth0", "192.168.1.6"}}, "10.0.0.7"}) == "192.168.1.6");
}

TEST_CASE("an offline host keeps its address instead of a bridge, a VPN or another IP version") {
  const LocalAddresses node = advertising("192.168.1.5", {SourceKind::kDetected, "eth0"});
  const AddressPlan plan = reconcile_addresses(
      node, {{kBridge, kVpn, {"eth0", "169.254.3.3"}, {"eth0", "2001:db8::5"}}, "10.9.0.2"});
  CHECK(plan.addresses == node);
  CHECK(plan.lacks_advertise_address);
  CHECK(plan.error.empty());
}

TEST_CASE("a new IPv6 address is a stable one") {
  const InterfaceAddress temporary{.interface = "eth0", .address = "2001:db8:2::4", .is_temporary = true};
  CHECK(advertised(advertising("2001:db8:1::5", {SourceKind::kInterface, "eth0"}),
                   {{temporary, {"eth0", "192.0.2.1"}, {"eth0", "2001:db8:4::5"}}}) == "2001:db8:4::5");
}

TEST_CASE("an address that was given as an interface never leaves it") {
  CHECK(advertised(advertising("10.9.0.2", {SourceKind::kInterface, "wg0"}),
                   {{{"eth0", "10.9.0.3"}}, "10.9.0.3"}) == "10.9.0.2");
}

TEST_CASE("a host name selects the resolved address that the host has") {
  const LocalAddresses node = advertising("192.168.1.5", {SourceKind::kHostName, "pi.lan"});
  const std::vector<InterfaceAddress> host = {{"eth0", "192.168.1.9"}};
  CHECK(advertised(node, {host, "", {"127.0.1.1", "192.168.1.5", "192.168.1.9"}}) == "192.168.1.9");
  CHECK(advertised(node, {host, "", {"2001:db8::1", "203.0.113.4"}}) == "203.0.113.4");
  CHECK(advertised(node, {host, "", {"127.0.1.1"}}) == "192.168.1.5");
}

TEST_CASE("a host name that resolves to all of the host's addresses returns to the LAN") {
  const NetworkFacts facts{
      {kBridge, kVpn, {"eth0", "192.168.1.9"}}, "", {kBridge.address, kVpn.address, "192.168.1.9"}};
  for (const std::string& while_offline : {kBridge.address, kVpn.address})
    CHECK(advertised(advertising(while_offline, {SourceKind::kHostName, "pi"}), facts) == "192.168.1.9");
}

TEST_CASE("a lost literal address is reported with the remedy, and a forwarded one is not") {
  const NetworkFacts facts{{{"eth0", "192.168.1.9"}}};
  const AddressPlan plan =
      reconcile_addresses(advertising("192.168.1.5", {SourceKind::kLiteral, "eth0"}), facts);
  CHECK(plan.addresses.advertise == "192.168.1.5");
  CHECK(plan.error.contains("192.168.1.5"));
  CHECK(plan.error.contains("panal swarm update --advertise-addr 192.168.1.9"));
  CHECK(reconcile_addresses(advertising("192.168.1.5", {SourceKind::kLiteral, "eth0"}), {{kBridge}})
            .error.empty());

  const AddressPlan forwarded =
      reconcile_addresses(advertising("192.168.1.5", {SourceKind::kExternal}), facts);
  CHECK(forwarded.error.empty());
  CHECK(!forwarded.lacks_advertise_address);
}

TEST_CASE("the data path and listen addresses follow their own sources") {
  LocalAddresses node = advertising("192.168.1.5", {SourceKind::kDetected, "eth0"});
  node.listen = node.advertise;
  node.sources.listen = {SourceKind::kLiteral, "eth0"};
  node.data_path = "10.0.0.5";
  node.sources.data_path = {SourceKind::kInterface, "eth1"};
  const NetworkFacts facts{{{"eth0", "192.168.1.9"}, {"eth1", "10.0.0.9"}}};
  const AddressPlan plan = reconcile_addresses(node, facts);
  CHECK(plan.addresses.listen == "192.168.1.9");
  CHECK(plan.addresses.data_path == "10.0.0.9");
  CHECK(plan.error.empty());

  node.sources.data_path.kind = SourceKind::kLiteral;
  CHECK(reconcile_addresses(node, facts).error.contains("--data-path-addr 10.0.0.9"));
}

TEST_CASE("an address from an older release is adopted conservatively") {
  const LocalAddresses node = advertising("192.168.1.5", {});
  const auto source = [&](const NetworkFacts& facts) {
    return reconcile_addresses(node, facts).addresses.sources.advertise;
  };
  CHECK(source({{kBridge, {"eth0", "192.168.1.5"}}}) == AddressSource{SourceKind::kDetected, "eth0"});
  CHECK(source({{{"eth0", "10.0.0.1"}, {"eth1", "192.168.1.5"}}}) ==
        AddressSource{SourceKind::kInterface, "eth1"});
  CHECK(advertised(node, {{{"eth0", "192.168.1.9"}}}) == "192.168.1.9");
  CHECK(reconcile_addresses(node, {{{"eth0", "10.0.0.1"}}}).addresses == node);
}

TEST_CASE("init and join record how the advertised address was chosen") {
  const auto source = [](const std::string& option, const NetworkFacts& facts,
                         const std::string& observed = "") {
    return choose_addresses(advertise_option(option), facts, observed).value().sources.advertise;
  };
  const NetworkFacts facts{{kBridge, {"eth0", "192.168.1.5"}}};
  CHECK(source("", facts) == AddressSource{SourceKind::kDetected, "eth0"});
  CHECK(source("", facts, "203.0.113.1") == AddressSource{SourceKind::kDetected, "eth0"});
  CHECK(source("eth0:4000", facts) == AddressSource{SourceKind::kInterface, "eth0"});
  CHECK(source("192.168.1.5", facts) == AddressSource{SourceKind::kLiteral, "eth0"});
  CHECK(source("203.0.113.1", facts) == AddressSource{SourceKind::kExternal});
  CHECK(source("pi.lan", {facts.host, "", {"192.168.1.5"}}) ==
        AddressSource{SourceKind::kHostName, "pi.lan"});
  CHECK(source("", {{kVpn, {"eth0", "192.168.1.5"}}}, "10.9.0.2") ==
        AddressSource{SourceKind::kInterface, "wg0"});
}

TEST_CASE("an update keeps the ports, and moves the addresses that equaled the advertised one") {
  AddressOptions options = advertise_option("192.168.1.5", "192.168.1.5:4000");
  options.data_path = "192.168.1.5";
  const NodeAddresses chosen = choose_addresses(options, {{{"eth0", "192.168.1.5"}}}, "").value();

  const NetworkFacts moved{{{"eth0", "192.168.1.9"}}};
  const NodeAddresses changed = change_addresses(advertise_option("eth0", ""), moved, chosen).value();
  CHECK(changed.manager_address() == "192.168.1.9:4000");
  CHECK(changed.listen == "192.168.1.9:4000");
  CHECK(changed.data_address.empty());
  CHECK(!change_addresses(advertise_option("eth9", ""), moved, changed).has_value());
}

TEST_CASE("a manager address is validated, and gets the default port") {
  for (const char* invalid :
       {"", ":2377", "0.0.0.0", "240.80.0.1", "10.77.0", "a b", "a..b", "host:0", "a\x1b"})
    CHECK_MESSAGE(!parse_manager_address(invalid).has_value(), invalid);
  CHECK(!parse_manager_address(std::string(300, 'a')).has_value());

  CHECK(parse_manager_address("192.0.2.1").value() == "192.0.2.1:2377");
  CHECK(parse_manager_address("192.0.2.1:2377").value() == "192.0.2.1:2377");
  CHECK(parse_manager_address("2001:db8::1").value() == "[2001:db8::1]:2377");
  CHECK(parse_manager_address("vps.example.org.:99").value() == "vps.example.org.:99");
}

}  // namespace panal
