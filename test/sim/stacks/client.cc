#include "sim/stacks/client.h"

#include "sim/control.h"
#include "swarm/control/services.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/queue.h"
#include "swarm/stacks/rollback.h"
#include "swarm/stacks/steps.h"

namespace panal::sim {

using control::Context;

static constexpr Duration kClientPollInterval = 250ms, kResponsePollInterval = 20ms;
static constexpr Duration kClientRequestTimeout = 1min;

// ---- The handlers

static DeploymentStep make_step(const Context& context, const StackFile& file, ShopRole role) {
  DeploymentStep step{{file.spec_of(role)}};
  control::normalize_service_spec(context, step.service.spec);
  for (const ShopRole dependency : file.dependencies_of(role))
    step.dependencies.push_back(
        {.service = file.services.at(dependency).name, .must_complete = dependency == ShopRole::kMigration});
  step.service.dependencies = step.dependencies;
  return step;
}

// Returns the store after the plan's removals and steps.
static Result<Store> try_plan(const Context& context, const DeploymentPlan& plan,
                              const std::vector<std::string>& omitted_ids) {
  Store trial = context.store;
  const Context trial_context{.store = trial, .entropy = context.entropy, .now = context.now};
  for (const std::vector<std::string>* ids : {&omitted_ids, &plan.displaced})
    for (const std::string& id : *ids)
      TRYV(trial.apply(trial.index + 1, control::removal(trial_context, Kind::kService, id)));
  for (const DeploymentStep& step : plan.steps) {
    TRY(const Command command, stacks::apply_deployment_step(trial_context, step));
    TRYV(trial.apply(trial.index + 1, command));
  }
  return trial;
}

// The file always prunes.
static Result<DeploymentPlan> plan_file(const Context& context, const StackFile& file, DeployMode mode) {
  const Store& store = context.store;
  DeploymentPlan plan{.is_awaited = mode == DeployMode::kWait};
  const auto& ids = store.indexes.services_by_stack(kShopStack);
  std::vector<std::string> omitted_ids(ids.begin(), ids.end());
  for (const auto& [role, entry] : file.services) {
    const DeploymentStep& step = plan.steps.emplace_back(make_step(context, file, role));
    const Service* current = stacks::find_stack_service(store, kShopStack, entry.name);
    if (!current) continue;
    std::erase(omitted_ids, current->meta.id);
    if (stacks::becomes_job(current->spec, step.service.spec)) plan.displaced.push_back(current->meta.id);
  }
  if (omitted_ids.empty()) return plan;

  TRY(const Store planned, try_plan(context, plan, omitted_ids));
  for (const std::string& id : omitted_ids) {
    const bool goes_first =
        mode == DeployMode::kDetach || stacks::is_displaced(store, planned, plan, store.service(id)->spec);
    (goes_first ? plan.displaced : plan.pruned).push_back(id);
  }
  return plan;
}

namespace {

struct ClientResponse {
  std::optional<Result<>> result;
  bool is_rejection = false;  // Another attempt would not help.
};

Task<void> handle_client_request(SimNode* node, Operator::Request request, ClientResponse* response) {
  const ManagerPtr manager = node->manager();
  const Result<> caught_up = co_await manager->catch_up();
  if (!caught_up || node->process->dying) {
    response->result = fail(Code::kUnavailable, "the manager has no leader");
  } else if (Result<Command> command = request(control_context(*node))) {
    response->result = co_await manager->propose(std::move(*command));
  } else {
    *response = {fail(command.error()), /*is_rejection=*/true};
  }
}

}  // namespace

// ---- The client

Task<Result<>> send_with_retries(SimWorld& world, Operator::Request request,
                                 std::function<Task<Result<>>()> pause) {
  const MonoTime deadline = world.timeline.now + kClientRequestTimeout;
  for (;;) {
    ClientResponse response;
    if (SimNode* leader = world.leader())
      leader->process->scope.spawn(handle_client_request(leader, request, &response));
    else
      response.result = fail(Code::kUnavailable, "the swarm has no leader");
    while (!response.result) co_await world.loop.sleep(kResponsePollInterval);
    if (*response.result || response.is_rejection || world.timeline.now >= deadline)
      co_return *response.result;
    CO_TRYV(co_await pause());
  }
}

StackClient::StackClient(Operator& user, std::string id, std::optional<StackFile> file, DeployOptions options)
    : user_(user), id_(std::move(id)), file_(std::move(file)), options_(options) {
  scope_.spawn(run());
}

StackClient::~StackClient() {
  is_stopped_ = true;
  Timeline& timeline = user_.world.timeline;
  while (!has_exited()) timeline.step(timeline.now + kClientPollInterval);
}

Task<void> StackClient::run() {
  if (const Result<> done = co_await run_command(); !done)
    user_.world.violate("deployments: a client fails: " + done.error().message);
}

Task<Result<>> StackClient::run_command() {
  CO_TRY(const std::optional<std::string> predecessor, co_await wait_for_turn());
  if (!predecessor) {
    own_outcome_ = DeployOutcome::kAbandoned;
    co_return Result<>{};
  }
  CO_TRYV(co_await (file_ ? deploy(*predecessor) : roll_back(*predecessor)));
  if (options_.mode == DeployMode::kDetach || options_.departure != Departure::kNever) co_return Result<>{};
  co_return co_await follow();
}

Task<Result<std::optional<std::string>>> StackClient::wait_for_turn() {
  CO_TRYV(co_await send([this](const Context& context) -> Result<Command> {
    if (stacks::find_queue_position(context.store, kShopStack, id_)) return Command();
    return stacks::join_queue(context, kShopStack, id_);
  }));
  is_accepted_ = true;
  if (options_.departure == Departure::kInQueue) co_return std::nullopt;
  if (options_.departure == Departure::kWithdraws) {
    co_await user_.world.loop.sleep(2s);
    CO_TRYV(co_await send(
        [this](const Context& context) { return stacks::leave_queue(context, kShopStack, id_); }));
    co_return std::nullopt;
  }
  for (;;) {
    CO_TRY(const stacks::QueuePosition position, stacks::find_queue_position(user_.store, kShopStack, id_));
    if (position.ahead == 0) co_return position.predecessor;
    CO_TRYV(co_await pause());
  }
}

Task<Result<>> StackClient::begin(std::string predecessor, std::optional<uint64_t> restored_revision) {
  stacks::DeploymentStart start{
      id_, options_.mode == DeployMode::kAtomic ? DeploymentMode::kAtomic : DeploymentMode::kPlain,
      std::move(predecessor), restored_revision};
  const auto request = [&](const Context& context) {
    return stacks::begin_deployment(context, kShopStack, start);
  };
  CO_TRYV(co_await send(request));
  if (options_.has_rival) {
    start.id = "rival";
    CO_TRYV(co_await send(request));
    start.predecessor = id_;
    CO_TRYV(co_await send(request));
  }
  co_return stacks::check_is_sending(user_.store, kShopStack, id_);
}

Task<Result<>> StackClient::deploy(std::string predecessor) {
  CO_TRYV(co_await begin(std::move(predecessor), std::nullopt));
  std::set<std::string> names;
  for (const auto& [role, entry] : file_->services) names.insert(entry.name);
  for (const std::string& id : user_.store.indexes.services_by_stack(kShopStack))
    names.insert(user_.store.service(id)->spec.name);
  for (const auto& [name, content] : file_->secrets)
    CO_TRYV(co_await send([&](const Context& context) -> Result<Command> {
      TRY(Command command,
          stacks::deploy_secret(context, kShopStack, Kind::kSecret,
                                {name, base64_encode(content), {{kStackLabel, kShopStack}}}));
      stacks::hold_back_services(command, names);
      command.author.deployment = id_;
      return command;
    }));
  if (options_.departure == Departure::kWhileSending) co_return Result<>{};
  co_return co_await hand_over(
      [this](const Context& context) { return plan_file(context, *file_, options_.mode); });
}

Task<Result<>> StackClient::roll_back(std::string predecessor) {
  CO_TRY(const StackHistory history, stacks::find_stack_history(user_.store, kShopStack));
  CO_TRY(const stacks::Rollback rollback, stacks::choose_rollback(history, std::nullopt));
  CO_TRYV(co_await begin(std::move(predecessor), rollback.revision));
  const auto awaited = options_.mode == DeployMode::kWait ? stacks::Awaited::kYes : stacks::Awaited::kNo;
  co_return co_await hand_over(
      [&](const Context& context) { return stacks::plan_rollback(context, kShopStack, rollback, awaited); });
}

Task<Result<>> StackClient::hand_over(std::function<Result<DeploymentPlan>(const Context&)> make_plan) {
  co_return co_await send([&](const Context& context) -> Result<Command> {
    if (!stacks::check_is_sending(context.store, kShopStack, id_)) return Command();
    TRY(DeploymentPlan plan, make_plan(context));
    plan.timeout_seconds = options_.timeout / 1s;
    return stacks::hand_over_deployment(context, kShopStack, id_, std::move(plan));
  });
}

Task<Result<>> StackClient::follow() {
  while (outcome() == DeployOutcome::kOpen) CO_TRYV(co_await pause());
  has_received_result_ = true;
  if (outcome() == DeployOutcome::kSucceeded) co_return Result<>{};
  co_return co_await send([this](const Context& context) {
    return stacks::acknowledge_deployment(context, kShopStack, id_, Acknowledgment::kReceived);
  });
}

void StackClient::cancel() {
  user_.submit([](const Context& context) -> Result<Command> {
    const StackDeployment* deployment = stacks::find_cancellable_deployment(context.store, kShopStack);
    if (!deployment) return fail(Code::kNotFound, "no deployment can be cancelled");
    return stacks::cancel_deployment(context, kShopStack, *deployment, "a user has cancelled it",
                                     stacks::RunningJobs::kStop);
  });
}

Task<Result<>> StackClient::send(Operator::Request request) {
  return send_with_retries(user_.world, std::move(request), std::bind_front(&StackClient::pause, this));
}

Task<Result<>> StackClient::pause() {
  co_await user_.world.loop.sleep(kClientPollInterval);
  if (is_stopped_) co_return fail(Code::kCancelled, "it has not exited");
  co_return Result<>{};
}

const StackDeployment* StackClient::find_deployment() const {
  const auto history = user_.store.stacks.find(kShopStack);
  return history == user_.store.stacks.end() ? nullptr : history->second.find_deployment(id_);
}

bool StackClient::has_written_a_service() const {
  return has_begun() && find_deployment()->applied_steps > 0;
}

std::string StackClient::describe_failure() const {
  return has_begun() ? find_deployment()->failure.message + "; " + find_deployment()->undo_error : "";
}

DeployOutcome StackClient::outcome() const {
  const StackDeployment* deployment = find_deployment();
  if (!deployment) return own_outcome_;
  if (deployment->is_open()) return DeployOutcome::kOpen;
  switch (deployment->result) {
    case DeploymentResult::kSucceeded:
      return DeployOutcome::kSucceeded;
    case DeploymentResult::kRestored:
      return DeployOutcome::kRestored;
    case DeploymentResult::kSuperseded:
      return DeployOutcome::kSuperseded;
    default:
      return DeployOutcome::kFailed;
  }
}

}  // namespace panal::sim
