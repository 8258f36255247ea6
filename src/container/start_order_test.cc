#include "container/start_order.h"

namespace panal {

TEST_CASE("containers start after what they depend on, also with a cycle") {
  const auto service = [](const std::string& project, const std::string& name,
                          const std::string& depends_on) {
    Container c;
    c.name = project + "-" + name;
    c.id = "id-" + c.name;
    c.config.labels = {{"com.docker.compose.project", project},
                       {"com.docker.compose.service", name},
                       {"com.docker.compose.depends_on", depends_on}};
    return c;
  };
  const Container app = service("shop", "app", "db:service_healthy:false,gone:service_started:false");
  const Container other = service("blog", "db", "");
  Container db = service("shop", "db", "app:service_started:false"), vpn = service("net", "vpn", "");
  const Container dns = service("net", "dns", "");
  db.host.network_mode = "container:net-vpn";
  vpn.host.links = {"/net-dns:/net-vpn/dns"};

  const std::vector<StartStep> steps = plan_start_order({&app, &other, &db, &vpn, &dns});
  std::string order;
  for (const StartStep& step : steps) order += std::to_string(step.index);
  REQUIRE(order == "43201");
  CHECK(steps[2].dependencies.size() == 1);
  REQUIRE(steps[3].dependencies.size() == 1);
  CHECK(steps[3].dependencies[0].needs_health);
}

}  // namespace panal
