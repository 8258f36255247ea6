#include "recovery/project/step_run.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/node/project_steps.h"
#include "recovery/project/release.h"
#include "recovery/project/survey.h"
#include "recovery/restore/node_calls.h"
#include "recovery/restore/succession.h"
#include "store/stack_recorder.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/rollback.h"
#include "swarm/volumes/mounts.h"

namespace panal::project_restore {
namespace {

constexpr Duration kPollInterval = 100ms, kTaskStopTimeout = 10min, kPlacementTimeout = 1min;
constexpr Duration kNodeReturnTimeout = 1min, kDeploymentTimeout = 10min;
constexpr size_t kMaxNotes = 100;
constexpr int kMaxConflicts = 500;

class StepRun {
 public:
  StepRun(const BackupContext& context, State& state, const BackupSettings& settings, Cancel cancel)
      : context_(context),
        state_(state),
        project_(state.project),
        is_undo_(state.position.is_undo),
        archive_(context.open(settings, cancel)),
        cancel_(std::move(cancel)),
        manager_(context.swarm.manager()) {}

  Task<Result<>> prepare() {
    for (const auto& [node_id, records] : state_.goal().containers)
      CO_TRYV(co_await ask_for_containers(kObtainImages, node_id));
    CO_TRYV(co_await (is_undo_ ? check_previous_places() : obtain_service_images()));
    CO_TRYV(co_await ask_for_items(is_undo_ ? kCheckPreviousData : kStageData));
    // The download may have taken hours.
    CO_TRY(const PresentNodes nodes, co_await survey_nodes(context_, project_, cancel_));
    CO_TRY(ProjectRelease present, read_present_release(context_.objects.store(), nodes, project_));
    if (manager_)
      CO_TRYV(check_release(make_control_context(context_, manager_->store()), project_, state_.goal()));
    (is_undo_ ? state_.restored : state_.previous) = std::move(present);
    co_return Result<>{};
  }

  Task<Result<>> stop() {
    if (manager_) {
      CO_TRYV(co_await set_holds(hold_all_tasks(manager_->store(), state_)));
      CO_TRYV(co_await stop_all_tasks());
    }
    for (const std::string& node_id : container_nodes())
      CO_TRYV(co_await ask_for_containers(kStopContainers, node_id));
    if (is_undo_) co_return Result<>{};
    co_return co_await ask_for_items(kStageRemainingData);
  }

  // The other release's containers go first, so that not even a restart of the daemon starts them.
  Task<Result<>> replace() {
    for (const std::string& node_id : container_nodes())
      CO_TRYV(co_await ask_for_containers(kRemoveOtherContainers, node_id));
    CO_TRYV(co_await ask_for_items(is_undo_ ? kRevertData : kExchangeData));
    for (bool is_written = !manager_; !is_written;)
      CO_TRYV(co_await propose([&](const control::Context& control) {
        auto command = next_release_command(control, project_, state_.goal());
        is_written = command && command->author.restored_revision;
        return command;
      }));
    co_return Result<>{};
  }

  // It starts as much as it can.
  Task<Result<>> start() {
    std::vector<std::string> errors;
    for (const std::string& node_id : container_nodes())
      if (const auto started = co_await ask_for_containers(kStartContainers, node_id); !started)
        errors.push_back(started.error().message);
    if (manager_)
      if (const auto released = co_await release_tasks(); !released)
        errors.push_back(released.error().message);
    if (manager_ && state_.goal().at_home.home) {
      // The deployment judges the containers, and creates those again that lack their inline configs.
      const auto deployed = co_await deploy_at_home();
      if (deployed) errors.clear();
      if (!deployed) errors.push_back(deployed.error().message);
    }
    if (errors.empty()) co_return Result<>{};
    co_return fail(Code::kInternal, join(errors, "; "));
  }

  // A failure only leaves files.
  Task<Result<>> clean_up() {
    for (PlacedItem& placed : state_.items) (void)co_await ask_for_item(kRemoveStagedData, placed);
    co_return Result<>{};
  }

