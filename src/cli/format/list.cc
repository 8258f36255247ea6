#include "cli/format/list.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/format/json.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr size_t kNarrowest = 10, kGap = 3;  // of Docker's columns

std::string field_name(std::string_view field) {
  if (!field.starts_with("{{.")) return std::string(field);
  return std::string(field.substr(3, field.find_first_of(" }", 3) - 3));
}

std::string default_table(const ListForm& form) {
  std::string out = "table ";
  for (const Column& column : form.columns) {
    if (!out.ends_with(' ')) out += '\t';
    out +=
        column.field.starts_with("{{") ? std::string(column.field) : "{{." + std::string(column.field) + "}}";
  }
  return out;
}

Json headings(const ListForm& form) {
  JsonObject out;
  for (const auto* columns : {&form.columns, &form.more})
    for (const Column& column : *columns) out[field_name(column.field)] = column.heading;
  if (!out.contains("Labels")) out["Labels"] = "LABELS";
  return out;
}

// A tab and a newline may be written as in C.
std::string with_blanks(std::string text) {
  for (const auto& [written, meant] : {std::pair{"\\t", "\t"}, {"\\n", "\n"}})
    for (size_t at; (at = text.find(written)) != text.npos;) text.replace(at, 2, meant);
  return text;
}

Error template_error(const ListForm& form, Error error, bool parsed) {
  if (!form.is_ps) return wrap("template parsing error", std::move(error));
  return wrap(parsed ? "failed to execute template" : "failed to parse template", std::move(error));
}

Result<std::string> run_template(const ListForm& form, std::string format,
                                 const std::vector<JsonObject>& rows) {
  const bool is_table = format.starts_with("table");
  if (is_table) format.erase(0, 5);
  const size_t begin = std::min(format.find_first_not_of(' '), format.size());
  format = with_blanks(format.substr(begin, format.find_last_not_of(' ') + 1 - begin));
  const auto parsed = Template::parse("", format, value_functions(true));
  if (!parsed) return fail(template_error(form, parsed.error(), false));
  std::string body;
  for (const JsonObject& row : rows) {
    const auto line = parsed->run(row, {TemplateRules::kNoField, std::string(form.type)});
    if (!line) return fail(template_error(form, line.error(), true));
    body += *line + "\n";
  }
  if (!is_table) return body;
  TRY(const Template heading, Template::parse("", format, heading_functions()));
  auto line = heading.run(headings(form), {TemplateRules::kByRecord, ""});
  if (!line) return fail(template_error(form, line.error(), true));
  return align(*line + "\n" + body);
}

}  // namespace

std::string align(const std::string& lines) {
  std::vector<std::vector<std::string>> rows;
  std::vector<size_t> widths;
  for (const auto& line : split(lines, '\n')) {
    rows.push_back(split(line, '\t'));
    const auto& cells = rows.back();
    if (widths.size() < cells.size()) widths.resize(cells.size(), kNarrowest);
    for (size_t i = 0; i + 1 < cells.size(); ++i)
      if (!cells[i].empty()) widths[i] = std::max(widths[i], screen_width(cells[i]) + kGap);
  }
  std::string out;
  for (const auto& cells : rows) {
    for (size_t i = 0; i < cells.size(); ++i) {
      out += cells[i];
      if (i + 1 < cells.size()) out.append(widths[i] - screen_width(cells[i]), ' ');
    }
    out += '\n';
  }
  if (!out.empty()) out.pop_back();
  return out;
}

void sort_rows(std::vector<JsonObject>& rows, std::string_view field) {
  std::ranges::stable_sort(rows, natural_less, [&](const JsonObject& row) { return str(row.at(field)); });
}

std::string list_format(const Session& s, const ListForm& form) {
  if (s.args.has("format")) return s.args.get("format");
  if (s.args.on("quiet") || form.setting.empty()) return "";
  return s.config.text({form.setting});
}

Result<std::string> list_text(const ListForm& form, const std::string& format,
                              const std::vector<JsonObject>& rows) {
  if (format == "json") {
    std::string out;
    for (const JsonObject& row : rows) out += one_line(row, true) + "\n";
    return out;
  }
  if (format.empty() || format == "table") return run_template(form, default_table(form), rows);
  if (format == "raw" && !form.raw.empty()) return run_template(form, std::string(form.raw), rows);
  return run_template(form, format, rows);
}

Result<int> print_list(const Session& s, const ListForm& form, const std::vector<JsonObject>& rows) {
  std::string out;
  if (s.args.on("quiet")) {
    for (const JsonObject& row : rows) out += str(row.at(form.quiet)) + "\n";
  } else {
    TRY(out, list_text(form, list_format(s, form), rows));
  }
  if (::isatty(1)) out = harmless(out);
  std::fwrite(out.data(), 1, out.size(), stdout);
  return 0;
}

}  // namespace panal::cli
