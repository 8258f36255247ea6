#include "cli/backup/project.h"

#include <fmt/core.h>
#include <unistd.h>

#include <thread>

#include "cli/backup/selection.h"
#include "cli/format/values.h"
#include "client/backups.h"

namespace panal::cli {
namespace {

namespace restore = project_restore;

// The daemon may restart, or the swarm elect a leader.
constexpr int kMaxFailedStatusRequests = 300;

void print_restore_notes(const std::vector<std::string>& notes, size_t first = 0) {
  for (size_t i = first; i < notes.size(); ++i) print_error("Note: " + escape_control_characters(notes[i]));
}

void print_restore_plan(const std::string& project, const restore::Status& plan) {
  print_escaped_line(
      plan.position.is_undo
          ? fmt::format("Project {} stops, and returns to its state from before the restore of backup {}.",
                        project, plan.backup_id)
          : fmt::format("Project {} stops, and returns to backup {} of {}.", project, plan.backup_id,
                        format_local_rfc3339(plan.backup_time)));
  if (!plan.items.empty()) print_escaped_line("The present data of these mounts is set aside:");
  for (const VolumeRestoreResult& item : plan.items)
    print_escaped_line(fmt::format("  {} on {}", item.name, item.node));
  if (!plan.release.empty()) print_escaped_line("These replace its containers and services:");
  for (const std::string& line : plan.release) print_escaped_line("  " + line);
  print_restore_notes(plan.notes);
}

const char* describe_restore_step(restore::Position position) {
  switch (position.step) {
    case restore::Step::kPrepare:
      return position.is_undo ? "Checking the previous data and images"
                              : "Downloading the data and the images";
    case restore::Step::kStop:
      return "Stopping the project";
    case restore::Step::kReplace:
      return position.is_undo ? "Returning to the previous data and release"
                              : "Replacing the data and the release";
    case restore::Step::kStart:
      return "Starting the project";
    default:
      return nullptr;
  }
}

int print_restore_result(const std::string& project, const restore::Status& begun,
                         const restore::Status& status) {
  print_restore_notes(status.notes, begun.position.is_undo == status.position.is_undo ? begun.notes.size()
                                                                                      : status.notes.size());
  const bool is_as_asked = status.position.is_undo == begun.position.is_undo;
  for (const VolumeRestoreResult& item : status.items)
    if (is_as_asked && !item.saved_as.empty())
      print_escaped_line(
          fmt::format("The data that {} had on {} is kept as {}.", item.name, item.node, item.saved_as));
  if (is_as_asked && !status.data_id.empty())
    print_escaped_line(
        fmt::format("To delete the data that was set aside, run \"panal stack data rm {} {}\".{}", project,
                    status.data_id, status.position.is_undo ? "" : " An undo needs that data."));
  if (begun.position.is_undo && !is_as_asked)
    print_escaped_line(
        fmt::format("The restore of project {} cannot be undone. Nothing was changed.", project));
  else if (status.position.is_undo)
    print_escaped_line(
        fmt::format("Project {} has the data and the release from before the restore.", project));
  else
    print_escaped_line(
        fmt::format("Project {0} was restored from backup {1}. To undo that, run \"panal backup restore "
                    "--project {0} --undo\".",
                    project, status.backup_id));
  if (!status.failure.empty()) print_error("Error: " + escape_control_characters(status.failure));
  return is_as_asked && status.failure.empty() ? 0 : 1;
}

Result<int> follow_project_restore(const client::BackupApi& api, const std::string& project,
                                   const restore::Status& begun) {
  std::optional<restore::Position> shown;
  for (int failures = 0;; std::this_thread::sleep_for(200ms)) {
    const auto status = api.project_status(project);
    if (!status && ++failures == kMaxFailedStatusRequests)
      return fail(wrap("the restore continues, and the same command follows it", status.error()));
    if (!status) continue;
    failures = 0;
    if (status->stamp != begun.stamp)
      return fail(Code::kConflict, "another restore of the project has begun");
    if (status->position.step == restore::Step::kEnded) return print_restore_result(project, begun, *status);
    if (const char* text = describe_restore_step(status->position); text && shown != status->position)
      print_escaped_line(text);
    shown = status->position;
    if (!status->blocker.empty())
      return fail(
          Code::kConflict,
          fmt::format("{}the project is stopped, and returns to its previous state once this is solved: {}",
                      status->failure.empty() ? "" : status->failure + "; ", status->blocker));
  }
}

}  // namespace

Result<int> restore_project(const Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  const std::string project = args.get("project");
  const bool is_undo = args.get_bool("undo");
  TRY(const BackupSelection selection, selection_from(session));
  TRY(const restore::Status current, api.project_status(project));
  if (current.position.step != restore::Step::kEnded && !is_undo) {
    if (args.has("at") || args.has("include") || args.has("exclude"))
      return fail(Code::kConflict,
                  "the project is being restored: follow that with --project alone, or end it with --undo");
    print_escaped_line(
        fmt::format("Following the restore from backup {} that is in progress.", current.backup_id));
    return follow_project_restore(api, project, {.stamp = current.stamp});
  }

  restore::Request request{selection.id, selection.before, args.get_list("include"),
                           args.get_list("exclude")};
  const auto send = [&](client::DryRun dry_run) {
    return is_undo ? api.undo_project(project, dry_run) : api.restore_project(project, request, dry_run);
  };
  const bool asks = !args.get_bool("yes");
  TRY(restore::Status status, send(asks ? client::DryRun::kYes : client::DryRun::kNo));
  print_restore_plan(project, status);
  if (asks) {
    if (!::isatty(STDIN_FILENO)) return fail(Code::kInvalid, "Nothing was changed. To go ahead, add --yes.");
    if (!confirm("Continue?")) return fail(Code::kCancelled, "Nothing was changed.");
    request.backup_id = status.backup_id;
    TRY(status, send(client::DryRun::kNo));
  }
  return follow_project_restore(api, project, status);
}

}  // namespace panal::cli
