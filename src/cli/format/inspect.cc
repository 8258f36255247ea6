#include "cli/format/inspect.h"

#include <algorithm>
#include <cstdio>

#include "cli/format/go_record.h"
#include "cli/format/json.h"
#include "cli/format/template_functions.h"

namespace panal::cli {

namespace {

// Docker's second try reads the JSON without types: numbers stay as they are written.
Json with_number_texts(const Json& value) {
  if (value.is_number()) return Json(std::string_view(dump(value)));
  if (value.is_array()) {
    JsonArray out;
    for (const auto& item : value.get_array()) out.push_back(with_number_texts(item));
    return out;
  }
  if (!value.is_object()) return value;
  JsonObject out;
  for (const auto& [key, item] : value.get_object()) out[key] = with_number_texts(item);
  return out;
}

}  // namespace

Result<std::string> inspect_text(const Template& shown, const Json& object, SecondTry second) {
  auto typed = shown.run(go_record(object), {TemplateRules::kByRecord, "*types.Object"});
  if (typed || second == SecondTry::kNo) return typed;
  return shown.run(with_number_texts(object), {TemplateRules::kNoEntry, ""});
}

Result<int> inspect(Session& s, const Lookup& lookup, SecondTry second) {
  const std::string format = s.args.get("format");
  const bool whole = format.empty() || format == "json";
  const auto shown = Template::parse("", whole ? "" : format, value_functions(false));
  if (!shown) {
    complain("template parsing error: " + shown.error().message);
    return 64;
  }
  JsonArray found;
  std::vector<std::string> errors;
  std::string out;
  for (const auto& word : s.args.words) {
    const auto object = lookup(word);
    if (!object) {
      errors.push_back(object.error().message);
    } else if (whole) {
      found.push_back(*object);
    } else if (const auto text = inspect_text(*shown, *object, second)) {
      out += *text + "\n";
    } else {
      errors.push_back("template parsing error: " + text.error().message);
      break;
    }
  }
  if (whole) out = (format.empty() ? pretty(found, "    ") : dump(found)) + "\n";
  if (out.empty()) out = "\n";
  std::fwrite(out.data(), 1, out.size(), stdout);
  std::fflush(stdout);
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

}  // namespace panal::cli
