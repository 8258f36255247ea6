#include "store/references.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

// A store with the secret "key", the config "motd" and the network "net", which no service references yet.
struct ReferenceFixture {
  ReferenceFixture() {
    SecretObject file;
    Command command;
    file.meta.id = file.name = "key";
    command.put(Kind::kSecret, file);
    file.meta.id = file.name = "motd";
    command.put(Kind::kConfig, file);
    ClusterNetwork network;
    network.meta.id = network.network.name = "net";
    command.put(Kind::kNetwork, network);
    write(command);
    web.meta.id = web.spec.name = "web";
    web.spec.task.container.secrets = {{.id = "key"}};
    web.spec.task.container.configs = {{.id = "motd"}};
    web.spec.task.networks = {{"net"}};
  }
  void write(const Command& command) { REQUIRE(store.apply(store.index + 1, command).has_value()); }
  bool is_admitted(const Command& command) const { return check_references(store, command).has_value(); }
  Command service() const {
    Command command;
    command.put(Kind::kService, web);
    return command;
  }
  static Command removal(Kind kind, const std::string& id) {
    Command command;
    command.remove(kind, id);
    return command;
  }

  Store store;
  Service web;
};

}  // namespace

TEST_CASE("of a service creation and a concurrent removal of its dependency, the second is rejected") {
  for (const Command& removal :
       {ReferenceFixture::removal(Kind::kSecret, "key"), ReferenceFixture::removal(Kind::kConfig, "motd"),
        ReferenceFixture::removal(Kind::kNetwork, "net")}) {
    ReferenceFixture service_first;
    const Command service = service_first.service();
    CHECK(service_first.is_admitted(service));
    CHECK(service_first.is_admitted(removal));
    CHECK(references_of(service_first.store, service)
              .conflicts_with(references_of(service_first.store, removal)));
    service_first.write(service);
    CHECK(!service_first.is_admitted(removal));

    ReferenceFixture removal_first;
    removal_first.write(removal);
    CHECK(!removal_first.is_admitted(service));
  }
}

TEST_CASE("a service that has lost its secret under an earlier release can still be changed") {
  ReferenceFixture n;
  n.write(n.service());
  n.write(ReferenceFixture::removal(Kind::kSecret, "key"));
  n.web.spec.replicas = 3;
  CHECK(references_of(n.store, n.service()).empty());
  CHECK(n.is_admitted(n.service()));
}

TEST_CASE("a user may remove an object that only a rollback needs, but the cleanup may not") {
  ReferenceFixture n;
  n.web.previous = std::exchange(n.web.spec, {});
  n.write(n.service());
  Command command = ReferenceFixture::removal(Kind::kSecret, "key");
  CHECK(n.is_admitted(command));
  SecretObject next;
  next.meta.id = "key2";
  command.put(Kind::kSecret, next);
  CHECK(!n.is_admitted(command));
}

}  // namespace panal
