#include "build/buildkit/subrequests.h"

#include "base/json.h"

namespace panal {

namespace {

constexpr const char* kVersion = "1.0.0";  // of the answers' form

Json place(int line, int end) {
  const JsonObject range{{"start", JsonObject{{"line", line}}}, {"end", JsonObject{{"line", end}}}};
  return JsonObject{{"ranges", JsonArray{range}}};
}

KitAnswer answer(const JsonObject& json) { return {{"result.json", dump(json)}, {"version", kVersion}}; }

void put(JsonObject& out, const char* name, const std::string& text) {
  if (!text.empty()) out[name] = to_utf8(text);
}

JsonArray entries(const std::vector<OutlineEntry>& list) {
  JsonArray out;
  for (const auto& entry : list) {
    JsonObject told{{"name", to_utf8(entry.name)}, {"location", place(entry.line, entry.line)}};
    put(told, "description", entry.description);
    put(told, "value", entry.value);
    if (entry.required) told["required"] = true;
    out.push_back(std::move(told));
  }
  return out;
}

}  // namespace

KitAnswer answer_checks(const std::vector<LintWarning>& warnings, const KitSource& source) {
  JsonArray out;
  for (const auto& w : warnings) {
    JsonObject location = place(w.line, source.end_of(w.line)).get_object();
    location["sourceIndex"] = 0;
    out.push_back(JsonObject{{"ruleName", w.rule},
                             {"description", w.description},
                             {"url", w.url()},
                             {"detail", to_utf8(w.text)},
                             {"location", location}});
  }
  const JsonObject file{{"filename", source.name}, {"data", base64(source.text)}, {"language", "Dockerfile"}};
  KitAnswer told = answer({{"warnings", out}, {"sources", JsonArray{file}}});
  told["result.statuscode"] = warnings.empty() ? "0" : "1";  // how the client ends
  return told;
}

KitAnswer answer_outline(const Outline& outline, const KitSource& source) {
  JsonObject out{{"sources", JsonArray{base64(source.text)}}};
  put(out, "name", outline.name);
  put(out, "description", outline.description);
  if (!outline.arguments.empty()) out["args"] = entries(outline.arguments);
  if (!outline.secrets.empty()) out["secrets"] = entries(outline.secrets);
  if (!outline.keys.empty()) out["ssh"] = entries(outline.keys);
  return answer(out);
}

KitAnswer answer_targets(const std::vector<TargetEntry>& targets, const KitSource& source) {
  JsonArray out;
  for (const auto& target : targets) {
    JsonObject told{{"location", place(target.line, target.line)}};
    put(told, "name", target.name);
    put(told, "description", target.description);
    put(told, "base", target.base);
    put(told, "platform", target.platform);
    if (target.is_default) told["default"] = true;
    out.push_back(std::move(told));
  }
  return answer({{"targets", out}, {"sources", JsonArray{base64(source.text)}}});
}

KitAnswer answer_questions() {
  const auto question = [](const char* name, const char* description) {
    const JsonArray results{JsonObject{{"Name", "result.json"}}};
    return JsonObject{{"Name", name},
                      {"Version", kVersion},
                      {"Type", "rpc"},
                      {"Description", description},
                      {"Metadata", results}};
  };
  const JsonArray all{question("frontend.outline", "List all parameters current build target supports"),
                      question("frontend.targets", "List all targets current build supports"),
                      question("frontend.lint", "Lint a Dockerfile"),
                      question("frontend.subrequests.describe", "List available subrequest types")};
  return {{"result.json", dump(all)}, {"version", kVersion}};
}

}  // namespace panal
