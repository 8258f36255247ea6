#include "network/wireguard/endpoint_search.h"

#include <doctest/doctest.h>

namespace panal::wireguard {

static std::string candidates_of(const EndpointSearch& search, const std::vector<std::string>& local) {
  std::string text;
  for (const Endpoint& endpoint : search.candidates(usable_addresses(local))) text += endpoint.text() + " ";
  return text;
}

TEST_CASE("endpoint search: the order of the candidates") {
  EndpointSearch search;
  search.set_observed(1, *parse_endpoint("192.0.2.4:20000"));
  search.set_advertised(parse_endpoint("192.0.2.3"));
  search.set_peer_addresses({*parse_ip("2001:db8:2::1"), *parse_ip("10.9.9.9"), *parse_ip("192.168.1.7")});
  search.add_hint(*parse_endpoint("192.0.2.2"));
  search.add_working(*parse_endpoint("192.0.2.1:7946"), 1);
  const std::string ipv4 = "192.0.2.1:7946 192.0.2.2:7946 192.168.1.7:7946 192.0.2.3:7946 192.0.2.4:20000 ";
  CHECK(candidates_of(search, {"192.168.1.2/24", "fe80::1/64"}) == ipv4);
  CHECK(candidates_of(search, {"192.168.1.2/24", "2001:db8:1::1/64"}) == ipv4 + "[2001:db8:2::1]:7946 ");
}

TEST_CASE("endpoint search: public addresses and earlier endpoints are tried last") {
  EndpointSearch search;
  search.set_advertised(parse_endpoint("192.168.1.1"));
  search.set_public_addresses({"192.0.2.9", "not an address"});
  for (const char* endpoint : {"192.0.2.1", "192.0.2.2:20000", "192.0.2.3", "192.0.2.2:20001", "192.0.2.4"})
    search.add_working(*parse_endpoint(endpoint), 3);
  CHECK(candidates_of(search, {}) ==
        "192.0.2.4:7946 192.168.1.1:7946 192.0.2.9:7946 192.0.2.2:20001 192.0.2.3:7946 ");
}

TEST_CASE("endpoint search: a node does not try its own address, which a peer at another site may have") {
  EndpointSearch search;
  search.set_advertised(parse_endpoint("192.168.1.2"));
  search.set_peer_addresses({*parse_ip("192.168.1.2"), *parse_ip("127.0.0.2")});
  CHECK(candidates_of(search, {"127.0.0.1/8", "192.168.1.2/24"}).empty());
}

TEST_CASE("endpoint search: a host with many bridge networks still offers its global IPv6 address") {
  std::vector<std::string> local{"192.168.1.2/24"};
  for (int network = 17; network < 30; ++network)
    local.push_back("172." + std::to_string(network) + ".0.1/16");
  local.emplace_back("2001:db8::1/64");

  const std::vector<IpSubnet> usable = usable_addresses(local);
  REQUIRE(usable.size() == local.size());
  CHECK(format_ip(usable.front().base) == "192.168.1.2");
  CHECK(format_ip(usable[kMaxOfferedAddresses - 1].base) == "2001:db8::1");
}

TEST_CASE("endpoint search: attempts slow down until a new candidate appears") {
  EndpointSearch search;
  Jitter jitter(1);
  MonoTime now{1h};
  CHECK(!search.poll(now, {}, 6s, jitter));
  CHECK(search.next_attempt() == kNever);

  search.set_advertised(parse_endpoint("192.0.2.1"));
  for (int attempt = 0; attempt < 10; ++attempt) {
    now = std::max(now, search.next_attempt());
    CHECK(search.poll(now, {}, 6s, jitter) == parse_endpoint("192.0.2.1"));
  }
  CHECK(!search.poll(now + 4s, {}, 6s, jitter));
  CHECK(search.next_attempt() < now + 8s);

  search.set_observed(1, *parse_endpoint("192.0.2.9:20000"));
  CHECK(search.poll(now + 4s, {}, 6s, jitter) == parse_endpoint("192.0.2.9:20000"));
}

}  // namespace panal::wireguard
