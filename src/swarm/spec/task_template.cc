#include "swarm/spec/task_template.h"

#include "base/template/template.h"
#include "base/text.h"

namespace panal {

using Arguments = std::vector<Json>;

static constexpr const char* kTemplateName = "expansion";  // appears in errors, as in Docker

static Json template_data(const TemplateScope& scope) {
  const ClusterTask& task = scope.task;
  // A global task has the slot 0, and uses its node's ID instead.
  const std::string slot = task.slot ? std::to_string(task.slot) : scope.node_id;
  const std::string& architecture = scope.node.architecture;
  // Templates see the kernel's names for architectures, as `uname -m` prints them.
  const JsonObject platform{{"Architecture", architecture == "amd64"   ? "x86_64"
                                             : architecture == "arm64" ? "aarch64"
                                                                       : architecture},
                            {"OS", scope.node.os}};
  return JsonObject{
      {"Service",
       JsonObject{
           {"ID", task.service_id}, {"Name", task.service_name}, {"Labels", to_json(task.service_labels)}}},
      {"Node", JsonObject{{"ID", scope.node_id}, {"Hostname", scope.node.hostname}, {"Platform", platform}}},
      {"Task", JsonObject{{"ID", task.meta.id},
                          {"Name", task.service_name + "." + slot + "." + task.meta.id},
                          {"Slot", slot}}}};
}

static Result<std::string> string_argument(const Arguments& args, size_t index) {
  if (index < args.size() && args[index].is_string()) return str(args[index]);
  return fail(Code::kInvalid, "invalid arguments: expected strings");
}

// Implements the template function `join SEPARATOR TEXT...`.
static Result<Json> join_strings(const Arguments& args) {
  TRY(const std::string separator, string_argument(args, 0));
  std::string out;
  for (size_t i = 1; i < args.size(); ++i) {
    TRY(const std::string text, string_argument(args, i));
    out += (i > 1 ? separator : "") + text;
  }
  return Json(std::string_view(out));
}

// Returns the template functions that a templated secret or config may call.
static TemplateFunctions file_functions(const TemplateFiles& files) {
  const auto reader = [](const auto& get) {
    return [get](const Arguments& args) -> Result<Json> {
      TRY(const std::string name, string_argument(args, 0));
      TRY(const std::string text, get(name));
      return Json(std::string_view(text));
    };
  };
  // `env NAME` ignores the letter case, and yields an empty string for a variable that is not set.
  const auto variable = [env = files.env](const std::string& name) -> Result<std::string> {
    for (const auto& entry : env)
      if (const size_t equals = entry.find('=');
          equals != std::string::npos && lower(entry.substr(0, equals)) == lower(name))
        return entry.substr(equals + 1);
    return "";
  };
  return {{"join", join_strings},
          {"env", reader(variable)},
          {"secret", reader(files.secret)},
          {"config", reader(files.config)}};
}

static Result<std::string> expand(const std::string& text, const TemplateScope& scope,
                                  TemplateFunctions functions) {
  if (!text.contains("{{")) return text;
  TRY(const Template parsed, Template::parse(kTemplateName, text, std::move(functions)));
  return parsed.run(template_data(scope));
}

Result<std::string> expand_template(const std::string& text, const TemplateScope& scope) {
  return expand(text, scope, {{"join", join_strings}});
}

Result<std::string> expand_file_template(const std::string& text, const TemplateScope& scope,
                                         const TemplateFiles& files) {
  return expand(text, scope, file_functions(files));
}

Result<> check_file_template(const std::string& text) {
  TRYV(Template::parse(kTemplateName, text, file_functions({})));
  return {};
}

ClusterTask make_sample_task(const ServiceSpec& spec) {
  ClusterTask task;
  // Swarm IDs have 25 characters.
  task.meta.id = task.service_id = std::string(25, 'x');
  task.service_name = spec.name;
  task.service_labels = spec.labels;
  task.slot = 1;
  task.spec = spec.task;
  return task;
}

}  // namespace panal
