// Fuzzes the responses that the ACME client reads: those of the CA, and those of name servers. It also fuzzes
// the file of DNS credentials. Whatever is accepted must be safe to request or to print.
#include <algorithm>

#include "ca/acme/schedule.h"
#include "fuzz.h"
#include "model/dns_credentials.h"
#include "model/traefik_dns_providers.h"
#include "network/dns_client.h"
#include "sys/tls/pem_bundle.h"

using namespace panal;

static void check_problem(const std::optional<acme::Problem>& problem) {
  if (!problem) return;
  const std::string text = problem->text();
  MUST(text.size() < 1100 && std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; }));
}

static void check_url(const std::string& url) {
  MUST(url.empty() || (url.starts_with("https://") && url.find_first_of(" \r\n") == std::string::npos));
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view body = as_text(data, size);
  check_problem(acme::parse_problem(400, body));
  if (const auto directory = acme::parse_directory(body))
    for (const auto& url :
         {directory->new_nonce, directory->new_account, directory->new_order, directory->renewal_info})
      check_url(url);
  if (const auto order = acme::parse_order(body)) {
    for (const auto& url : {order->authorization, order->finalize, order->certificate}) check_url(url);
    MUST(order->status != acme::Status::kPending || !order->authorization.empty());
    check_problem(order->error);
  }
  if (const auto authorization = acme::parse_authorization(body))
    for (const acme::Challenge& challenge : authorization->challenges) {
      check_url(challenge.url);
      check_problem(challenge.error);
      MUST(acme::is_base64url(challenge.token));
    }
  if (const auto window = acme::parse_renewal_window(body)) {
    const IssuedCertificate certificate{std::string(body), "", WallTime(1'800'000'000s),
                                        WallTime(1'807'776'000s)};
    MUST(acme::renewal_time(certificate, *window) < certificate.not_after);
  }
  if (const auto bundle = parse_pem_bundle(std::string(body), "shop.example.org"))
    MUST(parse_pem_bundle(bundle->chain + bundle->key, "shop.example.org") == *bundle);
  if (const auto answers = parse_dns_answers(body))
    for (const DnsAnswer& answer : *answers) MUST(answer.name.size() <= 255 && answers->size() <= size);
  if (const auto variables = parse_dns_credentials(body))
    if (const DnsCredentials credentials{"rfc2136", *variables}; check_dns_credentials(credentials)) {
      for (const auto& [name, value] : translate_for_acme_sh(credentials).variables)
        MUST(!name.contains('=') && !value.contains('\n'));
      for (const char c : redact_dns_output(std::string(body), credentials))
        MUST(c == '\n' || (c >= ' ' && c <= '~'));
    }
  return 0;
}
