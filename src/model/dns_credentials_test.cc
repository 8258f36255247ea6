#include "model/dns_credentials.h"

#include <doctest/doctest.h>
#include "model/traefik_dns_providers.h"

namespace panal {

using DnsVariables = std::map<std::string, std::string>;

TEST_CASE("DNS credentials are read as users save them, and nothing in them is expanded") {
  const DnsVariables expected = {{"CF_Token", "a#$b\\n="}};
  for (const char* file :
       {"CF_Token=a#$b\\n=", "\xef\xbb\xbf# note\r\n\r\nexport CF_Token='a#$b\\n=' # it's new\r\n",
        "CF_Key= # unused\r CF_Token = \"a#$b\\n=\"\xc2\xa0\r", "CF_Token=a#$b\\n=\t# note\n"})
    CHECK_MESSAGE((parse_dns_credentials(file) == expected), file);
}

TEST_CASE("invalid DNS credentials are rejected without quoting them") {
  for (const char* file :
       {"secret", "secret==", "A: secret", "A='secret", "A=secret\nA=other", "A=secret\xff"}) {
    const auto parsed = parse_dns_credentials(file);
    REQUIRE_MESSAGE(!parsed, file);
    CHECK(!parsed.error().message.contains("secret"));
  }
  CHECK(check_dns_credentials({"cf", {{"A", "b"}}}).has_value());
  CHECK(!check_dns_credentials({"../cf", {{"A", "b"}}}));
  CHECK(!check_dns_credentials({"cf", {{"A=", "b"}}}));
  CHECK(!check_dns_credentials({"cf", {{"A", "b\nc"}}}));
  CHECK(!check_dns_credentials({"cf", {{"A", std::string(kMaxDnsCredentialsBytes, 'b')}}}));
}

TEST_CASE("a DNS provider's output loses the credentials, also in encoded form") {
  const DnsCredentials credentials{"inwx", {{"User", "acted"}, {"Password", "acted now"}, {"Port", "40"}}};
  CHECK(redact_dns_output("401 acted:acted now\x1b YWN0ZWQ6YWN0ZWQgbm93 a%20b\n", credentials) ==
        "401 [redacted]:[redacted] [redacted] [redacted]");
}

TEST_CASE("Traefik's DNS variables keep their precedence, and other names pass unchanged") {
  DnsCredentials credentials{"cloudflare",
                             {{"CF_DNS_API_TOKEN", "second"},
                              {"CLOUDFLARE_DNS_API_TOKEN", "first"},
                              {"CF_API_EMAIL", "me"},
                              {"CF_ZONE_API_TOKEN", "zone"},
                              {"CLOUDFLARE_PROPAGATION_TIMEOUT", "9"}}};
  CHECK(translate_for_acme_sh(credentials).provider == "cf");
  CHECK((translate_for_acme_sh(credentials).variables ==
         DnsVariables{{"CF_Email", "me"}, {"CF_Token", "first"}}));
  credentials.variables["CF_API_KEY"] = "key";
  CHECK(
      (translate_for_acme_sh(credentials).variables == DnsVariables{{"CF_Email", "me"}, {"CF_Key", "key"}}));

  CHECK(translate_for_acme_sh({"ionos", {{"IONOS_API_KEY", "a.b"}}}).variables.at("IONOS_SECRET") == "b");
  CHECK(translate_for_acme_sh({"dns_dynu", {{"Dynu_Secret", "a"}}}).provider == "dynu");
  CHECK(traefik_dns_variables("dynu").empty());
}

TEST_CASE("the DNS server for RFC 2136 may have a port and an IPv6 address") {
  const auto translate = [](const char* server) {
    DnsVariables variables = translate_for_acme_sh({"rfc2136", {{"RFC2136_NAMESERVER", server}}}).variables;
    return variables["NSUPDATE_SERVER"] + " " + variables["NSUPDATE_SERVER_PORT"];
  };
  CHECK(translate("ns.test") == "ns.test ");
  CHECK(translate("ns.test:5353") == "ns.test 5353");
  CHECK(translate("fd00::1") == "fd00::1 ");
  CHECK(translate("[fd00::1]:53") == "fd00::1 53");
}

}  // namespace panal
