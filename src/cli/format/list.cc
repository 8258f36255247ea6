#include "cli/format/list.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/format/table.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr size_t kMinColumnWidth = 10;  // as in the Docker CLI

// Returns the name of a column's field. For a template such as "{{.ID}} *", that is its first field.
std::string field_name(std::string_view field) {
  if (!field.starts_with("{{.")) return std::string(field);
  return std::string(field.substr(3, field.find_first_of(" }", 3) - 3));
}

std::string default_table_format(const ListSpec& list_spec) {
  std::string out = "table ";
  for (const Column& column : list_spec.columns) {
    if (!out.ends_with(' ')) out += '\t';
    out +=
        column.field.starts_with("{{") ? std::string(column.field) : "{{." + std::string(column.field) + "}}";
  }
  return out;
}

// Returns a row whose values are the headings. Running the row template on it produces the table's header.
Json make_header_row(const ListSpec& list_spec) {
  JsonObject out;
  for (const auto* columns : {&list_spec.columns, &list_spec.extra_columns})
    for (const Column& column : *columns) out[field_name(column.field)] = column.heading;
  // Several lists have a Labels field in their rows without declaring a column for it.
  if (!out.contains("Labels")) out["Labels"] = "LABELS";
  return out;
}

// Expands the escape sequences for a tab and a newline.
std::string expand_escapes(std::string text) {
  for (const auto& [escape, replacement] : {std::pair{"\\t", "\t"}, {"\\n", "\n"}})
    for (size_t position; (position = text.find(escape)) != text.npos;)
      text.replace(position, 2, replacement);
  return text;
}

// Adds the prefix that the Docker CLI uses. Except in `ps`, it says "parsing" for execution errors too.
Error template_error(const ListSpec& list_spec, Error error, bool is_execution_error) {
  if (!list_spec.uses_ps_errors) return wrap("template parsing error", std::move(error));
  return wrap(is_execution_error ? "failed to execute template" : "failed to parse template",
              std::move(error));
}

// Applies the template to each row. The prefix "table" adds a header line and aligns the columns.
Result<std::string> run_template(const ListSpec& list_spec, std::string format,
                                 const std::vector<JsonObject>& rows) {
  const bool is_table = format.starts_with("table");
  if (is_table) format.erase(0, 5);
  const size_t begin = std::min(format.find_first_not_of(' '), format.size());
  format = expand_escapes(format.substr(begin, format.find_last_not_of(' ') + 1 - begin));
  const auto parsed = Template::parse("", format, value_functions(/*escape_html=*/true));
  if (!parsed) return fail(template_error(list_spec, parsed.error(), /*is_execution_error=*/false));
  std::string body;
  for (const JsonObject& row : rows) {
    const auto line = parsed->run(row, {TemplateOptions::kFieldError, std::string(list_spec.go_type)});
    if (!line) return fail(template_error(list_spec, line.error(), /*is_execution_error=*/true));
    body += *line + "\n";
  }
  if (!is_table) return body;
  // The header uses other functions, so that `json`, `lower` or `truncate` leave the headings unchanged.
  TRY(const Template heading, Template::parse("", format, heading_functions()));
  auto line = heading.run(make_header_row(list_spec), {TemplateOptions::kErrorInRecords, ""});
  if (!line) return fail(template_error(list_spec, line.error(), /*is_execution_error=*/true));
  return align_columns(*line + "\n" + body);
}

}  // namespace

std::string align_columns(const std::string& lines) {
  TableRows rows;
  for (const auto& line : split(lines, '\n')) rows.push_back(split(line, '\t'));
  std::string out = format_table(rows, {.min_width = kMinColumnWidth});
  if (!out.empty()) out.pop_back();  // The text after the last newline is not a line.
  return out;
}

void sort_rows(std::vector<JsonObject>& rows, std::string_view field) {
  std::ranges::stable_sort(rows, natural_less, [&](const JsonObject& row) { return str(row.at(field)); });
}

std::string resolve_list_format(const Session& session, const ListSpec& list_spec) {
  if (session.args.has("format")) return session.args.get("format");
  if (session.args.get_bool("quiet") || list_spec.config_key.empty()) return "";
  return session.config.get_string({list_spec.config_key});
}

Result<std::string> format_list(const ListSpec& list_spec, const std::string& format,
                                const std::vector<JsonObject>& rows) {
  if (format == "json") {
    std::string out;
    for (const JsonObject& row : rows) out += format_json_compact(row, /*escape_html=*/true) + "\n";
    return out;
  }
  if (format.empty() || format == "table")
    return run_template(list_spec, default_table_format(list_spec), rows);
  if (format == "raw" && !list_spec.raw_template.empty())
    return run_template(list_spec, std::string(list_spec.raw_template), rows);
  return run_template(list_spec, format, rows);
}

Result<int> print_list(const Session& session, const ListSpec& list_spec,
                       const std::vector<JsonObject>& rows) {
  std::string out;
  if (session.args.get_bool("quiet")) {
    for (const JsonObject& row : rows) out += str(row.at(list_spec.quiet_field)) + "\n";
  } else {
    TRY(out, format_list(list_spec, resolve_list_format(session, list_spec), rows));
  }
  // Names and labels must not send escape sequences to a terminal. Redirected output stays exact.
  if (::isatty(1)) out = escape_control_characters(out);
  std::fwrite(out.data(), 1, out.size(), stdout);
  return 0;
}

}  // namespace panal::cli
