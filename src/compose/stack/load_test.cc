// Tests the rules of `docker stack deploy`, and the warnings where Compose's rules differ.
#include "compose/load/project_test.h"
#include "compose/stack/diff.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

Result<Project> load_test_stack(TestFiles files, Variables shell = {}) {
  LoadOptions options;
  options.working_dir = "/p";
  options.name = "Shop";
  options.environment = std::move(shell);
  options.files = {"a.yaml"};
  if (files.contains("/p/b.yaml")) options.files.emplace_back("b.yaml");
  return load_stack(options, make_test_reader(files));
}

Result<Project> stack_with(const std::string& fields, TestFiles extra_files = {}) {
  extra_files["/p/a.yaml"] = "version: '3.8'\nservices:\n  s:\n    image: b\n    " + fields + "\n";
  return load_test_stack(std::move(extra_files));
}

JsonObject spec_of(const Result<Project>& project) {
  REQUIRE_MESSAGE(project, load_error(project));
  REQUIRE(rejected_stack_fields(*project).empty());
  const StackIds ids{{{"Shop_user", "U"}, {"Shop_pass", "P"}}, {}};
  return make_stack_service_request(*project, "Shop", "s", "b", ids).value().body();
}

std::string task_field(const Result<Project>& project, std::string_view name) {
  const JsonObject spec = spec_of(project);
  const JsonObject& task = spec.at("TaskTemplate").as_object();
  const Json* found =
      task.contains(name) ? &task.at(name) : task.at("ContainerSpec").as_object().if_contains(name);
  return found ? dump(*found) : "absent";
}

}  // namespace

TEST_CASE(
    "stack dialect: env_file values are verbatim, and a warning names the variables but not the values") {
  const auto project = stack_with("env_file: e", {{"/p/e", "P=pa$word\nQ=\"q\"\nR=a #b\nSAME=1\n"}});
  CHECK(task_field(project, "Env") == R"(["P=pa$word","Q=\"q\"","R=a #b","SAME=1"])");
  CHECK(project->warnings ==
        std::vector<std::string>{
            "Using the rules of docker stack deploy; Compose's rules give different values for "
            "services.s.environment.P, services.s.environment.Q, services.s.environment.R"});
}

TEST_CASE("stack dialect: shell operators in a command are ordinary characters") {
  const auto project = stack_with("command: serve /x?a=1&b=2 --tls; 'a b'");
  CHECK(task_field(project, "Args") == R"(["serve","/x?a=1&b=2","--tls;","a b"])");
  REQUIRE(project->warnings.size() == 1);
  CHECK(project->warnings[0].ends_with("services.s.command"));
  CHECK(task_field(stack_with("command: serve --rule=Host(a)"), "Args") == R"x(["serve","--rule=Host(a)"])x");
}

TEST_CASE("stack dialect: a difference in notation gives no warning") {
  const auto project = stack_with(
      "secrets: [user, pass]\n    volumes: ['/a/:/b/']\n    extra_hosts: ['z:10.0.0.1', 'a:10.0.0.2']\n"
      "secrets: {user: {file: f}, pass: {file: f}}");
  CHECK(project.value().warnings.empty());
  CHECK(task_field(project, "Hosts") == R"(["10.0.0.1 z","10.0.0.2 a"])");
  CHECK(
      task_field(project, "Secrets")
          .starts_with(
              R"([{"File":{"Name":"pass","UID":"0","GID":"0","Mode":292},"SecretID":"P","SecretName":"Shop_pass"})"));
}

TEST_CASE("stack dialect: options for a single host are ignored with a warning") {
  const auto project = stack_with(
      "restart: 'no'\n    network_mode: host\n    pid: host\n    container_name: c\n    "
      "deploy: {replicas: 2}\n    security_opt: ['no-new-privileges:true']");
  CHECK(task_field(project, "RestartPolicy") == "absent");
  CHECK(task_field(project, "Networks") == R"([{"Target":"Shop_default","Aliases":["s"]}])");
  CHECK(task_field(project, "Privileges") == "{}");
  const std::string warnings = join(unsupported_stack_field_warnings(*project), "\n");
  for (const std::string field : {"restart", "network_mode", "pid", "security_opt"})
    CHECK(warnings.contains("services.s." + field + ": "));
}

TEST_CASE("stack dialect: the advice for an ignored option fits its value") {
  const auto advice = [](const std::string& option) {
    return unsupported_stack_field_warnings(stack_with(option).value()).at(0);
  };
  CHECK(advice("network_mode: host").contains("`name: host`"));
  CHECK(advice("network_mode: bridge").contains("remove it"));
  CHECK(advice("network_mode: none").contains("compose up --swarm"));
  CHECK(advice("network_mode: 'container:vpn'").contains("cannot share namespaces"));
  CHECK(advice("tmpfs: ['/run:exec']").contains("compose up --swarm"));
}

