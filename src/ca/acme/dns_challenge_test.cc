#include "ca/acme/dns_challenge.h"

#include <doctest/doctest.h>
#include "network/dns_client.h"
#include "network/dns_message.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal {
namespace {

// Serves fixed records. The resolver has the address "resolver", and a server without records is down.
class FakeDns {
 public:
  // By server, and by name and type.
  std::map<std::string, std::map<std::pair<std::string, uint16_t>, std::string>> records;
  // By server: the zone to which it refers every query, its name server, and the address of that.
  std::map<std::string, std::tuple<std::string, std::string, std::string>> referrals;

  bool has_record(const acme::DnsRecord& record) {
    test::SeededEntropy entropy(1);
    acme::NameServers servers({entropy, std::bind_front(&FakeDns::exchange, this),
                               [] { return std::vector<std::string>{"resolver"}; }});
    bool result = false;
    const auto run = [&]() -> Task<void> { result = co_await servers.have_record(record); };
    Scope().spawn(run());
    return result;
  }

 private:
  static std::string encode_name(const std::string& name) {
    std::string out;
    for (const std::string& label : split(name, '.')) out += static_cast<char>(label.size()) + label;
    return out + '\0';
  }

  static std::string encode_record(const std::string& name, char type, const std::string& data) {
    return encode_name(name) + std::string{0, type, 0, 1, 0, 0, 0, 0, 0, static_cast<char>(data.size())} +
           data;
  }

  std::string refer(const std::string& query, const std::string& server) const {
    const auto& [zone, host, address] = referrals.at(server);
    std::string response = dns_address_response(query, {}, 600), glue;
    for (const std::string& part : split(address, '.'))
      glue += static_cast<char>(parse_int(part).value_or(0));
    response[9] = response[11] = 1;  // the numbers of authorities and additional records
    return response + encode_record(zone, kDnsNs, encode_name(host)) + encode_record(host, kDnsA, glue);
  }

  Task<Result<std::string>> exchange(std::string query, std::vector<std::string> servers) {
    if (referrals.contains(servers.at(0))) co_return refer(query, servers[0]);
    if (!records.contains(servers.at(0))) co_return fail(Code::kTimeout, "no DNS server responded");
    const DnsQuestion question = parse_dns_query(query).value_or(DnsQuestion{});
    const std::vector<std::string> values = split(records[servers[0]][{question.name, question.type}], ' ');
    std::string response = dns_address_response(query, {}, 600);
    for (const std::string& value : values) {
      if (value.empty()) continue;
      if (question.type == kDnsA) co_return dns_address_response(query, values, 600);
      const std::string data =
          question.type == kDnsTxt ? static_cast<char>(value.size()) + value : encode_name(value);
      // The name points to the question. The type, the class, the TTL and the size follow.
      response += {'\xc0', 12, 0, static_cast<char>(question.type), 0, 1, 0, 0,
                   0,      0,  0, static_cast<char>(data.size())};
      response += data;
      ++response[7];  // the number of answers
    }
    co_return response;
  }
};

TEST_CASE("a DNS challenge waits for every name server of the zone that its alias leads to") {
  const acme::DnsRecord record{"_acme-challenge.shop.example.org", "digest"};
  const std::pair<std::string, uint16_t> txt{"shop.acme.example.net", kDnsTxt};
  FakeDns dns;
  dns.records["resolver"] = {{{record.name, kDnsCname}, txt.first},
                             {{"example.net", kDnsNs}, "ns1.example.net ns2.example.net ns3.example.net"},
                             {{"ns1.example.net", kDnsA}, "192.0.2.1"},
                             {{"ns2.example.net", kDnsA}, "192.0.2.2"},
                             {{"ns3.example.net", kDnsA}, "192.0.2.3"},
                             {txt, "digest"}};
  CHECK(!dns.has_record(record));
  dns.records["192.0.2.1"][txt] = "other digest";
  dns.records["192.0.2.2"][txt] = "other";
  CHECK(!dns.has_record(record));
  dns.records["192.0.2.2"][txt] = "digest";
  CHECK(dns.has_record(record));
}

TEST_CASE("with split DNS, a DNS challenge asks the servers that the parent zones name") {
  const acme::DnsRecord record{"_acme-challenge.shop.home.example.org", "digest"};
  FakeDns dns;
  dns.records["resolver"] = {{{"org", kDnsNs}, "a.registry.test"},
                             {{"a.registry.test", kDnsA}, "192.0.2.1"},
                             {{"example.org", kDnsNs}, "ns.example.org"},
                             {{"ns.example.org", kDnsA}, "10.0.0.1"}};
  dns.records["10.0.0.1"] = {};
  dns.referrals = {{"192.0.2.1", {"example.org", "ns.example.org", "192.0.2.2"}},
                   {"192.0.2.2", {"home.example.org", "ns.provider.test", "192.0.2.3"}}};
  dns.records["192.0.2.3"] = {};
  CHECK(!dns.has_record(record));
  dns.records["192.0.2.3"][{record.name, kDnsTxt}] = "digest";
  CHECK(dns.has_record(record));
  for (const char* zone : {"other.example.org", "me.example.org", "example.org", "org"}) {
    std::get<0>(dns.referrals["192.0.2.2"]) = zone;
    CHECK_MESSAGE(!dns.has_record(record), std::string(zone));
  }
}

TEST_CASE("without name servers, a DNS challenge asks the resolver") {
  const acme::DnsRecord record{"_acme-challenge.home.test", "digest"};
  FakeDns dns;
  dns.records["resolver"] = {};
  CHECK(!dns.has_record(record));
  dns.records["resolver"][{record.name, kDnsTxt}] = "digest";
  CHECK(dns.has_record(record));
}

TEST_CASE("a truncated DNS response or a name that points to itself is rejected") {
  const std::string query = dns_query(7, "example.org", kDnsA);
  std::string response = dns_address_response(query, {"192.0.2.1"}, 600);
  CHECK(parse_dns_answers(response)->at(0).value == "192.0.2.1");
  for (size_t size = 0; size < response.size(); ++size) CHECK(!parse_dns_answers(response.substr(0, size)));
  response.replace(12, 2, "\xc0\x0c");
  CHECK(!parse_dns_answers(response));
}

}  // namespace
}  // namespace panal
