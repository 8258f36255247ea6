#include "compose/load/project_test.h"
#include "compose/plan/convergence.h"
#include "compose/plan/requests.h"

namespace panal::compose {

static std::string fake_digest(std::string_view text) { return "hash of " + std::to_string(text.size()); }

static JsonObject container_body(const std::string& text, const std::string& extra_yaml = "",
                                 ContainerRefsByService running = {}) {
  const auto project =
      load_test_project("services: {s: {image: b, " + text + "}}\n" + extra_yaml, {{"SE", "secret"}});
  REQUIRE_MESSAGE(project, load_error(project));
  ContainerParams params;
  params.service = "s";
  params.name = "shop-s-1";
  params.hash = "H";
  params.image_id = "sha256:1";
  params.anonymous_volumes = {{"/anon", "0123"}};
  const YamlNode service = resolve_container_references(*project->section("services").find("s"), running);
  auto body = make_container_request(*project, service, params, running);
  REQUIRE_MESSAGE(body, body.error().message);
  return *body;
}
static std::string host_config_field(const std::string& text, const std::string& field,
                                     const std::string& extra_yaml = "",
                                     ContainerRefsByService running = {}) {
  const JsonObject body = container_body(text, extra_yaml, std::move(running));
  const Json* found = body.at("HostConfig").as_object().if_contains(field);
  return found ? dump(*found) : "none";
}

TEST_CASE("a container has the labels that Docker Compose expects") {
  const JsonObject body = container_body("labels: {own: 1}, tty: true", "", {});
  const JsonObject& labels = body.at("Labels").as_object();
  CHECK(str(labels.at("own")) == "1");
  CHECK(str(labels.at("com.docker.compose.project")) == "shop");
  CHECK(str(labels.at("com.docker.compose.config-hash")) == "H");
  CHECK(str(labels.at("com.docker.compose.container-number")) == "1");
  CHECK(str(labels.at("com.docker.compose.oneoff")) == "False");
  CHECK(str(labels.at("com.docker.compose.image")) == "sha256:1");
  CHECK(str(labels.at("com.docker.compose.project.config_files")) == "/p/shop/compose.yaml");
}

TEST_CASE("simple mounts become Binds, and all others become Mounts") {
  CHECK(host_config_field("volumes: [\"./a:/b:ro,z\", \"data:/d\", /anon]", "Binds", "volumes: {data: }") ==
        R"(["/p/shop/a:/b:ro,z","shop_data:/d:rw","0123:/anon:rw"])");
  CHECK(host_config_field("tty: true", "Binds") == R"(["0123:/anon:rw"])");
  CHECK(host_config_field("volumes: [{type: bind, source: /x/, target: /y}]", "Binds") ==
        R"(["/x/:/y:rw","0123:/anon:rw"])");
  CHECK(host_config_field("volumes: [{type: bind, source: /x, target: /y, bind: {create_host_path: false}}]",
                          "Mounts") == R"([{"Type":"bind","Source":"/x","Target":"/y","ReadOnly":false}])");
  CHECK(host_config_field("volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1m}}]", "Mounts")
            .find(R"("SizeBytes":1048576)") != std::string::npos);
  CHECK(host_config_field("secrets: [f]", "Mounts", "secrets: {f: {file: ./f.txt}}") ==
        R"([{"Type":"bind","Source":"/p/shop/f.txt","Target":"/run/secrets/f","ReadOnly":true}])");
}

TEST_CASE("limits, ports, restarts and shared namespaces") {
  CHECK(host_config_field("deploy: {resources: {limits: {cpus: \"0.25\", memory: 64m}}}", "NanoCpus") ==
        "250000000");
  CHECK(host_config_field("mem_limit: 64m", "Memory") == "67108864");
  CHECK(host_config_field("ports: [\"127.0.0.1:8080:80\", \"53:53/udp\"]", "PortBindings") ==
        R"({"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"8080"}],"53/udp":[{"HostIp":"","HostPort":"53"}]})");
  CHECK(host_config_field("restart: \"on-failure:3\"", "RestartPolicy") ==
        R"({"Name":"on-failure","MaximumRetryCount":3})");
  CHECK(host_config_field("deploy: {restart_policy: {condition: any}}", "RestartPolicy") ==
        R"({"Name":"always","MaximumRetryCount":0})");
  CHECK(host_config_field("tty: true", "RestartPolicy") == R"({"Name":"no","MaximumRetryCount":0})");
  CHECK(host_config_field("network_mode: \"service:o\"}, o: {image: b", "NetworkMode", "",
                          {{"o", {{"ID", "shop-o-1"}}}}) == R"("container:ID")");
  CHECK(host_config_field("extra_hosts: [\"a:1.1.1.1\"]", "ExtraHosts") == R"(["a:1.1.1.1"])");
}

