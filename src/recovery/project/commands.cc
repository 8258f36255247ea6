#include "recovery/project/commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/volumes/retention.h"
#include "base/path.h"
#include "base/shell_words.h"
#include "recovery/backups/setup.h"
#include "recovery/node/set_aside.h"
#include "recovery/project/release.h"
#include "recovery/project/steps.h"
#include "recovery/project/survey.h"
#include "recovery/state/swarm_backup.h"
#include "recovery/storage/history.h"
#include "swarm/spec/held_tasks.h"

namespace panal::project_restore {

Result<Status> describe(const State& state) {
  Status status{.stamp = state.stamp,
                .backup_id = state.backup_id,
                .backup_time = state.backup_time,
                .position = state.position,
                .notes = state.notes,
                .failure = state.failure,
                .blocker = state.blocker,
                .can_undo = !state.stamp.empty() && (!state.is_undone() || !state.earlier.empty())};
  for (const PlacedItem& placed : state.items) {
    status.items.push_back({placed.item.name, placed.node, placed.item.copy.time,
                            state.position.is_undo ? placed.reverted_as
                            : placed.was_empty     ? ""
                                                   : placed.saved_as});
    // A cluster volume keeps its previous data among its own snapshots.
    if (!status.items.back().saved_as.empty() && placed.item.kind != BackupKind::kClusterVolume)
      status.data_id = make_data_id(state.position.is_undo ? kRevertedSuffix : kReplacedSuffix, state.stamp);
  }
  TRY(const auto containers, decode_containers(state.goal()));
  for (const auto& [node_id, records] : containers)
    for (const StandaloneContainer& saved : records.containers)
      status.release.push_back(
          fmt::format("container {} ({}, {})", clean_path(saved.record.name), saved.record.image_ref,
                      saved.record.image_id.substr(0, std::string_view("sha256:").size() + 12)));
  for (const RecordedSpec& recorded : state.goal().services)
    status.release.push_back(
        fmt::format("service {} ({})", recorded.spec.name, recorded.spec.task.container.image));
  return status;
}

// Both kinds of restore use the swarm's holds.
static Result<> check_may_begin(const ObjectEdit& objects, const std::string& undone_project = "") {
  if (objects.find(RestoreState::kObjectId))
    return fail(Code::kConflict,
                "the restore of a whole backup has not ended: run \"panal backup resume\" first");
  if (const auto active = find_active(objects); active && active->project != undone_project)
    return fail(
        Code::kConflict,
        fmt::format("project {0} is being restored: \"panal backup restore --project {0}\" follows that",
                    active->project));
  return {};
}

std::string make_stamp(WallTime now, const std::string& last) {
  // The bound is for a clock that was set back.
  for (WallTime time = now;; time += 1s) {
    std::string stamp = fmt::format("{}{:02}", minute_stamp(time), time.time_since_epoch() / 1s % 60);
    if (stamp > last || time >= now + 1min) return stamp;
  }
}

Task<Result<State>> prepare_restore(const BackupContext& context, std::string project, Request request,
                                    Cancel cancel) {
  if (!is_valid_name(project, /*min_length=*/1)) co_return fail(Code::kInvalid, "invalid name of a project");
  CO_TRY(BackupArchive archive, co_await open_backups(context, {}, cancel));
  CO_TRYV(check_may_begin(ObjectEdit(context.objects.table())));
  CO_TRY(const auto backups, co_await archive.list());
  CO_TRY(const BackupSummary selected,
         select_backup(backups, {.id = request.backup_id, .before = request.before}));
  CO_TRY(const BackupManifest manifest, co_await archive.read_manifest(selected.id));
  Store backup;
  if (manifest.has_swarm) {
    CO_TRY(std::string text, co_await archive.read_swarm(manifest.id));
    CO_TRY(const SwarmBackup decoded, decode_swarm_backup(std::move(text)));
    CO_TRYV(backup.restore(decoded.snapshot));
  }
  CO_TRY(const PresentNodes nodes, co_await survey_nodes(context, project, cancel));
  const Store* store = context.objects.store();
  CO_TRYV(read_present_release(store, nodes, project));
  CO_TRY(State state, plan_restore({project, request, backups, manifest,
                                    manifest.has_swarm ? &backup : nullptr, store, nodes}));
  if (store) CO_TRYV(check_release(make_control_context(context, *store), project, state.restored));
  const Result<State> last = read_state(ObjectEdit(context.objects.table()), project);
  state.stamp = make_stamp(context.loop.wall_now(), last ? last->stamp : "");
  state.writer = archive.writer();
  state.position = {Step::kPrepare};
  co_return state;
}

Result<> store_new_restore(ObjectEdit& edit, State state) {
  TRYV(check_may_begin(edit));
  TRY(State earlier, find_undoable(edit, state.project));
  earlier.earlier.clear();
  if (!earlier.stamp.empty()) state.earlier = {std::move(earlier)};
  return write_state(edit, std::move(state));
}

Task<Result<>> begin_restore(const BackupContext& context, State state) {
  co_return co_await context.objects.edit_all(
      [&state](ObjectEdit& edit) { return store_new_restore(edit, state); });
}

static Result<State> turn_back(const ObjectEdit& objects, const std::string& project) {
  TRYV(check_may_begin(objects, project));
  TRY(State state, find_undoable(objects, project));
  if (state.stamp.empty()) return fail(Code::kConflict, "project " + project + " has no restore to undo");
  if (state.position.is_undo) return state;
  state.position = next_position(state.position, Outcome::kUndoRequested);
  state.notes.clear();
  state.failure.clear();
  return state;
}

Task<Result<State>> prepare_undo(const BackupContext& context, std::string project) {
  CO_TRYV(co_await context.objects.catch_up());
  co_return turn_back(ObjectEdit(context.objects.table()), project);
}

Task<Result<>> begin_undo(const BackupContext& context, std::string project, std::string stamp) {
  co_return co_await context.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(State state, turn_back(edit, project));
    if (state.stamp != stamp) return fail(Code::kConflict, "another restore of the project has begun");
    return write_state(edit, std::move(state));
  });
}

