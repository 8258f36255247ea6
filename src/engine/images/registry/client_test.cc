#include "engine/images/registry/client_test.h"
#include <doctest/doctest.h>
#include "image/registry_responses.h"

namespace panal {

TEST_CASE("a token is fetched on a challenge, reused, and renewed when it expires") {
  RegistryFixture f;
  int tokens = 0;
  std::string good = "Bearer t1";
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.starts_with("https://auth.test/"))
      return HttpResponse{.status = 200, .body = "{\"token\":\"t" + std::to_string(++tokens) + "\"}"};
    if (authorization(c) != good)
      return unauthorized("Bearer realm=\"https://auth.test/token\",service=\"s\"");
    return HttpResponse{.status = 200};
  };
  CHECK(f.get("https://host.test/v2/a/b/x")->status == 200);
  CHECK(f.get("https://host.test/v2/a/b/y")->status == 200);
  CHECK(tokens == 1);
  CHECK(lower(f.http.calls[1].url) == "https://auth.test/token?service=s&scope=repository%3aa%2fb%3apull");
  CHECK(authorization(f.http.calls[1]).empty());
  good = "Bearer t2";
  CHECK(f.get("https://host.test/v2/a/b/z")->status == 200);
  CHECK(tokens == 2);
  good = "nothing will do";
  CHECK(f.get("https://host.test/v2/a/b/z")->status == 401);
  CHECK(tokens == 3);
}

TEST_CASE("credentials are sent only to the registry and its token service") {
  RegistryFixture f;
  f.session.auth = {.username = "me", .password = "secret"};
  const std::string basic = "Basic " + base64_encode("me:secret");
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    return authorization(c) == basic ? HttpResponse{.status = 200} : unauthorized("Basic realm=\"r\"");
  };
  CHECK(f.get("https://host.test/v2/a/b/x")->status == 200);
  CHECK(f.get("https://other.test/upload")->status == 401);
  CHECK(f.get("http://host.test/v2/a/b/x")->status == 401);
  for (const auto& c : f.http.calls)
    CHECK((authorization(c).empty() || c.url.starts_with("https://host.test/")));
  f.session.auth = {};
  f.session.authorization = "";
  const auto rejected = f.get("https://host.test/v2/a/b/x");
  CHECK(rejected.error().message == "Get \"https://host.test/v2/a/b/x\": no basic auth credentials");
}

TEST_CASE("an insufficient token scope is reported as denied") {
  RegistryFixture f;
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.starts_with("https://auth.test/"))
      return HttpResponse{.status = 200, .body = R"({"token":"t"})"};
    return unauthorized(std::string("Bearer realm=\"https://auth.test/token\"") +
                        (authorization(c).empty() ? "" : ",error=\"insufficient_scope\""));
  };
  const auto response = f.get("https://host.test/v2/a/b/x");
  REQUIRE(response);
  CHECK(registry_error(response->status, response->body, "").message ==
        "denied: requested access to the resource is denied");
}

TEST_CASE("an overloaded registry and a broken connection are retried a limited number of times") {
  RegistryFixture f;
  int left = 2;
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    if (left-- > 0) return HttpResponse{.status = 503};
    return HttpResponse{.status = 200};
  };
  CHECK(f.get("https://host.test/v2/")->status == 200);
  left = 100;
  CHECK(f.get("https://host.test/v2/")->status == 503);
  CHECK(left == 96);
  f.http.calls.clear();
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    return fail(Code::kTimeout, "unexpected EOF");
  };
  CHECK(f.get("https://host.test/v2/").error().message == "Get \"https://host.test/v2/\": unexpected EOF");
  CHECK(f.http.calls.size() == 4);
}

