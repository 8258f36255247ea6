#include "swarm/stacks/home_progress.h"

#include "swarm/stacks/first_start.h"
#include "swarm/stacks/stack_cluster_test.h"
#include "swarm/stacks/undo.h"

namespace panal::test {

namespace {

// A deployment whose only step has converged the service "web".
struct JudgedHome {
  JudgedHome() {
    history.home = ProjectHome{"node", "machine", "server"};
    history.home_releases.push_back({.release = {.services = {{.name = "web"}}}});
    deployment.started = now - 10s;
    deployment.plan.home.emplace();
    deployment.home.prior.emplace();
    deployment.home.runs.push_back({.services = {"web"}, .ended = now - 5s});
    container.facts.id = "1";
    container.facts.service = "web";
  }

  HomeService& service() { return history.home_releases.back().release.services.front(); }
  HomeRun& run() { return deployment.home.runs.back(); }
  void set(ContainerStatus status, std::optional<Duration> uptime = {}) {
    container.facts.status = status;
    container.is_up = uptime.has_value();
    container.uptime = uptime.value_or(0s).count();
  }
  HomeProgress observe() const {
    stacks::HomeResponse response{.containers = others};
    response.containers.push_back(container);
    return stacks::observe_home(history, deployment, response, now).progress;
  }
  HomeState state() const { return observe().verdicts.at("web").state; }

  WallTime now{1000h};
  StackHistory history;
  StackDeployment deployment;
  stacks::HomeContainer container;
  std::vector<stacks::HomeContainer> others;
};

// The deployment has given "web", which uses "db", another image.
struct UpgradedHome : JudgedHome {
  UpgradedHome() {
    history.home_releases = {
        {.release = {.services = {{.name = "web", .image_id = "old"}}},
         .first_revision = 1,
         .last_revision = 1},
        {.release = {.services = {{.name = "web", .image_id = "new", .uses = {"db"}}}}, .first_revision = 2}};
    deployment.base_revision = 1;
    deployment.started = now - 2h;
    (*deployment.home.prior)["web"] = {PriorService::Condition::kRunning, {80}};
    others.push_back({.is_up = true, .uptime = Duration(24h).count(), .idle_time = Duration(1h).count()});
    others.back().facts.service = "db";
  }

