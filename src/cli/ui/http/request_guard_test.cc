#include "cli/ui/http/request_guard.h"

#include <doctest/doctest.h>

namespace panal::cli {

static HttpRequest local_request(const std::string& path) {
  HttpRequest request{.method = "GET", .path = path};
  request.headers["host"] = "127.0.0.1:7000";
  return request;
}

TEST_CASE("web UI guard: static files are public, and the daemon, lab and stack routes need a token") {
  Authenticator authenticator;
  const std::string token = authenticator.log_in_with_key(authenticator.new_key()).value();
  CHECK(!check_request(local_request("/app.js"), 7000, authenticator));
  for (const std::string path : {"/engine/info", "/lab", "/stacks/deploy"}) {
    HttpRequest request = local_request(path);
    CHECK(check_request(request, 7000, authenticator).value().code == Code::kUnauthorized);
    request.headers["x-panal-session"] = token;
    CHECK(!check_request(request, 7000, authenticator));
  }
}

TEST_CASE("web UI guard: a tunnel may change the port, but not the name") {
  const Authenticator authenticator;
  HttpRequest request = local_request("/app.js");
  for (const std::string host : {"127.0.0.1:9000", "localhost:9000", "[::1]:9000"}) {
    request.headers["host"] = host;
    request.headers["origin"] = "http://" + host;
    CHECK(!check_request(request, 7000, authenticator));
    request.headers["origin"] = "http://localhost:9001";
    CHECK(check_request(request, 7000, authenticator).value().code == Code::kForbidden);
  }
  request.headers.erase("origin");
  for (const char* host : {"rebound.example:9000", "localhost.example:9000", "localhost:9000.example"}) {
    request.headers["host"] = host;
    CHECK(check_request(request, 7000, authenticator).value().code == Code::kForbidden);
  }
}

TEST_CASE("web UI guard: only the launcher's form may have the origin null") {
  const Authenticator authenticator;
  HttpRequest request = local_request("/session");
  request.method = "POST";
  request.headers["origin"] = "null";
  CHECK(check_request(request, 7000, authenticator).value().code == Code::kForbidden);
  request.headers["content-type"] = "application/x-www-form-urlencoded";
  CHECK(!check_request(request, 7000, authenticator));
  request.headers["host"] = "rebound.example:7000";
  CHECK(check_request(request, 7000, authenticator).value().code == Code::kForbidden);
}

}  // namespace panal::cli
