#include "compose/stack/stack.h"
#include "compose/load/project_test.h"
#include "compose/stack/placement_wait.h"

namespace panal::compose {

static const std::string kMore =
    "\nsecrets: {s: {file: ./s.txt}}\nconfigs: {c: {content: hi}}\nvolumes: {data: }\nnetworks: {n: }\n";

static JsonObject request(const std::string& text) {
  const auto project = project_of("services: {s: {image: b, " + text + "}}" + kMore);
  REQUIRE_MESSAGE(project, complaint(project));
  const StackIds ids{{{"shop_s", "S"}}, {{"shop_c", "C"}}};
  auto made = stack_service_request(*project, "shop", "s", "b", ids);
  REQUIRE_MESSAGE(made, made.error().message);
  return *made;
}
static std::string container(const std::string& text, std::string_view field) {
  return dump(request(text).at("TaskTemplate").at("ContainerSpec").at(field));
}
static std::string task(const std::string& text, std::string_view field) {
  return dump(request(text).at("TaskTemplate").at(field));
}

TEST_CASE("an invalid tmpfs size or mode is rejected instead of becoming zero") {
  CHECK(
      container("tmpfs: ['/t:size=1m,mode=700']", "Mounts").contains(R"({"SizeBytes":1048576,"Mode":448})"));
  for (const std::string option : {"size=lots", "size=50%", "size=", "mode=rwx", "mode=789", "mode="}) {
    const auto project = project_of("services: {s: {image: b, tmpfs: ['/t:" + option + "']}}");
    REQUIRE(project);
    const auto made = stack_service_request(*project, "shop", "s", "b", {});
    REQUIRE_FALSE_MESSAGE(made, option);
    CHECK(made.error().message.contains("invalid option \"" + option + "\" for tmpfs /t"));
  }
}

TEST_CASE("a stack's service has the names and labels of docker stack deploy") {
  const JsonObject made =
      request("labels: {c: label}, deploy: {replicas: 3, labels: {s: label}}, command: a b, entrypoint: [e]");
  CHECK(str(made.at("Name")) == "shop_s");
  CHECK(dump(made.at("Labels")) ==
        R"({"s":"label","com.docker.stack.namespace":"shop","com.docker.stack.image":"b"})");
  CHECK(dump(made.at("Mode")) == R"({"Replicated":{"Replicas":3}})");
  const Json& spec = made.at("TaskTemplate").at("ContainerSpec");
  CHECK(dump(spec.at("Labels")) == R"({"c":"label","com.docker.stack.namespace":"shop"})");
  CHECK(dump(spec.at("Command")) == R"(["e"])");
  CHECK(dump(spec.at("Args")) == R"(["a","b"])");
}

TEST_CASE("secrets, configs, volumes and networks of a stack") {
  CHECK(container("secrets: [s]", "Secrets") ==
        R"([{"SecretID":"S","SecretName":"shop_s","File":{"Name":"s","UID":"0","GID":"0","Mode":292}}])");
  CHECK(container("configs: [{source: c, target: /c, mode: 0400}]", "Configs") ==
        R"([{"ConfigID":"C","ConfigName":"shop_c","File":{"Name":"/c","UID":"0","GID":"0","Mode":256}}])");
  CHECK(
      container("volumes: [\"data:/d:ro\"]", "Mounts") ==
      R"([{"Type":"volume","Target":"/d","ReadOnly":true,"Source":"shop_data","VolumeOptions":{"Labels":{"com.docker.stack.namespace":"shop"}}}])");
  CHECK(task("networks: {n: {aliases: [x]}}", "Networks") == R"([{"Target":"shop_n","Aliases":["x","s"]}])");
  CHECK(dump(request("ports: [\"80:90\"]").at("EndpointSpec").at("Ports")) ==
        R"([{"Protocol":"tcp","TargetPort":90,"PublishedPort":80,"PublishMode":"ingress"}])");
}

TEST_CASE("each port of a published range leads to all tasks, and an address has no meaning there") {
  CHECK(dump(request("ports: [\"80-81:90\"]").at("EndpointSpec").at("Ports")) ==
        R"([{"Protocol":"tcp","TargetPort":90,"PublishedPort":80,"PublishMode":"ingress"},)"
        R"({"Protocol":"tcp","TargetPort":90,"PublishedPort":81,"PublishMode":"ingress"}])");
  const auto project = project_of("services:\n  web: {image: b, ports: [\"127.0.0.1:80:90\", \"81:90\"]}\n");
  CHECK(ignored_in_stack(*project) ==
        std::vector<std::string>{
            "services.web.ports: 127.0.0.1 (port 80 is published on every address of every node)"});
}

TEST_CASE("what a file says of one machine means the same in a swarm") {
  CHECK(task("mem_limit: 1m, cpus: 0.5", "Resources") ==
        R"({"Limits":{"NanoCPUs":500000000,"MemoryBytes":1048576}})");
  CHECK(task("restart: \"on-failure:2\"", "RestartPolicy") ==
        R"({"Condition":"on-failure","MaxAttempts":2})");
  CHECK(task("restart: always, deploy: {restart_policy: {condition: none}}", "RestartPolicy") ==
        R"({"Condition":"none"})");
  CHECK(container("extra_hosts: [\"a:1.1.1.1\"]", "Hosts") == R"(["1.1.1.1 a"])");
}

TEST_CASE("up --swarm applies the security options that a service spec can express") {
  CHECK(container("security_opt: [\"no-new-privileges:true\", seccomp=unconfined]", "Privileges") ==
        R"({"NoNewPrivileges":true,"Seccomp":{"Mode":"unconfined"}})");
  const auto project = project_of("services: {s: {image: b, security_opt: [systempaths=unconfined]}}");
  CHECK(refused_in_stack(*project).at(0).starts_with(
      "services.s.security_opt: systempaths=unconfined is not supported"));
}

TEST_CASE("a service whose end others wait for is a job") {
  const auto project = project_of(
      "services:\n  setup: {image: b}\n  web: {image: b, depends_on: {setup: {condition: "
      "service_completed_successfully}}}\n");
  CHECK(dump(stack_service_request(*project, "shop", "setup", "b", {}).value().at("Mode")) ==
        R"({"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}})");
}

