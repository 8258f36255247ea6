#include "cli/home/edit.h"

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "base/text_encoding.h"
#include "cli/compose/operations/local_files.h"
#include "cli/format/values.h"
#include "compose/load/discovery.h"
#include "sys/tls/sha256_digest.h"

namespace panal::home {

namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxSourceBytes = 3 << 20, kMaxMountedSourceBytes = 128 << 10, kMaxFilesInSourceMount = 32;

// A tool such as Portainer has the files that the labels name only inside its own container.
compose::ProjectInputs find_running_inputs(const HomeSurvey& survey) {
  if (survey.previous) return survey.previous->inputs;
  compose::ProjectInputs inputs{.working_dir = survey.directory, .env_files = survey.env_files};
  if (std::ranges::all_of(survey.compose_files, [](const std::string& path) { return exists(path); }))
    inputs.files = survey.compose_files;
  return inputs;
}

// The search also covers the directories above, whose files are not the project's.
bool has_compose_file(const HomeSurvey& survey) {
  if (survey.directory.empty()) return false;
  compose::ProjectInputs inputs = find_running_inputs(survey);
  if (!inputs.files.empty()) return exists(inputs.files.front());
  inputs.env_files.clear();
  const auto found = compose::discover_project_files(inputs.load_options(), compose::read_project_file);
  return found ? is_within(found->files.front(), survey.directory)
               : !found.error().is(compose::kNoComposeFile);
}

// Removes the env files that neither the node nor the edit has, and returns them. `.env` takes their place.
std::vector<std::string> drop_lost_env_files(const std::string& directory, const ProjectEdit& edit,
                                             compose::ProjectInputs& inputs) {
  std::vector<std::string> lost;
  for (const std::string& path : std::exchange(inputs.env_files, {})) {
    const auto is_same = [&](const SourceText& file) { return directory + "/" + file.name == path; };
    (exists(path) || std::ranges::any_of(edit.files, is_same) ? inputs.env_files : lost).push_back(path);
  }
  return lost;
}

bool is_regular_version(const std::string& version) {
  return !version.empty() && version != compose::kOpaqueVersion &&
         compose::kind_of(version) != compose::FileKind::kLink;
}

Result<> add_edited_file(const HomeSurvey& survey, const SourceText& file, Upload& upload) {
  const std::string found = read_disk_file(survey.directory + "/" + file.name).version;
  if (!found.empty() && !is_regular_version(found))
    return fail(Code::kConflict,
                file.name + " is not a regular file on the node, so an edit cannot replace it");
  const compose::FileKind new_kind =
      file.is_script() ? compose::FileKind::kExecutable : compose::FileKind::kRegular;
  const compose::FileKind kind = found.empty() ? new_kind : compose::kind_of(found);
  const std::string content = file.content(), digest = sha256_hex(content);
  upload.versions[clean_path(upload.subdirectory + "/" + file.name)] = static_cast<char>(kind) + digest;
  upload.contents[digest] = base64_encode(content);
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
  void add_mount(const std::string& source, bool is_read_only) {
    if (!is_within(source, directory_)) return;
    std::set<std::string> paths = {source};
    std::error_code error;
    for (auto entry = fs::recursive_directory_iterator(source, error);
         is_read_only && !error && entry != fs::end(entry); entry.increment(error))
      if (paths.insert(entry->path()); paths.size() > kMaxFilesInSourceMount + 1) return;
    for (const std::string& path : paths)
      if (fs::is_regular_file(fs::symlink_status(path, error)) &&
          fs::file_size(path, error) <= kMaxMountedSourceBytes)
        if (const DiskFile file = read_disk_file(path); file.content == to_utf8(file.content))
          add(path, file.content, file.version);
  }

  JsonObject describe(const compose::ReleaseContent* content) const {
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
  std::ranges::stable_partition(
      paths, [](const std::string& path) { return path.ends_with(".yaml") || path.ends_with(".yml"); });
  return paths;
}

void add_mounted_sources(const compose::Project& project, const YamlNode& service, SourceList& list) {
  for (const YamlNode& mount : compose::field_or_empty(service, "volumes").items)
    if (mount.text_of("type") == "bind")
      list.add_mount(clean_absolute_path(mount.text_of("source")), compose::is_enabled(mount, "read_only"));
  for (const YamlNode& reference : compose::field_or_empty(service, "configs").items)
    if (const YamlNode* file =
            compose::find_path(project.section("configs"), {reference.text_of("source"), "file"}))
      list.add_mount(clean_absolute_path(file->text), /*is_read_only=*/true);
  if (const YamlNode* build = service.find("build"))
    list.add_mount(clean_absolute_path(fs::path(build->text_of("context")) / build->text_of("dockerfile")),
                   /*is_read_only=*/false);
}

}  // namespace

bool adopts_with_files(const HomeSurvey& survey, const PrepareRequest& request) {
  return request.edit && !request.edit->files.empty() && survey.awaits_files();
}

void add_stack_env(const ProjectEdit& edit, const std::string& directory,
                   std::vector<std::string>& env_files) {
  const auto is_edited = [&edit](const char* name) {
    return std::ranges::count(edit.files, name, &SourceText::name) > 0;
  };
  const std::string path = directory + "/stack.env";
  if (!is_edited("stack.env") || std::ranges::count(env_files, path) > 0) return;
  // Any named file replaces the default one.
  if (env_files.empty() && (is_edited(".env") || exists(directory + "/.env")))
    env_files.push_back(directory + "/.env");
  env_files.push_back(path);
}

Result<> complete_edit(HomeSurvey& survey, PrepareRequest& request) {
  const ProjectEdit& edit = *request.edit;
  TRYV(check_project_edit(edit));
  if (survey.directory.empty()) return fail(Code::kNotFound, "the node has no project " + request.project);
  compose::ProjectInputs running = find_running_inputs(survey);
  if (adopts_with_files(survey, request)) drop_lost_env_files(survey.directory, edit, running);
  add_stack_env(edit, survey.directory, running.env_files);
  request.working_dir = std::move(running.working_dir);
  request.files = std::move(running.files);
  request.env_files = std::move(running.env_files);
  request.profiles = edit.profiles.value_or(running.profiles);
  request.environment = std::move(running.environment);
  for (const std::string& name : request.removed_variables) request.environment->erase(name);
  request.default_environment = std::move(running.default_environment);
  survey.is_sender_at_home = edit.files.empty();
  if (edit.files.empty()) return {};

  request.upload = {.subdirectory = clean_path(survey.directory.substr(survey.find_root().size())),
                    .origin = {.copy = "the web UI", .time = cli::wall_time_now().time_since_epoch() / 1s},
                    .is_edit = true};
  for (const SourceText& file : edit.files) TRYV(add_edited_file(survey, file, *request.upload));
  return {};
}

std::vector<std::string> find_edit_conflicts(const HomeSurvey& survey, const ProjectEdit& edit) {
  std::vector<std::string> questions;
  for (const SourceText& file : edit.files) {
    const std::string path = survey.directory + "/" + file.name;
    if (const DiskFile found = read_disk_file(path);
        !found.version.empty() && found.version != file.version && found.content != file.content())
      questions.push_back(path + (file.version.empty()
                                      ? " exists already, and is replaced."
                                      : " is not the version that you have edited, and is replaced."));
  }
  return questions;
}

Result<JsonObject> read_source(const HomeSurvey& survey, const std::string& project) {
  if (survey.awaits_files() && !has_compose_file(survey))
    return JsonObject{{"NeedsFiles", true}, {"Directory", to_utf8(survey.directory)}};
  if (survey.directory.empty()) return fail(Code::kNotFound, "the node has no project " + project);
  compose::ProjectInputs inputs = find_running_inputs(survey);
  inputs.name = project;
  const auto lost =
      survey.awaits_files() ? drop_lost_env_files(survey.directory, {}, inputs) : std::vector<std::string>();
  std::map<std::string, std::string> contents;
  // A project that does not load needs its editor most.
  const auto loaded = compose::load_project(inputs.load_options(), [&contents](const std::string& path) {
    Result<std::string> content = compose::read_project_file(path);
    if (content) contents[path] = *content;
    return content;
  });
  SourceList list(survey.directory);
  for (const std::string& path : order_inputs(contents, loaded))
    list.add(path, contents.at(path), read_disk_file(path).version);
  if (loaded)
    for (const YamlEntry& service : loaded->section("services").entries)
      add_mounted_sources(*loaded, service.value, list);
  JsonObject out = list.describe(survey.previous ? &*survey.previous : nullptr);
  if (!loaded) out["Warnings"].get_array().emplace_back(to_utf8(loaded.error().message));
  for (const std::string& path : lost)
    out["Warnings"].get_array().emplace_back(
        to_utf8("The project runs with " + path + ", which the node lacks."));
  if (survey.awaits_files() && (!loaded || !lost.empty())) out["NeedsFiles"] = true;
  return out;
}

JsonObject read_recorded_source(const compose::ReleaseContent& content) {
  const std::map<std::string, std::string>& contents = content.inputs.contents;
  SourceList list(content.directory);
  for (const std::string& path : order_inputs(contents, compose::load_recorded_project(content.inputs)))
    list.add(path, base64_decode(contents.at(path)).value_or(""), /*version=*/"");
  return list.describe(&content);
}

}  // namespace panal::home
