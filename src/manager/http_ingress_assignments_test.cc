// Follows routing labels from the control API to the nodes' assignments.
#include "manager/assignment_cache.h"
#include "store/rules.h"
#include "swarm/assignments.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/networks.h"
#include "swarm/control/nodes.h"
#include "swarm/control/secrets.h"
#include "swarm/control/services.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/route_digests.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/table.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
namespace {

struct RoutedCluster : test::Cluster {
  RoutedCluster() {
    add_node("a");
    cache.rebuild(store);
  }
  control::Context context() { return {store, random, now}; }

  Result<Command> creation(const std::string& name, Labels labels) {
    ServiceSpec spec = make_spec(name, 1);
    spec.labels = std::move(labels);
    control::normalize_service_spec(context(), spec);
    TRY(const Service service, control::new_service(context(), std::move(spec)));
    return control::create_service(context(), service);
  }
  // Returns the error message, or an empty string.
  std::string create(const std::string& name, Labels labels) {
    const auto command = creation(name, std::move(labels));
    if (command) apply(*command);
    return command ? "" : command.error().message;
  }
  // Stores a service without checking its labels, as an older manager or a rollback does.
  void put_unchecked(const std::string& name, Labels labels, Labels container_labels = {}) {
    REQUIRE(create(name, {{"panal.ingress", name + ".test"}}) == "");
    Service service = service_named(name);
    service.spec.labels = std::move(labels);
    service.spec.task.container.labels = std::move(container_labels);
    put(Kind::kService, service);
  }
  const Service& service_named(const std::string& name) const {
    return *store.service(*store.indexes.services_by_name(name).begin());
  }
  // Returns the error message for an update to these labels, or an empty string.
  std::string check_update(const std::string& name, Labels labels) const {
    ServiceSpec spec = service_named(name).spec;
    spec.labels = std::move(labels);
    const auto checked = control::check_service_routes(store, spec, &service_named(name));
    return checked ? "" : checked.error().message;
  }
  void put_secret(const std::string& id, const std::string& hash) {
    put(Kind::kSecret, SecretObject{.meta = {.id = id}, .name = "admins", .data = "ana:" + hash});
  }
  void change_node(const std::function<void(Node&)>& change) {
    Node node = store.nodes.at("a");
    change(node);
    put(Kind::kNode, node);
  }

  // Sends node "a" its next update, and returns its table.
  std::shared_ptr<const HttpIngressTable> table() {
    cache.update(store, std::exchange(store.touched, {}));
    const auto update = cache.next_update(cursor, store.index);
    update_bytes = update ? update->size() : 0;
    if (update) REQUIRE(view.apply(*update).has_value());
    return view.current().http;
  }

  AssignmentCache cache;
  AssignmentCache::Cursor cursor{"a"};
  AssignmentView view{"a"};
  size_t update_bytes = 0;
};

}  // namespace

TEST_CASE("http ingress: a routed service without an overlay joins the swarm's network, without DNS names") {
  RoutedCluster c;
  REQUIRE(c.create("plain", {}) == "");
  CHECK(c.table() == nullptr);
  CHECK(c.store.networks.empty());

  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org port=80"}}) == "");
  REQUIRE(c.create("blog", {{"panal.ingress", "blog.org port=80"}}) == "");
  c.settle();
  REQUIRE(c.store.networks.size() == 1);
  const ClusterNetwork& network = *find_network(c.store, kHttpIngressNetwork);
  CHECK(network.network.pools.at(0).subnet.ends_with("/20"));
  CHECK(c.table()->sources.at(0).networks.at(0).id == network.meta.id);
  REQUIRE(c.view.current().networks.at(0).rows.size() == 2);
  CHECK(c.view.current().networks.at(0).rows.at(0).names.empty());
  CHECK(!control::remove_network(c.context(), network.meta.id));
}

