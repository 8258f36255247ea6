#include "project/model/inputs.h"

#include <algorithm>
#include <memory>

#include "compose/print/print.h"

namespace panal::compose {

LoadOptions ProjectInputs::load_options() const {
  return {.files = files,
          .env_files = env_files,
          .profiles = profiles,
          .name = name,
          .working_dir = working_dir,
          .environment = environment,
          // record_project() drops HOME if the project is the same without it.
          .allows_unknown_home = true};
}

ReadFile make_recorded_reader(const ProjectInputs& inputs) {
  return [contents = inputs.contents](const std::string& path) -> Result<std::string> {
    const auto found = contents.find(path);
    if (found == contents.end()) return fail(Code::kNotFound, "open " + path + ": no such file or directory");
    return base64_decode(found->second).value_or("");
  };
}

Result<Project> load_recorded_project(const ProjectInputs& inputs) {
  TRY(Project project, load_project(inputs.load_options(), make_recorded_reader(inputs)));
  project.default_environment = inputs.default_environment;
  return project;
}

// Covers the values that the model refers to only by name.
static std::string describe_loaded_project(const Project& project) {
  std::string text = to_yaml(project.model) + join(project.files, ",") + join(project.env_files, ",");
  for (const std::string_view section : {"secrets", "configs"})
    for (const YamlEntry& entry : project.section(section).entries)
      text += "\n" + project.environment_value(section, entry.key).value_or("\n");
  return text;
}

bool is_same_project(const Project& a, const Project& b) {
  return describe_loaded_project(a) == describe_loaded_project(b);
}

static bool is_compose_setting(const std::string& variable) {
  return variable == "COMPOSE_COMPATIBILITY" || variable == "DOCKER_DEFAULT_PLATFORM";
}

Result<Project> record_project(ProjectInputs& inputs, const ReadFile& read) {
  const auto texts = std::make_shared<std::map<std::string, std::string>>();
  LoadOptions options = inputs.load_options();
  options.allows_unknown_home = false;
  TRY(Project project, load_project(options, [texts, read](const std::string& path) {
        Result<std::string> text = read(path);
        if (text) (*texts)[path] = *text;
        return text;
      }));
  project.default_environment = inputs.default_environment;
  inputs.contents.clear();
  for (const auto& [path, text] : *texts) inputs.contents[path] = base64_encode(text);

  // A shell has many variables, so it first tries without any, and without those that no file names.
  const auto try_without = [&](const std::function<bool(const std::string&)>& is_dropped) {
    ProjectInputs reduced = inputs;
    const auto drops = [&](const auto& entry) {
      return !is_compose_setting(entry.first) && is_dropped(entry.first);
    };
    if (std::erase_if(reduced.environment, drops) == 0) return;
    if (const auto other = load_recorded_project(reduced); other && is_same_project(*other, project))
      inputs.environment = std::move(reduced.environment);
  };
  try_without([](const std::string&) { return true; });
  try_without([&texts](const std::string& name) {
    return name != "HOME" && !name.starts_with("COMPOSE_") &&
           std::ranges::none_of(*texts, [&name](const auto& file) { return file.second.contains(name); });
  });
  for (const auto& [name, value] : Variables(inputs.environment))
    try_without([&name](const std::string& other) { return other == name; });
  return project;
}

}  // namespace panal::compose
