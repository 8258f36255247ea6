#include "dockerfile/config_instructions.h"

#include <doctest/doctest.h>

namespace panal {

using Strings = std::vector<std::string>;

static std::string change_error(const char* change) {
  ImageDraft draft;
  const auto done = apply_changes(draft, {change});
  return done ? "no error" : done.error().message;
}

TEST_CASE("the JSON form of VOLUME expands variables without splitting them") {
  ImageDraft draft;
  draft.config.env = {"DIR=/data", "TWO=/a /b"};
  REQUIRE(apply_changes(draft, {R"(VOLUME ["$DIR", "${DIR}/x y", "$TWO"])"}));
  Strings paths;
  for (const auto& [path, nothing] : draft.config.volumes) paths.push_back(path);
  CHECK(paths == Strings{"/a /b", "/data", "/data/x y"});
  CHECK(change_error(R"(VOLUME ["$NONE"])").contains("can not be an empty string"));
}

TEST_CASE("changes of commit and import are Dockerfile instructions") {
  ImageDraft draft;
  draft.config.env = {"PATH=/bin"};
  REQUIRE(apply_changes(
      draft, {"CMD [\"a\",\"b\"]", "ENTRYPOINT run it", "ENV A=\"x y\" PATH=$PATH:/opt", "ENV B c",
              "EXPOSE 80 53/udp 8000-8002", "LABEL l=m \"n\"='o p'", "USER u", "WORKDIR /w", "WORKDIR x/../y",
              "VOLUME /v [x]", "STOPSIGNAL SIGINT", "MAINTAINER me", "ONBUILD RUN make",
              "HEALTHCHECK --interval=5s --retries=3 CMD true"}));
  CHECK(*draft.config.cmd == Strings{"a", "b"});
  CHECK(*draft.config.entrypoint == Strings{"/bin/sh", "-c", "run it"});
  CHECK(draft.config.env == Strings{"PATH=/bin:/opt", "A=x y", "B=c"});
  CHECK(draft.config.exposed_ports.size() == 5);
  CHECK(draft.config.exposed_ports.contains("8001/tcp"));
  CHECK(draft.config.labels == std::map<std::string, std::string>{{"l", "m"}, {"n", "o p"}});
  CHECK(draft.config.working_dir == "/w/y");
  CHECK(draft.config.volumes.size() == 2);
  CHECK(draft.config.stop_signal == "SIGINT");
  CHECK(draft.config.on_build == Strings{"RUN make"});
  CHECK(draft.author == "me");
  REQUIRE(draft.config.healthcheck.has_value());
  CHECK(draft.config.healthcheck->test == Strings{"CMD-SHELL", "true"});
  CHECK(draft.config.healthcheck->interval == 5'000'000'000);
  CHECK(draft.config.healthcheck->retries == 3);
}

TEST_CASE("EXPOSE uses the container port of a port mapping") {
  ImageDraft draft;
  REQUIRE(apply_changes(draft, {"EXPOSE 127.0.0.1:80:81 [::1]:8080:8082 5000:5001/UDP 100-101:200-201"}));
  Strings found;
  for (const auto& [port, nothing] : draft.config.exposed_ports) found.push_back(port);
  CHECK(found == Strings{"200/tcp", "201/tcp", "5001/udp", "8082/tcp", "81/tcp"});
}

TEST_CASE("ONBUILD keeps its here-documents") {
  ImageDraft draft;
  REQUIRE(apply_changes(draft, {"ONBUILD RUN <<EOT\necho a\nEOT\n"}));
  CHECK(draft.config.on_build == Strings{"RUN <<EOT\necho a\nEOT"});
}

TEST_CASE("ENTRYPOINT resets an inherited CMD") {
  ImageDraft draft;
  draft.config.cmd = Strings{"old"};
  REQUIRE(apply_changes(draft, {"ENTRYPOINT [\"x\"]"}));
  CHECK(!draft.config.cmd.has_value());
  REQUIRE(apply_changes(draft, {"SHELL [\"/bin/bash\",\"-ec\"]", "CMD go"}));
  CHECK(*draft.config.cmd == Strings{"/bin/bash", "-ec", "go"});
}

TEST_CASE("an invalid change is rejected with its reason") {
  CHECK(change_error("RUN x") == "run is not a valid change command");
  CHECK(change_error("ENV") == "ENV requires at least one argument");
  CHECK(change_error("FUTURE x") == "unknown instruction: FUTURE");
  CHECK(change_error("EXPOSE 99999") == "invalid containerPort: 99999");
  CHECK(change_error("EXPOSE a/b") == "invalid port: \"a/b\": invalid proto: b");
  CHECK(change_error("EXPOSE x:1:80") == "invalid IP address: x");
  CHECK(change_error("EXPOSE /udp") == "invalid port: \"/udp\": no port specified");
  CHECK(change_error("STOPSIGNAL NONE") != "no error");
  CHECK(change_error("HEALTHCHECK --interval=x CMD y") == "invalid duration \"x\" for --interval");
  CHECK(change_error("USER ${x:?who}") == "x: who");
}

}  // namespace panal
