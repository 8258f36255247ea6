#include "image/registry_responses.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("registry errors have Docker's messages") {
  const std::string body =
      R"({"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown","detail":{}}]})";
  CHECK(registry_error(404, body, "x").message == "manifest unknown: manifest unknown");
  CHECK(registry_error(404, body, "x").code == Code::kNotFound);
  CHECK(registry_error(401, "", "Get \"u\"").message == "Get \"u\": unauthorized: authentication required");
  CHECK(registry_error(418, "<html>", "Get \"u\"").message ==
        "Get \"u\": unexpected status from the registry: 418");
}

TEST_CASE("an error shows the server's message in any format, without control characters") {
  const auto message = [](int status, const char* body) {
    return registry_error(status, body, "Get").message;
  };
  CHECK(message(429, "Pull limit reached.\r\n") == "toomanyrequests: Pull limit reached.");
  CHECK(message(401, R"({"error":"invalid_grant"})") == "Get: unauthorized: invalid_grant");
  CHECK(message(403, "<Error><Message>Request has expired</Message></Error>")
            .ends_with("403: Request has expired"));
  CHECK(message(413, "<html><title>Too Large</title><body>x</body></html>").ends_with("413: Too Large"));
  CHECK(message(400, R"({"errors":[{"message":"no code"}]})") == "no code");
  CHECK(message(403, R"({"errors":[{"code":"DENIED","message":"a\u001b[2J\u009bb"}]})") == "denied: a [2J b");
}

TEST_CASE("Retry-After is parsed in all of its formats") {
  const WallTime now{784111777s};  // Sun, 06 Nov 1994 08:49:37 GMT
  const auto wait = [&](const char* text) {
    const auto parsed = parse_retry_after(text, now);
    return parsed ? parsed->count() : -1;
  };
  CHECK(wait(" 120 ") == 120);
  CHECK(wait("0") == 0);
  CHECK(wait("99999999999999999999999") == 365 * 86400);
  CHECK(wait("Sun, 06 Nov 1994 08:50:07 GMT") == 30);
  CHECK(wait("Sunday, 06-Nov-94 08:50:07 GMT") == 30);
  CHECK(wait("Sun Nov  6 08:50:07 1994") == 30);
  CHECK(wait("Sun, 06 Nov 1994 08:00:00 GMT") == 0);
  for (const char* bad : {"", "soon", "-5", "1.5", "Sun, 06 Nov 1994"}) CHECK(wait(bad) == -1);
}

TEST_CASE("tags") {
  CHECK(parse_tags(R"({"name":"a","tags":["1","2"]})")->size() == 2);
  CHECK(parse_tags(R"({"name":"a","tags":null})")->empty());
  CHECK_FALSE(parse_tags("nothing"));
}

}  // namespace panal
