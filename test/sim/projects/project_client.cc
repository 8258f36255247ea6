#include "sim/projects/project_client.h"

#include "manager/home_poller.h"
#include "sim/stacks/client.h"
#include "store/stack_recorder.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/home_removal.h"
#include "swarm/stacks/queue.h"
#include "swarm/stacks/rollback.h"

namespace panal::project_sim {

using control::Context;

static constexpr Duration kProjectPollInterval = 250ms;

ProjectClient::ProjectClient(sim::Operator& user, Home home, std::string id, ProjectCommand command)
    : id(std::move(id)), command(std::move(command)), user_(user), home_(home) {
  scope_.spawn(run());
}

ProjectClient::~ProjectClient() {
  is_stopped_ = true;
  sim::Timeline& timeline = user_.world.timeline;
  while (!has_exited()) timeline.step(timeline.now + kProjectPollInterval);
}

const StackDeployment* ProjectClient::find_deployment() const {
  const auto history = user_.store.stacks.find(kProjectName);
  return history == user_.store.stacks.end() ? nullptr : history->second.find_deployment(id);
}

Task<void> ProjectClient::run() {
  const Result<> done = co_await (command.kind == ProjectCommand::Kind::kRemove ? remove() : deploy());
  if (done) co_return;
  error_ = done.error().message;
  user_.world.note("projects: " + id + " fails: " + error_);
}

Task<Result<>> ProjectClient::send(sim::Operator::Request request) {
  return sim::send_with_retries(user_.world, std::move(request),
                                std::bind_front(&ProjectClient::pause, this));
}

Task<Result<>> ProjectClient::pause() {
  co_await user_.world.loop.sleep(kProjectPollInterval);
  if (is_stopped_) co_return fail(Code::kCancelled, "it has not exited");
  co_return Result<>{};
}

// ---- Deployments and rollbacks

Task<Result<>> ProjectClient::deploy() {
  CO_TRY(std::string predecessor, co_await wait_for_turn());
  if (const Result<> sent = co_await hand_over(std::move(predecessor)); !sent) {
    CO_TRYV(co_await send(
        [this](const Context& context) { return stacks::leave_queue(context, kProjectName, id); }));
    co_return sent;
  }
  if (!command.waits) co_return Result<>{};

  while (find_deployment() && find_deployment()->is_open()) CO_TRYV(co_await pause());
  if (!find_deployment() || find_deployment()->result == DeploymentResult::kSucceeded) co_return Result<>{};
  CO_TRYV(co_await send([this](const Context& context) {
    return stacks::acknowledge_deployment(context, kProjectName, id, Acknowledgment::kReceived);
  }));
  has_received_result_ = true;
  co_return Result<>{};
}

Task<Result<std::string>> ProjectClient::wait_for_turn() {
  CO_TRYV(co_await send([this](const Context& context) -> Result<Command> {
    if (stacks::find_queue_position(context.store, kProjectName, id)) return Command();
    return stacks::join_queue(context, kProjectName, id);
  }));
  is_accepted_ = true;
  for (;;) {
    CO_TRY(const stacks::QueuePosition position, stacks::find_queue_position(user_.store, kProjectName, id));
    if (position.ahead == 0 && !home_.machine.is_client_running()) co_return position.predecessor;
    CO_TRYV(co_await pause());
  }
}

// Returns nullopt if the current release describes the containers.
std::optional<HomeRelease> ProjectClient::capture_present(const StackHistory& history) const {
  const RecordedHome* current = history.has_services() ? history.current_home() : nullptr;
  ProjectFile running;
  // A service that has no container keeps its definition.
  if (current)
    for (const HomeService& service : current->release.services)
      running.services[service.name] = {service.image};
  for (const auto& [service, container] : home_.machine.containers())
    if (command.file.services.contains(service) || (current && current->release.find(service)))
      running.services[service] = {container.image};
  HomeRelease present = make_home_release(running);
  if (current ? present.services == current->release.services : present.services.empty()) return std::nullopt;
  return present;
}

Task<Result<>> ProjectClient::hand_over(std::string predecessor) {
  const Node* node = user_.store.node(home_.node.node_id());
  if (!node || node->state != NodeState::kReady || !home_.node.process)
    co_return fail(Code::kInvalid, "the project's home is down");
  const StackHistory history = stack_history(user_.store, kProjectName);
  stacks::DeploymentStart start{id, DeploymentMode::kAtomic, std::move(predecessor)};
  std::optional<stacks::Rollback> rollback;
  if (command.kind == ProjectCommand::Kind::kRollback) {
    CO_TRY(rollback, stacks::choose_rollback(history, std::nullopt));
    start.mode = DeploymentMode::kPlain;
    start.restored_revision = rollback->revision;
  } else {
    start.project = ProjectStart{stacks::make_project_home(*node), capture_present(history)};
  }

  CO_TRYV(co_await send(
      [&](const Context& context) { return stacks::begin_deployment(context, kProjectName, start); }));
  if (!find_deployment()) co_return fail(Code::kConflict, "it has lost its turn");
  const auto send_plan = [&](const Context& context) -> Result<Command> {
    if (!stacks::check_is_sending(context.store, kProjectName, id)) return Command();
    const auto awaited = command.waits ? stacks::Awaited::kYes : stacks::Awaited::kNo;
    Result<DeploymentPlan> plan = rollback ? stacks::plan_rollback(context, kProjectName, *rollback, awaited)
                                           : plan_project(context, command.file);
    if (!plan) return fail(plan.error());
    plan->timeout_seconds = command.timeout / 1s;
    return stacks::hand_over_deployment(context, kProjectName, id, std::move(*plan));
  };
  // A former leader that has hung does not know the deployment yet, and so has nothing to send.
  for (;;) {
    CO_TRYV(co_await send(send_plan));
    if (!stacks::check_is_sending(user_.store, kProjectName, id)) co_return Result<>{};
    CO_TRYV(co_await pause());
  }
}

// ---- The removal

static Task<void> keep_home_response(Task<Result<stacks::HomeResponse>> call,
                                     std::optional<Result<stacks::HomeResponse>>* response) {
  *response = co_await std::move(call);
}

Task<Result<>> ProjectClient::remove_containers(stacks::HomeRequest request) {
  for (;;) {
    sim::SimNode* manager = user_.world.leader();
    const Node* node = user_.store.node(request.node_id);
    if (!manager || !node || is_stopped_) co_return fail(Code::kUnavailable, "no manager reaches the home");
    std::optional<Result<stacks::HomeResponse>> response;
    const std::string address = stacks::find_home_address(user_.store, *node, manager->node_id());
    manager->process->scope.spawn(
        keep_home_response(call_home(manager->process->transport, address, request), &response));
    while (!response) co_await user_.world.loop.sleep(20ms);
    if (!*response) co_return fail(response->error());
    if (const std::optional<stacks::HomeResult>& result = (*response)->result)
      co_return result->error.empty() ? Result<>{} : fail(Code::kInternal, result->error);
  }
}

Task<Result<>> ProjectClient::remove() {
  const Store& store = user_.store;
  is_accepted_ = true;
  CO_TRYV(
      co_await send([](const Context& context) { return stacks::interrupt_home(context, kProjectName); }));
  removal_index_ = store.index;
  const StackHistory history = stack_history(store, kProjectName);
  if (const Node* node = history.home ? stacks::find_home_node(store, *history.home) : nullptr)
    CO_TRYV(co_await remove_containers(stacks::make_removal_request(store, history, *node, id)));
  CO_TRYV(co_await send([&history](const Context& context) {
    return stacks::forget_home(context, kProjectName, history.last_deployment_id());
  }));
  co_return co_await send([](const Context& context) {
    Command removal;
    removal.time = context.now;
    for (const std::string& service : context.store.indexes.services_by_stack(kProjectName))
      removal.remove(Kind::kService, service);
    return removal;
  });
}

}  // namespace panal::project_sim
