#include "engine/images/registry/request.h"

#include <doctest/doctest.h>
#include "engine/images/registry/client_test.h"
#include "engine/images/registry/redirects.h"

namespace panal {

static HttpResponse redirect_to(std::string location, int status = 307) {
  return {.status = status, .headers = {{"location", std::move(location)}}};
}

static HttpResponse token_response(const std::string& token) {
  return {.status = 200, .body = R"({"token":")" + token + "\"}"};
}

static bool sent_authorization_to(const RegistryFixture& f, const std::string& prefix) {
  return std::ranges::any_of(f.http.calls, [&](const HttpClientRequest& call) {
    return call.url.starts_with(prefix) && !authorization(call).empty();
  });
}

TEST_CASE("redirects: a blob store gets no credentials, whatever its challenge") {
  for (const char* store : {"https://store.test/bucket/1", "https://store.test/v2/a/b/blobs/1"})
    for (const char* challenge : {"Basic realm=\"r\"", "Bearer realm=\"https://store.test/token\""}) {
      RegistryFixture f;
      f.session.auth = {.username = "me", .password = "secret"};
      f.session.authorization = "Bearer own";
      f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
        if (c.url == "https://host.test/v2/") return HttpResponse{.status = 200};
        return c.url.starts_with("https://host.test/") ? redirect_to(store) : unauthorized(challenge);
      };
      const auto response = f.get("https://host.test/v2/a/b/blobs/1");
      CHECK((!response || response->status == 401));
      CHECK_FALSE(sent_authorization_to(f, "https://store.test"));
    }
}

TEST_CASE("redirects: only the target of /v2/ receives the user's credentials") {
  struct Case {
    std::string target;
    bool whole_api;
    bool gets_password;
  };
  for (const Case& test : {Case{"https://real.test", true, true}, Case{"https://real.test", false, false},
                           Case{"http://real.test", true, false}}) {
    RegistryFixture f;
    f.session.auth = {.username = "me", .password = "secret"};
    f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
      if (c.url == "https://host.test/v2/")
        return test.whole_api ? redirect_to(test.target + "/v2/") : HttpResponse{.status = 200};
      if (c.url.starts_with("https://host.test/")) return redirect_to(test.target + "/v2/org/b/manifests/1");
      if (c.url.starts_with("https://auth.test/?scope=repository%3aorg%2fb%3apull"))
        return token_response("t");
      if (authorization(c) == "Bearer t") return HttpResponse{.status = 200};
      return unauthorized("Bearer realm=\"https://auth.test/\"");
    };
    CHECK(f.get("https://host.test/v2/a/b/manifests/1").value().status == 200);
    CHECK(sent_authorization_to(f, "https://auth.test") == test.gets_password);
    CHECK_FALSE(sent_authorization_to(f, "https://host.test"));
  }
}

TEST_CASE("redirects: a token service cannot pass credentials on to another host") {
  for (const RegistryAuth& auth : {RegistryAuth{.username = "me", .password = "secret"},
                                   RegistryAuth{.username = "me", .identity_token = "secret"}}) {
    RegistryFixture f;
    f.session.auth = auth;
    f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
      if (c.url.starts_with("https://auth.test/")) return redirect_to("https://other.test/token");
      return unauthorized("Bearer realm=\"https://auth.test/\"");
    };
    CHECK_FALSE(f.get("https://host.test/v2/a/b/manifests/1"));
    CHECK_FALSE(sent_authorization_to(f, "https://other.test"));
    for (const HttpClientRequest& call : f.http.calls)
      CHECK((call.body.empty() || call.url == "https://auth.test/"));
  }
}

TEST_CASE("redirects: each host has the registry's CAs and its own") {
  RegistryFixture f;
  f.client.set_options({.insecure_registries = {"insecure.test"}, .certs_dir = "/certs"});
  f.session.endpoint.certs_dir = "/certs/host.test";
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.starts_with("https://host.test/")) return redirect_to("https://insecure.test/1");
    if (c.url.starts_with("https://insecure.test/"))
      return redirect_to("https://store.test:9000/1?signature=s");
    return fail(Code::kForbidden, "untrusted");
  };
  CHECK(f.get("https://host.test/v2/a/b/blobs/1").error().message ==
        "Get \"https://store.test:9000/1\": untrusted");
  REQUIRE(f.http.calls.size() == 3);
  CHECK_FALSE(f.http.calls[0].skip_verify);
  CHECK(f.http.calls[1].skip_verify);
  CHECK_FALSE(f.http.calls[2].skip_verify);
  CHECK(f.http.calls[2].certs_dir == "/certs/host.test");
  CHECK(f.http.calls[2].host_certs_dir == "/certs/store.test:9000");
}

TEST_CASE("redirects: an upload keeps its method and body, and a loop ends") {
  RegistryFixture f;
  int status = 301;
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    return redirect_to("/again", status);
  };
  const HttpClientRequest put{.method = "PUT", .url = "https://host.test/", .body = "data"};
  CHECK(f.run(follow_redirects(f.http, put)).error().message == "stopped after 10 redirects");
  CHECK(f.http.calls.back().method == "PUT");
  CHECK(f.http.calls.back().body == "data");
  status = 303;
  CHECK(f.run(follow_redirects(f.http, put))->status == 303);
}

TEST_CASE("rate limits: a 429 without Retry-After gets one retry, and none if the quota is used up") {
  RegistryFixture f;
  HttpResponse limited{.status = 429};
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> { return limited; };
  CHECK(f.run(f.client.resolve_digest(f.session, "1")).value().empty());
  CHECK(f.http.calls.size() == 1);
  CHECK(f.get("https://host.test/v2/a/b/manifests/1")->status == 429);
  CHECK(f.http.calls.size() == 3);
  limited.headers["ratelimit-remaining"] = "0;w=21600";
  CHECK(f.get("https://host.test/v2/a/b/manifests/1")->status == 429);
  CHECK(f.http.calls.size() == 4);
}

TEST_CASE("login: a host whose name contains index.docker.io is not Docker Hub") {
  RegistryFixture f;
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    return HttpResponse{.status = 200};
  };
  CHECK(f.run(f.client.login({.username = "me", .server_address = "index.docker.io.mirror.test"}, f.cancel)));
  CHECK(f.http.calls.at(0).url == "https://index.docker.io.mirror.test/v2/");
}

}  // namespace panal
