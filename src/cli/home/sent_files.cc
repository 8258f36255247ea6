#include "cli/home/sent_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/compose/operations/local_files.h"
#include "compose/spec/scalars.h"
#include "dockerfile/ignore.h"
#include "sys/tls/sha256_digest.h"

namespace panal::home {

using compose::FileKind;
using compose::parent_dir;

static constexpr size_t kMaxFollowedLinks = 16;

static bool is_compose_file_name(const std::string& path) {
  const std::string name = lower(path);
  return name.ends_with(".yaml") || name.ends_with(".yml") || name.ends_with(".json");
}

static std::string follow_link(const std::string& link, const std::string& target) {
  return clean_absolute_path(target.starts_with('/') ? target : parent_dir(link) + "/" + target);
}

// A person's directory may lack the repository's layout. Only the project's own files can be sent then.
SentFiles::SentFiles(const Upload& upload, const std::string& directory, const ProjectStore& store,
                     const FileLedger& ledger)
    : upload_(upload), store_(store), ledger_(ledger), target_{.root = directory, .directory = directory} {
  const std::string suffix = "/" + upload.subdirectory;
  if (!upload.subdirectory.empty() && directory.ends_with(suffix) && directory != suffix)
    target_.root.resize(directory.size() - suffix.size());
  else if (!upload.subdirectory.empty())
    prefix_ = upload.subdirectory + "/";
  for (const auto& [path, version] : upload.versions)
    if (path.starts_with(prefix_) && path == clean_path(path) && !version.empty())
      versions_[target_.root + "/" + path.substr(prefix_.size())] = version;
  for (const std::string& path : upload.private_files)
    if (path.starts_with(prefix_)) private_files_.insert(target_.root + "/" + path.substr(prefix_.size()));
  if (upload.is_edit) want_edit();
}

// An edit replaces its files whatever uses them. Those that Panal has written earlier stay as they are.
void SentFiles::want_edit() {
  for (const auto& [path, version] : versions_) target_.manifest[path] = {version, /*is_input=*/true};
  for (const auto& [path, record] : ledger_.files)
    if (!record.version.empty() && is_within(path, root()) && !read_disk_file(path).version.empty() &&
        versions_.try_emplace(path, record.version).second)
      target_.manifest[path] = {record.version};
}

Result<std::string> SentFiles::read_edited(const std::string& path) {
  std::error_code error;
  auto wanted = target_.manifest.find(path);
  if (wanted == target_.manifest.end() || !wanted->second.is_input)
    if (const auto linked = target_.manifest.find(std::filesystem::canonical(path, error));
        linked != target_.manifest.end())
      wanted = linked;
  if (wanted == target_.manifest.end()) return compose::read_project_file(path);
  wanted->second.is_env = !is_compose_file_name(path);
  return wanted->second.is_input ? find_content(wanted->first) : compose::read_project_file(path);
}

Result<std::string> SentFiles::find_content(const std::string& path) {
  const std::string& version = versions_.at(path);
  const std::string relative = prefix_ + path.substr(root().size() + 1), digest = compose::digest_of(version);
  if (version == compose::kOpaqueVersion)
    return fail(
        Code::kTooLarge,
        fmt::format(
            "cannot send {}: it must be a readable file of at most {} MiB, or an initialized submodule",
            relative, kMaxFileBytes >> 20));
  if (const auto sent = upload_.contents.find(digest); sent != upload_.contents.end()) {
    std::string content = base64_decode(sent->second).value_or("");
    if (sha256_hex(content) == digest) return content;
    return fail(Code::kConflict, relative + " has changed while it was sent");
  }
  if (Result<std::string> stored = store_.read_content(digest)) return stored;
  if (DiskFile found = read_disk_file(path); found.version == version) return std::move(found.content);
  needed_.insert(relative);
  return fail(Code::kUnavailable, relative + " has not been sent");
}

Result<std::string> SentFiles::read(const std::string& requested) {
  std::string path = clean_absolute_path(requested);
  if (upload_.is_edit) return read_edited(path);
  for (size_t links = 0; links < kMaxFollowedLinks; ++links) {
    const auto sent = versions_.find(path);
    const auto record = ledger_.files.find(path);
    const std::string found = read_disk_file(path).version;
    compose::WantedFile wanted;
    if (sent != versions_.end()) {
      // A repository often has an env file with placeholders, and the node has the real passwords in it.
      const bool is_edited = !found.empty() && found != sent->second && !store_.is_sent_version(path, found);
      const bool is_env = !is_compose_file_name(path), is_seed = is_env && (!upload_.is_git || is_edited);
      wanted = target_.manifest[path] = {sent->second, !is_seed, is_env, is_seed};
    }
    const std::string version =
        compose::plan_file(wanted, record == ledger_.files.end() ? compose::FileRecord() : record->second,
                           found, compose::FileDirection::kForward, is_within(path, target_.directory))
            .on_disk;
    if (version.empty() && !found.empty()) break;
    if (version.empty() || version != wanted.version) return compose::read_project_file(path);
    TRY(std::string content, find_content(path));
    if (compose::kind_of(version) != FileKind::kLink) return content;
    path = follow_link(path, content);
  }
  return fail(Code::kNotFound, "open " + requested + ": no such file or directory");
}

std::vector<std::string> SentFiles::list_below(const std::string& path) const {
  std::vector<std::string> paths;
  if (!is_within(path, root())) return paths;
  for (auto sent = versions_.lower_bound(path); sent != versions_.end() && sent->first.starts_with(path);
       ++sent)
    if (is_within(sent->first, path)) paths.push_back(sent->first);
  return paths;
}

std::set<std::string> SentFiles::list_reachable(const std::string& start) const {
  std::set<std::string> reached;
  std::vector<std::string> waiting = {start};
  // The sender includes the targets of all links.
  const auto add = [&](const std::string& path, const std::string& rest) {
    const std::string& version = versions_.at(path);
    if (!reached.insert(path).second || compose::kind_of(version) != FileKind::kLink) return;
    if (const auto target = upload_.contents.find(compose::digest_of(version));
        target != upload_.contents.end())
      waiting.push_back(follow_link(path, base64_decode(target->second).value_or("") + rest));
  };
  while (!waiting.empty()) {
    const std::string path = waiting.back();
    waiting.pop_back();
    for (const std::string& below : list_below(path)) add(below, "");
    for (std::string above = parent_dir(path); above != "/"; above = parent_dir(above))
      if (versions_.contains(above)) add(above, path.substr(above.size()));
  }
  return reached;
}

// Without Git, a project's files are indistinguishable from the sender's own data.
void SentFiles::add_mounted(const std::string& source, std::vector<std::string>& warnings) {
  const std::set<std::string> paths = list_reachable(source);
  if (!upload_.is_git && exists(source)) {
    const auto differs = [this](const std::string& path) {
      return !target_.manifest.contains(path) && read_disk_file(path).version != versions_.at(path);
    };
    if (std::ranges::any_of(paths, differs))
      warnings.push_back(
          source + " differs from your copy, and stays as it is: only files that Git tracks are updated");
    return;
  }
  for (const std::string& path : paths)
    if (!is_placeholder(path) || !exists(parent_dir(path)))
      target_.manifest.insert(
          {path, {.version = versions_.at(path), .is_seed = !upload_.is_git || is_placeholder(path)}});
}

// Without an earlier version, it is unknown whether the sender or the container has changed such a file.
void SentFiles::keep_files_of_containers(const compose::Project& project) {
  if (!upload_.is_git) return;
  for (const YamlEntry& service : project.section("services").entries)
    for (const YamlNode& mount : compose::field_or_empty(service.value, "volumes").items) {
      if (mount.text_of("type") != "bind" || compose::is_enabled(mount, "read_only")) continue;
      for (const std::string& path : list_below(clean_absolute_path(mount.text_of("source"))))
        if (const std::string found = ledger_.files.contains(path) ? "" : read_disk_file(path).version;
            !found.empty() && found != versions_.at(path) && !store_.is_sent_version(path, found))
          target_.manifest.insert({path, {.version = versions_.at(path), .is_seed = true}});
    }
}

void SentFiles::want_used_files(const compose::Project& project, std::vector<std::string>& warnings) {
  std::set<std::string> mounted, built;
  for (const YamlEntry& service : project.section("services").entries) {
    std::ranges::move(compose::list_mounted_paths(project, service.value),
                      std::inserter(mounted, mounted.end()));
    std::ranges::move(compose::list_build_paths(project, service.value), std::inserter(built, built.end()));
  }
  keep_files_of_containers(project);
  for (const std::string& source : mounted) add_mounted(source, warnings);
  const auto is_mounted = [&](const std::string& path) {
    return std::ranges::any_of(mounted, [&](const std::string& source) {
      return is_within(path, source) && is_within(source, root());
    });
  };
  for (const std::string& source : built)
    for (const std::string& path : list_reachable(source))
      if (!is_mounted(path)) target_.manifest.try_emplace(path, versions_.at(path));
  // A file goes only once the repository has lost it.
  for (const auto& [path, record] : ledger_.files)
    if (!record.version.empty() && versions_.contains(path) && upload_.is_git)
      target_.manifest.try_emplace(path, versions_.at(path));
  for (const auto& [path, file] : target_.manifest) {
    if (const std::string found = file.is_seed ? read_disk_file(path).version : "";
        found.empty() || found == file.version)
      continue;
    if (!is_placeholder(path)) kept_.push_back(prefix_ + path.substr(root().size() + 1));
    warnings.push_back(path + " differs from your copy, and stays as it is: " +
                       (upload_.is_git ? "edit it on the node, or remove it there to use yours"
                                       : "only files that Git tracks are updated"));
  }
  std::erase_if(target_.manifest, [](const auto& entry) {
    return entry.second.is_seed && !read_disk_file(entry.first).version.empty();
  });
}

// An env file has passwords, and no container needs to read it unless it is mounted. An edit has no modes,
// so its files stay what they were.
void SentFiles::mark_private_files(const compose::Project& project) {
  std::vector<std::string> mounted;
  for (const YamlEntry& service : project.section("services").entries)
    std::ranges::move(compose::list_mounted_paths(project, service.value), std::back_inserter(mounted));
  for (auto& [path, file] : target_.manifest) {
    const auto has_it = [&](const std::string& source) {
      return is_within(path, source) && is_within(source, root());
    };
    const bool was_private =
        upload_.is_edit ? ledger_.private_files.contains(path) : private_files_.contains(path);
    file.is_private = was_private || (file.is_env && std::ranges::none_of(mounted, has_it));
  }
}

Result<> SentFiles::select(const compose::Project& project, std::vector<std::string>& warnings) {
  if (!upload_.is_edit) want_used_files(project, warnings);
  mark_private_files(project);
  for (const auto& [path, file] : target_.manifest)
    if (const Result<std::string> content = find_content(path);
        !content && content.error().code != Code::kUnavailable)
      return fail(content.error());
  if (!needed_.empty()) return {};
  TRY(update_, plan_file_update(target_, ledger_));
  for (const auto& [path, entry] : update_.files) {
    if (!entry.is_changed()) continue;
    TRY(std::string content, entry.on_disk.empty() ? "" : find_content(path));
    replaced_[path] = {entry.on_disk, std::move(content)};
  }
  return {};
}

bool SentFiles::is_sent(const std::string& relative) const {
  const std::string path = clean_path(upload_.subdirectory + "/" + relative);
  const auto below = upload_.versions.lower_bound(path + "/");
  return upload_.versions.contains(path) ||
         (below != upload_.versions.end() && below->first.starts_with(path + "/"));
}

std::string SentFiles::describe(const std::vector<std::string>& paths) const {
  std::string text;
  for (const std::string& source : paths)
    for (const std::string& path : list_below(source))
      if (const auto file = target_.manifest.find(path);
          file != target_.manifest.end() && !file->second.is_seed)
        text += path + file->second.version;
  return text;
}

std::string SentFiles::encode(bool is_seed) const {
  compose::FileManifest manifest = target_.manifest;
  std::erase_if(manifest, [is_seed](const auto& entry) { return entry.second.is_seed != is_seed; });
  return encode_json(manifest);
}

Result<> SentFiles::store_contents() {
  for (const auto& [path, file] : target_.manifest) {
    TRY(const std::string content, find_content(path));
    TRYV(store_.add_content(content));
  }
  TRYV(store_.add_content(encode_manifest()));
  TRYV(store_.add_content(encode_seeds()));
  return {};
}

// An edit has only some files of a build. The others are those in the directory that the build does not
// ignore.
Result<> SentFiles::add_unedited_files(const std::string& source, std::set<std::string>& files) const {
  namespace fs = std::filesystem;
  if (!is_within(source, root())) return {};
  const std::string ignore_file = source + "/.dockerignore";
  const PathPatterns ignored =
      PathPatterns::parse(replaced_.contains(ignore_file) ? replaced_.at(ignore_file).content
                                                          : read_disk_file(ignore_file).content)
          .value_or(PathPatterns());
  std::error_code error;
  if (!fs::is_directory(source, error)) {
    files.insert(source);
    return {};
  }
  files.insert(ignore_file);
  size_t bytes = 0;
  for (auto entry = fs::recursive_directory_iterator(source, error); !error && entry != fs::end(entry);
       entry.increment(error)) {
    const std::string path = entry->path(), relative = path.substr(source.size() + 1);
    const fs::file_status status = entry->symlink_status(error);
    const bool is_ignored = ignored.matches(relative);
    if (is_ignored && !ignored.may_include_descendant(relative)) entry.disable_recursion_pending();
    if (is_ignored || !(fs::is_regular_file(status) || fs::is_symlink(status))) continue;
    files.insert(path);
    const size_t size = fs::is_symlink(status) ? 0 : entry->file_size(error);
    bytes += size;
    if (files.size() > kMaxSentFiles || bytes > kMaxSentBytes || size > kMaxFileBytes)
      return fail(Code::kTooLarge,
                  fmt::format("the build context {} is too large for an edit, at {}: leave its data out with "
                              ".dockerignore",
                              source, relative));
  }
  return error ? fail(sys_error(error.value(), "read", source)) : Result<>{};
}

Result<compose::Project> SentFiles::stage_builds(compose::Project project, const std::string& directory) {
  const auto stage = [&](const std::string& path) { return directory + path.substr(root().size()); };
  std::set<std::string> files;
  const auto redirect = [&](YamlNode* location) {
    if (!location || !location->text.starts_with('/')) return;
    const std::string path = clean_absolute_path(location->text);
    if (list_reachable(path).empty()) return;  // Only the home has it.
    location->text = stage(path);
  };
  for (const YamlEntry& service : project.section("services").entries)
    for (const std::string& source : compose::list_build_paths(project, service.value))
      files.merge(list_reachable(source));
  if (files.empty()) return project;
  if (upload_.is_edit)
    for (const YamlEntry& service : project.section("services").entries)
      for (const std::string& source : compose::list_build_paths(project, service.value))
        if (!list_reachable(source).empty() || !std::filesystem::is_directory(source))
          TRYV(add_unedited_files(source, files));
  for (YamlEntry& service : project.model.at("services").entries) {
    YamlNode* build = service.value.find("build");
    if (!build) continue;
    redirect(build->find("context"));
    redirect(build->find("dockerfile"));
    if (YamlNode* others = build->find("additional_contexts"))
      for (YamlEntry& other : others->entries) redirect(&other.value);
  }
  // Without Git, a mounted file is the home's.
  for (const std::string& path : files) {
    DiskFile file = read_disk_file(path);
    if (upload_.is_edit ? replaced_.contains(path) : target_.manifest.contains(path)) {
      file.version = versions_.at(path);
      TRY(file.content, find_content(path));
    }
    if (file.version != compose::kOpaqueVersion) TRYV(write_disk_file(directory, stage(path), file));
  }
  return project;
}

}  // namespace panal::home