TEST_CASE("http ingress: a node receives only the route that has changed") {
  RoutedCluster c;
  for (int i = 0; i < 20; ++i)
    REQUIRE(c.create("s" + std::to_string(i), {{"panal.ingress", "h" + std::to_string(i) + ".org"}}) == "");
  const auto before = c.table();
  c.settle();
  CHECK(c.table() == before);
  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org"}}) == "");
  CHECK(c.table()->sources.size() == 21);
  CHECK(c.update_bytes < 400);
  CHECK(before->sources.size() == 20);
}

TEST_CASE("http ingress: a node that opts out receives nothing") {
  RoutedCluster c;
  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org"}}) == "");
  CHECK(c.table() != nullptr);
  c.change_node([](Node& node) { node.spec.labels["panal.ingress"] = "no"; });
  CHECK(c.table() == nullptr);
  c.change_node([](Node& node) { node.spec.labels.clear(); });
  CHECK(c.table() != nullptr);
}

TEST_CASE("http ingress: routes follow their secrets and the Traefik setting") {
  RoutedCluster c;
  CHECK(c.create("shop", {{"panal.ingress", "shop.org auth=admins"}}).contains("not found"));
  CHECK(c.create("shop", {{"panal.ingress", "shop.org tls=secret:site"}}).contains("not found"));
  c.put_secret("v1", "$6$salt$first");
  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org auth=admins"}}) == "");
  REQUIRE(c.create("old", {{"traefik.enable", "true"}, {"traefik.http.routers.r.rule", "Host(`old.org`)"}}) ==
          "");
  REQUIRE(c.table()->sources.size() == 1);
  CHECK(control::remove_secret(c.context(), Kind::kSecret, "admins").error().message.contains("in use"));

  c.remove(Kind::kSecret, "v1");
  c.put_secret("v2", "$6$salt$second");
  CHECK(c.table()->sources.at(0).secrets.at("admins").ends_with("second"));

  ClusterSettings settings = c.store.cluster;
  settings.ingress = {.is_configured = true, .traefik_labels = true};
  c.put(Kind::kCluster, settings);
  CHECK(c.table()->sources.size() == 2);
  CHECK(c.table()->settings.traefik_labels);
}

TEST_CASE("http ingress: with Traefik's exposedByDefault, a service needs no label traefik.enable") {
  RoutedCluster c;
  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org"}}) == "");
  REQUIRE(c.create("wiki", {{"traefik.http.routers.r.rule", "Host(`wiki.org`)"}}) == "");
  ClusterSettings settings = c.store.cluster;
  settings.ingress = {.is_configured = true, .traefik_labels = true};
  c.put(Kind::kCluster, settings);
  CHECK(c.table()->sources.size() == 1);

  settings.ingress.traefik_options = {{"providers.swarm.exposedbydefault", "true"}};
  c.put(Kind::kCluster, settings);
  CHECK(c.table()->sources.size() == 2);
}

TEST_CASE("http ingress: a route in a stack names the stack's secrets without their prefix") {
  RoutedCluster c;
  c.put_secret("global", "$6$salt$global");
  c.put(Kind::kSecret, SecretObject{.meta = {.id = "own"}, .name = "shop_admins", .data = "bo:$6$salt$own"});
  c.put(Kind::kSecret, SecretObject{.meta = {.id = "pem"}, .name = "shop_site", .data = "pem"});
  REQUIRE(c.create("web",
                   {{"panal.ingress", "shop.org auth=admins tls=secret:site"}, {kStackLabel, "shop"}}) == "");
  const HttpRoute route = resolve_routes(c.table()->sources, {}).at(0);
  CHECK(route.tls_secret == "shop_site");
  CHECK(std::get<middleware::BasicAuth>(route.middlewares.at(0)).users.contains("bo"));
  CHECK(!control::remove_secret(c.context(), Kind::kSecret, "shop_site"));
  CHECK(control::remove_secret(c.context(), Kind::kSecret, "admins"));
}

TEST_CASE("http ingress: of two requests that create the swarm's network, the second is retried") {
  RoutedCluster c;
  const auto first = c.creation("shop", {{"panal.ingress", "shop.org"}});
  const auto second = c.creation("blog", {{"panal.ingress", "blog.org"}});
  c.add_node("b");  // An unrelated write fails neither.
  CHECK(control::recheck_routes(c.store, first.value()));
  c.apply(*first);
  CHECK(control::recheck_routes(c.store, second.value()).error().is(kOutOfSequence));
}