TEST_CASE("GPUs, CDI devices, links and unconfined system paths") {
  CHECK(host_config_field("deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}",
                          "DeviceRequests") ==
        R"([{"Driver":"","Count":-1,"DeviceIDs":[],"Capabilities":[["gpu"]],"Options":{}}])");
  CHECK(host_config_field("devices: [example.org/gpu=all]", "DeviceRequests") ==
        R"([{"Driver":"cdi","DeviceIDs":["example.org/gpu=all"]}])");
  CHECK(host_config_field("network_mode: bridge, links: [\"o:db\"]}, o: {image: b", "Links", "",
                          {{"o", {{"ID", "shop-o-1"}}}}) ==
        R"(["shop-o-1:db","shop-o-1:o-1","shop-o-1:shop-o-1"])");
  CHECK(host_config_field("security_opt: [systempaths=unconfined]", "MaskedPaths") == "[]");
}

TEST_CASE("the network with the highest priority is the network mode, and endpoints have aliases") {
  const JsonObject body = container_body(
      "networks: {a: , b: {priority: 5, aliases: [x], ipv4_address: 10.0.0.5}}", "networks: {a: , b: }");
  CHECK(str(body.at("HostConfig").at("NetworkMode")) == "shop_b");
  CHECK(dump(body.at("NetworkingConfig").at("EndpointsConfig").at("shop_b")) ==
        R"({"Aliases":["shop-s-1","s","x"],"IPAMConfig":{"IPv4Address":"10.0.0.5"}})");
}

TEST_CASE("network and volume names have the project name as a prefix") {
  const auto project = load_test_project(
      "services: {s: {image: b, volumes: [\"d:/d\"]}}\nvolumes: {d: {driver_opts: {size: 1}}}\nnetworks: "
      "{default: {internal: true}}\n");
  CHECK(dump(make_network_request(*project, "default", fake_digest))
            .starts_with(
                R"({"Name":"shop_default","Options":{},"Labels":{"com.docker.compose.project":"shop")"));
  CHECK(dump(make_volume_request(*project, "d", fake_digest))
            .starts_with(R"({"Name":"shop_d","DriverOpts":{"size":"1"})"));
}

TEST_CASE("secrets from variables and inline configs are injected into the container") {
  const auto project = load_test_project(
      "services: {s: {image: b, secrets: [e], configs: [{source: c, target: /etc/c, mode: 0400}]}}\n"
      "secrets: {e: {environment: SE}}\nconfigs: {c: {content: hi}}\n",
      {{"SE", "secret"}});
  const auto files = injected_files(*project, *project->section("services").find("s"));
  REQUIRE(files);
  REQUIRE(files->size() == 2);
  CHECK((*files)[0].path == "/run/secrets/e");
  CHECK((*files)[0].content == "secret");
  CHECK((*files)[1].mode == 0400);
}

static ProjectContainer make_container(int number, const std::string& hash, const std::string& image = "i") {
  ProjectContainer out;
  out.number = number;
  out.hash = hash;
  out.image_id = image;
  out.version = "2.40.3";
  return out;
}
static std::string describe_changes(const ContainerChanges& changes) {
  std::string out;
  for (const auto& [sign, list] :
       {std::pair('=', &changes.keep), std::pair('~', &changes.recreate), std::pair('-', &changes.remove)}) {
    for (const ProjectContainer& container : *list) out += sign + std::to_string(container.number) + " ";
  }
  for (const int number : changes.create) out += "+" + std::to_string(number) + " ";
  return out;
}

TEST_CASE("only outdated containers are recreated, and scaling down removes them first") {
  const DesiredService two_replicas{2, "new", "new5", "i"};
  CHECK(describe_changes(plan_container_changes({}, two_replicas)) == "+1 +2 ");
  CHECK(describe_changes(plan_container_changes({make_container(1, "new"), make_container(2, "old")},
                                                two_replicas)) == "=1 ~2 ");
  CHECK(describe_changes(plan_container_changes({make_container(1, "new"), make_container(2, "new", "other")},
                                                two_replicas)) == "=1 ~2 ");
  CHECK(describe_changes(plan_container_changes({make_container(2, "new"), make_container(3, "new")},
                                                {3, "new", "", "i"})) == "=2 =3 +4 ");
  CHECK(describe_changes(plan_container_changes({make_container(1, "old"), make_container(2, "new"),
                                                 make_container(3, "new"), make_container(4, "new")},
                                                two_replicas)) == "=2 =3 -4 -1 ");
  CHECK(describe_changes(plan_container_changes({make_container(1, "old")},
                                                {1, "new", "", "i", RecreatePolicy::kNever})) == "=1 ");
  CHECK(describe_changes(plan_container_changes({make_container(1, "new")},
                                                {1, "new", "", "i", RecreatePolicy::kAlways})) == "~1 ");
  CHECK(describe_changes(plan_container_changes(
            {make_container(1, "0.5")}, {1, "new", "", "i", RecreatePolicy::kIfChanged, {"0.5"}})) == "=1 ");
  ProjectContainer newer = make_container(1, "new5");
  newer.version = "5.1.0";
  CHECK(describe_changes(plan_container_changes({newer}, {1, "new", "new5", "i"})) == "=1 ");
}

}  // namespace panal::compose
