#include "project/home/edit.h"

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "base/text_encoding.h"
#include "compose/load/discovery.h"
#include "compose/plan/convert.h"
#include "project/home/directory.h"
#include "project/plan/files.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxSourceBytes = 3 << 20, kMaxMountedSourceBytes = 128 << 10, kMaxFilesInSourceMount = 32;

// A tool such as Portainer has the files that the labels name only inside its own container.
compose::ProjectInputs find_running_inputs(const Disk& disk, const HomeState& home) {
  if (home.is_deployed) return home.previous->inputs;
  compose::ProjectInputs inputs{.working_dir = home.directory};
  if (home.containers.empty()) return inputs;
  inputs.env_files = home.env_files;
  if (std::ranges::all_of(home.compose_files, [&disk](const std::string& path) { return disk.exists(path); }))
    inputs.files = home.compose_files;
  return inputs;
}

// The search also covers the directories above, whose files are not the project's.
bool has_compose_file(const Disk& disk, const HomeState& home) {
  if (home.directory.empty()) return false;
  compose::ProjectInputs inputs = find_running_inputs(disk, home);
  if (!inputs.files.empty()) return disk.exists(inputs.files.front());
  inputs.env_files.clear();
  const auto found = compose::discover_project_files(
      inputs.load_options(), [&disk](const std::string& path) { return disk.read_text(path); });
  return found ? is_within(found->files.front(), home.directory) : !found.error().is(compose::kNoComposeFile);
}

// Removes the env files that neither the node nor the edit has, and returns them. `.env` takes their place.
std::vector<std::string> drop_lost_env_files(const Disk& disk, const std::string& directory,
                                             const ProjectEdit& edit, compose::ProjectInputs& inputs) {
  std::vector<std::string> lost;
  for (const std::string& path : std::exchange(inputs.env_files, {})) {
    const auto is_same = [&](const SourceText& file) { return directory + "/" + file.name == path; };
    (disk.exists(path) || std::ranges::any_of(edit.files, is_same) ? inputs.env_files : lost).push_back(path);
  }
  return lost;
}

bool is_regular_version(const std::string& version) {
  return !version.empty() && version != kOpaqueVersion && !is_link(version);
}

Result<> add_edited_file(const std::string& found, const SourceText& file, Tree& tree) {
  if (!found.empty() && !is_regular_version(found))
    return fail(Code::kConflict,
                file.name + " is not a regular file on the node, so an edit cannot replace it");
  const FileKind kind = !found.empty()     ? kind_of(found)
                        : file.is_script() ? FileKind::kExecutable
                                           : FileKind::kRegular;
  const std::string content = file.content(), digest = sha256_hex(content), path = clean_path(file.name);
  tree.versions[path] = static_cast<char>(kind) + digest;
  tree.contents[digest] = base64_encode(content);
  (*tree.bases)[path] = file.version;
  if (content.size() > compose::kMaxSmallFileBytes) tree.large_files.push_back(path);
  return {};
}

class SourceList {
 public:
  explicit SourceList(std::string directory) : directory_(std::move(directory)) {}

  // An empty `version` marks a file that an edit cannot replace.
  void add(const std::string& path, const std::string& content, const std::string& version) {
    const std::string decoded = decode_text_file(content).value_or(content);
    const std::string name = to_utf8(fs::path(path).lexically_relative(directory_).string());
    if (decoded.contains('\0') || std::ranges::count(files_, name, &SourceText::name) > 0) return;
    if (files_.size() == kMaxEditedFiles || bytes_ + decoded.size() > kMaxSourceBytes) {
      is_partial_ = true;
      return;
    }
    bytes_ += decoded.size();
    const std::string text = to_utf8(decoded);
    const bool is_editable = is_regular_version(version) && is_within(path, directory_) && text == decoded;
    files_.push_back({.name = name, .text = text, .version = version, .is_read_only = !is_editable});
  }

  // A writable directory holds data, and so does a large one.
  void add_mount(const Disk& disk, const std::string& source, bool is_read_only) {
    std::vector<std::string> paths;
    const auto visit = [&](const std::string& path, const FileStatus& status) {
      if (status.type == FileType::kRegular && status.size <= kMaxMountedSourceBytes) paths.push_back(path);
      return is_read_only ? Disk::Walk::kEnter : Disk::Walk::kSkip;
    };
    if (!is_within(source, directory_) || !disk.walk(source, kMaxFilesInSourceMount, visit)) return;
    std::ranges::sort(paths);
    for (const std::string& path : paths)
      if (const Result<std::string> content = disk.read_text(path); content && *content == to_utf8(*content))
        add(path, *content, disk.read_version(path));
  }

  JsonObject describe(const Release* content) const {
    Variables variables;
    if (content) {
      variables = content->inputs.environment;
      variables.erase("HOME");
      variables.erase("PWD");
      variables.merge(Variables(content->stored_variables));
    }
    JsonArray warnings;
    if (is_partial_) warnings.emplace_back("The project has more files than the editor can show.");
    return {{"Files", to_json(files_)},
            {"Variables", to_json(variables)},
            {"Profiles", to_json(content ? content->inputs.profiles : std::vector<std::string>())},
            {"Directory", to_utf8(directory_)},
            {"Warnings", std::move(warnings)}};
  }

 private:
  const std::string directory_;
  std::vector<SourceText> files_;
  size_t bytes_ = 0;
  bool is_partial_ = false;
};

