// Prints lists as a table, as JSON or with the user's template. The output matches that of the Docker CLI.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "cli/command/session.h"

namespace panal::cli {

struct Column {
  std::string_view heading;
  std::string_view field;  // a field name, or a template that combines several fields
};

struct ListSpec {
  std::string_view config_key;          // the key of the default format in config.json
  std::string_view go_type;             // the Go type that template errors name
  std::vector<Column> columns;          // the columns of the default table
  std::vector<Column> extra_columns;    // the headings of the other fields
  std::string_view quiet_field = "ID";  // the field that --quiet prints
  std::string_view raw_template = {};   // the template for `--format raw`
  bool uses_ps_errors = false;          // `ps` words its template errors differently.
};

// Sorts the rows by a field in natural order, so "a2" comes before "a10".
void sort_rows(std::vector<JsonObject>& rows, std::string_view field = "Name");
// Returns the format from --format or config.json, or an empty string for the default table.
std::string resolve_list_format(const Session& session, const ListSpec& list_spec);
// Prints the rows as --quiet and --format specify.
Result<int> print_list(const Session& session, const ListSpec& list_spec,
                       const std::vector<JsonObject>& rows);
// Renders the rows in the given format.
Result<std::string> format_list(const ListSpec& list_spec, const std::string& format,
                                const std::vector<JsonObject>& rows);
// Aligns tab-separated cells into columns.
std::string align_columns(const std::string& lines);

}  // namespace panal::cli
