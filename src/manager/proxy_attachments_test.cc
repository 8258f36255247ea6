#include "manager/proxy_attachments.h"

#include <doctest/doctest.h>

#include "model/ingress_attachment.h"
#include "store/rules.h"

namespace panal {

TEST_CASE("proxy attachments: proxies join only routed networks, and leave addresses for the tasks") {
  Command command;
  for (const std::string name : {"front", "back"}) {
    ClusterNetwork network;
    network.meta.id = name + "-id";
    network.network.name = name;
    network.network.driver = "overlay";
    network.network.pools.emplace_back().subnet = "10.0.1.0/29";
    command.put(Kind::kNetwork, network);
  }
  Service service;
  service.meta.id = "shop";
  service.spec.name = "shop";
  service.spec.labels["panal.ingress"] = "shop.test port=3000";
  service.spec.task.networks = {{"front-id", {}}, {"back-id", {}}};
  command.put(Kind::kService, service);
  Store store;
  REQUIRE(store.apply(1, command).has_value());
  CHECK(is_routed_network(store, "front-id"));
  CHECK(!is_routed_network(store, "back-id"));

  for (uint64_t count = 0; count < 4; ++count) {
    CHECK(check_room_for_proxy(store, *store.network("front-id")).has_value());
    ClusterTask task;
    task.meta.id = "proxy" + std::to_string(count);
    task.spec.runtime = kAttachmentRuntime;
    task.spec.container.labels[kProxyAttachmentLabel] = "";
    task.networks = {{"front-id", "", {}}};
    Command attach;
    attach.put(Kind::kTask, task);
    REQUIRE(store.apply(2 + count, attach).has_value());
  }
  CHECK(!check_room_for_proxy(store, *store.network("front-id")));
  CHECK(check_room_for_proxy(store, *store.network("back-id")).has_value());
  CHECK(find_task_using(store, *store.network("front-id")) == nullptr);
}

}  // namespace panal