// The main file of a project that has loaded comes first, and env files come last.
std::vector<std::string> order_inputs(const std::map<std::string, std::string>& contents,
                                      const Result<compose::Project>& project) {
  std::vector<std::string> paths = project ? project->files : std::vector<std::string>();
  std::erase_if(paths, [&contents](const std::string& path) { return !contents.contains(path); });
  for (const auto& [path, content] : contents) paths.push_back(path);
  std::ranges::stable_partition(paths, std::not_fn(may_be_env_file));
  return paths;
}

void add_mounted_sources(const Disk& disk, const compose::Project& project, const YamlNode& service,
                         SourceList& list) {
  for (const YamlNode& mount : compose::field_or_empty(service, "volumes").items)
    if (mount.text_of("type") == "bind")
      list.add_mount(disk, clean_absolute_path(mount.text_of("source")),
                     compose::is_enabled(mount, "read_only"));
  for (const YamlNode& reference : compose::field_or_empty(service, "configs").items)
    if (const YamlNode* file =
            compose::find_path(project.section("configs"), {reference.text_of("source"), "file"}))
      list.add_mount(disk, clean_absolute_path(file->text), /*is_read_only=*/true);
  if (const YamlNode* build = service.find("build"))
    list.add_mount(disk,
                   clean_absolute_path(fs::path(build->text_of("context")) / build->text_of("dockerfile")),
                   /*is_read_only=*/false);
}

}  // namespace

void add_stack_env(const Disk& disk, const ProjectEdit& edit, const std::string& directory,
                   std::vector<std::string>& env_files) {
  const auto is_edited = [&edit](const char* name) {
    return std::ranges::count(edit.files, name, &SourceText::name) > 0;
  };
  const std::string path = directory + "/stack.env";
  if (!is_edited("stack.env") || std::ranges::count(env_files, path) > 0) return;
  // Any named file replaces the default one.
  if (env_files.empty() && (is_edited(".env") || disk.exists(directory + "/.env")))
    env_files.push_back(directory + "/.env");
  env_files.push_back(path);
}

Result<> apply_edit(const Machine& machine, const Store& store, const HomeState& home,
                    PrepareRequest& request) {
  const Disk& disk = machine.disk;
  Source& source = request.source;
  const ProjectEdit edit = *std::exchange(source.edit, std::nullopt);
  TRYV(check_project_edit(edit));
  source.directory = source.directory_id = "";
  if (!edit.files.empty())
    source.tree = {.origin = {.copy = "the web UI", .time = machine.now().time_since_epoch() / 1s},
                   .bases = FileVersions()};
  TRY(const DirectoryChoice directory, choose_directory(machine, store, home, request));
  if (directory.path.empty() || (!source.tree && !disk.exists(directory.path)))
    return fail(Code::kNotFound, "the node has no project " + request.project);
  for (const SourceText& file : edit.files)
    TRYV(add_edited_file(disk.read_version(directory.path + "/" + file.name), file, *source.tree));

  compose::ProjectInputs running =
      directory.path == home.directory ? find_running_inputs(disk, home) : compose::ProjectInputs();
  if (source.tree && home.awaits_source()) drop_lost_env_files(disk, directory.path, edit, running);
  add_stack_env(disk, edit, directory.path, running.env_files);
  for (const std::string& name : source.removed_variables) running.environment.erase(name);
  source.directory = directory.path;
  source.directory_id = disk.identify(directory.path);
  source.working_dir = std::move(running.working_dir);
  source.files = std::move(running.files);
  source.env_files = std::move(running.env_files);
  source.profiles = edit.profiles.value_or(running.profiles);
  source.environment = std::move(running.environment);
  source.default_environment = std::move(running.default_environment);
  source.has_name = true;
  return {};
}

Result<JsonObject> read_source(const Disk& disk, const HomeState& home, const std::string& project) {
  if (home.awaits_source() && !has_compose_file(disk, home))
    return JsonObject{{"NeedsFiles", true}, {"Directory", to_utf8(home.directory)}};
  if (home.directory.empty()) return fail(Code::kNotFound, "the node has no project " + project);
  compose::ProjectInputs inputs = find_running_inputs(disk, home);
  inputs.name = project;
  const auto lost = home.awaits_source() ? drop_lost_env_files(disk, home.directory, {}, inputs)
                                         : std::vector<std::string>();
  std::map<std::string, std::string> contents;
  // A project that does not load needs its editor most.
  const auto loaded = compose::load_project(inputs.load_options(), [&](const std::string& path) {
    Result<std::string> content = disk.read_text(path);
    if (content) contents[path] = *content;
    return content;
  });
  SourceList list(home.directory);
  for (const std::string& path : order_inputs(contents, loaded))
    list.add(path, contents.at(path), disk.read_version(path));
  if (loaded)
    for (const YamlEntry& service : loaded->section("services").entries)
      add_mounted_sources(disk, *loaded, service.value, list);
  JsonObject out = list.describe(home.previous ? &*home.previous : nullptr);
  if (!loaded) out["Warnings"].get_array().emplace_back(to_utf8(loaded.error().message));
  for (const std::string& path : lost)
    out["Warnings"].get_array().emplace_back(
        to_utf8("The project runs with " + path + ", which the node lacks."));
  if (home.awaits_source() && (!loaded || !lost.empty())) out["NeedsFiles"] = true;
  return out;
}

JsonObject read_recorded_source(const Release& content) {
  const std::map<std::string, std::string>& contents = content.inputs.contents;
  SourceList list(content.directory);
  for (const std::string& path : order_inputs(contents, compose::load_recorded_project(content.inputs)))
    list.add(path, base64_decode(contents.at(path)).value_or(""), /*version=*/"");
  return list.describe(&content);
}

}  // namespace panal::project
