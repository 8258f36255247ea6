#include "network/dns_message.h"

#include <doctest/doctest.h>

namespace panal {

static std::string query(const std::string& labels, uint16_t type = kDnsA) {
  std::string out("\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00", 12);
  out += labels;
  out += '\0';
  out += static_cast<char>(type >> 8);
  out += static_cast<char>(type);
  out += '\0';
  out += '\1';
  return out;
}
static int rcode(const std::string& answer) { return answer[3] & 15; }

TEST_CASE("a DNS query is parsed and its name is converted to lowercase") {
  const auto q = parse_dns_query(query("\3Web\7example"));
  REQUIRE(q.has_value());
  CHECK(q->name == "web.example");
  CHECK(q->type == kDnsA);
  CHECK(q->klass == 1);
  CHECK(parse_dns_query(query(""))->name.empty());
  CHECK(parse_dns_query(query("\3web") + "EDNS and more").has_value());
}

TEST_CASE("truncated and malformed DNS queries are rejected") {
  const std::string full = query("\3web");
  for (size_t size = 0; size < full.size(); ++size) CHECK(!parse_dns_query(full.substr(0, size)));
  std::string answer = full;
  answer[2] = static_cast<char>(0x80);
  CHECK(!parse_dns_query(answer));
  std::string two = full;
  two[5] = 2;
  CHECK(!parse_dns_query(two));
  CHECK(!parse_dns_query(query("\xc0\x0c")));
  CHECK(!parse_dns_query(query("\x40" + std::string(64, 'a'))));
  std::string too_long;
  for (int i = 0; i < 200; ++i) too_long += "\1a";
  CHECK(!parse_dns_query(query(too_long)));
}

TEST_CASE("a DNS response carries the ID, the question and the addresses") {
  const std::string q = query("\3web");
  const std::string a = dns_address_response(q, {"10.0.0.2", "10.0.0.3"}, 600);
  CHECK(a.substr(0, 2) == q.substr(0, 2));
  CHECK((static_cast<uint8_t>(a[2]) & 0x80) != 0);
  CHECK((a[2] & 1) == 1);
  CHECK(a[5] == 1);
  CHECK(a[7] == 2);
  CHECK(a.substr(12, q.size() - 12) == q.substr(12));
  CHECK(a.size() == q.size() + 2 * 16);
  CHECK(a.substr(a.size() - 4) == std::string("\x0a\x00\x00\x03", 4));
  CHECK(dns_address_response(q, {}, 600).size() == q.size());
  CHECK(rcode(dns_address_response(q, {}, 600)) == 0);
  const std::string packet = dns_ptr_response(q, "web.1.net", 600);
  CHECK(
      packet.ends_with(std::string("\3web\1"
                                   "1\3net\0",
                                   11)));
}

TEST_CASE("a DNS error response echoes as much of the query as is valid") {
  CHECK(rcode(dns_error_response(query("\3web"), 3)) == 3);
  CHECK(rcode(dns_error_response(query("\3web").substr(0, 12), 1)) == 1);
  CHECK(dns_error_response(query("\3web").substr(0, 13), 1).size() == 12);
  CHECK(dns_error_response(query("\3web").substr(0, 13), 1)[5] == 0);
  CHECK(dns_error_response("short", 1).empty());
}

TEST_CASE("reverse lookup names are converted to addresses") {
  CHECK(address_of_reverse_name("4.3.2.1.in-addr.arpa") == "1.2.3.4");
  CHECK(!address_of_reverse_name("3.2.1.in-addr.arpa"));
  CHECK(!address_of_reverse_name("web"));
  CHECK(address_of_reverse_name("2.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.1.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa") ==
        "fd00:0:0:1::2");
  CHECK(!address_of_reverse_name("2.0.0.0.ip6.arpa"));
  CHECK(!address_of_reverse_name("g.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.1.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa"));
}

TEST_CASE("IPv6 addresses are AAAA records") {
  const std::string q = query("\3web", kDnsAaaa), a = dns_address_response(q, {"fd00::2"}, 600);
  CHECK(a.size() == q.size() + 12 + 16);
  CHECK(a.substr(q.size() + 2, 2) == std::string("\0\x1c", 2));
  CHECK(a.ends_with(std::string("\xfd\0\0\0\0\0\0\0\0\0\0\0\0\0\0\2", 16)));
}

TEST_CASE("the maximum UDP response size follows the client's EDNS record") {
  const auto with_edns = [](unsigned size) {
    std::string q = query("\3web");
    q[11] = 1;
    return q + std::string("\0\0\x29", 3) + static_cast<char>(size >> 8) + static_cast<char>(size) +
           std::string(6, '\0');
  };
  CHECK(dns_max_udp_size(query("\3web")) == 512);
  CHECK(dns_max_udp_size(with_edns(1232)) == 1232);
  CHECK(dns_max_udp_size(with_edns(65535)) == 4096);
  CHECK(dns_max_udp_size(with_edns(100)) == 512);
  CHECK(dns_max_udp_size("x") == 512);
}

TEST_CASE("a long DNS response is truncated between two records and has the TC bit") {
  const std::string q = query("\4pool");
  const std::string full = dns_address_response(q, std::vector<std::string>(100, "10.0.0.1"), 600);
  CHECK(truncate_dns_response(full, full.size()) == full);
  const std::string truncated = truncate_dns_response(full, 512);
  const size_t fitting = (512 - q.size()) / 16;
  CHECK(truncated.size() == q.size() + fitting * 16);
  CHECK((truncated[2] & 2) == 2);
  CHECK(static_cast<size_t>(static_cast<uint8_t>(truncated[7])) == fitting);
  CHECK(truncated.substr(12) == full.substr(12, truncated.size() - 12));
  for (size_t size = 12; size < full.size(); size += 7)
    CHECK(truncate_dns_response(full.substr(0, size), 12).size() <= 12);
}

}  // namespace panal