TEST_CASE("who waits for a node that does not exist is told soon, who waits for room later") {
  const std::string none =
      "no suitable node: 2 nodes do not have hostname n9 (scheduling constraints not satisfied on 2 nodes)";
  const std::string full =
      "no suitable node: 1 node does not have hostname n1, 1 node lacks 8 GiB of free memory (scheduling "
      "constraints not "
      "satisfied "
      "on 1 node; insufficient resources on 1 node)";
  const MonoTime begin(100s);
  NodeWait wait;
  CHECK(!wait.is_in_vain(none, begin));
  CHECK(!wait.is_in_vain(none, begin + 4s));
  CHECK(wait.is_in_vain(none, begin + 5s));
  CHECK(!wait.is_in_vain("", begin + 6s));
  CHECK(!wait.is_in_vain(none, begin + 7s));
  CHECK(!wait.is_in_vain(full, begin + 20s));
  CHECK(!wait.is_in_vain(full, begin + 79s));
  CHECK(wait.is_in_vain(full, begin + 80s));
  CHECK(!wait.is_in_vain("no suitable node", begin + 90s));
}

TEST_CASE("what a swarm cannot do is refused by name, with what helps") {
  const auto project = project_of(
      "services:\n  web: {image: b, privileged: true, container_name: own, network_mode: \"service:db\"}\n  "
      "db: {image: b, cpuset: \"0\"}\n");
  CHECK(refused_in_stack(*project) ==
        std::vector<std::string>{
            "services.db.cpuset: tasks cannot be pinned to CPUs",
            "services.web.privileged: use cap_add to grant the capabilities that the service needs",
            "services.web.network_mode: tasks cannot share namespaces; only \"host\" "
            "and \"none\" are supported"});
  CHECK(ignored_in_stack(*project) == std::vector<std::string>{"services.web.container_name"});
  const auto fixed = project_of(
      "services: {web: {image: b, networks: {n: {ipv4_address: 10.1.1.5}}, deploy: {resources: "
      "{reservations: {devices: [{capabilities: [gpu]}]}}}}}\nnetworks: {n: }\n");
  CHECK(ignored_in_stack(*fixed) ==
        std::vector<std::string>{"services.web.deploy.resources.reservations.devices",
                                 "services.web.networks.n.ipv4_address"});
}

}  // namespace panal::compose
