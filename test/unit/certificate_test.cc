// Tests the certificates that sys/tls issues, and the time at which a node renews them.
#include "node/certificate_renewer.h"
#include "sys/tls/openssl_crypto.h"
#include "sys/tls/tls_stream.h"

#include <doctest/doctest.h>

namespace panal {

static Result<Crypto::Subject> issue_subject(Duration validity, WallTime now = WallTime(1'800'000'000s)) {
  const auto crypto = make_openssl_crypto();
  TRY(const auto ca, crypto->create_ca(""));
  TRY(const auto csr, crypto->create_csr(""));
  TRY(const auto certificate, crypto->sign(csr.certificate, ca, "node", "worker", "cluster", now, validity));
  return crypto->subject(certificate);
}

TEST_CASE("a certificate contains its subject and validity period") {
  const auto s = issue_subject(90 * 24h);
  REQUIRE(s.has_value());
  CHECK(s->node_id == "node");
  CHECK(s->role == "worker");
  CHECK(s->cluster == "cluster");
  CHECK((s->issued == WallTime(1'800'000'000s)));
  CHECK((s->expires == WallTime(1'800'000'000s) + 90 * 24h));
}

TEST_CASE("the maximum validity does not overflow") {
  const auto s = issue_subject(Duration::max());
  REQUIRE(s.has_value());
  CHECK((s->expires > s->issued));
  const WallTime due = renewal_time(s->issued, s->expires, 999);
  CHECK((due > s->issued && due < s->expires));
}

TEST_CASE("renewal times are spread between 50% and 80% of the validity") {
  const WallTime issued(1'800'000'000s), expires = issued + 100h;
  std::set<WallTime> times;
  for (uint64_t random = 0; random < 1000; ++random) {
    const WallTime due = renewal_time(issued, expires, random * 7919);
    CHECK((due >= issued + 50h && due < issued + 80h));
    times.insert(due);
  }
  CHECK(times.size() > 900);
}

}  // namespace panal
