#include "compose/stack/upload.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

// The base directory for relative paths, which lets check_host_paths() recognize them. It is deep enough that
// a path such as "../.." stays below the prefix.
constexpr std::string_view kVirtualDir = "/virtual root/0/1/2/3/4/5/6/7/8/9/10/11/12/13/14/15";
constexpr std::string_view kVirtualDirPrefix = "/virtual root/";

std::unexpected<Error> file_reference_error(const YamlMark& mark, const std::string& path) {
  const std::string position =
      mark.line ? std::to_string(mark.line) + ":" + std::to_string(mark.column) + ": " : std::string();
  return fail(Code::kForbidden, position + path +
                                    ": the web UI cannot read files that a Compose file refers to. Run "
                                    "\"panal stack deploy\" in the directory that contains them");
}

// Rejects the service fields that read files during loading or deployment.
Result<> check_service_file_references(const YamlNode& services) {
  constexpr std::array<std::string_view, 3> kFileFieldNames = {"build", "env_file", "label_file"};
  for (const YamlEntry& service : services.entries) {
    const std::string path = "services." + service.key + ".";
    for (const YamlEntry& field : service.value.entries) {
      if (std::ranges::find(kFileFieldNames, field.key) != kFileFieldNames.end())
        return file_reference_error(field.mark, path + field.key);
      if (field.key == "extends" && field.value.find("file"))
        return file_reference_error(field.value.find("file")->mark, path + "extends.file");
    }
  }
  return {};
}

// Rejects the fields of the uploaded text that name other files, before the loader tries to read them.
Result<> check_file_references(const std::string& text) {
  const auto documents = parse_yaml_tree(text);
  if (!documents) return {};  // load_stack() reports the error
  for (const YamlNode& document : *documents) {
    if (const YamlNode* include = document.find("include"))
      return file_reference_error(include->mark, "include");
    if (const YamlNode* services = document.find("services")) TRYV(check_service_file_references(*services));
    for (const std::string section : {"secrets", "configs"}) {
      for (const YamlEntry& entry : field_or_empty(document, section).entries)
        if (const YamlNode* file = entry.value.find("file"))
          return file_reference_error(file->mark, section + "." + entry.key + ".file");
    }
  }
  return {};
}

// Rejects relative host paths, which the loader has resolved to paths below kVirtualDirPrefix. This check
// runs after interpolation, because a variable can expand to a relative path.
Result<> check_host_paths(const Project& project) {
  for (const YamlEntry& service : project.section("services").entries) {
    for (const YamlNode& mount : field_or_empty(service.value, "volumes").items)
      if (mount.text_of("source").starts_with(kVirtualDirPrefix))
        return file_reference_error(mount.mark, "services." + service.key + ".volumes");
  }
  for (const YamlEntry& volume : project.section("volumes").entries) {
    const YamlNode* options = volume.value.find("driver_opts");
    if (options && options->text_of("device").starts_with(kVirtualDirPrefix))
      return file_reference_error(options->mark, "volumes." + volume.key + ".driver_opts.device");
  }
  return {};
}

}  // namespace

Result<Project> load_upload(const UploadedFile& upload) {
  TRYV(check_file_references(upload.text));
  LoadOptions options;
  options.files = {"-"};
  options.name = upload.stack;
  options.working_dir = kVirtualDir;
  options.environment = upload.values;
  const std::string dot_env_path = options.working_dir + "/.env";
  // "-" is the uploaded text. The loader always looks for `.env`, so that file is reported as absent instead
  // of forbidden.
  const ReadFile read = [&](const std::string& path) -> Result<std::string> {
    if (path == "-") return upload.text;
    if (path == dot_env_path) return fail(Code::kNotFound, path);
    return file_reference_error({}, path);
  };
  TRY(Project project, load_stack(options, read));
  if (const std::vector missing(project.unset_variables.begin(), project.unset_variables.end());
      !missing.empty())
    return fail(Code::kInvalid, "required variables are not set: " + join(missing, ", "));
  TRYV(check_host_paths(project));
  return project;
}

}  // namespace panal::compose