TEST_CASE("the next endpoint is tried after a mirror or an unreachable endpoint, but not after a response") {
  RegistryFixture f;
  std::vector<std::string> requests;
  Code error_code = Code::kUnavailable;
  const auto try_domain = [&](const std::string& domain) {
    requests.clear();
    std::function<Task<Result<>>(RegistrySession&)> work = [&](RegistrySession& s) -> Task<Result<>> {
      requests.push_back(s.endpoint.url + (s.auth.empty() ? "" : " as " + s.auth.username));
      co_return fail(error_code, "no");
    };
    return f.run(
        f.client.try_endpoints({domain, "library/a", "1", ""}, false, {.username = "me"}, f.cancel, work));
  };
  (void)try_domain("docker.io");
  CHECK(requests == std::vector<std::string>{"https://mirror.test", "https://registry-1.docker.io as me"});
  (void)try_domain("localhost:5000");
  CHECK(requests == std::vector<std::string>{"https://localhost:5000 as me", "http://localhost:5000 as me"});
  error_code = Code::kNotFound;
  (void)try_domain("docker.io");
  CHECK(requests.size() == 2);
  CHECK(try_domain("localhost:5000").error().code == Code::kNotFound);
  CHECK(requests.size() == 1);
  f.cancel->cancel();
  (void)try_domain("docker.io");
  CHECK(requests.size() == 1);
}

TEST_CASE("a manifest or config is verified against its digest") {
  RegistryFixture f;
  const std::string text = R"({"schemaVersion":2,"manifests":[]})";
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    return HttpResponse{.status = 200, .body = text};
  };
  const auto by_tag = f.run(f.client.fetch_manifest(f.session, "latest"));
  REQUIRE(by_tag);
  CHECK(by_tag->digest == "sha256:" + text);
  CHECK(by_tag->media_type == "application/vnd.oci.image.index.v1+json");
  CHECK(f.run(f.client.fetch_manifest(f.session, "sha256:" + text)));
  CHECK(f.run(f.client.fetch_manifest(f.session, "sha256:other")).error().message ==
        "manifest verification failed for digest sha256:other");
  CHECK(f.run(f.client.fetch_config(f.session, "sha256:other", 10)).error().message ==
        "image config verification failed for digest sha256:other");
  CHECK(f.run(f.client.fetch_config(f.session, "sha256:other", 100 << 20)).error().code == Code::kTooLarge);
}

TEST_CASE("Retry-After is honored up to a limit") {
  RegistryFixture f;
  std::vector<std::string> statuses;
  f.session.on_status = [&](const std::string& text) { statuses.push_back(text); };
  std::string retry_after_header = "30";
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> {
    if (f.http.calls.size() == 1)
      return HttpResponse{.status = 429, .headers = {{"retry-after", retry_after_header}}};
    return HttpResponse{.status = 200};
  };
  const auto begin = f.loop.now();
  CHECK(f.get("https://host.test/v2/")->status == 200);
  CHECK(f.loop.now() - begin == 30s);
  CHECK(statuses == std::vector<std::string>{"Retrying in 30 seconds"});
  f.http.calls.clear();
  retry_after_header = "Thu, 01 Jan 1970 00:00:45 GMT";
  CHECK(f.get("https://host.test/v2/")->status == 200);
  CHECK(statuses.back() == "Retrying in 45 seconds");
  f.http.calls.clear();
  retry_after_header = "7200";
  const auto rejected = f.get("https://host.test/v2/");
  CHECK(rejected.error().message == "toomanyrequests: too many requests (retry in 2 hours)");
  CHECK(f.http.calls.size() == 1);
}

TEST_CASE("a digest is resolved with a HEAD request") {
  RegistryFixture f;
  const std::string digest = "sha256:" + std::string(64, 'a');
  HttpResponse response{.status = 200, .headers = {{"docker-content-digest", digest}}};
  f.http.respond = [&](const HttpClientRequest&) -> Result<HttpResponse> { return response; };
  CHECK(f.run(f.client.resolve_digest(f.session, "1")).value() == digest);
  CHECK(f.http.calls.at(0).method == "HEAD");
  response = {.status = 200};
  CHECK(f.run(f.client.resolve_digest(f.session, "1")).value().empty());
  response = {.status = 405};
  CHECK(f.run(f.client.resolve_digest(f.session, "1")).value().empty());
  response = {.status = 503};
  CHECK(f.run(f.client.resolve_digest(f.session, "1")).error().code == Code::kUnavailable);
}

