#include "engine/containers/lifecycle_driver.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

LifecycleDriver::LifecycleDriver(const ContainerHost& host, Deps deps)
    : host_(host),
      deps_(deps),
      restarts_(host, {deps.records, deps.disks, std::bind_front(&LifecycleDriver::restart, this),
                       std::bind_front(&LifecycleDriver::set_hold, this)}) {}

void LifecycleDriver::shutdown() {
  exiting_ = true;
  restarts_.shutdown();
}

Task<Result<>> LifecycleDriver::handle(LivePtr live, lifecycle::Input input) {
  auto lock = co_await live->mutex.lock(host_.loop);
  co_return co_await handle_now(live, std::move(input), std::move(lock));
}

Task<Result<>> LifecycleDriver::handle_now(LivePtr live, lifecycle::Input input,
                                           std::optional<AsyncMutex::Guard> lock) {
  Operation operation{std::move(live), std::move(lock), {}};
  CO_TRYV(co_await step(operation, std::move(input)));
  for (const auto sequence : operation.syncs) CO_TRYV(co_await deps_.records.wait_for_sync(sequence));
  co_return Result<>{};
}

Task<Result<>> LifecycleDriver::step(Operation& operation, lifecycle::Input input, Records::Edit also) {
  const LiveContainer& live = *operation.live;
  const lifecycle::Context context{host_.loop.wall_now(), host_.settings.boot_id, stopping_containers_,
                                   exiting_};
  // Nothing suspends between the decision and its commit, so no other input can come in between.
  CO_TRY(const lifecycle::Transition transition, lifecycle::next(live.record, live.memory, input, context));
  CO_TRYV(commit(operation, transition, also));
  for (const auto& action : transition.actions) CO_TRYV(co_await perform(operation, action));
  co_return Result<>{};
}

// Applies a transition to the record and the memory, and begins its sync. It fails, without any effect, only
// if a required write fails.
Result<> LifecycleDriver::commit(Operation& operation, const lifecycle::Transition& transition,
                                 const Records::Edit& also) {
  const LivePtr& live = operation.live;
  const lifecycle::State before = live->state();
  if (transition.record) {
    const auto edit = [&](Container& record) {
      lifecycle::copy_status(record, *transition.record);
      if (also) also(record);
    };
    if (transition.write == lifecycle::Write::kRequired) {
      TRYV(deps_.records.update(live, edit));
    } else {
      deps_.records.update_best_effort(live, edit, transition.write);
    }
  }
  live->memory = transition.memory;
  if (transition.sync) operation.syncs.push_back(deps_.records.begin_sync());
  if (const lifecycle::State after = live->state(); after != before)
    log::debug("container state changed", {{"container", live->record.id},
                                           {"from", lifecycle::state_name(before)},
                                           {"to", lifecycle::state_name(after)}});
  return {};
}

static Result<> send_signal(Runtime& runtime, const Container& c, const lifecycle::SendSignal& action) {
  // The start time detects a PID that another process has reused. The exit is then about to be reported.
  if (c.state.pid <= 0 || runtime.process_start_time(c.state.pid) != c.state.pid_start) return {};
  const auto sent = runtime.signal(c.state.pid, action.signal);
  if (!sent && action.must_succeed) return fail(wrap("cannot kill container: " + c.id, sent.error()));
  return {};
}

Task<Result<>> LifecycleDriver::perform(Operation& operation, const lifecycle::Action& action) {
  using namespace lifecycle;
  static_assert(std::variant_size_v<Action> == 17, "handle the new action here");
  const LivePtr& live = operation.live;

  // These actions report a result or can fail.
  if (std::holds_alternative<SetUp>(action)) co_return co_await set_up(operation);
  if (std::holds_alternative<StartProcess>(action)) co_return co_await start_process(operation);
  if (const auto* signal = std::get_if<SendSignal>(&action))
    co_return send_signal(host_.runtime, live->record, *signal);
  if (std::holds_alternative<Freeze>(action)) co_return co_await freeze(operation);
  if (const auto* options = std::get_if<Unfreeze>(&action)) co_return co_await unfreeze(operation, *options);
  if (const auto* options = std::get_if<AwaitExit>(&action))
    co_return co_await await_exit(operation, *options);
  if (std::holds_alternative<RequestStop>(action)) co_return co_await handle(live, StopRequested{});
  if (const auto* options = std::get_if<TearDown>(&action)) co_return co_await tear_down(operation, *options);
  if (const auto* options = std::get_if<Delete>(&action)) co_return co_await remove(operation, *options);

  if (const auto* event = std::get_if<Emit>(&action))
    deps_.events.emit(live->record, event->action, event->attributes);
  if (std::holds_alternative<NotifyWaiters>(action)) deps_.events.notify_changed(*live);
  if (const auto* schedule = std::get_if<ScheduleRestart>(&action)) restarts_.schedule(live, schedule->delay);
  if (std::holds_alternative<CancelRestart>(action)) restarts_.cancel(live);
  if (std::holds_alternative<AnnounceStart>(action)) announce_start(live);
  if (std::holds_alternative<StartHealthChecks>(action))
    deps_.health_checks.start(live, std::bind_front(&LifecycleDriver::report_health, this));
  if (const auto* sleep = std::get_if<Sleep>(&action)) co_await host_.loop.sleep(sleep->duration);
  if (std::holds_alternative<DeleteAnonymousVolumes>(action))
    co_await deps_.remover.remove_anonymous_volumes(live->record);
  co_return Result<>{};
}