TEST_CASE("stack dialect: the host's network gets no alias") {
  CHECK(task_field(stack_with("networks: [h]\nnetworks: {h: {external: true, name: host}}"), "Networks") ==
        R"([{"Target":"host"}])");
}

TEST_CASE("stack dialect: what only Compose's rules accept is still accepted") {
  const auto exported = stack_with("env_file: e", {{"/p/e", "export A='a b'\n"}});
  CHECK(task_field(exported, "Env") == R"(["A=a b"])");
  CHECK(exported->warnings.at(0).starts_with("/p/e is parsed by Compose's rules"));
  CHECK(task_field(stack_with("env_file: [{path: e}]", {{"/p/e", "A='a'\n"}}), "Env") == R"(["A=a"])");
  CHECK(task_field(stack_with("mem_limit: 1m"), "Resources") == R"({"Limits":{"MemoryBytes":1048576}})");
  const auto merged = stack_with("secrets: [user]\nsecrets: {user: {file: f}}",
                                 {{"/p/b.yaml", "secrets: {user: {labels: [a=1]}}"}});
  CHECK(merged.value().section("secrets").find("user")->text_of("file") == "/p/f");
  CHECK(merged->warnings.back().starts_with("Using Compose's rules"));
}

TEST_CASE("stack dialect: .env is read, with a warning if it changes a value") {
  const auto project = stack_with("hostname: ${H:-default}", {{"/p/.env", "H=own\n"}});
  CHECK(task_field(project, "Hostname") == R"("own")");
  CHECK(project->warnings.at(0).starts_with(
      "Using values from .env, which docker stack deploy does not read, for services.s.hostname."));
  CHECK(stack_with("hostname: h", {{"/p/.env", "H=own\n"}}).value().warnings.empty());
}

TEST_CASE(
    "stack dialect: a later env_file overrides an earlier environment, and a later port replaces the same "
    "published one") {
  const auto project =
      stack_with("environment: [A=first]\n    ports: ['8080:80', '53:53', '53:53/udp']",
                 {{"/p/b.yaml", "services: {s: {env_file: e, ports: ['8080:81']}}"}, {"/p/e", "A=second"}});
  CHECK(task_field(project, "Env") == R"(["A=second"])");
  const JsonArray ports = spec_of(project).at("EndpointSpec").at("Ports").as_array();
  REQUIRE(ports.size() == 3);
  CHECK(ports[2].at("TargetPort") == 81);
  CHECK(project->warnings.at(0).ends_with("services.s.ports, services.s.environment.A"));
}

TEST_CASE("stack dialect: a cycle is an error only if its services wait for conditions") {
  CHECK(stack_with("depends_on: [s, elsewhere]"));
  CHECK(load_error(stack_with("depends_on: {s: {condition: service_healthy}}"))
            .contains("dependency cycle detected: s -> s"));
}

TEST_CASE("a service keeps the notation of its spec unless the meaning changes") {
  const Json current = *parse_json(
      R"({"TaskTemplate": {"RestartPolicy": {"Condition": "any"}, "ContainerSpec": {"Image": "b:latest",
      "CapabilityAdd": ["net_admin"], "Labels": {"com.docker.stack.namespace": "Shop"}, "DNSConfig": {}},
      "Networks": [{"Target": "Shop_default", "Aliases": ["s", "x"]}]}, "EndpointSpec": {"Mode": "vip"}})");
  const auto aliases_after = [&](const std::string& omitted) {
    ServiceRequest edited(
        spec_of(stack_with("cap_add: [NET_ADMIN]\n    networks: {default: {aliases: [x]}}\n    " + omitted)));
    preserve_notation(current, edited);
    const JsonObject request = edited.body();
    CHECK(request.at("TaskTemplate").at("ContainerSpec").at("Image") == "b");
    return dump(request.at("TaskTemplate").at("Networks").at(0).at("Aliases"));
  };
  CHECK(aliases_after("") == R"(["s","x"])");
  for (const std::string change :
       {"init: false", "stop_grace_period: 0s", "labels: [empty]", "environment: [A=]", "ports: [80]",
        "deploy: {restart_policy: {delay: 0s}}"})
    CHECK_MESSAGE(aliases_after(change) == R"(["x","s"])", change);
}

}  // namespace panal::compose
