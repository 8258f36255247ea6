#include "cli/backup/target.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>

#include "cli/backup/selection.h"
#include "cli/format/values.h"

namespace panal::cli {

static std::string mount_size_text(const BackupMount& mount) {
  if (!mount.is_size_exact && mount.size_bytes == 0) return "unknown";
  return (mount.is_size_exact ? "" : ">") + format_size(static_cast<double>(mount.size_bytes), /*digits=*/3);
}

static std::string describe_backup_mount(const BackupMount& mount) {
  return escape_control_characters(mount.description + (mount.node.empty() ? "" : " on " + mount.node));
}

static void print_setup_result(const BackupSetupResult& result) {
  for (const std::string& warning : result.warnings)
    print_error("WARNING: " + escape_control_characters(warning));
  if (!result.mounts.empty()) print_error(fmt::format("{:<10}{:<10}MOUNT", "SIZE", "COVERED"));
  for (const BackupMount& mount : result.mounts)
    print_error(fmt::format("{:<10}{:<10}{}", mount_size_text(mount), mount.is_covered() ? "yes" : "no",
                            describe_backup_mount(mount)));
  for (const std::string& text : result.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  if (result.key.empty()) return print_error("The settings are changed. The recovery key stays the same.");
  print_error(
      "The first backup has started, and \"panal backup status\" shows its progress.\n"
      "Keep this recovery key away from these machines. Without it, the backups cannot be read.\n");
  print_escaped_line(result.key);
}

// The target is already set, so an interrupted question loses nothing.
static Result<> offer_mounts(const client::BackupApi& api, const std::vector<BackupMount>& mounts) {
  BackupSetup setup;
  for (const BackupMount& mount : mounts)
    if (!mount.is_covered() && std::ranges::count(setup.included, mount.name) == 0 &&
        confirm(fmt::format("Also back up {} ({}size: {})?", describe_backup_mount(mount),
                            mount.is_share ? "network share, " : "", mount_size_text(mount))))
      setup.included.push_back(mount.name);
  if (setup.included.empty()) return {};
  TRYV(api.set_target(setup));
  print_error(escape_control_characters("The backups now include " + join(setup.included, ", ") + "."));
  return {};
}

Result<int> set_backup_target(Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  if (args.get_bool("rm")) {
    if (!args.positional.empty()) return fail(Code::kInvalid, "--rm takes no target");
    TRYV(api.remove_target());
    print_error("No more backups are taken. The existing ones stay, and need the same recovery key.");
    return 0;
  }
  if (args.has("all-mounts") && !args.get_bool("all-mounts"))
    return fail(Code::kInvalid, "--all-mounts cannot be false: use --bind-mounts labeled");
  TRY(BackupLocation location, location_without_key(args));
  if (args.has("key-file")) {
    TRY(location.key, read_secret_file(args.get("key-file")));
  }
  const bool changes_other_settings = std::ranges::any_of(
      std::array{"keep", "schedule", "time-zone", "consistency", "credentials", "include"},
      [&args](const char* flag) { return args.has(flag); });
  const BackupSetup setup{
      .location = std::move(location),
      .keep = args.get("keep"),
      .schedule = args.get("schedule"),
      .time_zone = args.get("time-zone"),
      .bind_mounts = args.get("bind-mounts"),
      .consistency = args.get("consistency"),
      .includes_all = args.get_bool("all-mounts"),
      .included = args.get_list("include"),
      .lists_mounts = !args.positional.empty() || args.has("all-mounts") || !changes_other_settings};
  TRY(const BackupSetupResult result, api.set_target(setup));
  print_setup_result(result);
  if (::isatty(STDIN_FILENO) && ::isatty(STDOUT_FILENO)) TRYV(offer_mounts(api, result.mounts));
  return 0;
}

}  // namespace panal::cli
