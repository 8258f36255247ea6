#include "cli/backup/files.h"

#include <algorithm>

#include "cli/backup/selection.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "client/backups.h"

namespace panal::cli {

// A name must not pass for another row or column.
static std::string escape_file_name(const std::string& name) {
  std::string text;
  for (const char c : escape_control_characters(name))
    text += c == '\n' ? "\\n" : c == '\t' ? "\\t" : std::string(1, c);
  return text;
}

Result<int> list_backup_files(Session& session) {
  const Args& args = session.args;
  TRY(BackupSelection selection, parse_backup_time(args));
  selection.name = args.get("volume");
  selection.node = args.get("node");
  if (!args.positional.empty()) selection.path = to_utf8(args.positional[0]);
  TRY(const BackedUpFiles list, client::BackupApi(session.client).files(selection));

  const auto printable = [is_json = args.get("format") == "json"](const std::string& text) {
    return is_json ? text : escape_file_name(text);
  };
  std::vector<JsonObject> rows;
  rows.reserve(list.files.size());
  for (const BackedUpFile& file : list.files)
    rows.push_back(
        {{"Backup", printable(file.backup_id)},
         {"ID", printable(file.item_id)},
         {"ModifiedAt", file.modified == WallTime{} ? "" : format_local_rfc3339(file.modified)},
         {"Node", printable(file.node)},
         {"Path", printable(file.path + (file.is_directory ? "/" : ""))},
         {"Size", file.is_directory ? "" : format_size(static_cast<double>(file.size_bytes), /*digits=*/3)},
         {"Volume", printable(file.name)}});
  const ListSpec list_spec{.go_type = "*backup.fileContext",
                           .columns = {{"BACKUP", "Backup"},
                                       {"NODE", "Node"},
                                       {"VOLUME", "Volume"},
                                       {"MODIFIED AT", "ModifiedAt"},
                                       {"SIZE", "Size"},
                                       {"PATH", "Path"}},
                           .extra_columns = {{"ID", "ID"}},
                           .quiet_field = "Path"};
  TRYV(print_list(session, list_spec, rows));
  for (const std::string& error : list.errors)
    print_error("Not searched: " + escape_control_characters(error));
  if (!rows.empty() && !args.positional.empty() && !args.has("format") && !args.get_bool("quiet"))
    print_error(std::ranges::all_of(list.files, [](const BackedUpFile& file) { return file.path.empty(); })
                    ? "To get a mounted file back, stop its containers, and run: panal backup restore --at "
                      "BACKUP --volume VOLUME"
                    : "To get one back, run: panal backup restore --at BACKUP --volume VOLUME --path PATH "
                      "--in-place");
  return list.errors.empty() ? 0 : 1;
}

}  // namespace panal::cli
