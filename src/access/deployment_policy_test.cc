#include "access/deployment_policy.h"

#include <doctest/doctest.h>

#include "access/command_policy.h"

namespace panal::access {
namespace {

// The user "ci" deploys the stacks "shop" and "blog", which have one service each.
struct DeployingSwarm {
  Store store;
  UserDocument users;

  DeployingSwarm() {
    users.users["root"] = {"root", UserRole::kAdmin};
    users.users["ci"] = {"ci", UserRole::kDeploy, {.stacks = {"shop", "blog"}}};
    users.users["teammate"] = {"teammate", UserRole::kDeploy, {.stacks = {"shop"}}};
    users.users["reader"] = {"reader", UserRole::kRead, {.stacks = {"shop"}}};
    for (const char* stack : {"shop", "blog"}) {
      const Service service = make_service(stack, "web");
      store.indexes.add(Kind::kService, service.meta.id, store.services[service.meta.id] = service);
    }
  }

  static Service make_service(const std::string& stack, const std::string& name) {
    Service service;
    service.meta.id = service.spec.name = stack + "_" + name;
    service.spec.labels[kStackLabel] = stack;
    service.spec.task.container.image = "alpine";
    return service;
  }

  StackDeployment& start(const std::string& user, DeploymentMode mode) {
    return store.stacks["shop"].deployments.emplace_back(
        StackDeployment{.id = "active", .mode = mode, .state = DeploymentState::kWatching, .user = user});
  }

  bool permits(const std::string& user, Command command, Timing timing = Timing::kNow) const {
    command.author.user = user;
    const Result<> authorized = authorize_command(store, users, command, {}, timing);
    CHECK((authorized || authorized.error().is(kAccessDenied)));
    return authorized.has_value();
  }

  // Returns an update, a creation and a removal.
  static std::array<Command, 3> service_changes(const std::string& stack) {
    std::array<Command, 3> commands;
    Service scaled = make_service(stack, "web");
    scaled.spec.replicas = 7;
    commands[0].put(Kind::kService, scaled);
    commands[1].put(Kind::kService, make_service(stack, "new"));
    commands[2].remove(Kind::kService, stack + "_web");
    return commands;
  }
};

Command queue_command(QueueChange change) {
  Command command;
  command.queue_change = std::move(change);
  return command;
}

Command transition_command(const std::string& id, DeploymentState state) {
  Command command;
  command.transition = {"shop", id, state};
  return command;
}

TEST_CASE("access: a limited user changes no service during an atomic deployment of an admin") {
  using enum DeploymentMode;
  using enum DeploymentState;
  const struct {
    const char* owner;
    DeploymentMode mode;
    DeploymentState state;
    bool is_permitted;
  } cases[] = {
      {"", kAtomic, kSending, false},         {"", kClientWrites, kWatching, false},
      {"root", kAtomic, kWatching, false},    {"root", kAtomic, kFailed, false},
      {"removed", kAtomic, kWatching, false}, {"root", kAtomic, kRolledBack, true},
      {"root", kPlain, kWatching, true},      {"teammate", kAtomic, kWatching, true},
      {"ci", kAtomic, kWatching, true},
  };
  for (const auto& row : cases) {
    CAPTURE(&row - cases);
    DeployingSwarm swarm;
    swarm.start(row.owner, row.mode).state = row.state;
    for (const Command& command : DeployingSwarm::service_changes("shop")) {
      CHECK(swarm.permits("ci", command) == row.is_permitted);
      CHECK(swarm.permits("ci", command, Timing::kAtItsTurn));
      CHECK(swarm.permits("root", command));
      CHECK(swarm.permits("", command));
    }
    for (const Command& command : DeployingSwarm::service_changes("blog"))
      CHECK(swarm.permits("ci", command));
    CHECK(swarm.permits("ci", transition_command("active", kFailed)) == row.is_permitted);
    CHECK(swarm.permits("ci", queue_command({"shop", "place"})));
  }
}

TEST_CASE("access: a limited user does not replace a deployment that an admin's client writes") {
  DeployingSwarm swarm;
  StackDeployment& active = swarm.start("root", DeploymentMode::kClientWrites);
  const Command next = transition_command("next", DeploymentState::kSending);
  CHECK_FALSE(swarm.permits("ci", next));
  active.mode = DeploymentMode::kAtomic;  // The store ignores the command, and its sender waits.
  CHECK(swarm.permits("ci", next));
}

TEST_CASE("access: a user's rollback keeps the volume of a service that it has removed first") {
  DeployingSwarm swarm;
  Service database = DeployingSwarm::make_service("shop", "db");
  Mount& mount = database.spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "customers";
  mount.target = "/data";
  mount.volume_labels[kStackLabel] = "shop";
  swarm.store.stacks["shop"].specs.push_back(
      {.spec = database.spec, .first_revision = 2, .last_revision = 2});
  Command creation;
  creation.put(Kind::kService, database);

  StackDeployment& active = swarm.start("ci", DeploymentMode::kPlain);
  active.base_revision = 2;
  CHECK_FALSE(swarm.permits("ci", creation));
  active.plan.restored_revision = 1;
  CHECK(swarm.permits("ci", creation));
  CHECK_FALSE(swarm.permits("teammate", creation));
  active.state = DeploymentState::kApplied;
  CHECK_FALSE(swarm.permits("ci", creation));
}

TEST_CASE("access: a user queues only for its stacks, and withdraws only its own place") {
  DeployingSwarm swarm;
  CHECK(swarm.permits("teammate", queue_command({"shop", "place"})));
  CHECK_FALSE(swarm.permits("teammate", queue_command({"blog", "place"})));
  CHECK_FALSE(swarm.permits("reader", queue_command({"shop", "place"})));

  swarm.store.stacks["shop"].queue.push_back({"place", "ci"});
  const Command withdrawal = queue_command({"shop", "place", /*is_removal=*/true});
  CHECK(swarm.permits("ci", withdrawal));
  CHECK(swarm.permits("root", withdrawal));
  CHECK_FALSE(swarm.permits("teammate", withdrawal));
}

TEST_CASE("access: a queue does not make a stack the owner of a name") {
  DeployingSwarm swarm;
  swarm.store.stacks["shop_admin"].queue.push_back({"place", ""});
  const Rights rights(swarm.users.find("ci"), swarm.users, &swarm.store);
  CHECK(rights.stack_of_name("shop_admin_db") == "shop");
  CHECK_FALSE(rights.sees("shop_admin"));
}

}  // namespace
}  // namespace panal::access
