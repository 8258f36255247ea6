#include "project/placement/placement.h"

#include "compose/load/project_test.h"
#include "compose/spec/map_index.h"
#include "project/placement/parts.h"

namespace panal::compose {

static MachineFacts make_test_machine() {
  return {.is_local_network = [](const std::string& name) { return name == "proxy"; },
          .is_cluster_volume = [](const std::string& name) { return name == "moving"; },
          .read_small_files =
              [](const std::string& path) {
                return path.ends_with(".conf") ? std::optional(std::vector{SmallFile{"", "YQ=="}})
                                               : std::nullopt;
              },
          .node_attributes = {{"node.hostname", "home"}, {"node.role", "manager"}}};
}

static Project load_placed_project(const std::string& services) {
  const auto project =
      load_test_project("services: {" + services +
                        "}\nvolumes: {data: {}, shared: {driver: panal}, moving: {external: true}}\n"
                        "networks: {proxy: {external: true}, mesh: {external: true}, lan: {driver: macvlan}, "
                        "back: {driver: bridge}}");
  REQUIRE_MESSAGE(project, load_error(project));
  return *project;
}

// Returns "home", "swarm" or the error.
static std::string place_web(const std::string& fields, const std::string& others = "") {
  const auto places = place_services(load_placed_project("web: {image: a, " + fields + "}, " + others),
                                     ProjectForm::kWithHome, make_test_machine());
  return !places ? places.error().message : places->is_in_swarm("web") ? "swarm" : "home";
}

TEST_CASE("placement: replicas make a swarm service unless it uses something of a machine") {
  CHECK(place_web("deploy: {resources: {limits: {memory: 1g}}}") == "home");
  CHECK(place_web("scale: 2, deploy: {resources: {limits: {memory: 1g}}}") == "home");
  for (const std::string fields :
       {"expose: [80]", "ports: ['80:80']", "networks: [mesh, back]", "tmpfs: /tmp",
        "volumes: ['./a.conf:/a:ro']", "labels: [panal.ingress=a.test]"})
    CHECK_MESSAGE(place_web(fields + ", deploy: {replicas: 2}") == "swarm", fields);
  for (const std::string fields :
       {"volumes: ['data:/d']", "volumes: [/d]", "volumes: ['./a.conf:/a']", "volumes: ['./large:/a:ro']",
        "devices: [/dev/tun]", "privileged: true", "network_mode: host", "ports: ['127.0.0.1:80:80']",
        "networks: [proxy]", "networks: [lan]", "networks: {back: {ipv4_address: 10.0.0.2}}",
        "container_name: web", "cpu_shares: 2", "labels: [traefik.http.routers.a.rule=x]"})
    CHECK_MESSAGE(place_web(fields + ", deploy: {replicas: 1}") == "home", fields);
  CHECK(place_web("deploy: {replicas: 1}", "side: {image: a, network_mode: 'service:web'}") == "home");
}

TEST_CASE("placement: a service that asks for the swarm runs there, or is refused by name") {
  const std::string pinned = "deploy: {replicas: 2, placement: {constraints: [node.hostname == a]}}";
  for (const std::string& fields : std::vector<std::string>{
           "volumes: ['shared:/d']", "volumes: ['moving:/d']", "deploy: {mode: replicated-job}",
           "deploy: {mode: global}, volumes: ['/:/host', 'data:/d']",
           pinned + ", volumes: ['./d:/d', 'data:/e']"})
    CHECK_MESSAGE(place_web(fields) == "swarm", fields);
  CHECK(place_web("volumes: ['shared:/d', './d:/e']").contains("other nodes may lack /p/shop/d"));
  CHECK(place_web("deploy: {mode: global}, container_name: a").contains("services.web.container_name"));
  CHECK(place_web("deploy: {mode: global}, networks: [proxy]").contains("services.web.networks.proxy"));
  CHECK(place_web(pinned + ", volumes: ['data:/d']", "db: {image: a, volumes: ['data:/d']}")
            .contains("its own volume data"));
}

TEST_CASE("placement: a service that must be a container stays at home if its constraints permit that") {
  const auto place = [](const std::string& fields, const std::string& constraints, int replicas = 1) {
    return place_web(fields + ", deploy: {replicas: " + std::to_string(replicas) +
                     ", placement: {constraints: [" + constraints + "]}}");
  };
  for (const std::string constraints : {"", "node.role == manager", "node.hostname==Home, node.role!=worker"})
    CHECK_MESSAGE(place("container_name: a", constraints) == "home", constraints);
  for (const std::string constraints : {"node.role == worker", "node.role == manager, node.hostname != home",
                                        "node.labels.zone != a", "home"})
    CHECK_MESSAGE(place("container_name: a", constraints).contains("web.container_name"), constraints);
  CHECK(place("cpu_shares: 2", "node.role == manager") == "home");
  CHECK(place("cpu_shares: 2", "node.role == manager", 2).contains("web.cpu_shares"));
  CHECK(place("container_name: a, volumes: ['shared:/d']", "").contains("web.container_name"));
  CHECK(place("hostname: a", "node.role == manager") == "swarm");
}

TEST_CASE("placement: the two kinds share networks, files and one order") {
  const Project project = load_placed_project(
      "db: {image: a, networks: {back: {aliases: [sql]}}}, cron: {image: a},"
      "web: {image: a, deploy: {replicas: 2}, networks: [back], volumes: ['./a.conf:/a:ro'],"
      "      labels: [panal.ingress=a.test], depends_on: {db: {condition: service_healthy}}},"
      "test: {image: a, depends_on: {web: {condition: service_healthy}}}");
  const ProjectPlaces places = *place_services(project, ProjectForm::kWithHome, make_test_machine());

  const ProjectOrder order = order_parts(project, places);
  REQUIRE(order.home_steps.size() == 2);
  CHECK(join(order.home_steps[0].services, " ") == "cron db");
  CHECK(order.home_steps[1].position == 1);
  CHECK(order.home_steps[1].dependencies.at(0).service == "shop_web");

  const SwarmPart swarm =
      make_swarm_part(project, places, ProjectForm::kWithHome, [](std::string_view) { return "1234"; });
  const YamlNode& web = *swarm.project.find_service("web");
  CHECK(find_path(web, {"deploy", "labels", "panal.ingress"}));
  CHECK(web.find("volumes")->items.empty());
  CHECK(web.find("configs")->items.at(0).text_of("target") == "/a");
  CHECK(swarm.files.at("/p/shop/a.conf") == "a");
  CHECK(to_yaml(swarm.project.section("networks")) == "back:\n  name: shop_back_swarm\n  attachable: true\n");
  CHECK(join(find_overlay_aliases(project, {"web"}, "db").at("shop_back_swarm"), " ") == "sql db");
  CHECK(find_overlay_aliases(project, {"web"}, "cron").empty());
}

}  // namespace panal::compose
