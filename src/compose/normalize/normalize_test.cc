// Tests the short syntax, validation and error messages.
#include "compose/load/project_test.h"

namespace panal::compose {

static std::string field(const std::string& text, const std::string& extra_yaml = "") {
  return service_yaml(load_test_project("services: {s: {image: b, " + text + "}}\n" + extra_yaml), "s")
      .substr(0);
}
static std::string service_error(const std::string& text) {
  return load_error(load_test_project("services:\n  web:\n    image: b\n    " + text + "\n"));
}

TEST_CASE("the short syntax of ports") {
  const auto port = [](const std::string& text) {
    const auto project = load_test_project("services: {s: {image: b, ports: [\"" + text + "\"]}}");
    if (!project) return project.error().message;
    std::string out;
    for (const YamlNode& port : project->section("services").find("s")->find("ports")->items)
      out += port.text_of("host_ip") + "|" + port.text_of("published") + "|" + port.text_of("target") + "|" +
             port.text_of("protocol") + " ";
    return out;
  };
  CHECK(port("80") == "||80|tcp ");
  CHECK(port("127.0.0.1:8080-8081:80-81/udp") == "127.0.0.1|8080|80|udp 127.0.0.1|8081|81|udp ");
  CHECK(port("8000-8002:80") == "|8000-8002|80|tcp ");
  CHECK(port("127.0.0.1::80") == "127.0.0.1||80|tcp ");
  CHECK(port("[::1]:80:90") == "::1|80|90|tcp ");
  CHECK(port("::1:80:90") == port("[::1]:80:90"));
  CHECK(port("::1:90").find("an IPv6 address must be enclosed in brackets") != std::string::npos);
  CHECK(port("80:81-82").find("port ranges must have the same length") != std::string::npos);
  CHECK(port("80:x").find("must be a number from 1 to 65535") != std::string::npos);
  CHECK(port("1-99999:80").find("up to 65535") != std::string::npos);
}

TEST_CASE("--no-interpolate keeps short syntax that contains variables") {
  LoadOptions options;
  options.skip_interpolation = true;
  const std::string text =
      "image: b\nports:\n  - ${PORT:-80}:80\n  - ${PORT:-80}:81\nvolumes:\n  - ${DATA:-./d}:/data\n";
  const TestFiles files = {{"/p/shop/compose.yaml",
                            "services: {s: {image: b, ports: [\"${PORT:-80}:80\", \"${PORT:-80}:81\"], "
                            "volumes: [\"${DATA:-./d}:/data\"]}}"}};
  CHECK(service_yaml(load_test_project(files, options), "s") == text);
}

TEST_CASE("an unknown restart policy is rejected") {
  CHECK(service_error("restart: allways")
            .find("compose.yaml:4:14: services.web.restart must be no, always, ") != std::string::npos);
  CHECK(service_error("restart: \"on-failure:3\"").empty());
}

TEST_CASE("the short syntax of mounts") {
  CHECK(field("volumes: [\"./a:/b:ro,z\"]") ==
        "image: b\nvolumes:\n  - type: bind\n    source: /p/shop/a\n    target: /b\n    read_only: true\n    "
        "bind:\n"
        "      selinux: z\n      create_host_path: true\n");
  CHECK(field("volumes: [\"/anon/\"]") ==
        "image: b\nvolumes:\n  - type: volume\n    target: /anon\n    volume: {}\n");
  CHECK(field("volumes: [\"data:/d:nocopy\"]", "volumes: {data: }")
            .ends_with("source: data\n    target: /d\n    volume:\n      nocopy: true\n"));
  CHECK(field("volumes: [\"C:\\\\x:/c\"]").find("source: C:\\x\n    target: /c\n") != std::string::npos);
  // Docker Compose mistakes a volume with a one-letter name for a Windows drive.
  CHECK(field("volumes: [\"v:/b\"]", "volumes: {v: }").find("source: v\n    target: /b\n") !=
        std::string::npos);
}

TEST_CASE("commands are split as by a shell, and nothing in them is expanded") {
  const auto known_names = [](const std::string& text) {
    const auto project =
        load_test_project("services:\n  s:\n    image: b\n    command: |-\n      " + text + "\n");
    if (!project) return project.error().message;
    std::string out;
    for (const YamlNode& word : project->section("services").find("s")->find("command")->items)
      out += "<" + word.text + ">";
    return out;
  };
  CHECK(known_names(R"(a "b c" 'd\n' e\ f "" x''y $$X)") == R"(<a><b c><d\n><e f><><xy><$X>)");
  CHECK(known_names("a `b c` $$(d)") == "<a><`b c`><$(d)>");
  CHECK(known_names("a 2>&1 | b") == "<a>");
  CHECK(known_names("a \"b").find("services.s.command has an unterminated quote") != std::string::npos);
}

TEST_CASE("numbers, sizes, durations and file modes are normalized") {
  CHECK(field("mem_limit: 1.5g, shm_size: 64, cpus: \"0.25\", stop_grace_period: 1d90s, scale: \"2\"") ==
        "cpus: 0.25\nimage: b\nmem_limit: \"1610612736\"\nscale: 2\nshm_size: \"64\"\nstop_grace_period: "
        "24h1m30s\n");
  CHECK(field("configs: [{source: c, mode: 0440}, {source: c, target: /x, mode: \"0400\"}]",
              "configs: {c: {content: x}}") ==
        "configs:\n  - source: c\n    mode: \"0440\"\n  - source: c\n    target: /x\n    mode: "
        "\"0400\"\nimage: b\n");
  CHECK(field("environment: {A: 1.10, B: 010, C: 1e21, D: yes, E: 2001-01-01, F: 0x1f}") ==
        "environment:\n  A: \"1.1\"\n  B: \"8\"\n  C: \"1e+21\"\n  D: \"yes\"\n  E: \"2001-01-01\"\n  F: "
        "\"31\"\nimage: b\n");
  CHECK(field("extra_hosts: [\"b:1.1.1.1\", \"a=::1\"]") ==
        "extra_hosts:\n  - a=::1\n  - b=1.1.1.1\nimage: b\n");
}

TEST_CASE("errors include the file, line, column and a spelling suggestion") {
  CHECK(load_error(load_test_project("services:\n  web:\n    imge: x\n")) ==
        "/p/shop/compose.yaml:3:5: services.web additional properties 'imge' not allowed (did you mean "
        "image?)");
  CHECK(load_error(load_test_project("servces: {}\n")) ==
        "/p/shop/compose.yaml:1:1: additional properties 'servces' not allowed (did you mean services?)");
  CHECK(service_error("user: 1000") ==
        "/p/shop/compose.yaml:4:11: services.web.user must be a string: put 1000 in quotes");
  CHECK(service_error("stop_grace_period: 10") ==
        "/p/shop/compose.yaml:4:24: services.web.stop_grace_period must be a string with a unit, such as "
        "\"10s\"");
  CHECK(service_error("privileged: maybe") ==
        "/p/shop/compose.yaml:4:17: services.web.privileged must be true or false, not \"maybe\"");
  CHECK(service_error("environment:") ==
        "/p/shop/compose.yaml:4:17: services.web.environment must be a mapping");
  CHECK(service_error("networks: [frnt]\nnetworks: {front: }") ==
        "/p/shop/compose.yaml:4:16: service \"web\" refers to undefined network frnt (did you mean front?): "
        "invalid compose project");
  CHECK(service_error("depends_on: {wbe: {condition: service_started}}").find("(did you mean web?)") !=
        std::string::npos);
  CHECK(service_error("depends_on: {web: {condition: healthy}}")
            .find("must be one of service_started, service_healthy, ") != std::string::npos);
  CHECK(service_error("hostname: \"${U?need it}\"") ==
        "/p/shop/compose.yaml:4:15: error while interpolating services.web.hostname: required variable U is "
        "missing a value: need it");
  CHECK(service_error("hostname: \"${U\"")
            .ends_with("invalid interpolation format for services.web.hostname.\nYou may need to escape any "
                       "$ with another $.\n${U"));
}

TEST_CASE("contradictory fields are rejected") {
  CHECK(service_error("network_mode: host\n    networks: [default]")
            .find("declares mutually exclusive `network_mode` and `networks`") != std::string::npos);
  CHECK(service_error("scale: 1\n    deploy: {replicas: 2}")
            .find("can't set distinct values on 'scale' and 'deploy.replicas'") != std::string::npos);
  CHECK(service_error("container_name: own\n    scale: 2").find("container name must be unique") !=
        std::string::npos);
  CHECK(load_error(load_test_project("services:\n  web: {tty: true}\n"))
            .find("has neither an image nor a build context") != std::string::npos);
  CHECK(service_error("secrets: [s]\nsecrets: {s: {}}")
            .find("secrets.s: one of file|environment must be set") != std::string::npos);
}

}  // namespace panal::compose
