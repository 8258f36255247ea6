// Lists as tables, JSON or by the user's template.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "cli/command/session.h"

namespace panal::cli {

struct Column {
  std::string_view heading;
  std::string_view field;  // its name; or a template, when a cell is more than one field
};

struct ListSpec {
  std::string_view config_key;          // config.json's name for the user's own default
  std::string_view go_type;             // Go's, which errors name
  std::vector<Column> columns;          // of the table
  std::vector<Column> extra_columns;    // headings of the other fields
  std::string_view quiet_field = "ID";  // the field that -q shows
  std::string_view raw_template = {};   // the template that `--format raw` stands for
  bool uses_ps_errors = false;          // its errors have words of their own
};

/// By a field, as people count: a2 before a10.
void sort_rows(std::vector<JsonObject>& rows, std::string_view field = "Name");
/// What --format or the settings say; "" for the table as it is.
std::string resolve_list_format(const Session& session, const ListSpec& list_spec);
/// Prints the rows as asked for by -q and --format.
Result<int> print_list(const Session& session, const ListSpec& list_spec,
                       const std::vector<JsonObject>& rows);
/// The same into a text.
Result<std::string> format_list(const ListSpec& list_spec, const std::string& format,
                                const std::vector<JsonObject>& rows);
/// Lines with tabs between cells become columns.
std::string align_columns(const std::string& lines);

}  // namespace panal::cli
