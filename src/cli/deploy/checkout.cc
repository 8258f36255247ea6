#include "cli/deploy/checkout.h"

#include <fmt/core.h>

#include <filesystem>

#include "base/fd.h"
#include "base/path.h"
#include "cli/compose/operations/local_files.h"
#include "compose/spec/map_index.h"
#include "dockerfile/ignore.h"
#include "project/machine/local_disk.h"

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

namespace {

namespace fs = std::filesystem;

// Checks each file of a checkout that a container or a build gets from a path.
class PlainFileCheck {
 public:
  PlainFileCheck(std::string root, PathPatterns ignored)
      : root_(std::move(root)), ignored_(std::move(ignored)) {}

  // `relative` is the path below the one with which the check has begun.
  Result<> check(const std::string& path, const std::string& relative = "") {
    std::error_code error;
    const std::string target = fs::canonical(path, error);
    const bool is_ignored = !relative.empty() && ignored_.matches(relative);
    if (error || !is_within(target, root_) || (is_ignored && !ignored_.may_include_descendant(relative)))
      return {};
    if (!fs::is_directory(target, error)) return is_ignored ? Result<>{} : check_content(target);
    if (!entered_.insert(target).second) return {};
    for (const std::string& name : list_dir_or_empty(target))
      if (name != ".git") TRYV(check(target + "/" + name, clean_path(relative + "/" + name)));
    return {};
  }

 private:
  // SOPS marks each value, so a mark that spans two chunks is not the only one.
  Result<> check_content(const std::string& path) const {
    return project::local_disk().read(
        path, std::bind_front(check_is_plain_file, clean_path(path.substr(root_.size()))));
  }

  const std::string root_;
  const PathPatterns ignored_;
  std::set<std::string> entered_;  // Links may form a cycle.
};

// `dockerfile` is empty for an additional context. The build reports patterns that are invalid.
PathPatterns read_ignore_patterns(const std::string& context, const std::string& dockerfile) {
  const bool has_own = !dockerfile.empty() && exists(dockerfile + ".dockerignore");
  const auto text = compose::read_project_file((has_own ? dockerfile : context + "/") + ".dockerignore");
  return PathPatterns::parse(text.value_or("")).value_or(PathPatterns());
}

}  // namespace

Result<> Checkout::examine(const compose::LoadOptions& options, const compose::ReadFile& read,
                           const std::function<std::string(const std::string&)>& locate) {
  inputs_.clear();
  loaded_.clear();
  has_all_inputs_ = false;
  const auto add = [&](const std::string& path) -> std::optional<std::string> {
    const std::string located = locate(clean_absolute_path(path));
    if (located.empty() || !is_within(located, root)) return std::nullopt;
    return *inputs_.insert(clean_path(located.substr(root.size()))).first;
  };
  Result<> checked;
  const auto project = compose::load_project(options, [&](const std::string& path) {
    Result<std::string> content = read(path);
    const std::optional<std::string> name = add(path);
    if (content && name) loaded_.insert(*name);
    if (content && name && checked) checked = check_is_plain_file(*name, *content);
    return content;
  });
  TRYV(checked);
  TRYV(project);
  has_all_inputs_ = true;

  for (const YamlEntry& service : project->section("services").entries) {
    for (const std::string& path : project::list_mounted_paths(*project, service.value))
      if (const auto name = add(path); name && checked)
        checked = PlainFileCheck(root, {}).check(root + "/" + *name);
    const YamlNode& build = compose::field_or_empty(service.value, "build");
    for (const std::string& path : project::list_build_paths(*project, service.value)) {
      const auto name = add(path);
      if (!name || !checked) continue;
      const bool is_context = path == clean_absolute_path(build.text_of("context"));
      const std::string dockerfile =
          is_context ? locate(clean_absolute_path(fs::path(path) / build.text_of("dockerfile"))) : "";
      const std::string source = root + "/" + *name;
      checked = PlainFileCheck(root, read_ignore_patterns(source, dockerfile)).check(source);
    }
  }
  return checked;
}

Result<> Checkout::examine(const std::string& directory, const project::Release& content) {
  return examine(
      content.inputs.load_options(), compose::make_recorded_reader(content.inputs),
      [&](const std::string& path) {
        const std::string relative = std::filesystem::path(path).lexically_relative(content.directory);
        return is_within(path, content.root) ? clean_absolute_path(directory + "/" + relative) : "";
      });
}

Result<> Checkout::examine(const compose::LoadOptions& options) {
  compose::LoadOptions lenient = options;
  lenient.allows_unknown_home = true;  // The project's home may provide one.
  return examine(lenient, compose::read_project_file, std::identity());
}

Result<> Checkout::check_swarm_part(const compose::Project& whole, const compose::Project& part) const {
  if (!whole.unset_variables.empty())
    return fail(Code::kInvalid,
                "the project needs these variables, which --env NAME=VALUE sets: " +
                    join(std::vector(whole.unset_variables.begin(), whole.unset_variables.end()), ", "));
  for (const YamlEntry& service : part.section("services").entries)
    for (const std::string& path : project::list_bind_sources(part, service.value))
      if (is_within(path, root))
        return fail(
            Code::kInvalid,
            fmt::format("service {} mounts ./{} of the repository, which no node has: without a home, "
                        "only small files can be mounted, and only read-only",
                        service.key, clean_path(path.substr(root.size()))));
  return {};
}

}  // namespace panal::deploy
