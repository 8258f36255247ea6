#include "swarm/spec/task_template.h"

#include "base/template/template.h"
#include "base/text.h"

namespace panal {

using Arguments = std::vector<Json>;

static constexpr const char* kName = "expansion";  // as Docker's errors call it

static Json data_of(const TemplateScope& s) {
  const ClusterTask& t = s.task;
  const std::string slot = t.slot ? std::to_string(t.slot) : s.node_id;
  const std::string& architecture = s.node.architecture;
  const JsonObject platform{{"Architecture", architecture == "amd64"   ? "x86_64"
                                             : architecture == "arm64" ? "aarch64"
                                                                       : architecture},
                            {"OS", s.node.os}};
  return JsonObject{
      {"Service",
       JsonObject{{"ID", t.service_id}, {"Name", t.service_name}, {"Labels", to_json(t.service_labels)}}},
      {"Node", JsonObject{{"ID", s.node_id}, {"Hostname", s.node.hostname}, {"Platform", platform}}},
      {"Task",
       JsonObject{
           {"ID", t.meta.id}, {"Name", t.service_name + "." + slot + "." + t.meta.id}, {"Slot", slot}}}};
}

static Result<std::string> text_of(const Arguments& a, size_t at) {
  if (at < a.size() && a[at].is_string()) return str(a[at]);
  return fail(Code::kInvalid, "invalid arguments: expected strings");
}

// join SEPARATOR TEXT...
static Result<Json> join_texts(const Arguments& a) {
  TRY(const std::string separator, text_of(a, 0));
  std::string out;
  for (size_t i = 1; i < a.size(); ++i) {
    TRY(const std::string text, text_of(a, i));
    out += (i > 1 ? separator : "") + text;
  }
  return Json(std::string_view(out));
}

static TemplateFunctions file_functions(const TemplateFiles& files) {
  const auto reader = [](const auto& get) {
    return [get](const Arguments& a) -> Result<Json> {
      TRY(const std::string name, text_of(a, 0));
      TRY(const std::string text, get(name));
      return Json(std::string_view(text));
    };
  };
  const auto variable = [env = files.env](const std::string& name) -> Result<std::string> {
    for (const auto& v : env)
      if (const size_t equals = v.find('=');
          equals != std::string::npos && lower(v.substr(0, equals)) == lower(name))
        return v.substr(equals + 1);
    return "";
  };
  return {{"join", join_texts},
          {"env", reader(variable)},
          {"secret", reader(files.secret)},
          {"config", reader(files.config)}};
}

static Result<std::string> fill(const std::string& text, const TemplateScope& scope,
                                TemplateFunctions functions) {
  if (!text.contains("{{")) return text;
  TRY(const Template made, Template::parse(kName, text, std::move(functions)));
  return made.run(data_of(scope));
}

Result<std::string> fill_template(const std::string& text, const TemplateScope& scope) {
  return fill(text, scope, {{"join", join_texts}});
}

Result<std::string> fill_file(const std::string& text, const TemplateScope& scope,
                              const TemplateFiles& files) {
  return fill(text, scope, file_functions(files));
}

Result<> check_file_template(const std::string& text) {
  TRYV(Template::parse(kName, text, file_functions({})));
  return {};
}

}  // namespace panal
