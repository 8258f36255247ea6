#include "ca/cfssl.h"

#include <doctest/doctest.h>

namespace panal {

static std::string parse(int status, const std::string& body) {
  const auto result = parse_cfssl_response({.status = status, .body = body});
  return result ? "certificate " + *result : result.error().message;
}

TEST_CASE("a cfssl request contains the node's names") {
  CHECK(
      make_cfssl_request("CSR", {"n1", "manager", "c1", {}, {}}) ==
      R"({"hosts":["swarm-manager","n1","swarm-ca"],"certificate_request":"CSR",)"
      R"("subject":{"CN":"n1","names":[{"O":"c1","OU":"swarm-manager"}]},"profile":"","crl_override":"","label":""})");
}

TEST_CASE("a cfssl response yields the certificate or the server's error") {
  CHECK(parse(200, R"({"success":true,"result":{"certificate":"PEM"},"errors":[],"messages":[]})") ==
        "certificate PEM");
  CHECK(
      parse(400, R"({"success":false,"result":null,"errors":[{"code":1,"message":"policy\nviolation"}]})") ==
      "policy violation");
  CHECK(parse(502, "<html>") == "it responded with HTTP status 502");
  CHECK(parse(200, "<html>") == "its response contains no certificate");
  CHECK(parse(200, R"({"success":true,"result":{}})") == "its response contains no certificate");
}

}  // namespace panal
