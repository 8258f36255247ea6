#include "image/registry_auth.h"

#include <doctest/doctest.h>

#include "base/text.h"

namespace panal {

TEST_CASE("challenges") {
  auto c = parse_challenges(
      "Bearer realm=\"https://auth.test/token\",service=\"a, \\\"b\\\"\",scope=\"repository:x:pull,push\"");
  REQUIRE(c.size() == 1);
  CHECK(c[0].scheme == "bearer");
  CHECK(c[0].parameters["realm"] == "https://auth.test/token");
  CHECK(c[0].parameters["service"] == "a, \"b\"");
  CHECK(c[0].parameters["scope"] == "repository:x:pull,push");
  c = parse_challenges("Negotiate, BASIC Realm = test , Bearer realm=\"x\"");
  REQUIRE(c.size() == 3);
  CHECK(c[0].scheme == "negotiate");
  CHECK(c[1].parameters["realm"] == "test");
  CHECK(c[2].scheme == "bearer");
  CHECK(parse_challenges("").empty());
  CHECK(parse_challenges("Bearer realm=\"open").at(0).parameters["realm"] == "open");
}

TEST_CASE("token requests follow the challenge") {
  const Challenge bearer{"bearer", {{"realm", "https://auth.test/token?x=1"}, {"service", "r t"}}};
  auto t = make_token_request(bearer, {"repository:a/b:pull"}, {}, false);
  REQUIRE(t);
  CHECK(lower(t->url) == "https://auth.test/token?x=1&service=r%20t&scope=repository%3aa%2fb%3apull");
  CHECK_FALSE(t->with_basic);
  t = make_token_request(bearer, {}, {.username = "me", .password = "p"}, true);
  REQUIRE(t);
  CHECK(t->with_basic);
  CHECK(t->url.ends_with("&offline_token=true&client_id=docker&account=me"));
  t = make_token_request(bearer, {"a", "b"}, {.identity_token = "t/1"}, false);
  REQUIRE(t);
  CHECK(lower(t->form) ==
        "grant_type=refresh_token&client_id=docker&service=r%20t&refresh_token=t%2f1&scope=a%20b");
  CHECK_FALSE(make_token_request({"bearer", {{"realm", "file:///etc/passwd"}}}, {}, {}, false));
  CHECK(parse_token(R"({"token":"a"})")->access == "a");
  CHECK(parse_token(R"({"access_token":"b","refresh_token":"r"})")->refresh == "r");
  CHECK_FALSE(parse_token("{}"));
  CHECK_FALSE(parse_token("{\"token\":\"a\\r\\nHost: b\"}"));
}

TEST_CASE("credentials as clients send them") {
  const auto header = [](const std::string& json) { return base64_encode(json); };
  CHECK(parse_registry_auth("")->empty());
  CHECK(parse_registry_auth(header("{}"))->empty());
  CHECK(parse_registry_auth(header(R"({"username":"a","password":"b","serveraddress":"c"})"))->password ==
        "b");
  const auto joined = parse_registry_auth(header("{\"auth\":\"" + base64_encode("user:pass:word") + "\"}"));
  CHECK(joined->username == "user");
  CHECK(joined->password == "pass:word");
  CHECK_FALSE(parse_registry_auth("***"));
  CHECK_FALSE(parse_registry_auth(header("[]")));
}

}  // namespace panal