Result<> check_none_is_active(ObjectEdit& edit, bool abandons) {
  std::optional<State> active = find_active(edit);
  if (!active) return {};
  if (!abandons)
    return fail(
        Code::kConflict,
        fmt::format("the backups resume when the restore of project {} has ended; with --force, it ends now, "
                    "and its services start on the data as it is",
                    active->project));
  // A later undo still returns what this restore has set aside.
  active->position = {Step::kEnded, /*is_undo=*/active->position == Position{Step::kPrepare, false}};
  active->failure = "it was given up, so the data may not match the release";
  active->blocker.clear();
  return write_state(edit, std::move(*active));
}

Result<> check_may_deploy(const ObjectTable& objects, const std::string& project) {
  const std::optional<State> state = find_active(ObjectEdit(objects));
  if (!state || state->project != project) return {};
  if (state->position.step == Step::kPrepare || state->position.step == Step::kCleanUp) return {};
  return fail(
      Code::kConflict,
      fmt::format("project {0} is being restored: \"panal backup restore --project {0}\" follows that",
                  project));
}

// A restore pauses the backups. After the download, it also replaces the containers and holds the tasks.
static bool is_caused_by(const State& state, const Problem& problem) {
  if (problem.kind == ProblemKind::kBackupPaused) return state.has_paused_backups;
  if (state.position.step == Step::kPrepare) return false;
  if (problem.kind == ProblemKind::kProjectChanged) return problem.object == "stack/" + state.project;
  const auto is_object = [&problem](const RecordedSpec& recorded) {
    return problem.object == "service/" + recorded.spec.name;
  };
  return problem.kind == ProblemKind::kServiceTasks &&
         (std::ranges::any_of(state.restored.services, is_object) ||
          std::ranges::any_of(state.previous.services, is_object));
}

void check_progress(const ObjectTable& objects, DoctorReport& report) {
  const std::optional<State> state = find_active(ObjectEdit(objects));
  if (!state) return;
  for (std::vector<Problem>* list : {&report.problems, &report.hints})
    std::erase_if(*list, [&state](const Problem& other) { return is_caused_by(*state, other); });
  Problem problem{.kind = ProblemKind::kRestore,
                  .message = fmt::format("The project {} is being restored, and the backups wait for that.",
                                         state->project),
                  .fix = "Wait until it has finished.",
                  .commands = {"panal backup restore --project " + shell_quote(state->project)},
                  .object = "backups",
                  .remedy = Remedy::kWait};
  if (!state->blocker.empty()) {
    problem.message = fmt::format("The project {} is stopped, because its restore cannot be undone: {}.",
                                  state->project, state->blocker);
    problem.fix = "Remove the cause, and it continues. To give up, run `panal backup resume --force`.";
    problem.remedy = Remedy::kManual;
  }
  report.problems.push_back(std::move(problem));
}

}  // namespace panal::project_restore
