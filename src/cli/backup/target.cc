#include "cli/backup/target.h"

#include "cli/backup/selection.h"
#include "cli/format/values.h"

namespace panal::cli {

Result<int> set_backup_target(Session& session) {
  const Args& args = session.args;
  const client::BackupApi api(session.client);
  if (args.get_bool("rm")) {
    if (!args.positional.empty()) return fail(Code::kInvalid, "--rm takes no target");
    TRYV(api.remove_target());
    print_error("No more backups are taken. The existing ones stay, and need the same recovery key.");
    return 0;
  }
  TRY(BackupLocation location, location_without_key(args));
  TRYV(check_daemon_knows(session, {"bind-mounts", "consistency", "key-file"}));
  if (args.has("key-file")) {
    TRY(location.key, read_secret_file(args.get("key-file")));
  }
  TRY(const BackupSetupResult result,
      api.set_target({std::move(location), args.get("keep"), args.get("schedule"), args.get("time-zone"),
                      args.get("bind-mounts"), args.get("consistency")}));
  for (const std::string& warning : result.warnings)
    print_error("WARNING: " + escape_control_characters(warning));
  for (const std::string& text : result.uncovered)
    print_error("Not covered: " + escape_control_characters(text));
  if (result.key.empty()) {
    print_error("The settings are changed. The recovery key stays the same.");
    return 0;
  }
  print_error(
      "The first backup has started, and \"panal backup status\" shows its progress.\n"
      "Keep this recovery key away from these machines. Without it, the backups cannot be read.\n");
  print_escaped_line(result.key);
  return 0;
}

}  // namespace panal::cli