TEST_CASE("tag pagination stays on the same registry") {
  RegistryFixture f;
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.ends_with("/tags/list"))
      return HttpResponse{.status = 200,
                          .headers = {{"link", "</v2/a/b/tags/list?last=2>; rel=\"next\""}},
                          .body = R"({"tags":["1","2"]})"};
    return HttpResponse{.status = 200,
                        .headers = {{"link", "<https://elsewhere.test/x>; rel=\"next\""}},
                        .body = R"({"tags":["3"]})"};
  };
  CHECK(f.run(f.client.list_tags(f.session)).value() == std::vector<std::string>{"1", "2", "3"});
  CHECK(f.http.calls.size() == 2);
}

TEST_CASE("login") {
  RegistryFixture f;
  const std::string basic = "Basic " + base64_encode("me:secret");
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.starts_with("https://auth.test/"))
      return authorization(c) == basic
                 ? HttpResponse{.status = 200, .body = R"({"token":"t","refresh_token":"r"})"}
                 : HttpResponse{.status = 401};
    return authorization(c) == "Bearer t" ? HttpResponse{.status = 200}
                                          : unauthorized("Bearer realm=\"https://auth.test/token\"");
  };
  const auto good = f.run(f.client.login(
      {.username = "me", .password = "secret", .server_address = "https://index.docker.io/v1/"}, f.cancel));
  REQUIRE(good);
  CHECK(good->status == "Login Succeeded");
  CHECK(good->identity_token == "r");
  CHECK(f.http.calls[0].url == "https://registry-1.docker.io/v2/");
  CHECK(
      f.run(f.client.login({.username = "me", .password = "wrong", .server_address = "host.test"}, f.cancel))
          .error()
          .code == Code::kUnauthorized);
}

TEST_CASE("search queries the term's index with the given credentials") {
  RegistryFixture f;
  f.http.respond = [&](const HttpClientRequest& c) -> Result<HttpResponse> {
    if (c.url.starts_with("https://auth.test/"))
      return HttpResponse{.status = 200, .body = R"({"token":"t"})"};
    if (c.url.starts_with("https://plain.test")) return HttpResponse{.status = 404, .body = "{}"};
    if (c.url.starts_with("https://gone.test")) return fail(Code::kUnavailable, "connection refused");
    if (c.url.starts_with("https://token.test") && authorization(c) != "Bearer t")
      return unauthorized("Bearer realm=\"https://auth.test/token\"");
    return HttpResponse{.status = 200, .body = R"({"results":[{"name":"a","star_count":3},{"name":"b"}]})"};
  };
  const auto search = [&](const char* index, int limit, RegistryAuth auth = {}) {
    f.http.calls.clear();
    return f.run(f.client.search({index, "a b"}, limit, std::move(auth), f.cancel));
  };
  CHECK(search("docker.io", 1)->size() == 1);
  CHECK(f.http.calls.at(0).url == "https://index.docker.io/v1/search?q=a%20b&n=1");
  CHECK(f.http.calls[0].headers.at("X-Docker-Token") == "true");
  CHECK(authorization(f.http.calls[0]).empty());
  CHECK(search("reg.test:5000", 25, {.username = "me", .password = "secret"})->size() == 2);
  CHECK(f.http.calls.at(0).url.starts_with("https://reg.test:5000/v1/search?"));
  CHECK(authorization(f.http.calls[0]) == "Basic " + base64_encode("me:secret"));
  CHECK(search("token.test", 25, {.username = "me", .identity_token = "id"}));
  CHECK(f.http.calls.at(1).body.find("scope=registry") != std::string::npos);
  CHECK(search("plain.test", 25).error().message == "Unexpected status code 404");
  CHECK(search("gone.test", 25).error().code == Code::kUnavailable);
}

}  // namespace panal
