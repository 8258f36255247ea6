#include "cli/deploy/checkout.h"

#include <fmt/core.h>

#include <filesystem>

#include "base/path.h"
#include "cli/compose/operations/local_files.h"
#include "cli/home/disk_files.h"

namespace panal::deploy {

static Result<> check_is_plain_file(const std::string& name, std::string_view content) {
  if (content.contains("ENC[AES256_GCM,data:"))
    return fail(Code::kUnsupported, name +
                                        " is encrypted by SOPS, which Panal does not decrypt: keep the plain "
                                        "file only on the node, or store its values with --env");
  if (content.starts_with(std::string_view("\0GITCRYPT\0", 10)))
    return fail(
        Code::kUnsupported,
        name +
            " is encrypted by git-crypt, which Panal does not unlock: keep the plain file only on the node");
  if (content.starts_with("version https://git-lfs.github.com/spec/"))
    return fail(Code::kUnsupported, name + " is stored in Git LFS: install git-lfs on each manager");
  return {};
}

Result<> Checkout::examine(const compose::LoadOptions& options, const compose::ReadFile& read,
                           const std::function<std::string(const std::string&)>& locate) {
  inputs_.clear();
  loaded_.clear();
  has_all_inputs_ = false;
  const auto add = [&](const std::string& path) {
    const std::string located = locate(clean_absolute_path(path));
    if (located.empty() || !is_within(located, root)) return std::string();
    return *inputs_.insert(clean_path(located.substr(root.size()))).first;
  };
  Result<> checked;
  const auto project = compose::load_project(options, [&](const std::string& path) {
    Result<std::string> content = read(path);
    const std::string name = add(path);
    if (content) loaded_.insert(name);
    if (content && checked && !name.empty()) checked = check_is_plain_file(name, *content);
    return content;
  });
  TRYV(checked);
  TRYV(project);
  has_all_inputs_ = true;

  for (const YamlEntry& service : project->section("services").entries) {
    for (const std::string& path : compose::list_build_paths(*project, service.value)) add(path);
    for (const std::string& path : compose::list_mounted_paths(*project, service.value))
      if (const std::string name = add(path); checked && !name.empty())
        checked = check_is_plain_file(name, home::read_disk_file(root + "/" + name).content);
  }
  return checked;
}

Result<> Checkout::examine(const std::string& directory, const compose::ReleaseContent& content) {
  return examine(
      content.inputs.load_options(), compose::make_recorded_reader(content.inputs),
      [&](const std::string& path) {
        const std::string relative = std::filesystem::path(path).lexically_relative(content.directory);
        return is_within(path, content.root) ? clean_absolute_path(directory + "/" + relative) : "";
      });
}

Result<> Checkout::examine(const compose::LoadOptions& options) {
  return examine(options, compose::read_project_file, std::identity());
}

Result<> Checkout::check_swarm_part(const compose::Project& whole, const compose::Project& part) const {
  if (!whole.unset_variables.empty())
    return fail(Code::kInvalid,
                "the project needs these variables, which --env NAME=VALUE sets: " +
                    join(std::vector(whole.unset_variables.begin(), whole.unset_variables.end()), ", "));
  for (const YamlEntry& service : part.section("services").entries)
    for (const std::string& path : compose::list_bind_sources(part, service.value))
      if (is_within(path, root))
        return fail(
            Code::kInvalid,
            fmt::format("service {} mounts ./{} of the repository, which no node has: without a home, "
                        "only small files can be mounted, and only read-only",
                        service.key, clean_path(path.substr(root.size()))));
  return {};
}

}  // namespace panal::deploy
