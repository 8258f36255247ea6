#include "cli/format/inspect.h"

#include <cstdio>

#include "base/json_indent.h"
#include "base/terminal_text.h"
#include "cli/format/go_record.h"
#include "cli/format/template_functions.h"

namespace panal::cli {

namespace {

// Replaces each number with its JSON text. The Docker CLI's fallback decodes the JSON without types, so
// numbers print exactly as they were sent.
Json stringify_numbers(const Json& value) {
  if (value.is_number()) return Json(std::string_view(dump(value)));
  if (value.is_array()) {
    JsonArray out;
    for (const auto& item : value.get_array()) out.push_back(stringify_numbers(item));
    return out;
  }
  if (!value.is_object()) return value;
  JsonObject out;
  for (const auto& [key, item] : value.get_object()) out[key] = stringify_numbers(item);
  return out;
}

}  // namespace

Result<std::string> render_inspect_template(const Template& parsed_template, const Json& object,
                                            RawFallback fallback) {
  // The first run sees Go's field names and types. The fallback sees the JSON keys and rejects a missing one.
  auto typed = parsed_template.run(to_go_record(object), {TemplateOptions::kErrorInRecords, "*types.Object"});
  if (typed || fallback == RawFallback::kNo) return typed;
  return parsed_template.run(stringify_numbers(object), {TemplateOptions::kKeyError, ""});
}

Result<int> run_inspect(Session& session, const Lookup& lookup, RawFallback fallback) {
  const std::string format = session.args.get("format");
  const bool as_json = format.empty() || format == "json";
  const auto parsed_template =
      Template::parse("", as_json ? "" : format, value_functions(/*escape_html=*/false));
  if (!parsed_template) {
    print_error("template parsing error: " + parsed_template.error().message);
    // The Docker CLI exits with 64 (EX_USAGE) for an invalid template.
    return 64;
  }
  JsonArray objects;
  std::vector<std::string> errors;
  std::string out;
  for (const auto& name : session.args.positional) {
    const auto object = lookup(name);
    if (!object) {
      errors.push_back(object.error().message);
    } else if (as_json) {
      objects.push_back(*object);
    } else if (const auto text = render_inspect_template(*parsed_template, *object, fallback)) {
      out += *text + "\n";
    } else {
      errors.push_back("template parsing error: " + text.error().message);
      break;
    }
  }
  // The default output is indented, whereas `--format json` prints one line.
  if (as_json) out = (format.empty() ? format_json_indented(objects, "    ") : dump(objects)) + "\n";
  // Like the Docker CLI, the command prints an empty line if the template ran for no object.
  if (out.empty()) out = "\n";
  std::fwrite(out.data(), 1, out.size(), stdout);
  return print_errors(errors);
}

Result<int> run_pretty_inspect(Session& session, const Lookup& lookup,
                               const std::function<std::string(Json)>& summarize, RawFallback fallback) {
  if (!session.args.get_bool("pretty")) return run_inspect(session, lookup, fallback);
  if (session.args.has("format"))
    return fail(Code::kInvalid, "--format is incompatible with human friendly format");
  for (const auto& name : session.args.positional) {
    TRY(Json object, lookup(name));
    std::fputs(escape_control_characters(summarize(std::move(object))).c_str(), stdout);
  }
  return 0;
}

}  // namespace panal::cli
