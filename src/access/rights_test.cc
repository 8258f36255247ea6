#include "access/rights.h"

#include <doctest/doctest.h>

#include "access/redaction.h"
#include "access/user_spec.h"

namespace panal::access {
namespace {

TEST_CASE("access: a name belongs to the stack with the longest prefix") {
  UserDocument users;
  const ApiUser& user = users.users["ci"] = {"ci", UserRole::kDeploy, {.stacks = {"shop"}}};
  users.users["ops"] = {"ops", UserRole::kDeploy, {.stacks = {"shop_admin"}}};
  const Rights rights(&user, users, nullptr);
  CHECK(rights.sees({}, "shop_db"));
  CHECK(rights.sees({}, "shop_administration"));
  CHECK(!rights.sees({}, "shop_admin_db"));
  CHECK(!rights.sees({}, "shopping_db"));
  CHECK(!rights.sees({{kStackLabel, "bank"}}, "shop_db"));
}

TEST_CASE("access: grants are normalized or rejected") {
  ApiUser user{"ci",
               UserRole::kDeploy,
               {{"shop"}, {"*.Shop.Example.org"}, {"80-80"}, {}, {"docker.io/acme/*"}, {"/srv//shop/"}}};
  CHECK(normalize_user(user));
  CHECK(user.grants == (UserGrants{{"shop"}, {"*.shop.example.org"}, {"80"}, {}, {"acme/*"}, {"/srv/shop"}}));
  for (const UserGrants& grants :
       {UserGrants{}, UserGrants{.stacks = {"shop"}, .binds = {"/srv/.."}},
        UserGrants{.stacks = {"shop"}, .images = {"*"}}, UserGrants{.stacks = {"shop"}, .networks = {"host"}},
        UserGrants{.stacks = {"shop"}, .ports = {"0-80"}}}) {
    user.grants = grants;
    CHECK(!normalize_user(user));
  }
}

TEST_CASE("access: a granted directory must not lie below another") {
  UserDocument users;
  users.users["a"].grants.binds = {"/srv/shop", "/srv/shop-2"};
  CHECK(check_bind_grants(users, "b", {"/srv/shop", "/srv:ro"}));
  CHECK(check_bind_grants(users, "a", {"/srv/shop/uploads"}));
  CHECK(!check_bind_grants(users, "b", {"/srv"}));
  CHECK(!check_bind_grants(users, "b", {"/data", "/data/a:ro"}));
  CHECK(!check_bind_grants(users, "b", {"/srv/shop/uploads"}));
}

TEST_CASE("access: redaction keeps names and removes values") {
  Json response = *parse_json(R"({
    "Config": {"Env": ["A=secret", "B"], "Cmd": ["secret"], "Healthcheck": {"Test": ["secret"]}},
    "Labels": {"Env": "kept", "traefik.http.middlewares.a.basicauth.users": "ana:secret", "x": "u:$2y$05$secret"},
    "State": {"Health": {"Log": [{"Output": "secret"}]}}, "Plugins": {"Log": ["json-file"]},
    "LogDriver": {"Options": {"token": "secret"}}, "JoinTokens": {"Worker": "secret"}, "Spec": {"Data": "secret"}})");
  redact(response);
  const std::string text = dump(response);
  CHECK(!text.contains("secret"));
  for (const char* kept : {R"(["A=<hidden>","B"])", R"("Env":"kept")", "ana:<hidden>", "json-file"})
    CHECK(text.contains(kept));
}

}  // namespace
}  // namespace panal::access