TEST_CASE("http ingress: the leader rejects the second of two concurrent claims to a host") {
  RoutedCluster c;
  REQUIRE(c.create("other", {{"panal.ingress", "other.org"}}) == "");
  const auto first = c.creation("shop", {{"panal.ingress", "shop.org"}});
  const auto second = c.creation("blog", {{"panal.ingress", "shop.org"}});
  REQUIRE(control::changes_routes(c.store, second.value()));
  CHECK(control::recheck_routes(c.store, *second));
  c.apply(first.value());
  CHECK(control::recheck_routes(c.store, *second).error().code == Code::kConflict);
}

TEST_CASE("http ingress: an update may keep its errors, but not add one") {
  RoutedCluster c;
  const Labels::value_type invalid = {"panal.ingress", "old.org prot=80"};
  const Labels::value_type conflicting = {"panal.ingress.a", "a.org"};
  REQUIRE(c.create("new", {{"panal.ingress", "a.org,b.org"}}) == "");
  c.put_unchecked("old", {invalid, conflicting});
  CHECK(c.check_update("old", {invalid, conflicting}) == "");
  CHECK(c.check_update("old", {conflicting}) == "");
  CHECK(c.check_update("old", {invalid, {"panal.ingress.a", "a.org allow=::1"}}) == "");
  CHECK(c.check_update("old", {invalid, {"panal.ingress.c", "c.org"}}) == "");

  CHECK(c.check_update("old", {invalid, {"panal.ingress.b", "b.org"}}).contains("b.org is already routed"));
  CHECK(c.check_update("old", {{"panal.ingress.a", "b.org,a.org"}}).contains("b.org is already routed"));
  CHECK(c.check_update("old", {invalid, {"panal.ingress.c", "c.org port=0"}}).contains("invalid port"));
  CHECK(c.check_update("old", {{"panal.ingress", "c.org prot=80"}}).contains("unknown field"));
  CHECK(c.check_update("old", {invalid, {"panal.ingres.c", "c.org"}}).contains("unknown label"));
}

TEST_CASE("http ingress: a route can be removed while its container label stays") {
  RoutedCluster c;
  const Labels labels = {{"panal.ingress", "shop.org"}};
  c.put_unchecked("shop", labels, labels);
  CHECK(c.check_update("shop", {}) == "");

  ServiceSpec spec = c.service_named("shop").spec;
  spec.task.container.labels["panal.ingress.admin"] = "shop.org/admin allow=::1";
  CHECK(!control::check_service_routes(c.store, spec, &c.service_named("shop")));
}

TEST_CASE("http ingress: the report says what is wrong with each route") {
  RoutedCluster c;
  c.add_node("b");
  REQUIRE(c.create("shop", {{"panal.ingress", "a.org port=80"}, {"panal.ingress.b", "b.org tls=off"}}) == "");
  const std::vector<RouteSource> sources = c.table()->sources;
  const IngressStatusMap statuses = {
      {"a", {.is_serving = true, .applied_routes = route_digests(sources, resolve_routes(sources, {}), {})}},
      {"b", {.error = "port 80 is in use"}}};
  CHECK(report_service_routes(c.store, statuses, c.now).routes.at(0).error == "no task is ready");
  const ProblemSubject shop = ProblemSubject::service(c.service_named("shop").meta.id);
  CHECK(report_service_routes(c.store, statuses, c.now).routes.at(0).caused_by.contains(shop));

  c.settle();
  const IngressReport report = report_service_routes(c.store, statuses, c.now);
  CHECK(report.proxy_errors.at(0).node == "b");
  const RouteReport& route = report.routes.at(0);
  CHECK(route.error == "");
  CHECK(route.tasks == 1);
  CHECK(route.serving_nodes == 1);
  CHECK(route.expected_nodes == 2);
  CHECK(route.certificate == "pending");
  CHECK(report.routes.at(1).error.contains("must name a port"));
}

