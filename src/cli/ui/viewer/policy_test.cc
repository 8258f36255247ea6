#include "cli/ui/viewer/policy.h"

#include <doctest/doctest.h>

#include "cli/ui/http/request_guard.h"

namespace panal::cli {

static const ViewerAccess kAccess{host_header_values("192.168.1.5", 7262), "KEY"};

static HttpRequest make_request(const std::string& path, const std::string& method = "GET") {
  HttpRequest out{.method = method, .path = path};
  out.headers = {{"host", "192.168.1.5:7262"}, {"x-panal-session", "KEY"}};
  return out;
}

static HttpRequest make_websocket_request(const std::string& path, const std::string& key = "KEY") {
  HttpRequest out = make_request(path);
  out.headers["upgrade"] = "websocket";
  out.headers["sec-websocket-protocol"] = "panal, " + key;
  return out;
}

static Code rejection_code(const HttpRequest& request) {
  const auto allowed = authorize_viewer(request, kAccess);
  return allowed ? Code::kInternal : allowed.error().code;
}

TEST_CASE("viewers: static files need no key, but streams do") {
  CHECK(authorize_viewer(make_request("/"), kAccess)->file == "index.html");
  CHECK(authorize_viewer(make_request("/app.js"), kAccess)->file == "app.js");
  const auto changes = authorize_viewer(make_websocket_request("/engine/panal/changes"), kAccess);
  CHECK(changes->target == "/panal/changes");
  CHECK(changes->needs_filter);
  HttpRequest status = make_request("/engine/panal/status");
  status.query = {{"probe", "1"}};
  CHECK(authorize_viewer(status, kAccess)->target == "/panal/status");
  CHECK(authorize_viewer(status, kAccess)->needs_filter);
  status.headers.erase("x-panal-session");
  CHECK(rejection_code(status) == Code::kUnauthorized);
  HttpRequest stats = make_websocket_request("/engine/panal/figures");
  stats.query = {{"service", "a b&node=c"}};
  CHECK(authorize_viewer(stats, kAccess)->target == "/panal/figures?service=a%20b%26node%3dc");
  for (const char* key : {"", "KE", "KEYS", "key"})
    CHECK(rejection_code(make_websocket_request("/engine/panal/changes", key)) == Code::kUnauthorized);
}

TEST_CASE("viewers: other methods and paths are rejected even with the key") {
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
                                 "/stacks/deploy",
                                 "/session",
                                 "/terminal.js",
                                 "/../app.js",
                                 "/index.html/..",
                                 ""}) {
    CAPTURE(path);
    CHECK(rejection_code(make_request(path)) == Code::kForbidden);
    CHECK(rejection_code(make_websocket_request(path)) == Code::kForbidden);
  }
  for (const std::string method : {"POST", "PUT", "DELETE", "HEAD", "OPTIONS", "get"}) {
    CAPTURE(method);
    CHECK(rejection_code(make_request("/", method)) == Code::kForbidden);
    HttpRequest changes = make_websocket_request("/engine/panal/changes");
    changes.method = method;
    CHECK(rejection_code(changes) == Code::kForbidden);
  }
  CHECK(rejection_code(make_request("/engine/panal/changes")) == Code::kForbidden);  // not a WebSocket
  HttpRequest with_body = make_request("/");
  with_body.has_body = true;
  CHECK(rejection_code(with_body) == Code::kForbidden);
  HttpRequest stats = make_websocket_request("/engine/panal/figures");
  CHECK(rejection_code(stats) == Code::kForbidden);
  stats.query = {{"service", "a"}, {"node", "b"}};
  CHECK(rejection_code(stats) == Code::kForbidden);
}

TEST_CASE("viewers: foreign Host and Origin headers are rejected") {
  for (const std::string host :
       {"", "192.168.1.5", "192.168.1.5:80", "wall.example:7262", "127.0.0.1:7262"}) {
    CAPTURE(host);
    HttpRequest request = make_websocket_request("/engine/panal/changes");
    request.headers["host"] = host;
    CHECK(rejection_code(request) == Code::kForbidden);
  }
  for (const std::string origin :
       {"null", "http://example.com", "https://192.168.1.5:7262", "http://192.168.1.5"}) {
    CAPTURE(origin);
    HttpRequest request = make_websocket_request("/engine/panal/changes");
    request.headers["origin"] = origin;
    CHECK(rejection_code(request) == Code::kForbidden);
  }
  HttpRequest same_origin = make_websocket_request("/engine/panal/changes");
  same_origin.headers["origin"] = "http://192.168.1.5:7262";
  CHECK(authorize_viewer(same_origin, kAccess));
  CHECK(host_header_values("[fd00::1]", 80) == std::vector<std::string>{"[fd00::1]:80", "[fd00::1]"});
}

}  // namespace panal::cli
