#include "builder/buildkit/subrequests.h"

#include "base/json.h"

namespace panal {

namespace {

constexpr const char* kSubrequestVersion = "1.0.0";  // of the result format

Json location_json(int line, int end) {
  const JsonObject range{{"start", JsonObject{{"line", line}}}, {"end", JsonObject{{"line", end}}}};
  return JsonObject{{"ranges", JsonArray{range}}};
}

SubrequestResult make_subrequest_result(const JsonObject& json) {
  return {{"result.json", dump(json)}, {"version", kSubrequestVersion}};
}

void set_if_not_empty(JsonObject& out, const char* name, const std::string& text) {
  if (!text.empty()) out[name] = to_utf8(text);
}

JsonArray outline_entries_json(const std::vector<OutlineEntry>& list) {
  JsonArray out;
  for (const auto& entry : list) {
    JsonObject json{{"name", to_utf8(entry.name)}, {"location", location_json(entry.line, entry.line)}};
    set_if_not_empty(json, "description", entry.description);
    set_if_not_empty(json, "value", entry.value);
    if (entry.required) json["required"] = true;
    out.push_back(std::move(json));
  }
  return out;
}

}  // namespace

SubrequestResult lint_result(const std::vector<LintWarning>& warnings, const DockerfileText& source) {
  JsonArray out;
  for (const auto& warning : warnings) {
    JsonObject location = location_json(warning.line, source.last_line_of(warning.line)).get_object();
    location["sourceIndex"] = 0;
    out.push_back(JsonObject{{"ruleName", warning.rule},
                             {"description", warning.description},
                             {"url", warning.url()},
                             {"detail", to_utf8(warning.text)},
                             {"location", location}});
  }
  const JsonObject file{
      {"filename", source.name}, {"data", base64_encode(source.text)}, {"language", "Dockerfile"}};
  SubrequestResult result = make_subrequest_result({{"warnings", out}, {"sources", JsonArray{file}}});
  result["result.statuscode"] = warnings.empty() ? "0" : "1";  // the client's exit code
  return result;
}

SubrequestResult outline_result(const Outline& outline, const DockerfileText& source) {
  JsonObject out{{"sources", JsonArray{base64_encode(source.text)}}};
  set_if_not_empty(out, "name", outline.name);
  set_if_not_empty(out, "description", outline.description);
  if (!outline.arguments.empty()) out["args"] = outline_entries_json(outline.arguments);
  if (!outline.secrets.empty()) out["secrets"] = outline_entries_json(outline.secrets);
  if (!outline.ssh_keys.empty()) out["ssh"] = outline_entries_json(outline.ssh_keys);
  return make_subrequest_result(out);
}

SubrequestResult targets_result(const std::vector<TargetEntry>& targets, const DockerfileText& source) {
  JsonArray out;
  for (const auto& target : targets) {
    JsonObject json{{"location", location_json(target.line, target.line)}};
    set_if_not_empty(json, "name", target.name);
    set_if_not_empty(json, "description", target.description);
    set_if_not_empty(json, "base", target.base);
    set_if_not_empty(json, "platform", target.platform);
    if (target.is_default) json["default"] = true;
    out.push_back(std::move(json));
  }
  return make_subrequest_result({{"targets", out}, {"sources", JsonArray{base64_encode(source.text)}}});
}

SubrequestResult describe_subrequests() {
  const auto subrequest = [](const char* name, const char* description) {
    const JsonArray results{JsonObject{{"Name", "result.json"}}};
    return JsonObject{{"Name", name},
                      {"Version", kSubrequestVersion},
                      {"Type", "rpc"},
                      {"Description", description},
                      {"Metadata", results}};
  };
  const JsonArray all{subrequest("frontend.outline", "List all parameters current build target supports"),
                      subrequest("frontend.targets", "List all targets current build supports"),
                      subrequest("frontend.lint", "Lint a Dockerfile"),
                      subrequest("frontend.subrequests.describe", "List available subrequest types")};
  return {{"result.json", dump(all)}, {"version", kSubrequestVersion}};
}

}  // namespace panal
