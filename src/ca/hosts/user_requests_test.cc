#include "ca/hosts/user_requests.h"

#include <doctest/doctest.h>
#include "ca/acme/fake_ca_test.h"
#include "model/ingress_settings_json.h"

namespace panal {

static Result<IngressSettings> apply_update(const IngressSettings& settings,
                                            const IngressSettingsUpdate& update) {
  test::FakeWebCrypto crypto;
  return updated_settings(settings, update, crypto);
}

TEST_CASE("a DNS provider needs credentials, and it and the DNS job replace each other") {
  const IngressSettings with_job{.acme = {.directory = "https://ca.test/dir", .dns_job = "dns"}};
  AcmeSettingsUpdate update{.dns_provider = "Cloudflare"};
  CHECK(!apply_update(with_job, {.acme = update}));
  update.dns_credentials.emplace().emplace("CF_Token", "token");
  const IngressSettings with_provider = apply_update(with_job, {.acme = update}).value();
  CHECK(with_provider.acme == AcmeSettings{.directory = "https://ca.test/dir", .dns_provider = "cloudflare"});
  CHECK(apply_update(with_provider, {.acme = AcmeSettingsUpdate{.dns_job = "dns"}})->acme == with_job.acme);

  update.dns_job = "dns";
  CHECK(!apply_update(with_job, {.acme = update}));
  update.dns_provider.reset();
  CHECK(!apply_update(with_provider, {.acme = update}));
}

TEST_CASE("a DNS provider is tested in private domains only if there is no public one") {
  CHECK((dns_test_hosts({"nas.lan", "Example.org."}, {}) == std::vector<std::string>{"example.org"}));
  CHECK((dns_test_hosts({"nas.lan"}, {}) == std::vector<std::string>{"nas.lan"}));
  CHECK(!dns_test_hosts({"a b.org"}, {}));
  CHECK(!dns_test_hosts({}, {}));
}

TEST_CASE("each new ACME directory needs accepted terms, and other changes keep what they do not name") {
  AcmeSettingsUpdate acme{.directory = "https://ca.test/dir", .email = "me@example.org", .ca_bundle = "root"};
  CHECK(apply_update({}, {.acme = acme}).error().message.contains("--accept-terms"));
  acme.accepts_terms = true;
  const IngressSettings on = apply_update({}, {.acme = acme, .traefik_labels = true}).value();

  const auto with_job = apply_update(on, {.acme = AcmeSettingsUpdate{.dns_job = "dns"}}).value();
  CHECK(with_job.acme == AcmeSettings{"https://ca.test/dir", "me@example.org", "root", "dns"});
  CHECK(with_job.traefik_labels);
  CHECK(!apply_update(on, {.acme = AcmeSettingsUpdate{.directory = "https://other.test/dir"}}));
  const AcmeSettingsUpdate other{.directory = "https://other.test/dir", .accepts_terms = true};
  CHECK(apply_update(on, {.acme = other})->acme.ca_bundle.empty());
  CHECK(apply_update(on, {.acme = AcmeSettingsUpdate{.directory = ""}})->acme == AcmeSettings{});
}

TEST_CASE("invalid ACME directories and email addresses are rejected") {
  for (const char* url :
       {"http://ca.test/dir", "ca.test", "https://", "https://me:pw@ca.test/", "https://ca.test/a b"})
    CHECK_MESSAGE(!apply_update({}, {.acme = AcmeSettingsUpdate{.directory = url, .accepts_terms = true}}),
                  url);
  const IngressSettings on{.acme = {.directory = "https://ca.test/dir"}};
  for (const char* email :
       {"me", "@example.org", "a@b.org,c@d.org", "a@b.org?cc=x", "a b@c.org", "mailto:a@b.org"})
    CHECK_MESSAGE(!apply_update(on, {.acme = AcmeSettingsUpdate{.email = email}}), email);
}

TEST_CASE("the settings name an external account binding without its key, until the CA changes") {
  const IngressSettings on{.acme = {.directory = "https://ca.test/dir"}};
  const AcmeSettingsUpdate bind{.eab_key_id = "customer", .eab_hmac_key = "c2VjcmV0"};
  const IngressSettings bound = apply_update(on, {.acme = bind}).value();
  CHECK(encode_json(bound).contains("customer"));
  CHECK(!encode_json(bound).contains("c2VjcmV0"));
  CHECK(!updated_binding(bound.acme, {.email = "me@example.org"}));

  for (const AcmeSettingsUpdate& removal :
       {AcmeSettingsUpdate{.eab_key_id = ""}, AcmeSettingsUpdate{.directory = ""},
        AcmeSettingsUpdate{.directory = "https://other.test/dir", .accepts_terms = true}})
    CHECK(updated_binding(apply_update(bound, {.acme = removal})->acme, removal) == AccountBinding{});
  for (const AcmeSettingsUpdate& invalid :
       {AcmeSettingsUpdate{.eab_key_id = "customer"}, AcmeSettingsUpdate{.eab_hmac_key = "c2VjcmV0"},
        AcmeSettingsUpdate{.eab_key_id = "a b", .eab_hmac_key = "c2VjcmV0"},
        AcmeSettingsUpdate{.eab_key_id = "customer", .eab_hmac_key = "not base64!"}})
    CHECK(!apply_update(on, {.acme = invalid}));
}

TEST_CASE("trusted ranges are stored in their canonical form") {
  using Ranges = std::vector<std::string>;
  CHECK(apply_update({}, {.trusted_ranges = Ranges{"10.1.2.3/8", "192.0.2.1", "FD00::1", "10.0.0.0/8"}})
            ->trusted_ranges == Ranges{"10.0.0.0/8", "192.0.2.1/32", "fd00::1/128"});
  for (const char* range : {"", "example.org", "10.0.0.0/33", "10.0.0.0/8 x", "10.0.0.0/8\n"})
    CHECK_MESSAGE(!apply_update({}, {.trusted_ranges = Ranges{range}}), range);
}

TEST_CASE("the PROXY protocol ranges, the access log and Traefik's options are changed separately") {
  using Ranges = std::vector<std::string>;
  using Options = std::map<std::string, std::string>;
  const IngressSettings first = apply_update({}, {.proxy_protocol_ranges = Ranges{"192.0.2.1"},
                                                  .access_log = true,
                                                  .traefik_options = Options{{"a", "1"}}})
                                    .value();
  const IngressSettings second = apply_update(first, {.traefik_options = Options{{"b", "2"}}}).value();
  CHECK(second.proxy_protocol_ranges == Ranges{"192.0.2.1/32"});
  CHECK(second.trusted_ranges.empty());
  CHECK(second.access_log);
  CHECK(second.traefik_options == Options{{"b", "2"}});

  CHECK(!apply_update({}, {.traefik_options = Options{{"a", std::string(256 << 10, 'x')}}}));
  Options many;
  for (int i = 0; i < 2001; ++i) many[std::to_string(i)] = "";
  CHECK(!apply_update({}, {.traefik_options = many}));
}

}  // namespace panal
