#include "cli/backup/restore.h"

#include <fmt/core.h>
#include <unistd.h>

#include "base/path.h"
#include "base/sqlite_files.h"
#include "cli/backup/progress.h"
#include "cli/backup/project.h"
#include "cli/backup/selection.h"
#include "cli/files/user_files.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"
#include "client/swarm.h"

namespace panal::cli {

static Result<> check_project_restore_flags(const Args& args) {
  if (!is_valid_name(args.get("project"), /*min_length=*/1))
    return invalid_flag_value("--project", args.get("project"), "name a stack or a Compose project");
  if (!args.positional.empty() || args.has("credentials") || args.has("key-file"))
    return fail(Code::kInvalid, "--project uses the configured target");
  const std::set<std::string_view> own = {"exclude", "include", "project", "undo", "yes"};
  for (const Flag& flag : kBackupRestoreFlags)
    if (args.has(std::string(flag.name)) && !own.contains(flag.name))
      return fail(Code::kInvalid, fmt::format("--{} and --project cannot be combined", flag.name));
  for (const char* flag : {"at", "exclude", "include"})
    if (args.has(flag) && args.get_bool("undo"))
      return fail(Code::kInvalid, fmt::format("--{} and --undo cannot be combined", flag));
  return {};
}

static Result<> check_file_restore_flags(const Args& args) {
  for (const char* flag : {"in-place", "output"})
    if (args.has(flag) && !args.has("path"))
      return fail(Code::kInvalid, fmt::format("--{} needs --path", flag));
  if (!args.has("path")) return {};
  if (args.has("group")) return fail(Code::kInvalid, "--group and --path cannot be combined");
  if (args.get_bool("in-place") + args.has("output") + args.has("to") > 1)
    return fail(Code::kInvalid, "use only one of --in-place, --output and --to");
  if (args.has("to-node") && !args.get_bool("in-place") && !args.has("to"))
    return fail(Code::kInvalid, "with --path, --to-node needs --in-place or --to");
  return {};
}

static Result<> check_restore_flags(const Args& args) {
  for (const char* flag : {"exclude", "include", "undo", "yes"})
    if (args.has(flag)) return fail(Code::kInvalid, fmt::format("--{} needs --project", flag));
  const bool is_part = args.has("volume") || args.has("node");
  if (!args.has("volume") && args.has("node") != args.has("to-node"))
    return fail(Code::kInvalid, args.has("node") ? "--node needs --volume or --to-node"
                                                 : "--to-node needs --volume or --node");
  for (const char* flag : {"test", "surviving"})
    if (args.has(flag) && (is_part || args.positional.empty()))
      return fail(Code::kInvalid,
                  fmt::format("--{} applies only to the restore of everything from a TARGET", flag));
  for (const char* flag : {"group", "output", "path", "to"})
    if (args.has(flag) && !args.has("volume"))
      return fail(Code::kInvalid, fmt::format("--{} needs --volume", flag));
  for (const char* flag : {"advertise-addr", "data-path-addr", "listen-addr"})
    if (args.has(flag) && is_part)
      return fail(Code::kInvalid, fmt::format("--{} applies only to a whole swarm", flag));
  // An unset shell variable must not turn a copy into the replacement of a volume.
  for (const char* flag : {"volume", "path", "to", "to-node"})
    if (args.has(flag) && args.get(flag).empty())
      return fail(Code::kInvalid, fmt::format("--{} is empty", flag));
  TRYV(check_file_restore_flags(args));
  TRYV(check_target_argument(args, "name a volume with --volume, and a backup with --at"));
  if (args.has("at") && args.positional.empty() && !is_part)
    return fail(
        Code::kInvalid,
        "name the TARGET to restore everything from, a project with --project, or one volume with --volume");
  return {};
}

static void print_restored(const ItemsRestoreResult& result) {
  for (const VolumeRestoreResult& item : result.items) {
    if (item.is_pending) {
      print_escaped_line(fmt::format("{} gets the data of {}. Run \"panal backup restore\" to follow it.",
                                     item.name, format_local_rfc3339(item.time)));
      continue;
    }
    print_escaped_line(
        fmt::format("{} on {} has the data of {}.{}", item.name, item.node, format_local_rfc3339(item.time),
                    item.saved_as.empty() ? "" : " Its previous data is kept as " + item.saved_as + "."));
    if (!item.warning.empty()) print_error("WARNING: " + escape_control_characters(item.warning));
  }
  for (const std::string& note : result.notes) print_error("WARNING: " + escape_control_characters(note));
}

static Result<> check_has_no_sqlite_log(const std::string& output) {
  for (const char* suffix : kSqliteLogSuffixes)
    if (const std::string log = output + suffix; !output.empty() && ::access(log.c_str(), F_OK) == 0)
      return fail(Code::kConflict, fmt::format("SQLite would apply {} to the restored file, and corrupt it: "
                                               "choose another --output, or use --in-place or --to",
                                               log));
  return {};
}

static Result<int> restore_part(const Session& session, BackupSelection selection) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  selection.name = args.get("volume");
  selection.node = args.get("node");
  selection.new_name = args.get("to");
  selection.destination = args.get("to-node");
  selection.includes_group = args.get_bool("group");
  selection.path = args.get("path");
  if (args.has("path") && (args.get_bool("in-place") || args.has("to"))) {
    TRY(const VolumeRestoreResult result, api.restore_file(selection));
    print_restored({{result}});
    return 0;
  }
  if (args.has("path")) {
    TRYV(check_has_no_sqlite_log(args.get("output")));
    TRYV(download([&](const client::BodySink& sink) { return api.dump(selection, sink); },
                  args.get("output")));
    return 0;
  }
  if (!selection.includes_group && selection.destination.empty()) {
    TRY(const VolumeRestoreResult result, api.restore_volume(selection));
    print_restored({{result}});
    return 0;
  }
  TRY(const ItemsRestoreResult result, api.restore_items(selection));
  print_restored(result);
  if (!selection.name.empty()) return 0;
  TRY(const BackupStatus status, api.status());
  print_escaped_line(fmt::format(
      status.restore.backup_id.empty()
          ? fmt::runtime("{} has taken the place of {}.")
          : fmt::runtime("{} is taking the place of {}. Run \"panal backup restore\" to follow it."),
      selection.destination, selection.node));
  return 0;
}