 private:
  void note(const std::string& text) {
    const std::string limited = limit_node_text(text);
    if (state_.notes.size() < kMaxNotes && std::ranges::count(state_.notes, limited) == 0)
      state_.notes.push_back(limited);
  }

  Task<bool> wait_until(std::function<bool()> condition, Duration timeout) {
    return poll_until(context_.loop, kPollInterval, std::move(condition), timeout, cancel_.get());
  }

  // ---- Nodes

  std::set<std::string> container_nodes() const {
    std::set<std::string> ids;
    for (const ProjectRelease* release : {&state_.restored, &state_.previous})
      for (const auto& [id, records] : release->containers) ids.insert(id);
    for (const PlacedItem& files : state_.files) ids.insert(files.node_id);
    return ids;
  }

  // A node whose daemon restarts gets the request again.
  Task<Result<NodeReply>> ask(std::string node_id, NodeRequest request) {
    request.project = project_;
    request.stamp = state_.stamp;
    request.target = archive_.target();
    request.writer = archive_.writer();
    if (!manager_) node_id = context_.swarm.node_id();
    for (std::optional<MonoTime> deadline;;) {
      if (cancel_->is_cancelled()) co_return fail(Code::kCancelled, "the step was interrupted");
      auto reply = co_await context_.nodes.ask(node_id, request, cancel_);
      if (reply || node_id == context_.swarm.node_id()) co_return reply;
      if (!deadline) deadline = context_.loop.now() + kNodeReturnTimeout;
      const Code code = reply.error().code;
      if ((code != Code::kUnavailable && code != Code::kCancelled) || context_.loop.now() >= *deadline)
        co_return reply;
      (void)co_await sleep_unless_cancelled(context_.loop, 1s, *cancel_);  // The loop checks the token.
    }
  }

  void add_source(const std::string& node_id, NodeRequest& request) const {
    if (const ProjectStart& at_home = state_.restored.at_home;
        at_home.home && at_home.home->node_id == node_id)
      request.releases[project_] = *at_home.present;
    for (const PlacedItem& files : state_.files)
      if (files.node_id == node_id)
        request.transfers.push_back({files.item, archive_.access(files.item.repository).password});
  }

  Task<Result<>> ask_for_containers(std::string step, std::string node_id) {
    NodeRequest request{.operation = step};
    const auto& containers = state_.goal().containers;
    if (containers.contains(node_id)) request.containers = containers.at(node_id);
    for (const PlacedItem& placed : state_.items)
      if (placed.node_id == node_id) request.restored.push_back(placed.item.name);
    // A node gets only the passwords of what its own containers name.
    for (const BackupItem& image : state_.images)
      if (request.operation == kObtainImages && !is_undo_ && image.is_node_image &&
          (image.node_id == node_id || containers.size() == 1))
        request.transfers.push_back({image, archive_.access(image.repository).password});
    if (step == kStartContainers && !is_undo_) add_source(node_id, request);
    auto reply = co_await ask(node_id, std::move(request));
    if (reply)
      for (const std::string& text : reply->notes) note(text);
    if (reply && !reply->error.empty()) reply = fail(Code::kInternal, reply->error);
    if (!reply)
      co_return fail(manager_ ? wrap("node " + node_name(manager_->store(), node_id), reply.error())
                              : reply.error());
    co_return Result<>{};
  }

  Task<Result<NodeReply>> ask_for_item(std::string step, PlacedItem& placed) {
    const BackupItem& item = placed.item;
    const ClusterVolume* volume = manager_ && item.kind == BackupKind::kClusterVolume
                                      ? manager_->store().volume_by_name(item.name)
                                      : nullptr;
    if (volume && !volume->primary.empty()) placed.node_id = volume->primary;
    NodeRequest request{.operation = step,
                        .transfers = {{item, archive_.access(item.repository).password}},
                        .nested_paths = placed.kept_paths,
                        .is_manual = true,
                        .replaces_data = !is_undo_ || placed.is_replaced,
                        .saved_as = placed.saved_as};
    co_return co_await ask(placed.node_id, std::move(request));
  }

