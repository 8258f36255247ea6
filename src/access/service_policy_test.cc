#include "access/service_policy.h"

#include <doctest/doctest.h>

#include "access/command_policy.h"
#include "base/text.h"

namespace panal::access {
namespace {

ServiceSpec stack_service(const std::string& name, Labels labels = {}) {
  ServiceSpec spec;
  spec.name = name;
  spec.labels = std::move(labels);
  if (name.contains('_')) spec.labels[kStackLabel] = name.substr(0, name.find('_'));
  spec.task.container.image = "alpine";
  return spec;
}

ServiceSpec attached_service(const std::string& name, const std::string& network,
                             std::vector<std::string> aliases) {
  ServiceSpec spec = stack_service(name);
  spec.task.networks.emplace_back().target = network;
  spec.task.networks.back().aliases = std::move(aliases);
  return spec;
}

Labels ingress_label(const std::string& target) { return {{"panal.ingress", target + " port=80"}}; }

Labels router_labels(const std::string& name, const std::string& rule, int priority = 0) {
  return {{"traefik.enable", "true"},
          {"traefik.http.routers." + name + ".rule", rule},
          {"traefik.http.routers." + name + ".priority", std::to_string(priority)},
          {"traefik.http.services." + name + ".loadbalancer.server.port", "80"}};
}

// The ID of each object is its name.
struct ShopSwarm {
  Store store;
  UserDocument users;
  std::vector<Labels> containers;