// Sets up a run and reports SetupDone. If either fails, it rolls the setup back and reports StartFailed.
Task<Result<>> LifecycleDriver::set_up(Operation& operation) {
  // The setup fills in a copy of the record. Its networks and ports are stored with the result of the start.
  Container draft = operation.live->record;
  const auto store_network = [&draft](Container& record) { copy_network_state(record, draft); };
  const auto store_run = [&](Container& record) {
    store_network(record);
    record.hostname = draft.hostname;
  };
  auto result = co_await deps_.bundles.set_up(operation.live, draft);
  if (result) result = co_await step(operation, lifecycle::SetupDone{draft.state}, store_run);
  if (result) co_return result;

  const auto leftovers = co_await deps_.bundles.roll_back(operation.live, draft);
  // This fails only if the removal of an --rm container does, and the client needs the start's error.
  (void)co_await step(operation, lifecycle::StartFailed{draft.state, result.error(), leftovers},
                      store_network);
  deps_.events.emitted.emit(operation.live->record, "start_failed");  // Docker has no event for it.
  co_return result;
}

Task<Result<>> LifecycleDriver::start_process(Operation& operation) {
  CO_TRYV(co_await host_.runtime.start(operation.live->record.id));
  co_return co_await step(operation, lifecycle::ProcessStarted{});
}

// Starts the log processing of a new run, and updates the containers that link to this one, wait for it to
// restart, or share its namespaces.
void LifecycleDriver::announce_start(const LivePtr& live) {
  deps_.bundles.after_start(live);
  // Running containers that joined a namespace of the previous run are still in that old namespace. They are
  // stopped, so that their restart policies move them to the new one.
  const auto is_started = [&](const std::string& reference) {
    return deps_.records.find(reference).value_or(nullptr) == live;
  };
  std::vector<LivePtr> sharing;
  for (const auto& [id, other] : deps_.records.all())
    if (is_up(other->record.state.phase) &&
        std::ranges::any_of(namespace_dependencies(other->record), is_started))
      sharing.push_back(other);
  restarts_.on_started(live->record);
  for (const auto& other : sharing) scope_.spawn(report_namespaces_replaced(other));
}

Task<Result<>> LifecycleDriver::freeze(Operation& operation) {
  CO_TRYV(co_await host_.runtime.pause(operation.live->record.id));
  co_return co_await step(operation, lifecycle::Frozen{});
}

Task<Result<>> LifecycleDriver::unfreeze(Operation& operation, lifecycle::Unfreeze action) {
  const auto resumed = co_await host_.runtime.resume(operation.live->record.id);
  // An unfreeze that is not `requested` only lets a signal take effect, so its failure is ignored.
  if (!resumed && action.requested) co_return resumed;
  co_return co_await step(operation, lifecycle::Unfrozen{action.requested});
}

Task<Result<>> LifecycleDriver::await_exit(Operation& operation, lifecycle::AwaitExit action) {
  LiveContainer& live = *operation.live;
  operation.lock.reset();  // handling the exit needs the mutex
  const auto has_exited = [&] { return live.exit_count != action.run || live.removed; };
  if (co_await live.changed.wait_until(host_.loop, has_exited, action.timeout)) co_return Result<>{};
  if (action.timeout_error) co_return fail(*action.timeout_error);
  co_return co_await step(operation, lifecycle::StopTimedOut{});
}

Task<Result<>> LifecycleDriver::tear_down(Operation& operation, lifecycle::TearDown action) {
  const auto leftovers = co_await deps_.bundles.tear_down(operation.live, action.write);
  co_return co_await step(operation, lifecycle::TornDown{leftovers});
}

Task<Result<>> LifecycleDriver::remove(Operation& operation, lifecycle::Delete action) {
  co_await deps_.bundles.prepare_removal(operation.live, action.leftovers);
  const auto removed = co_await deps_.remover.remove(operation.live, action.leftovers);
  if (removed) co_return co_await step(operation, lifecycle::Deleted{});
  CO_TRYV(co_await step(operation, lifecycle::DeletionFailed{}));
  co_return fail(wrap("container " + operation.live->record.id, removed.error()));
}

void LifecycleDriver::set_hold(LiveContainer& live, std::optional<lifecycle::RestartHold> hold) {
  if (hold)
    log::info("delaying the restart of a container",
              {{"container", live.record.id}, {"reason", hold->message}});
  live.memory.hold = std::move(hold);
  deps_.events.notify_changed(live);
}

Task<void> LifecycleDriver::restart(LivePtr live) {
  const auto started =
      co_await handle(live, lifecycle::StartRequested{lifecycle::StartCause::kRestartPolicy});
  if (!started && !live->removed)
    log::warn("failed to restart the container",
              {{"container", live->record.id}, {"error", started.error().message}});
}

// The state machine stops the container, but only if its restart policy will start it again.
Task<void> LifecycleDriver::report_namespaces_replaced(LivePtr live) {
  if (auto stopped = co_await handle(live, lifecycle::NamespacesReplaced{live->exit_count}); !stopped)
    log::warn("failed to stop a container that shares a namespace with a restarted container",
              {{"container", live->record.id}, {"error", stopped.error().message}});
}

Task<void> LifecycleDriver::report_health(LivePtr live, HealthResult result) {
  // None of its actions can fail.
  (void)co_await handle_now(live, lifecycle::HealthProbed{std::move(result)});
}

}  // namespace panal
