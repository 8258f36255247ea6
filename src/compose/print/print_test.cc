#include "compose/load/project_test.h"
#include "compose/print/config_hash.h"

namespace panal::compose {

static std::string config_output(const Result<Project>& project) {
  return project ? to_yaml(printable_model(project->model, OutputFormat::kYaml)) : project.error().message;
}

TEST_CASE("the output of config loads as the same project") {
  const std::string text =
      "name: demo\nservices:\n  web:\n    image: b\n    command: [echo, $$HOME, 'a: b', '- c', '12', yes, "
      "'@x', '']\n "
      "   labels: {l: \"two\\nlines\\n\", m: \" x\", t: \"2:30\"}\n"
      "    volumes: [data:/d]\nvolumes: {data: , unused: }\nx-own: {b: 1, a: [2]}\n";
  const std::string first_output = config_output(load_test_project(text));
  CHECK(first_output ==
        "name: demo\nservices:\n  web:\n    command:\n      - echo\n      - $$HOME\n      - 'a: b'\n      - "
        "'- c'\n      - \"12\"\n      - \"yes\"\n      - '@x'\n"
        "      - \"\"\n    image: b\n    labels:\n      l: |\n        two\n        lines\n      m: ' x'\n    "
        "  t: \"2:30\"\n    networks:\n      default: null\n"
        "    volumes:\n      - type: volume\n        source: data\n        target: /d\n        volume: "
        "{}\nnetworks:\n  default:\n    name: demo_default\n"
        "volumes:\n  data:\n    name: demo_data\nx-own:\n  a:\n    - 2\n  b: 1\n");
  CHECK(config_output(load_test_project(first_output)) == first_output);
  const auto json = to_indented_json(printable_model(load_test_project(text)->model, OutputFormat::kJson));
  CHECK(config_output(load_test_project(json)) == first_output);
}

static std::string hash_input(const std::string& text, HashVariant variant = HashVariant::kCompose2) {
  return service_hash_input(
      *load_test_project("services: {s: {" + text + "}}\n").value().section("services").find("s"), variant);
}

TEST_CASE("the hash input of a service matches that of Docker Compose") {
  CHECK(hash_input("image: busybox, tty: true, x-note: y, profiles: []") ==
        R"({"command":null,"entrypoint":null,"image":"busybox","networks":{"default":null},"tty":true})");
  CHECK(
      hash_input("image: b, build: ., scale: 2, pull_policy: never, depends_on: [], deploy: {replicas: 2}") ==
      R"({"command":null,"deploy":{"resources":{},"placement":{}},"entrypoint":null,"image":"b","networks":{"default":null}})");
  CHECK(
      hash_input(
          "image: b, init: false, stop_grace_period: 0s, environment: [U, \"H=<&>é\"], network_mode: none, "
          "blkio_config: {device_read_bps: [{path: /dev/null, rate: 1mb}]}") ==
      R"({"blkio_config":{"device_read_bps":[{"Path":"/dev/null","Rate":"1048576"}]},"command":null,"entrypoint":null,)"
      R"("environment":{"H":"\u003c\u0026\u003eé","U":null},"image":"b","init":false,"network_mode":"none","stop_grace_period":"0s"})");
}

TEST_CASE("a small number is hashed in the notation of Go's JSON") {
  CHECK(hash_input("image: b, cpus: 0.000015").contains(R"("cpus":0.000015,)"));
  CHECK(hash_input("image: b, cpus: 0.00000015").contains(R"("cpus":1.5e-7,)"));
}

TEST_CASE("Compose 5 omits create_host_path from the hash input when it is true") {
  const std::string mount = "image: b, network_mode: none, volumes: [\"/a:/b\"]";
  CHECK(hash_input(mount).find(R"("bind":{"create_host_path":true})") != std::string::npos);
  CHECK(hash_input(mount, HashVariant::kCompose5).find(R"("bind":{})") != std::string::npos);
}

TEST_CASE("a bind source is hashed as written, and the hash of Panal 0.5.0 is still known") {
  const std::string mount = "image: b, network_mode: none, volumes: [\"/a/:/b\"]";
  CHECK(hash_input(mount).contains(R"("source":"/a/")"));
  CHECK(hash_input(mount, HashVariant::kPanal05) ==
        hash_input("image: b, network_mode: none, volumes: [\"/a:/b\"]"));
}

TEST_CASE("the hash inputs of networks and volumes match those of Docker Compose") {
  const auto project = load_test_project(
      "services: {s: {image: b, networks: [default, back], volumes: [\"data:/d\"]}}\nvolumes: {data: }\n"
      "networks: {back: {driver: bridge, ipam: {config: [{subnet: 10.77.0.0/24}]}, labels: [l=1]}}\n");
  CHECK(network_hash_input(*project.value().section("networks").find("default")) ==
        R"({"name":"shop_default","ipam":{}})");
  CHECK(
      network_hash_input(*project->section("networks").find("back")) ==
      R"({"name":"shop_back","driver":"bridge","ipam":{"config":[{"subnet":"10.77.0.0/24"}]},"labels":{"l":"1"}})");
  CHECK(volume_hash_input(*project->section("volumes").find("data")) ==
        R"({"name":"shop_data","driver":"local"})");
}

}  // namespace panal::compose
