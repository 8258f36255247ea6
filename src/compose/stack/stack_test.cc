#include "compose/stack/stack.h"
#include "compose/load/project_test.h"

namespace panal::compose {

static const std::string kStackResources =
    "\nsecrets: {s: {file: ./s.txt}}\nconfigs: {c: {content: hi}}\nvolumes: {data: }\nnetworks: {n: }\n";

static JsonObject service_request(const std::string& text) {
  const auto project = load_test_project("services: {s: {image: b, " + text + "}}" + kStackResources);
  REQUIRE_MESSAGE(project, load_error(project));
  const StackIds ids{{{"shop_s", "S"}}, {{"shop_c", "C"}}};
  auto request_body = make_stack_service_request(*project, "shop", "s", "b", ids);
  REQUIRE_MESSAGE(request_body, request_body.error().message);
  return request_body->body();
}
static Json parsed(std::string_view text) { return parse_json(text).value(); }
static std::string container_field(const std::string& text, std::string_view field) {
  return dump(service_request(text).at("TaskTemplate").at("ContainerSpec").at(field));
}
static std::string task_template_field(const std::string& text, std::string_view field) {
  return dump(service_request(text).at("TaskTemplate").at(field));
}

TEST_CASE("an invalid tmpfs size or mode is rejected instead of becoming zero") {
  CHECK(container_field("tmpfs: ['/t:size=1m,mode=700']", "Mounts")
            .contains(R"({"SizeBytes":1048576,"Mode":448})"));
  for (const std::string option : {"size=lots", "size=50%", "size=", "mode=rwx", "mode=789", "mode="}) {
    const auto project = load_test_project("services: {s: {image: b, tmpfs: ['/t:" + option + "']}}");
    REQUIRE(project);
    const auto request_body = make_stack_service_request(*project, "shop", "s", "b", {});
    REQUIRE_FALSE_MESSAGE(request_body, option);
    CHECK(request_body.error().message.contains("invalid option \"" + option + "\" for tmpfs /t"));
  }
}

TEST_CASE("a short tmpfs entry keeps its exec and ro flags") {
  const std::string mounts = container_field("tmpfs: ['/t:exec,ro']", "Mounts");
  CHECK(mounts.contains(R"("TmpfsOptions":{"Options":[["exec"]]})"));
  CHECK(mounts.contains(R"("ReadOnly":true)"));
}

TEST_CASE("a stack's service has the names and labels of docker stack deploy") {
  const JsonObject request_body = service_request(
      "labels: {c: label}, deploy: {replicas: 3, labels: {s: label}}, command: a b, entrypoint: [e]");
  CHECK(str(request_body.at("Name")) == "shop_s");
  CHECK(request_body.at("Labels") ==
        parsed(R"({"s":"label","com.docker.stack.namespace":"shop","com.docker.stack.image":"b"})"));
  CHECK(dump(request_body.at("Mode")) == R"({"Replicated":{"Replicas":3}})");
  const Json& spec = request_body.at("TaskTemplate").at("ContainerSpec");
  CHECK(dump(spec.at("Labels")) == R"({"c":"label","com.docker.stack.namespace":"shop"})");
  CHECK(dump(spec.at("Command")) == R"(["e"])");
  CHECK(dump(spec.at("Args")) == R"(["a","b"])");
}

TEST_CASE("secrets, configs, volumes and networks of a stack") {
  CHECK(
      parsed(container_field("secrets: [s]", "Secrets")) ==
      parsed(
          R"([{"SecretID":"S","SecretName":"shop_s","File":{"Name":"s","UID":"0","GID":"0","Mode":292}}])"));
  CHECK(
      parsed(container_field("configs: [{source: c, target: /c, mode: 0400}]", "Configs")) ==
      parsed(
          R"([{"ConfigID":"C","ConfigName":"shop_c","File":{"Name":"/c","UID":"0","GID":"0","Mode":256}}])"));
  CHECK(
      parsed(container_field("volumes: [\"data:/d:ro\"]", "Mounts")) ==
      parsed(
          R"([{"Type":"volume","Target":"/d","ReadOnly":true,"Source":"shop_data","VolumeOptions":{"Labels":{"com.docker.stack.namespace":"shop"}}}])"));
  CHECK(task_template_field("networks: {n: {aliases: [x]}}", "Networks") ==
        R"([{"Target":"shop_n","Aliases":["x","s"]}])");
  CHECK(dump(service_request("ports: [\"80:90\"]").at("EndpointSpec").at("Ports")) ==
        R"([{"Protocol":"tcp","TargetPort":90,"PublishedPort":80,"PublishMode":"ingress"}])");
}

TEST_CASE("each port of a published range is routed to the target") {
  CHECK(dump(service_request("ports: [\"80-81:90\"]").at("EndpointSpec").at("Ports")) ==
        R"([{"Protocol":"tcp","TargetPort":90,"PublishedPort":80,"PublishMode":"ingress"},)"
        R"({"Protocol":"tcp","TargetPort":90,"PublishedPort":81,"PublishMode":"ingress"}])");
}

TEST_CASE("a port keeps its loopback addresses, and other host addresses are rejected") {
  CHECK(dump(service_request("ports: ['127.0.0.1:80:90', '[::1]:80:90', '0.0.0.0:81:90']")
                 .at("EndpointSpec")
                 .at("Ports")) ==
        R"([{"Name":"panal.host-ip=127.0.0.1,::1","Protocol":"tcp","TargetPort":90,"PublishedPort":80,)"
        R"("PublishMode":"ingress"},)"
        R"({"Protocol":"tcp","TargetPort":90,"PublishedPort":81,"PublishMode":"ingress"}])");
  const auto project = load_test_project("services: {web: {image: b, ports: ['192.0.2.1:80:90']}}");
  CHECK(rejected_stack_fields(*project).at(0).starts_with(
      "services.web.ports: a service can bind a port only to 127.0.0.1 or ::1, not to 192.0.2.1"));
}

TEST_CASE("single-host limits and restart policies also apply in a swarm") {
  CHECK(task_template_field("mem_limit: 1m, cpus: 0.5", "Resources") ==
        R"({"Limits":{"NanoCPUs":500000000,"MemoryBytes":1048576}})");
  CHECK(task_template_field("restart: \"on-failure:2\"", "RestartPolicy") ==
        R"({"Condition":"on-failure","MaxAttempts":2})");
  CHECK(task_template_field("restart: always, deploy: {restart_policy: {condition: none}}",
                            "RestartPolicy") == R"({"Condition":"none"})");
  CHECK(container_field("extra_hosts: [\"a:1.1.1.1\"]", "Hosts") == R"(["1.1.1.1 a"])");
}

TEST_CASE("a stack's request has the defaults that the file spells out, and no others") {
  CHECK(task_template_field("deploy: {restart_policy: {delay: 5s}}", "RestartPolicy") ==
        R"({"Condition":"any","Delay":5000000000})");
  CHECK(service_request("deploy: {update_config: {order: stop-first}}").at("UpdateConfig") ==
        parsed(R"({"Parallelism":1,"MaxFailureRatio":0,"Order":"stop-first"})"));
  CHECK(dump(service_request("tty: true").at("EndpointSpec")) == "{}");
}

TEST_CASE("a number that the spec cannot hold is rejected instead of wrapping around") {
  const auto project =
      load_test_project("services: {s: {image: b, deploy: {update_config: {parallelism: -1}}}}");
  REQUIRE_MESSAGE(project, load_error(project));
  const auto request = make_stack_service_request(*project, "shop", "s", "b", {});
  REQUIRE_FALSE(request);
  CHECK(request.error().message == "services.s.deploy.update_config.parallelism: -1 is out of range");
}

TEST_CASE("up --swarm applies the security options that a service spec can express") {
  CHECK(parsed(container_field("security_opt: [\"no-new-privileges:true\", seccomp=unconfined]",
                               "Privileges")) ==
        parsed(R"({"NoNewPrivileges":true,"Seccomp":{"Mode":"unconfined"}})"));
  const auto project = load_test_project("services: {s: {image: b, security_opt: [systempaths=unconfined]}}");
  CHECK(rejected_stack_fields(*project).at(0).starts_with(
      "services.s.security_opt: systempaths=unconfined is not supported"));
}

TEST_CASE("a service that others wait for to complete becomes a job") {
  const auto project = load_test_project(
      "services:\n  setup: {image: b}\n  web: {image: b, depends_on: {setup: {condition: "
      "service_completed_successfully}}}\n");
  CHECK(dump(make_stack_service_request(*project, "shop", "setup", "b", {}).value().body().at("Mode")) ==
        R"({"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}})");
}

TEST_CASE("fields that a swarm does not support are rejected with a hint") {
  const auto project = load_test_project(
      "services:\n  web: {image: b, pid: host, container_name: own, network_mode: \"service:db\"}\n  "
      "db: {image: b, cpuset: \"0\"}\n");
  CHECK(rejected_stack_fields(*project) ==
        std::vector<std::string>{"services.db.cpuset: tasks cannot be pinned to CPUs",
                                 "services.web.pid: tasks cannot share namespaces",
                                 "services.web.network_mode: tasks cannot share namespaces; only \"host\" "
                                 "and \"none\" are supported"});
  CHECK(ignored_stack_fields(*project) == std::vector<std::string>{"services.web.container_name"});
  const auto fixed = load_test_project(
      "services: {web: {image: b, networks: {n: {ipv4_address: 10.1.1.5}}}}\nnetworks: {n: }\n");
  CHECK(ignored_stack_fields(*fixed) == std::vector<std::string>{"services.web.networks.n.ipv4_address"});
}

}  // namespace panal::compose