TEST_CASE("http ingress: the report counts a node only for the routes that its proxy has applied") {
  RoutedCluster c;
  REQUIRE(c.create("shop", {{"panal.ingress.a", "a.org"}, {"panal.ingress.b", "b.org"}}) == "");
  const std::vector<RouteSource> sources = c.table()->sources;
  const IngressStatus status{.is_serving = true,
                             .applied_routes = route_digests(sources, resolve_routes(sources, {}), {})};
  Service service = c.service_named("shop");
  service.spec.labels["panal.ingress.b"] = "b.org allow=::1";
  service.spec.labels["panal.ingress.c"] = "c.org";
  c.put(Kind::kService, service);

  std::vector<uint64_t> counts;
  const IngressReport report = report_service_routes(c.store, {{"a", status}}, c.now);
  counts.reserve(report.routes.size());
  for (const RouteReport& route : report.routes) counts.push_back(route.serving_nodes);
  CHECK(counts == std::vector<uint64_t>{1, 0, 0});
}

// Returns labels with this many hosts, at most 1,000 in each.
static Labels labels_with_hosts(const std::string& domain, int count) {
  Labels labels;
  for (int number = 0; number < count; ++number) {
    std::string& value = labels["panal.ingress.r" + std::to_string(number / 1000)];
    value += (value.empty() ? "h" : ",h") + std::to_string(number) + "." + domain;
  }
  return labels;
}

TEST_CASE("http ingress: the hosts of a service and of the swarm are limited, unless they are stored") {
  RoutedCluster c;
  CHECK(c.create("big", labels_with_hosts("big", 5001)).contains("limit for one service"));
  c.put_unchecked("old", labels_with_hosts("old", 19'999));
  REQUIRE(c.create("last", {{"panal.ingress", "last.org"}}) == "");
  CHECK(c.create("more", {{"panal.ingress", "more.org"}}).contains("limit for a swarm"));
  CHECK(c.check_update("last", {{"panal.ingress", "last.org,last.org/api"}}).contains("limit for a swarm"));
  CHECK(c.check_update("last", {{"panal.ingress", "other.org"}}) == "");
  CHECK(c.check_update("old", labels_with_hosts("old", 5001)) == "");
  CHECK(c.check_update("old", labels_with_hosts("old", 20'000)).contains("limit for one service"));
}

TEST_CASE("http ingress: Traefik's labels cannot be turned on if their routes exceed a limit") {
  RoutedCluster c;
  Labels labels = {{"traefik.enable", "true"}};
  // Each of the paths applies to each of the hosts.
  for (int number = 0; number < 80; ++number) {
    const std::string name = std::to_string(number);
    labels["traefik.http.routers.host" + name + ".rule"] = "Host(`h" + name + ".org`)";
    labels["traefik.http.routers.path" + name + ".rule"] = "Path(`/" + name + "`)";
  }
  CHECK(check_traefik_routes_fit(c.store, {.traefik_labels = true}));
  REQUIRE(c.create("big", labels) == "");
  CHECK(check_traefik_routes_fit(c.store, {}));
  CHECK(!check_traefik_routes_fit(c.store, {.traefik_labels = true}));
}

TEST_CASE("closed ports: the label reaches the node and its saved tables, and needs releases that know it") {
  RoutedCluster c;
  REQUIRE(c.create("shop", {{"panal.ingress", "shop.org"}}) == "");
  const auto label_node = [&c](const std::string& value) {
    NodeSpec spec = c.store.nodes.at("a").spec;
    spec.labels[kPublishLabel] = value;
    const auto command = control::update_node(c.context(), "a", c.store.nodes.at("a").meta.version, spec);
    if (command) c.apply(*command);
    return command ? "" : command.error().message;
  };
  CHECK(label_node("off").contains("must be yes or no"));
  CHECK(c.table() != nullptr);
  CHECK(!wants_closed_ports(c.view.current().mesh_nodes.at(0)));

  REQUIRE(label_node("no") == "");
  CHECK(c.table() == nullptr);
  CHECK(wants_closed_ports(decode_assignments(encode(c.view.current())).value().mesh_nodes.at(0)));
}

}  // namespace panal