// A service would otherwise start with the backup's data before its node has joined again.
static Result<std::string> ask_for_survivors(const client::BackupApi& api, const BackupSelection& selection) {
  TRY(const BackupManifest manifest, api.show(selection));
  if (manifest.nodes.size() < 2) return "";
  std::vector<std::string> names;
  names.reserve(manifest.nodes.size());
  for (const BackupNode& node : manifest.nodes) names.push_back(node.name);
  print_error(escape_control_characters("The swarm had the nodes " + join(names, ", ") + "."));
  return prompt_line("Which of them still have their data? Separate them with commas [none]: ",
                     /*hide_input=*/false);
}

Result<int> restore_backup(Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  if (args.has("project")) {
    TRYV(check_project_restore_flags(args));
    return restore_project(session);
  }
  TRYV(check_restore_flags(args));
  TRY(BackupSelection selection, selection_from(session));
  if (args.has("volume") || args.has("node")) return restore_part(session, std::move(selection));
  if (args.positional.empty()) return follow_restore(api);

  selection.listen = args.get("listen-addr");
  selection.advertise = args.get("advertise-addr");
  selection.data_path = args.get("data-path-addr");
  selection.is_rehearsal = args.get_bool("test");
  std::string survivors = join(args.get_list("surviving"), ",");
  const bool has_typed_key = ::isatty(0) && !selection.location.key.empty() && !args.has("key-file");
  if (has_typed_key && !selection.is_rehearsal && !args.has("surviving")) {
    TRY(survivors, ask_for_survivors(api, selection));
  }
  for (const std::string& name : split(survivors, ','))
    if (!trim(name).empty() && trim(name) != "none") selection.survivors.emplace_back(trim(name));
  TRYV(api.start_restore(selection));
  if (!session.client.swarm().unlock_key().value_or("").empty())
    print_error(
        "WARNING: This swarm has autolock. Keep the output of \"panal swarm unlock-key\" for the next "
        "restart.");
  return follow_restore(api);
}

}  // namespace panal::cli
