#include "sim/git/node.h"

namespace panal::git_sim {

SimNode::SimNode(World& world, int id) : world_(world), id_(id), poller_(world.loop, *this) {
  world.observers.emplace_back(
      [this](bool has_object_changes) { poller_.on_store_changed(has_object_changes); });
  scope_.spawn(poller_.run(stop_));
}

Task<bool> SimNode::work(Duration longest, CancelToken& cancel) {
  co_return co_await sleep_unless_cancelled(world_.loop, world_.random.between(1ms, longest), cancel) &&
      !stop_.is_cancelled();
}

Task<Result<>> SimNode::catch_up() {
  co_await world_.loop.sleep(1ms);
  co_return Result<>{};
}

// A manager that loses the lead does not learn whether its last write has been committed.
Task<Result<>> SimNode::edit(Edit change) {
  ObjectEdit trial(world_.objects);
  CO_TRYV(change(trial));
  if (trial.changes().empty()) co_return Result<>{};
  co_await world_.loop.sleep(world_.random.between(1ms, 300ms));
  ObjectEdit objects(world_.objects);
  CO_TRYV(change(objects));
  apply_object_changes(objects.changes(), world_.objects);
  ++world_.write_count;
  world_.notify(/*has_object_changes=*/true);
  co_await world_.loop.sleep(world_.random.between(1ms, 300ms));
  co_return is_leader() ? Result<>{} : fail(Code::kUnavailable, "no leader");
}

Task<GitFetchResponse> SimNode::look_up(GitFetchRequest, CancelToken& cancel) {
  if (world_.is_server_hanging) {
    (void)co_await sleep_unless_cancelled(world_.loop, 30s, cancel);  // It fails either way.
    co_return GitFetchResponse{"no response from port " + std::to_string(world_.random.below(60000))};
  }
  const std::string commit = world_.head().commit;
  co_return co_await work(2s, cancel) ? GitFetchResponse{.commit = commit} : GitFetchResponse{"killed"};
}

Task<Result<git::CheckoutPtr>> SimNode::fetch(GitFetchRequest request, CancelToken& cancel) {
  const GitFetchResponse head = co_await look_up(std::move(request), cancel);
  const auto checkout = std::make_shared<git::Checkout>(world_.head());
  if (!head.error.empty() || !co_await work(8s, cancel))
    co_return fail(Code::kInvalid, "the fetch has failed");
  co_return checkout;
}

Task<GitOutcome> SimNode::send(std::string project, git::Checkout checkout, Announce announce,
                               CancelToken& cancel) {
  if (!co_await work(1s, cancel) || !co_await announce({project, "", inputs_of(project)}) ||
      !co_await work(10s, cancel))
    co_return GitOutcome::kWaiting;
  const std::string content = content_of(checkout.tree, project);
  const auto kind = static_cast<FileKind>(content.at(0));
  if (kind == FileKind::kBroken) co_return GitOutcome::kRefused;
  if (kind == FileKind::kNeedsImage && !world_.images.contains(checkout.tree.at(inputs_of(project)[0])))
    co_return GitOutcome::kWaiting;
  const StackHistory& history = world_.stacks[project];
  if (content == world_.facts[project].running && !world_.facts[project].is_changed_by_hand &&
      history.deployments.back().result == DeploymentResult::kSucceeded)
    co_return GitOutcome::kSucceeded;

  const std::string ticket = world_.join_queue(project);
  if (!co_await announce({project, ticket, inputs_of(project)})) {
    if (is_leader()) world_.leave_queue(project, ticket);
    co_return GitOutcome::kWaiting;
  }
  if (!co_await work(2s, cancel) || !world_.begin_deployment(project, ticket) || !co_await work(2s, cancel))
    co_return GitOutcome::kWaiting;
  world_.hand_over(project, checkout);
  co_return co_await work(1s, cancel) ? GitOutcome::kOpen : GitOutcome::kRefused;
}

Task<GitDeployResponse> SimNode::deploy(GitDeployRequest request, Announce announce, CancelToken& cancel) {
  const std::string project = request.directory.substr(request.directory.find('/') + 1);
  ++world_.facts[project].run_count;
  const GitOutcome outcome =
      co_await send(project, world_.pushes.at(request.time), std::move(announce), cancel);
  world_.trace("the client for " + project + " has ended: " + std::string(name_of(outcome)));
  // A registry's errors differ from try to try.
  const std::string detail =
      outcome == GitOutcome::kWaiting ? std::to_string(world_.random.next()) : request.commit;
  co_return GitDeployResponse{outcome, outcome >= GitOutcome::kRefused ? detail : "", {}, inputs_of(project)};
}

}  // namespace panal::git_sim