  void close_port() {
    set(ContainerStatus::kRunning, 10min);
    container.facts.published_ports = {80};
    container.facts.listeners.emplace();
  }
  void set_idle(Duration time) { container.idle_time = time.count(); }
  // Stores the progress, as the leader does.
  HomeVerdict step() { return (deployment.home = observe()).verdicts.at("web"); }
};

}  // namespace

TEST_CASE("home progress: the status of a container decides its verdict") {
  using enum ContainerStatus;
  struct Row {
    ContainerStatus status;
    std::optional<Duration> uptime;
    HomeState state;
  };
  const Row rows[] = {{kNotStarted, {}, HomeState::kFailed},  {kExited, {}, HomeState::kFinished},
                      {kStopped, {}, HomeState::kFailed},     {kStopped, 9s, HomeState::kStarting},
                      {kPaused, 9s, HomeState::kFailed},      {kUnhealthy, 9s, HomeState::kFailed},
                      {kRestarting, {}, HomeState::kWaiting}, {kRestarting, 9s, HomeState::kWaiting},
                      {kStarting, 9s, HomeState::kStarting},  {kRunning, 4s, HomeState::kMonitor},
                      {kRunning, 5s, HomeState::kServing}};
  for (const Row& row : rows) {
    JudgedHome home;
    home.set(row.status, row.uptime);
    CAPTURE(static_cast<int>(row.status));
    CHECK(home.state() == row.state);
  }
}

TEST_CASE("home progress: an exit is a failure unless a one-time command has succeeded") {
  JudgedHome home;
  home.set(ContainerStatus::kExited);
  (*home.deployment.home.prior)["web"].condition = PriorService::Condition::kRunning;
  CHECK(home.state() == HomeState::kFailed);
  home.history.home_releases.back().one_time = {"web"};
  CHECK(home.state() == HomeState::kFinished);
  home.container.facts.exit_code = 137;
  home.container.facts.is_out_of_memory = true;
  CHECK(home.observe().verdicts.at("web").status == "its container has exited with code 137 (out of memory)");

  home.run().action = HomeAction::kRestore;
  CHECK(home.observe().verdicts.at("web").status == "not run again");
}

TEST_CASE("home progress: a service that another one waits for is a job while it runs") {
  JudgedHome home;
  home.service().must_complete = true;
  home.set(ContainerStatus::kRunning, 1h);
  CHECK(home.state() == HomeState::kJob);
  home.run().ended = {};
  CHECK(home.state() == HomeState::kJob);
}

TEST_CASE("home progress: a container may restart while another one is starting") {
  JudgedHome home;
  home.container.restarts = 2;
  home.set(ContainerStatus::kRunning, 1s);
  CHECK(home.state() == HomeState::kWaiting);
  home.set(ContainerStatus::kRestarting);
  CHECK(home.state() == HomeState::kWaiting);
  home.container.restarts = 3;
  CHECK(home.state() == HomeState::kFailed);

  stacks::HomeContainer& database = home.others.emplace_back();
  database.facts.service = "db";
  database.facts.status = ContainerStatus::kStarting;
  database.is_up = database.has_health_check = true;
  CHECK(home.state() == HomeState::kWaiting);
  SUBCASE("that one becomes healthy") { database.facts.status = ContainerStatus::kRunning; }
  SUBCASE("the grace period ends") { home.now += stacks::kHomeRestartGrace; }
  CHECK(home.state() == HomeState::kFailed);
}

TEST_CASE("home progress: a running container needs its network and the ports that were served") {
  JudgedHome home;
  home.set(ContainerStatus::kRunning, 9s);
  home.container.facts.published_ports = {80};
  home.container.facts.listeners.emplace();
  CHECK(home.state() == HomeState::kServing);
  (*home.deployment.home.prior)["web"].ports = {80};
  CHECK(home.state() == HomeState::kWaiting);
  home.container.facts.listeners->uptime = Uptime::kLong;
  CHECK(home.state() == HomeState::kFailed);
  home.container.facts.listeners->reachable = {80};
  CHECK(home.state() == HomeState::kServing);
  home.container.facts.network_loss = NetworkLoss::kRestarted;
  CHECK(home.state() == HomeState::kFailed);
}

TEST_CASE("home progress: the worst container decides, and only after the run") {
  JudgedHome home;
  home.set(ContainerStatus::kRunning, 9s);
  home.service().replicas = 2;
  CHECK(home.observe().verdicts.at("web").status == "its container is missing");
  home.others = {home.container};
  CHECK(home.state() == HomeState::kServing);
  home.set(ContainerStatus::kUnhealthy, 9s);
  CHECK(home.state() == HomeState::kFailed);

  SUBCASE("the containers may be those of the previous release") {
    home.run().ended = {};
    CHECK(home.state() == HomeState::kWaiting);
  }
  SUBCASE("the service was stopped on purpose") {
    home.service().replicas = 0;
    CHECK(home.state() == HomeState::kServing);
  }
}

TEST_CASE("home progress: an undo may leave down what did not run before") {
  JudgedHome home;
  home.run().action = HomeAction::kRestore;
  home.set(ContainerStatus::kStopped);
  CHECK(home.state() == HomeState::kFailed);  // A rollback starts everything.
  home.deployment.undo.emplace();
  CHECK(home.state() == HomeState::kServing);

  SUBCASE("it has no container") {
    home.container.facts.service = "other";
    CHECK(home.state() == HomeState::kServing);
  }
  SUBCASE("it ran, or had crashed") {
    for (const auto condition : {PriorService::Condition::kRunning, PriorService::Condition::kDown}) {
      (*home.deployment.home.prior)["web"].condition = condition;
      CHECK(home.state() == HomeState::kFailed);
    }
  }
  SUBCASE("the failed deployment has started its container, which has exited") {
    home.set(ContainerStatus::kExited);
    home.container.facts.exit_code = 1;
    CHECK(home.state() == HomeState::kServing);
  }
  SUBCASE("an earlier release starts the restored container") {
    home.history.revisions = {{.number = 1}, {.number = 2, .cause = RevisionCause::kRollback}};
    home.history.home_releases = {{.release = {.services = {{.name = "web", .fingerprint = "new"}}},
                                   .first_revision = 1,
                                   .last_revision = 1},
                                  {.release = {.services = {{.name = "web"}}}, .first_revision = 2}};
    home.set(ContainerStatus::kRunning, 1s);
    CHECK(home.state() == HomeState::kMonitor);
    home.set(ContainerStatus::kRestarting);
    CHECK(home.state() == HomeState::kWaiting);
    home.set(ContainerStatus::kExited);
    home.container.facts.exit_code = 1;
    CHECK(home.state() == HomeState::kFailed);
  }
}

TEST_CASE("home progress: a silent home keeps its failures, and its jobs until the node is down") {
  JudgedHome home;
  home.deployment.home.verdicts = {
      {"db", {HomeState::kFailed}}, {"job", {HomeState::kJob}}, {"web", {HomeState::kServing, "", {"1"}}}};
  auto verdicts =
      stacks::observe_silent_home(home.history, home.deployment, stacks::HomeSilence::kTransient).verdicts;
  CHECK(verdicts.at("db").state == HomeState::kFailed);
  CHECK(verdicts.at("job").state == HomeState::kJob);
  CHECK(verdicts.at("web") == HomeVerdict{HomeState::kWaiting, "the server server does not respond", {"1"}});
  verdicts =
      stacks::observe_silent_home(home.history, home.deployment, stacks::HomeSilence::kLasting).verdicts;
  CHECK(verdicts.at("job").state == HomeState::kWaiting);
}

TEST_CASE("home progress: a new image may be unhealthy or closed while it or its database writes") {
  for (const bool has_health_check : {true, false}) {
    CAPTURE(has_health_check);
    UpgradedHome home;
    home.close_port();
    home.container.facts.listeners->uptime = Uptime::kLong;
    if (has_health_check) home.set(ContainerStatus::kUnhealthy, 10min);
    home.set_idle(29s);
    const HomeVerdict verdict = home.step();
    CHECK(verdict.state == HomeState::kStarting);
    CHECK(verdict.is_first_start);
    CHECK(verdict.status.ends_with("it may be migrating its data"));

    home.set_idle(30s);
    CHECK(home.state() == HomeState::kFailed);
    home.others.back().idle_time = 0;
    CHECK(home.state() == HomeState::kStarting);
    home.container.uptime = Duration(30min).count();
    CHECK(home.state() == HomeState::kFailed);
    home.deployment.plan.timeout_seconds = 3h / 1s;
    CHECK(home.state() == HomeState::kStarting);
    home.service().uses.clear();
    CHECK(home.state() == HomeState::kFailed);
  }
}

TEST_CASE("home progress: only a health check after the silence fails a new image") {
  UpgradedHome home;
  home.set(ContainerStatus::kUnhealthy, 10min);
  home.set_idle(50s);
  home.container.probe_age = Duration(55s).count();
  CHECK(home.state() == HomeState::kStarting);
  home.container.probe_age = Duration(1s).count();
  CHECK(home.state() == HomeState::kFailed);
}

TEST_CASE("home progress: a new image that hangs with its earlier port closed fails after half a minute") {
  UpgradedHome home;
  home.close_port();
  CHECK(home.state() == HomeState::kWaiting);  // Its writes are unknown.
  home.set_idle(30s);
  home.container.is_busy = true;
  CHECK(home.step().state == HomeState::kWaiting);
  home.container.is_busy = false;
  CHECK(home.step().state == HomeState::kFailed);
  CHECK(home.step().status == "nothing listens on port 80, and it has written nothing for 30 seconds");
}

TEST_CASE("home progress: a new image without a published port must listen again") {
  UpgradedHome home;
  home.close_port();
  home.container.facts.published_ports.clear();
  home.set_idle(5s);
  CHECK(home.state() == HomeState::kStarting);
  home.set_idle(1min);
  CHECK(home.state() == HomeState::kFailed);
  SUBCASE("it listens") { home.container.facts.listeners->reachable = {8080}; }
  SUBCASE("its health check decides") { home.container.has_health_check = true; }
  SUBCASE("the previous one did not listen") { (*home.deployment.home.prior)["web"].ports.clear(); }
  CHECK(home.state() == HomeState::kServing);
}

TEST_CASE("home progress: the revision of an undo lacks the containers that stay upgraded") {
  JudgedHome home;
  home.set(ContainerStatus::kRunning, 1min);
  home.run().action = HomeAction::kRestore;
  CHECK(home.observe().verdicts.at("web").containers.size() == 1);
  home.run().data.staying = {"web"};
  CHECK(home.observe().verdicts.at("web").containers.empty());
}

TEST_CASE("home progress: the retry of an upgrade must listen on its published port") {
  UpgradedHome home;
  (*home.deployment.home.prior)["web"] = {PriorService::Condition::kDown};
  home.close_port();
  home.set_idle(5s);
  CHECK(home.state() == HomeState::kStarting);
}

TEST_CASE("home progress: writes excuse only the first start of a new image") {
  UpgradedHome home;
  home.set_idle(0s);
  SUBCASE("it has worked") {
    home.set(ContainerStatus::kRunning, 1min);
    CHECK_FALSE(home.step().is_first_start);
  }
  SUBCASE("its image is the same") { home.service().image_id = "old"; }
  SUBCASE("the container is the earlier one") { home.history.home_releases.front().containers = {"1"}; }
  SUBCASE("it is a rollback") { home.deployment.plan.restored_revision = 1; }
  home.set(ContainerStatus::kUnhealthy, 2min);
  const HomeVerdict verdict = home.step();
  CHECK(verdict.state == HomeState::kFailed);
  CHECK_FALSE(verdict.is_first_start);
}

TEST_CASE("home progress: an open run waits for an unhealthy dependency until its writes end") {
  UpgradedHome home;
  home.run().ended = {};
  const auto is_awaited = [&home] {
    return !stacks::list_first_starts(home.history, home.deployment).empty();
  };
  CHECK(is_awaited());
  home.set(ContainerStatus::kRunning, 24h);
  home.step();
  home.set(ContainerStatus::kStopped);
  home.step();
  home.set(ContainerStatus::kUnhealthy, 10min);
  home.set_idle(1s);
  CHECK(home.step().state == HomeState::kStarting);
  CHECK(is_awaited());
  home.set_idle(30s);
  home.step();
  CHECK_FALSE(is_awaited());
}

TEST_CASE("home progress: an undo waits for the verdict of a first start") {
  UpgradedHome home;
  const auto is_awaited = [&home] { return stacks::awaits_first_start(home.deployment, home.now); };
  home.set(ContainerStatus::kStarting, 1s);
  home.step();
  home.deployment.state = DeploymentState::kFailed;
  home.deployment.state_changed = home.now;
  home.set(ContainerStatus::kRunning, 2s);
  home.step();
  home.deployment.home =
      stacks::observe_silent_home(home.history, home.deployment, stacks::HomeSilence::kTransient);
  CHECK(is_awaited());

  SUBCASE("it works") {
    home.set(ContainerStatus::kRunning, 5s);
    home.step();
  }
  SUBCASE("the limit passes") { home.now += stacks::kFirstStartLimit; }
  SUBCASE("the timeout passes") { home.deployment.plan.timeout_seconds = 60; }
  SUBCASE("the home is down") {
    home.deployment.home =
        stacks::observe_silent_home(home.history, home.deployment, stacks::HomeSilence::kLasting);
  }
  SUBCASE("a user cancels") {
    home.deployment.home.verdicts.at("web").is_first_start = false;
    home.step();
  }
  CHECK_FALSE(is_awaited());
}

TEST_CASE("home progress: only the undo of a swarm service waits for the reading of its output") {
  JudgedHome home;
  home.history.meta.id = "shop";
  CHECK(stacks::time_to_read_failure(home.history, {.service = "shop_web"}) == 0s);
  CHECK(stacks::time_to_read_failure(home.history, {.service = "shop_api"}) == 1s);
  CHECK(stacks::time_to_read_failure(home.history, {.service = "shop_api", .task_id = "1"}) == 5s);
}

TEST_CASE("home progress: the activity of an open run is progress") {
  JudgedHome home;
  home.set(ContainerStatus::kRunning, 1h);
  const stacks::HomeResponse response{.containers = {home.container}, .activity = "copying"};
  const auto verdict = [&] {
    return stacks::observe_home(home.history, home.deployment, response, home.now)
        .progress.verdicts.at("web");
  };
  CHECK(verdict().state == HomeState::kServing);
  home.run().ended = {};
  CHECK(verdict() == HomeVerdict{HomeState::kStarting, "copying"});
}

TEST_CASE("home progress: the first response records how the services were doing") {
  using Condition = PriorService::Condition;
  JudgedHome home;
  home.deployment.home = {};
  const auto condition = [&home] { return home.observe().prior->at("web").condition; };
  home.set(ContainerStatus::kStopped);
  CHECK(condition() == Condition::kStopped);
  home.set(ContainerStatus::kRunning, 9s);
  CHECK(condition() == Condition::kRunning);
  home.set(ContainerStatus::kRestarting);
  CHECK(condition() == Condition::kDown);
  home.set(ContainerStatus::kExited);
  CHECK(condition() == Condition::kFinished);
  home.container.facts.exit_code = 1;
  CHECK(condition() == Condition::kDown);
}

TEST_CASE("home: a machine that has joined again is still the home") {
  Store store;
  const auto add_node = [&store](const std::string& id, const std::string& hostname, int hour) -> Node& {
    Node& node = store.nodes[id];
    node.meta.id = id;
    node.meta.created = WallTime(std::chrono::hours(hour));
    node.description.machine_id = "machine";
    node.description.hostname = hostname;
    node.state = NodeState::kReady;
    return node;
  };
  Node& first = add_node("first", "server", 2);
  ProjectHome home = stacks::make_project_home(first);
  const auto find = [&] {
    const Node* node = stacks::find_home_node(store, home);
    return node ? node->meta.id : std::string();
  };
  Node& second = add_node("second", "renamed", 3);
  CHECK(find() == "first");
  first.state = NodeState::kDown;
  CHECK(find() == "second");

  SUBCASE("the former node was removed") {
    store.nodes.erase("first");
    CHECK(find() == "second");
    second.state = NodeState::kDown;
    CHECK(find().empty());
  }
  SUBCASE("a clone that has joined earlier is no successor") {
    second.meta.created = WallTime(1h);
    CHECK(find() == "first");
  }
  SUBCASE("of several clones, only the one with the host name is") {
    Node& third = add_node("third", "other", 4);
    CHECK(find() == "first");
    third.description.hostname = "server";
    CHECK(find() == "third");
  }
  SUBCASE("a machine without an ID has no successor") {
    home.machine_id.clear();
    second.description.machine_id.clear();
    CHECK(find() == "first");
  }
}

}  // namespace panal::test