  Task<Result<>> ask_for_items(std::string step) {
    for (PlacedItem& placed : state_.items) {
      const auto reply = co_await ask_for_item(step, placed);
      if (!reply)
        co_return fail(wrap(fmt::format("{} on {}", placed.item.description(), placed.node), reply.error()));
      if (!reply->warning.empty()) note(placed.item.name + ": " + reply->warning);
      if (step == kStageData || step == kStageRemainingData) placed.kept_paths = reply->kept_paths;
      if (step == kRevertData && !reply->saved_as.empty())
        placed.reverted_as = limit_node_text(reply->saved_as);
      if (step != kExchangeData) continue;
      placed.is_replaced = true;
      placed.was_empty = reply->was_empty;
      placed.saved_as = limit_node_text(reply->saved_as);
      placed.origin = reply->origin;
      placed.saved_origin = reply->saved_origin;
      CO_TRYV(co_await propose([&](const control::Context& control) -> Result<Command> {
        return record_restored_volume(control.store, placed.item, placed.node_id, control.now);
      }));
    }
    co_return Result<>{};
  }

  Task<Result<>> check_previous_places() {
    for (const auto& [node_id, records] : state_.previous.containers)
      CO_TRYV(co_await ask_for_containers(kCheckVolumes, node_id));
    for (const auto& [key, node_ids] : state_.previous.slot_nodes)
      if (const Node* node = manager_ ? manager_->store().node(node_ids.front()) : nullptr;
          node && !is_schedulable(*node))
        co_return fail(Code::kConflict, "node " + display_name(*node) +
                                            " has data of the project, but takes no tasks: make it active");
    co_return Result<>{};
  }

  // The other nodes fetch them from this one.
  Task<Result<>> obtain_service_images() {
    for (BackupItem image : state_.images) {
      if (image.is_node_image) continue;
      if (image.name.contains('@'))
        image.image_tag.clear();  // The tag may name the image of the present release.
      const auto obtained = co_await restore_items_on(context_, archive_, context_.swarm.node_id(), {image},
                                                      {.keeps_original = true});
      if (!obtained) co_return fail(wrap(image.description(), obtained.error()));
    }
    co_return Result<>{};
  }

  // ---- The swarm

  // Any other write makes a command with a base index fail.
  Task<Result<>> propose(std::function<Result<Command>(const control::Context&)> build) {
    bool has_base_index = false;
    const auto build_now = [&](const Store& store) -> Result<Command> {
      has_base_index = false;
      if (cancel_->is_cancelled()) return fail(Code::kCancelled, "the step was interrupted");
      TRY(Command command, build(make_control_context(context_, store)));
      has_base_index = command.base_index.has_value();
      return command;
    };
    for (int conflicts = 0;; ++conflicts) {
      const auto proposed = co_await propose_until_current(context_, build_now);
      if (proposed || !has_base_index || proposed.error().code != Code::kConflict ||
          conflicts == kMaxConflicts)
        co_return proposed;
    }
  }

  Task<Result<>> set_holds(RestoreHolds holds) {
    co_return co_await context_.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
      if (cancel_->is_cancelled()) return fail(Code::kCancelled, "the step was interrupted");
      edit.restore_holds = holds;
      return context_.objects.check_is_leader();
    });
  }

  // A task that was assigned before the holds may be on its way to the node.
  Task<Result<>> stop_all_tasks() {
    const MonoTime deadline = context_.loop.now() + kTaskStopTimeout;
    for (TaskState first = TaskState::kAssigned; context_.loop.now() < deadline;
         first = TaskState::kAccepted) {
      CO_TRYV(co_await propose([&](const control::Context& control) -> Result<Command> {
        return stop_tasks(control.store, project_, first, control.now);
      }));
      if (co_await wait_until([this] { return !has_stopping_task(manager_->store(), project_); }, 1s))
        co_return Result<>{};
    }
    co_return fail(Code::kTimeout, "the project's tasks have not stopped within ten minutes");
  }

