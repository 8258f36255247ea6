#include "cli/ui/viewer/policy.h"

#include <doctest/doctest.h>

#include "cli/ui/request_guard.h"

namespace panal::cli {

static const ViewersDoor kDoor{hosts_of("192.168.1.5", 7262), "KEY"};

static HttpRequest request(const std::string& path, const std::string& method = "GET") {
  HttpRequest out{.method = method, .path = path};
  out.headers = {{"host", "192.168.1.5:7262"}, {"x-panal-session", "KEY"}};
  return out;
}

static HttpRequest socket(const std::string& path, const std::string& key = "KEY") {
  HttpRequest out = request(path);
  out.headers["upgrade"] = "websocket";
  out.headers["sec-websocket-protocol"] = "panal, " + key;
  return out;
}

static Code refusal_code(const HttpRequest& r) {
  const auto wish = viewers_wish(r, kDoor);
  return wish ? Code::kInternal : wish.error().code;
}

TEST_CASE("viewers: the page's files need no key, its streams do") {
  CHECK(viewers_wish(request("/"), kDoor)->file == "index.html");
  CHECK(viewers_wish(request("/app.js"), kDoor)->file == "app.js");
  const auto changes = viewers_wish(socket("/engine/panal/changes"), kDoor);
  CHECK(changes->target == "/panal/changes");
  CHECK(changes->has_rows);
  HttpRequest figures = socket("/engine/panal/figures");
  figures.query = {{"service", "a b&node=c"}};
  CHECK(viewers_wish(figures, kDoor)->target == "/panal/figures?service=a%20b%26node%3dc");
  for (const char* key : {"", "KE", "KEYS", "key"})
    CHECK(refusal_code(socket("/engine/panal/changes", key)) == Code::kUnauthorized);
}

TEST_CASE("viewers: with the key, everything else is refused by method and path") {
  for (const std::string path : {"/engine/info",
                                 "/engine/services",
                                 "/engine/services/web/logs",
                                 "/engine/containers/x/exec",
                                 "/engine/containers/x/attach/ws",
                                 "/engine/exec/x/ws",
                                 "/engine/secrets",
                                 "/engine/configs/x",
                                 "/engine/panal/images",
                                 "/engine/panal/changes/",
                                 "/engine//panal/changes",
                                 "/engine/panal/../info",
                                 "/lab",
                                 "/lab/nodes/node1/terminal",
                                 "/stacks/look",
                                 "/session",
                                 "/terminal.js",
                                 "/../app.js",
                                 "/index.html/..",
                                 ""}) {
    CAPTURE(path);
    CHECK(refusal_code(request(path)) == Code::kForbidden);
    CHECK(refusal_code(socket(path)) == Code::kForbidden);
  }
  for (const std::string method : {"POST", "PUT", "DELETE", "HEAD", "OPTIONS", "get"}) {
    CAPTURE(method);
    CHECK(refusal_code(request("/", method)) == Code::kForbidden);
    HttpRequest changes = socket("/engine/panal/changes");
    changes.method = method;
    CHECK(refusal_code(changes) == Code::kForbidden);
  }
  CHECK(refusal_code(request("/engine/panal/changes")) == Code::kForbidden);  // no WebSocket
  HttpRequest with_body = request("/");
  with_body.has_body = true;
  CHECK(refusal_code(with_body) == Code::kForbidden);
  HttpRequest figures = socket("/engine/panal/figures");
  CHECK(refusal_code(figures) == Code::kForbidden);
  figures.query = {{"service", "a"}, {"node", "b"}};
  CHECK(refusal_code(figures) == Code::kForbidden);
}

TEST_CASE("viewers: other names of the server and other sites' pages are refused") {
  for (const std::string host :
       {"", "192.168.1.5", "192.168.1.5:80", "wall.example:7262", "127.0.0.1:7262"}) {
    CAPTURE(host);
    HttpRequest r = socket("/engine/panal/changes");
    r.headers["host"] = host;
    CHECK(refusal_code(r) == Code::kForbidden);
  }
  for (const std::string origin :
       {"null", "http://example.com", "https://192.168.1.5:7262", "http://192.168.1.5"}) {
    CAPTURE(origin);
    HttpRequest r = socket("/engine/panal/changes");
    r.headers["origin"] = origin;
    CHECK(refusal_code(r) == Code::kForbidden);
  }
  HttpRequest own = socket("/engine/panal/changes");
  own.headers["origin"] = "http://192.168.1.5:7262";
  CHECK(viewers_wish(own, kDoor));
  CHECK(hosts_of("[fd00::1]", 80) == std::vector<std::string>{"[fd00::1]:80", "[fd00::1]"});
}

}  // namespace panal::cli
