#include "client/errors.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("daemon error: the status gives the code, and a known message the reason") {
  const Error missing = make_daemon_error(404, "No such image: web:latest", false);
  CHECK(missing.code == Code::kNotFound);
  CHECK(missing.is(kImageNotFound));
  CHECK(missing.message == "Error response from daemon: No such image: web:latest");
  CHECK(is_daemon_response(missing));

  CHECK(
      make_daemon_error(400, "exec: \"x\": executable file not found in $PATH", false).is(kCommandNotFound));
  CHECK(make_daemon_error(400, "exec: \"/etc\": is a directory", false).is(kCommandNotExecutable));
  CHECK(make_daemon_error(502, "", false).message.ends_with("the daemon returned HTTP status 502"));
  CHECK(!is_daemon_response({Code::kUnavailable, "unexpected EOF"}));
}

TEST_CASE("daemon error: suggested commands name the program that the user runs") {
  const std::string message = "Use \"docker swarm init\" to join the docker swarm network";
  CHECK(make_daemon_error(503, message, true).message.ends_with(message));
  CHECK(make_daemon_error(503, message, false)
            .message.ends_with("Use \"panal swarm init\" to join the docker swarm network"));
}

TEST_CASE("daemon error: an ambiguous address needs a hint only if the message has none") {
  const std::string message = "could not choose an IP address to advertise";
  CHECK(make_daemon_error(400, message, false).is(kAmbiguousAddress));
  CHECK(make_daemon_error(400, message + " - specify one with --advertise-addr", false).is(kDaemonResponse));
}

TEST_CASE("daemon error: an older daemon names its API version") {
  const std::string message = extract_error_message(
      R"({"message": "client version 1.51 is too new. Maximum supported API version is 1.43"})");
  CHECK(parse_max_api_version(message) == "1.43");
  CHECK(parse_max_api_version(extract_error_message("page not found\n")).empty());
}

}  // namespace panal::client