  // A single replica waits for the node that has last had its volume, which the restore may have changed.
  Task<Result<>> record_previous_volumes() {
    for (const PlacedItem& placed : state_.items)
      for (const BackupOwner& owner : placed.item.owners) {
        const auto slot = state_.previous.slot_nodes.find(task_hold_key(owner.service, /*slot=*/1));
        if (slot == state_.previous.slot_nodes.end()) continue;
        BackupItem item = placed.item;
        item.owners = {owner};
        CO_TRYV(co_await propose([&](const control::Context& control) -> Result<Command> {
          return record_restored_volume(control.store, item, slot->second.front(), control.now);
        }));
      }
    co_return Result<>{};
  }

  Task<Result<>> release_tasks() {
    if (is_undo_) CO_TRYV(co_await record_previous_volumes());
    CO_TRYV(co_await propose([this](const control::Context& control) -> Result<Command> {
      return remove_outdated_tasks(control.store, project_, control.now);
    }));
    const RestoreHolds steering = is_undo_ ? state_.previous.slot_nodes : steer_tasks(state_);
    CO_TRYV(co_await set_holds(steering));
    const bool are_placed = co_await wait_until(
        [this] { return !has_unplaced_task(manager_->store(), project_); }, kPlacementTimeout);
    CO_TRYV(co_await set_holds({}));
    if (are_placed) co_return Result<>{};
    co_return fail(Code::kTimeout,
                   "a task has found no node within a minute, and may start on one that lacks its data");
  }

  // It first records the release as a revision, and then returns to that. A rollback that went further back
  // would start the newer version again if the earlier one failed.
  Task<Result<>> deploy_at_home() {
    const auto is_idle = [this] {
      return stacks::check_stack_is_idle(manager_->store(), project_).has_value();
    };
    (void)co_await wait_until(is_idle, kDeploymentTimeout);  // The hand-over fails otherwise.
    const std::string id = context_.entropy.swarm_id();
    CO_TRYV(co_await propose([&](const control::Context& control) -> Result<Command> {
      const StackHistory history = stack_history(control.store, project_);
      ProjectStart start = state_.goal().at_home;
      TRYV(keep_services_stopped(state_.goal(), *start.present));
      if (const RecordedHome* current = history.current_home();
          current && current->release.content == start.present->content &&
          current->release.services == start.present->services)
        start.present.reset();
      return stacks::begin_deployment(control, project_,
                                      {.id = id,
                                       .predecessor = history.last_deployment_id(),
                                       .restored_revision = history.latest() + (start.present ? 1 : 0),
                                       .project = start});
    }));
    CO_TRYV(co_await propose([&](const control::Context& control) -> Result<Command> {
      const uint64_t revision = stack_history(control.store, project_).latest();
      TRY(DeploymentPlan plan, stacks::plan_rollback(control, project_, {revision}, stacks::Awaited::kYes));
      return stacks::hand_over_deployment(control, project_, id, std::move(plan));
    }));

    const auto find = [&]() -> const StackDeployment* {
      const auto history = manager_->store().stacks.find(project_);
      return history == manager_->store().stacks.end() ? nullptr : history->second.find_deployment(id);
    };
    if (!co_await wait_until([&] { return !find() || !find()->is_open(); }, kDeploymentTimeout) || !find())
      co_return fail(Code::kTimeout,
                     "its containers were not verified: see \"panal stack history " + project_ + "\"");
    if (find()->result == DeploymentResult::kSucceeded) co_return Result<>{};
    co_return fail(Code::kInternal, find()->failure.message);
  }

  const BackupContext& context_;
  State& state_;
  const std::string project_;
  const bool is_undo_;
  const BackupArchive archive_;
  const Cancel cancel_;
  const ManagerPtr manager_;  // null outside a swarm
};

}  // namespace

Task<Result<>> take_step(const BackupContext& context, State& state, Cancel cancel) {
  CO_TRY(const auto settings, context.objects.get<BackupSettings>());
  StepRun run(context, state, settings, std::move(cancel));
  switch (state.position.step) {
    case Step::kPrepare:
      co_return co_await run.prepare();
    case Step::kStop:
      co_return co_await run.stop();
    case Step::kReplace:
      co_return co_await run.replace();
    case Step::kStart:
      co_return co_await run.start();
    default:
      co_return co_await run.clean_up();
  }
}

}  // namespace panal::project_restore
