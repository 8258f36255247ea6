#include "cli/command/suggestions.h"

#include <doctest/doctest.h>

#include <vector>

#include "model/stack.h"

namespace panal::cli {

static client::ServiceInfo service_to_suggest(const std::string& name, const std::string& stack = "") {
  client::ServiceInfo service;
  service.name = name;
  if (!stack.empty()) service.labels[kStackLabel] = stack;
  return service;
}

TEST_CASE("suggestions: a command that users expect leads to its equivalent") {
  CHECK(suggest_equivalent_command("service stop", "docker") ==
        "\nDid you mean 'docker service scale SERVICE=0'?");
  CHECK(suggest_equivalent_command("service", "panal").empty());
}

TEST_CASE("suggestions: a service is found by its name in a stack, or by a similar name") {
  const std::vector<client::ServiceInfo> services = {
      service_to_suggest("shop_web", "shop"), service_to_suggest("blog_web", "blog"),
      service_to_suggest("my_db"), service_to_suggest("pinger")};
  CHECK(suggest_service("web", services) == "\nDid you mean 'blog_web' or 'shop_web'?");
  CHECK(suggest_service("pigner", services) == "\nDid you mean 'pinger'?");
  CHECK(suggest_service("pinger", services).empty());
  CHECK(suggest_service("db", services).empty());
}

TEST_CASE("suggestions: a service that is named as a container leads to one of its tasks") {
  std::vector<client::ServiceInfo> services = {service_to_suggest("shop_web", "shop"),
                                               service_to_suggest("agent")};
  services[1].typed_spec.mode = ServiceMode::kGlobal;
  CHECK(suggest_task("web", services) ==
        "\nshop_web is a service. Name one of its tasks, such as 'shop_web.1'.");
  CHECK(suggest_task("agent", services).ends_with("'agent.NODE'."));
  CHECK(suggest_task("agents", services).empty());
  services.push_back(service_to_suggest("web"));
  CHECK(suggest_task("web", services).ends_with("'web.1'."));
}

}  // namespace panal::cli
