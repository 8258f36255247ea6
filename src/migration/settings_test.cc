#include "migration/settings.h"

namespace panal::migration {

namespace {

using Flags = std::vector<std::string>;

Settings make_settings(std::string_view file, Flags flags = {}) {
  return {parse_json(file)->as_object(), std::move(flags)};
}

}  // namespace

TEST_CASE("migration settings: those that name Docker's own files are dropped in every spelling") {
  const Settings docker = make_settings(
      R"({"data-root": "/srv/docker", "bridge": "docker0", "bip": "10.8.0.1/24", "features": {"containerd-snapshotter": true}})",
      {"-H", "fd://", "--containerd=/run/containerd/containerd.sock", "-soverlay2", "--pidfile", "/run/d.pid",
       "--debug"});
  const auto converted = convert_settings(docker, {}, {});
  REQUIRE(converted);
  CHECK(Json(converted->file) == *parse_json(R"({"bip": "10.8.0.1/24", "features": {}})"));
  CHECK(converted->flags == Flags{"--debug"});
}

TEST_CASE("migration settings: a TCP listener stays as open or as protected as it was") {
  const auto plain =
      convert_settings(make_settings(R"({"hosts": ["unix://", "tcp://0.0.0.0:2375"]})"), {}, {});
  CHECK(plain->flags == Flags{"--host=tcp://0.0.0.0:2375"});
  CHECK(plain->file.contains("allow-plain-tcp"));
  const auto with_tls = convert_settings(make_settings("{}", {"-H=tcp://:2376", "--tlsverify"}), {}, {});
  CHECK(with_tls->flags == Flags{"--tlsverify", "--host=tcp://:2376"});
  CHECK_FALSE(with_tls->file.contains("allow-plain-tcp"));
}

TEST_CASE("migration settings: a configured proxy takes precedence over the unit's environment") {
  const auto converted = convert_settings(make_settings(R"({"proxies": {"http-proxy": "http://file"}})"),
                                          {"HTTP_PROXY=http://unit", "no_proxy=a,b", "PATH=/bin"}, {});
  CHECK(converted->file.at("proxies") == *parse_json(R"({"http-proxy": "http://file", "no-proxy": "a,b"})"));
}

TEST_CASE("migration settings: Panal's own take precedence") {
  const auto converted =
      convert_settings(make_settings(R"({"log-level": "warn"})"), {},
                       make_settings(R"({"log-level": "debug", "allow-backup-get": false})"));
  CHECK(dump(converted->file) == R"({"log-level":"debug"})");
  CHECK(converted->flags.empty());
}

TEST_CASE("migration settings: the log limit of a first installation does not apply") {
  const auto converted =
      convert_settings(make_settings("{}"), {}, make_settings(R"({"limit-logs": true})", {"--limit-logs"}));
  CHECK(converted->file.empty());
  CHECK(converted->flags.empty());
}

TEST_CASE("migration settings: a flag that the options file cannot hold is rejected") {
  for (const char* flag : {"--label=a b", "--label=$(id)", "--label=\"", ""})
    CHECK_FALSE(convert_settings(make_settings("{}", {flag}), {}, {}));
}

TEST_CASE("migration settings: the default socket is preferred") {
  CHECK(docker_socket_of(make_settings("{}", {"-H", "unix:///run/other.sock"})) == "/run/other.sock");
  CHECK(docker_socket_of(make_settings("{}", {"-H", "unix:///run/other.sock", "-H", "fd://"})) ==
        "/run/docker.sock");
}

}  // namespace panal::migration
