#include "compose/stack/upload.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

// Where a relative path would begin. Deep enough that no "../.." leads out of it.
constexpr std::string_view kNowhere = "/no folder/0/1/2/3/4/5/6/7/8/9/10/11/12/13/14/15";
constexpr std::string_view kAnyNowhere = "/no folder/";
constexpr std::string_view kName = "(standard input)";

std::unexpected<Error> names_a_file(const YamlMark& at, const std::string& path) {
  const std::string place =
      at.line ? std::to_string(at.line) + ":" + std::to_string(at.column) + ": " : std::string();
  return fail(Code::kForbidden, place + path +
                                    ": the web UI cannot read files that a Compose file refers to. Run "
                                    "\"panal stack deploy\" in the directory that contains them");
}

// They read files while the text is loaded or deployed.
Result<> check_services(const YamlNode& services) {
  constexpr std::array<std::string_view, 3> kFiles = {"build", "env_file", "label_file"};
  for (const YamlEntry& service : services.entries) {
    const std::string path = "services." + service.key + ".";
    for (const YamlEntry& field : service.value.entries) {
      if (std::ranges::find(kFiles, field.key) != kFiles.end())
        return names_a_file(field.mark, path + field.key);
      if (field.key == "extends" && field.value.find("file"))
        return names_a_file(field.value.find("file")->mark, path + "extends.file");
    }
  }
  return {};
}

Result<> check_alone(const std::string& text) {
  const auto documents = parse_yaml_tree(text);
  if (!documents) return {};  // said when it is loaded
  for (const YamlNode& document : *documents) {
    if (const YamlNode* include = document.find("include")) return names_a_file(include->mark, "include");
    if (const YamlNode* services = document.find("services")) TRYV(check_services(*services));
    for (const std::string section : {"secrets", "configs"}) {
      const YamlNode* all = document.find(section);
      if (!all) continue;
      for (const YamlEntry& entry : all->entries)
        if (const YamlNode* file = entry.value.find("file"))
          return names_a_file(file->mark, section + "." + entry.key + ".file");
    }
  }
  return {};
}

// Folders of nodes have whole paths. Variables may hide others until they are filled in.
Result<> check_folders(const Project& project) {
  for (const YamlEntry& service : project.section("services").entries) {
    const YamlNode* mounts = service.value.find("volumes");
    if (!mounts) continue;
    for (const YamlNode& mount : mounts->items)
      if (mount.text_of("source").starts_with(kAnyNowhere))
        return names_a_file(mount.mark, "services." + service.key + ".volumes");
  }
  for (const YamlEntry& volume : project.section("volumes").entries) {
    const YamlNode* options = volume.value.find("driver_opts");
    if (options && options->text_of("device").starts_with(kAnyNowhere))
      return names_a_file(options->mark, "volumes." + volume.key + ".driver_opts.device");
  }
  return {};
}

}  // namespace

Result<Project> load_sent(const SentFile& sent) {
  TRYV(check_alone(sent.text));
  Wish wish;
  wish.files = {"-"};
  wish.name = sent.stack;
  wish.here = kNowhere;
  wish.shell = sent.values;
  std::vector<std::string> missing;
  bool has_home = false;
  for (const WantedVariable& one : wanted_variables(sent)) {
    if (one.is_missing) missing.push_back(one.name);
    has_home |= one.name == "HOME";
  }
  if (!has_home) wish.shell["HOME"] = kNowhere;
  const std::string own_variables = wish.here + "/.env";
  const ReadFile read = [&](const std::string& path) -> Result<std::string> {
    if (path == "-") return sent.text;
    if (path == own_variables) return fail(Code::kNotFound, path);
    return names_a_file({}, path);
  };
  // A typo is said first: what is wrong whatever the values are.
  wish.keeps_variables = !missing.empty();
  TRY(Project project, load_stack(wish, read));
  if (!missing.empty()) return fail(Code::kInvalid, "required variables are not set: " + join(missing, ", "));
  TRYV(check_folders(project));
  return project;
}

Fault fault_of(const std::string& message) {
  std::string_view rest = message;
  if (rest.starts_with(kName)) rest.remove_prefix(std::min(rest.size(), kName.size() + 1));
  const size_t first = rest.find(':'), second = rest.find(':', first + 1);
  if (first == rest.npos || second == rest.npos) return {std::string(rest), 0, 0};
  const auto line = parse_int(std::string(rest.substr(0, first)));
  const auto column = parse_int(std::string(rest.substr(first + 1, second - first - 1)));
  if (!line || !column) return {std::string(rest), 0, 0};
  return {std::string(trim(rest.substr(second + 1))), static_cast<int>(*line), static_cast<int>(*column)};
}

}  // namespace panal::compose