  ShopSwarm() {
    users.users["ci"] = {
        "ci",
        UserRole::kDeploy,
        {.stacks = {"shop"}, .hosts = {"*.example.test", "www.corp.test"}, .networks = {"proxy"}}};
    for (const char* name : {"proxy", "shop_default", "private"}) {
      ClusterNetwork& stored = store.networks[name];
      stored.meta.id = stored.network.name = name;
      stored.network.driver = "overlay";
    }
  }
  Rights rights() const {
    return {users.find("ci"), users, &store, [this] { return containers; }};
  }
  Service& add(const ServiceSpec& spec) {
    Service& service = store.services[spec.name];
    service.meta.id = spec.name;
    service.spec = spec;
    store.indexes.add(Kind::kService, spec.name, service);
    return service;
  }
  // Returns an empty string if the spec is admitted.
  std::string denial(ServiceSpec spec) const {
    const Result<> admitted = admit_service(rights(), spec, store.service(spec.name));
    return admitted ? "" : admitted.error().message;
  }
  std::string route_denial(const Labels& labels) const { return denial(stack_service("shop_web", labels)); }
};

TEST_CASE("access: the config of a coming or an earlier spec with host access is guarded") {
  ShopSwarm swarm;
  ServiceSpec agent = stack_service("shop_agent");
  agent.task.container.cap_add = {"SYS_ADMIN"};
  agent.task.container.configs = {{.name = "shop_script"}};
  StackHistory& history = swarm.store.stacks["shop"];
  SUBCASE("a deployment waits") { history.deployments.emplace_back().plan.steps.push_back({{agent}}); }
  SUBCASE("it was pruned") { history.specs.push_back({agent, "", 1, 1}); }
  swarm.store.indexes.add(Kind::kStack, "shop", history);
  CHECK_FALSE(check_content_control(swarm.rights(), Kind::kConfig, "shop_script"));
  CHECK(check_content_control(swarm.rights(), Kind::kConfig, "shop_other"));
}

TEST_CASE("access: only an admin routes to the host or the LAN") {
  const auto router_with = [](Labels more) {
    more.merge(router_labels("r", "Host(`a.example.test`)"));
    return more;
  };
  const Labels cases[] = {ingress_label("a.example.test server=192.0.2.5"),
                          ingress_label("a.example.test tls=invalid\tserver=nas"),
                          ingress_label("a.example.test forward-auth=http://bank_api:80"),
                          router_with({{"traefik.http.services.r.loadBalancer.server.URL", "http://nas"}}),
                          router_with({{"traefik.http.routers.r.service", "nas@file"},
                                       {"traefik.http.services.nas@file.loadbalancer.server.port", "80"}})};
  for (const Labels& labels : cases) {
    ShopSwarm swarm;
    CHECK(swarm.route_denial(labels).contains("admin"));
    // The user may deploy what an admin has written, but only unchanged.
    Labels more = swarm.add(stack_service("shop_web", labels)).spec.labels;
    CHECK(swarm.route_denial(more) == "");
    more["panal.ingress.more"] = "more.example.test port=80";
    CHECK(swarm.route_denial(more).contains("admin"));
  }
  ShopSwarm swarm;
  CHECK(swarm.denial(attached_service("shop_web", "host", {})).contains("the network host"));
  swarm.store.cluster.ingress.traefik_options["http.middlewares.m.forwardauth.address"] = "http://sso:9091";
  CHECK(swarm.denial(attached_service("shop_web", "shop_default", {"sso"})).contains("the alias sso"));
}

TEST_CASE("access: a further entry point gives the user neither a port nor another stack's requests") {
  ShopSwarm swarm;
  swarm.store.cluster.ingress.traefik_options = {
      {"entrypoints.web.address", ":80"}, {"entrypoints.more.address", ":81"}, {"listen:more", ":81"}};
  CHECK(swarm.route_denial({{"traefik.TCP.routers.t.rule", "HostSNI(`*`)"}}).contains("admin"));

  Labels theirs = router_labels("a", "Host(`www.corp.test`)"),
         mine = router_labels("b", "Host(`www.corp.test`)", 9999);
  theirs["traefik.http.routers.a.entrypoints"] = "more";
  mine["traefik.http.routers.b.entrypoints"] = "web";
  swarm.add(stack_service("bank_web", theirs));
  mine = swarm.add(stack_service("shop_web", mine)).spec.labels;
  mine["traefik.http.routers.b.entrypoints"] = "web,more";
  CHECK(swarm.route_denial(mine).contains("would take requests"));
}

TEST_CASE("access: no request moves from another owner to the user") {
  const Labels pattern = router_labels("a", R"(HostRegexp(`^[\w\-]+\d\.example\.test$`))");
  const std::pair<Labels, Labels> takeovers[] = {
      {ingress_label("*.pages.example.test"), ingress_label("alice.pages.example.test")},
      {ingress_label("www.corp.test"), ingress_label("www.corp.test/login")},
      {ingress_label("www.corp.test"), router_labels("b", "Host(`www.corp.test`) && Method(`POST`)")},
      {router_labels("a", "Host(`tf.example.test`)"), router_labels("b", "Host(`*.example.test`)", 9999)},
      {router_labels("a", "Host(`www.corp.test`) && PathPrefix(`/api`)"),
       ingress_label("www.corp.test/apis")},
      {pattern, ingress_label("my-app1.example.test")},
      {router_labels("a", R"(HostRegexp(`^s\D+\.Example\.test$`))"), ingress_label("shop.example.test")},
      {pattern, ingress_label("*.example.test")}};
  for (const auto& [theirs, mine] : takeovers) {
    ShopSwarm swarm;
    CHECK(swarm.route_denial(mine) == "");
    swarm.containers = {theirs};
    CHECK(swarm.route_denial(mine).contains("would take requests"));
    swarm.containers.clear();
    swarm.add(stack_service("bank_web", theirs));
    CHECK(swarm.route_denial(mine).contains("would take requests"));

    // The user keeps a route that an admin has deployed.
    Labels more = swarm.add(stack_service("shop_web", mine)).spec.labels;
    more["panal.ingress.more"] = "more.example.test port=80";
    CHECK(swarm.route_denial(more) == "");
  }

  const std::pair<Labels, Labels> neighbors[] = {
      {ingress_label("www.corp.test/api"), ingress_label("www.corp.test")},
      {ingress_label("www.corp.test/api"), ingress_label("www.corp.test/apis")},
      {ingress_label("wiki.example.test"), ingress_label("*.example.test/login")},
      {router_labels("a", "Host(`tf.example.test`)"), router_labels("b", "Host(`*.example.test`)", 1)},
      {router_labels("a", "HostRegexp(`.+`)", 1), ingress_label("shop.example.test")},
      {pattern, ingress_label("shop.example.test")}};
  for (const auto& [theirs, mine] : neighbors) {
    ShopSwarm swarm;
    swarm.add(stack_service("bank_web", theirs));
    CHECK(swarm.route_denial(mine) == "");
  }
}

TEST_CASE("access: routes that are turned off or can return are not free") {
  ShopSwarm swarm;
  swarm.add(stack_service("bank_web", ingress_label("www.corp.test"))).previous =
      stack_service("bank_web", ingress_label("old.example.test"));
  CHECK(swarm.route_denial(ingress_label("old.example.test/a")).ends_with("--host-add old.example.test"));
  swarm.users.users["ci"].grants.hosts.insert("old.example.test");
  CHECK(swarm.route_denial(ingress_label("old.example.test/a")) == "");

  const Labels login = router_labels("b", "Host(`www.corp.test`) && Path(`/login`)");
  swarm.add(stack_service("shop_web", login)).spec.labels["traefik.enable"] = "false";
  CHECK(swarm.route_denial(login).contains("would take requests"));
}

TEST_CASE("access: a user neither borrows nor supplies the middlewares of others") {
  ShopSwarm swarm;
  swarm.add(stack_service("bank_web",
                          {{"traefik.http.middlewares.token.headers.customRequestHeaders.X-Token", "secret"},
                           {"traefik.http.middlewares.https.redirectscheme.scheme", "https"},
                           {"traefik.http.routers.a.middlewares", "token,missing"}}));
  const auto denial_with = [&swarm](const std::string& key, const std::string& value) {
    Labels labels = router_labels("b", "Host(`shop.example.test`)");
    labels["traefik.http." + key] = value;
    return swarm.route_denial(labels);
  };
  CHECK(denial_with("routers.b.middlewares", "https, auth@file") == "");
  CHECK(denial_with("routers.b.middlewares", "https, Token@swarm").contains("the middleware token"));
  CHECK(denial_with("middlewares.c.chain.middlewares", "token").contains("the middleware token"));
  CHECK(denial_with("middlewares.https.compress", "true").contains("another stack uses the name"));
  CHECK(denial_with("middlewares.missing.compress", "true").contains("another stack uses the name"));
}

TEST_CASE("access: each name on a shared network is the user's own") {
  ShopSwarm swarm;
  swarm.add(attached_service("bank_web", "proxy", {"web", "ledger", "shop-old"}))
      .spec.labels.merge(ingress_label("wiki.example.test"));
  swarm.add(stack_service("postgres"));
  for (const char* name : {"web", "shop-api", "shop_api", "shop.example.test"})
    CHECK(swarm.denial(attached_service("shop_web", "proxy", {name})) == "");
  for (const std::string name : {"api.payments.test", "WIKI.example.test", "ledger", "mail", "shop-old",
                                 "shop-api.com", "tasks.web", "web.proxy", "{{.Node.Hostname}}"}) {
    CAPTURE(name);
    CHECK(swarm.denial(attached_service("shop_web", "proxy", {name})).contains("shared network proxy"));
    CHECK(swarm.denial(attached_service("shop_web", "shop_default", {name})) == "");
    ServiceSpec spec = attached_service("shop_web", "proxy", {});
    spec.task.container.hostname = name;
    CHECK(swarm.denial(spec).contains("shared network proxy"));
  }
  for (const std::string name : {"ledger", "postgres"})
    CHECK(swarm.denial(attached_service("shop_" + name, "proxy", {name})).contains("belongs to another"));

  ServiceSpec spec = swarm.add(attached_service("shop_web", "proxy", {"mail"})).spec;
  spec.task.container.hostname = "{{.Service.Name}}-{{ .Task.Slot }}";
  CHECK(swarm.denial(spec) == "");
  swarm.add(attached_service("bank_guest", "shop_default", {}));
  CHECK(swarm.denial(attached_service("shop_web", "shop_default", {"api.payments.test"}))
            .contains("--host-add"));
}

TEST_CASE("access: one error has all denials, and hides whether a network exists") {
  ShopSwarm swarm;
  ServiceSpec spec = attached_service("shop_web", "private", {"web"});
  spec.labels.merge(ingress_label("a.test,b.test"));
  spec.task.container.cap_add = {"CAP_NET_ADMIN", "CAP_SYS_TIME"};
  spec.ports.emplace_back().published = 81;
  const std::string denial = swarm.denial(spec);
  CHECK(split(denial, '\n').size() == 6);
  for (const char* part : {"--host-add a.test", "--host-add b.test", "--port-add 81", "NET_ADMIN", "SYS_TIME",
                           "--network-add private"})
    CHECK(denial.contains(part));
  swarm.store.networks.erase("private");
  spec.task.joins_http_network = true;
  CHECK(swarm.denial(spec) == denial);
}

TEST_CASE("access: log rotation and a ulimit of zero need no admin") {
  const ShopSwarm swarm;
  ServiceSpec spec = stack_service("shop_web");
  spec.task.log_driver = LogDriver{"", {{"max-size", "10m"}}};
  spec.task.container.ulimits = {{"core", 0, 0}};
  CHECK(swarm.denial(spec) == "");
  spec.task.log_driver = LogDriver{"", {{"syslog-address", "unix:///run/a"}}};
  spec.task.container.ulimits = {{"core", 0, -1}};
  CHECK(split(swarm.denial(spec), '\n').size() == 2);
}

TEST_CASE("access: an unchanged service needs no grant") {
  ShopSwarm swarm;
  ServiceSpec spec = stack_service("shop_agent");
  spec.task.container.cap_add = {"CAP_NET_ADMIN"};
  Service service = swarm.add(spec);
  const auto is_authorized = [&] {
    Command command;
    command.author.user = "ci";
    command.put(Kind::kService, service);
    return authorize_command(swarm.store, swarm.users, command).has_value();
  };
  CHECK(swarm.denial(service.spec) == "");
  CHECK(is_authorized());
  ++service.spec.task.force_update;
  CHECK(swarm.denial(service.spec).contains("NET_ADMIN"));
  CHECK(!is_authorized());
  CHECK(swarm.denial(swarm.add(stack_service("bank_web")).spec).contains("another stack"));
}

TEST_CASE("access: a user neither blocks another's tag nor moves one that others run") {
  ShopSwarm swarm;
  swarm.users.users["other"] = {"other", UserRole::kDeploy, {.stacks = {"bank"}}};
  const std::string digest = "@sha256:" + std::string(64, 'a');
  ServiceSpec spec = stack_service("shop_web");
  std::string& theirs = swarm.add(stack_service("bank_web")).spec.task.container.image;
  for (const std::string& suffix : {std::string(), ":latest" + digest, digest}) {
    spec.task.container.image = "bank-web" + suffix;
    theirs = "shop-web" + suffix;
    CHECK(swarm.denial(spec).empty() == (suffix == digest));
    CHECK(check_image_name(swarm.rights(), "shop-web:latest").has_value() == (suffix == digest));
    CHECK(check_image_name(swarm.rights(), "shop-web:2"));
  }
}

TEST_CASE("access: an unlabeled secret that only others use is not the user's") {
  ShopSwarm swarm;
  SecretObject& secret = swarm.store.secrets["key"];
  secret.name = "shop_api_key";
  ServiceSpec spec = stack_service("shop_web");
  spec.task.container.secrets.emplace_back().id = "key";
  CHECK(swarm.denial(spec) == "");
  swarm.add(stack_service("billing_web")).spec.task = spec.task;
  CHECK(!swarm.rights().sees(Kind::kSecret, secret));
  CHECK(swarm.denial(spec).contains("the stack has no secret"));
  swarm.add(spec);
  CHECK(swarm.rights().sees(Kind::kSecret, secret));
}

}  // namespace
}  // namespace panal::access
