#include "ca/cfssl.h"

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

static std::string said(int status, const std::string& body) {
  const auto got = cfssl_certificate({.status = status, .body = body});
  return got ? "certificate " + *got : got.error().message;
}

TEST_CASE("an external CA is asked to sign for a node's names") {
  CHECK(
      cfssl_request("CSR", {"n1", "manager", "c1", {}, {}}) ==
      R"({"hosts":["swarm-manager","n1","swarm-ca"],"certificate_request":"CSR",)"
      R"("subject":{"CN":"n1","names":[{"O":"c1","OU":"swarm-manager"}]},"profile":"","crl_override":"","label":""})");
}

TEST_CASE("what an external CA answers is its certificate, or its own reason") {
  CHECK(said(200, R"({"success":true,"result":{"certificate":"PEM"},"errors":[],"messages":[]})") ==
        "certificate PEM");
  CHECK(said(400, R"({"success":false,"result":null,"errors":[{"code":1,"message":"policy\nviolation"}]})") ==
        "policy violation");
  CHECK(said(502, "<html>") == "it responded with HTTP status 502");
  CHECK(said(200, "<html>") == "its response contains no certificate");
  CHECK(said(200, R"({"success":true,"result":{}})") == "its response contains no certificate");
}

}  // namespace panal
