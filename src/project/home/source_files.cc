#include "project/home/source_files.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "project/home/build_context.h"
#include "project/state/capture.h"

namespace panal::project {

// A release has a copy of the sources that it finds in the directory, so that a restore can write them.
static constexpr ContextLimits kObservedContextLimits = {2000, 32 << 20};

// The name of a file that -f or `include` loads may have any form.
static bool is_env_file(const std::string& path, const std::string& content) {
  if (!may_be_env_file(path) || path.ends_with(".json")) return false;
  const auto documents = parse_yaml_tree(content);
  return !documents || std::ranges::none_of(*documents, [](const YamlNode& document) {
    return document.is_map() && std::ranges::any_of(document.entries, [](const YamlEntry& entry) {
             return !entry.value.is_scalar();
           });
  });
}

std::optional<std::vector<compose::SmallFile>> read_small_files(const std::string& mount,
                                                                const Manifest& files,
                                                                const compose::ReadFile& read) {
  std::vector<compose::SmallFile> small;
  for (const auto& [path, file] : files) {
    if (file.version.empty() || (path != mount && is_placeholder(path))) continue;
    const std::string content = read(path).value_or("");
    small.push_back({.path = clean_path(path.substr(mount.size())),
                     .content = base64_encode(content),
                     .is_executable = kind_of(file.version) == FileKind::kExecutable,
                     .is_private = file.is_private});
  }
  // The swarm has no config without content.
  const bool are_usable =
      std::ranges::none_of(small, &std::string::empty, &compose::SmallFile::content) &&
      std::ranges::none_of(files, [](const auto& entry) { return is_link(entry.second.version); });
  return are_usable && !small.empty() ? std::optional(std::move(small)) : std::nullopt;
}

// A person's directory may lack the repository's layout. Only the project's own files can be sent then.
SourceFiles::SourceFiles(const Machine& machine, const Store& store, const HomeState& home,
                         const std::string& directory, const Tree* tree)
    : machine_(machine),
      disk_(machine.disk),
      store_(store),
      tree_(tree ? *tree : Tree()),
      is_partial_(!tree || tree->bases),
      directory_(directory),
      ledger_(relocate(home.ledger, directory)),
      root_(directory) {
  ledger_.directory = directory;
  const std::string suffix = "/" + tree_.subdirectory, repository = disk_.find_repository(directory);
  if (is_partial_ && home.previous && home.previous->directory == directory)
    root_ = home.previous->root;
  else if (is_partial_ && !repository.empty())
    root_ = repository;
  else if (!tree_.subdirectory.empty() && directory.ends_with(suffix) && directory != suffix)
    root_.resize(directory.size() - suffix.size());
  else if (!tree_.subdirectory.empty())
    prefix_ = tree_.subdirectory + "/";

  const auto locate = [this](const std::string& path) {
    const bool is_own = path.starts_with(prefix_) && path == clean_path(path);
    return is_own ? (is_partial_ ? directory_ : root_) + "/" + path.substr(prefix_.size()) : "";
  };
  for (const auto& [path, version] : tree_.versions)
    if (!locate(path).empty() && !version.empty()) versions_[locate(path)] = version;
  std::ranges::transform(tree_.private_files, std::inserter(private_, private_.end()), locate);
  std::ranges::transform(tree_.large_files, std::inserter(large_, large_.end()), locate);
  std::ranges::transform(tree_.untracked, std::inserter(untracked_, untracked_.end()), locate);
  for (const auto& [path, base] : tree_.bases.value_or(FileVersions())) named_[locate(path)] = base;
  for (const auto& [path, base] : named_) files_[path] = describe(path);
  if (!is_partial_) return;
  const Manifest earlier =
      store.read_manifest(home.previous ? home.previous->manifest : "").value_or(Manifest());
  for (const auto& [path, record] : ledger_.files) {
    if (record.version.empty() || disk_.read_version(path) != record.version) continue;
    const bool is_known = earlier.contains(path) && earlier.at(path).version == record.version;
    files_.try_emplace(path, is_known ? earlier.at(path) : observe_files(disk_, {path})[path]);
  }
}

ReleaseFile SourceFiles::describe(const std::string& path) const {
  const std::string& version = versions_.at(path);
  const auto target = is_link(version) ? tree_.contents.find(digest_of(version)) : tree_.contents.end();
  // A tree of changes has no modes, so its files stay what they were.
  return {.version = version,
          .is_private = is_partial_ ? ledger_.private_files.contains(path) : private_.contains(path),
          .link = target == tree_.contents.end() ? "" : base64_decode(target->second).value_or("")};
}

std::string SourceFiles::resolve(const std::string& path, std::vector<std::string>* links) const {
  const auto read_link = [this](const std::string& link) {
    if (versions_.contains(link)) return describe(link).link;
    const auto below = versions_.lower_bound(link + "/");
    return below != versions_.end() && below->first.starts_with(link + "/") ? "" : disk_.read_link(link);
  };
  return resolve_links(root_, clean_absolute_path(path), read_link, links);
}

std::set<std::string> SourceFiles::list_reachable(const std::string& start) const {
  std::set<std::string> reached, visited;
  for (std::vector<std::string> waiting = {start}; !waiting.empty();) {
    std::vector<std::string> links;
    const std::string path = resolve(waiting.back(), &links);
    waiting.pop_back();
    for (const std::string& link : links)
      if (versions_.contains(link)) reached.insert(link);
    if (!is_within(path, root_) || !visited.insert(path).second) continue;
    for (const std::string& below : list_below(versions_, path))
      if (reached.insert(below).second && is_link(versions_.at(below))) waiting.push_back(below);
  }
  return reached;
}

bool SourceFiles::is_sent(const std::string& relative) const {
  return !list_below(tree_.versions, clean_path(tree_.subdirectory + "/" + relative)).empty();
}

// Whether the disk has the tree's version afterwards.
bool SourceFiles::is_written(const std::string& path) const {
  const Manifest& manifest = files_.contains(path) ? files_ : seeds_;
  if (!versions_.contains(path) || !manifest.contains(path) || manifest.at(path).is_observed) return false;
  FileFacts facts = read_file_facts(store_, ledger_, named_, path, disk_.read_version(path));
  facts.is_in_writable_mount = std::ranges::any_of(writable_, std::bind_front(is_within, path));
  const FileVerdict verdict = judge_file(&manifest.at(path), facts);
  return verdict == FileVerdict::kWrite || verdict == FileVerdict::kOverwrite;
}

bool SourceFiles::is_removed(const std::string& path) const {
  if (is_partial_ || !ledger_.files.contains(path) || versions_.contains(path)) return false;
  for (std::string above = path; above.size() > root_.size(); above = compose::parent_dir(above))
    if (untracked_.contains(above)) return false;
  return true;
}

bool SourceFiles::has(const std::string& path) const { return disk_.exists(path) || changes(path); }

bool SourceFiles::changes(const std::string& path) const {
  return std::ranges::any_of(list_reachable(path), [this](const std::string& file) {
    return is_written(file) && disk_.read_version(file) != versions_.at(file);
  });
}

bool SourceFiles::has_same_sources(const std::string& path, const Release& release) const {
  const auto list_versions = [source = resolve(path)](const Manifest& files) {
    FileVersions versions;
    for (const std::string& file : list_below(files, source)) versions[file] = files.at(file).version;
    return versions;
  };
  const FileVersions versions = list_versions(files_);
  return !versions.empty() && !unlisted_.contains(path) &&
         versions == list_versions(store_.read_manifest(release.manifest).value_or(Manifest()));
}

std::optional<ByteSource> SourceFiles::find_content(const std::string& path) {
  const std::string& version = versions_.at(path);
  if (const auto sent = tree_.contents.find(digest_of(version)); sent != tree_.contents.end())
    return [&text = sent->second](const ByteSink& sink) { return sink(base64_decode(text).value_or("")); };
  if (store_.has_content(digest_of(version))) return store_.content(digest_of(version));
  if (version != kOpaqueVersion && disk_.read_version(path) == version) return disk_.content_of(path);
  needed_.insert(prefix_ + path.substr(root_.size() + 1));
  return std::nullopt;
}

Result<std::string> SourceFiles::read_sent(const std::string& path) {
  const std::optional<ByteSource> content = find_content(path);
  if (!content) return fail(Code::kUnavailable, path + " has not been sent");
  std::string text;
  TRYV((*content)([&text](std::string_view chunk) {
    text += chunk;
    return Result<>{};
  }));
  return text;
}

Result<std::string> SourceFiles::read(const std::string& requested) {
  std::vector<std::string> links;
  const std::string path = resolve(requested, &links);
  if (!versions_.contains(path)) {
    const bool is_deleted =
        is_removed(path) && is_within(path, directory_) &&
        judge_file(nullptr, read_file_facts(store_, ledger_, {}, path, disk_.read_version(path))) ==
            FileVerdict::kWrite;
    return is_deleted ? fail(Code::kNotFound, "open " + requested + ": no such file or directory")
                      : disk_.read_text(path);
  }
  for (const std::string& link : links)
    if (versions_.contains(link)) files_.try_emplace(link, describe(link));
  TRY(std::string content, read_sent(path));
  ReleaseFile& file = files_[path] = describe(path);
  file.is_env = is_env_file(path, content);
  if (!file.is_env) named_.try_emplace(path);
  return is_written(path) ? content : disk_.read_text(path);
}

// Without Git, any file in a directory that a container writes to may be the sender's own data.
void SourceFiles::select_mounted(const std::string& source, bool is_writable,
                                 std::vector<std::string>& warnings) {
  const bool is_data = !tree_.is_git && is_writable && !versions_.contains(resolve(source));
  bool differs = false;
  for (const std::string& path : list_reachable(source)) {
    const bool is_seed = (is_data && !ledger_.files.contains(path)) || is_placeholder(path);
    if (!is_seed)
      files_.try_emplace(path, describe(path));
    else if (!disk_.exists(is_data ? source : compose::parent_dir(path)))
      seeds_.try_emplace(path, describe(path)).first->second.is_seed = true;
    else
      differs = differs || (!is_placeholder(path) && !files_.contains(path) &&
                            disk_.read_version(path) != versions_.at(path));
  }
  if (differs)
    warnings.push_back(source +
                       " differs from your copy, and stays as it is, because it may have data. To "
                       "send it, mount it with :ro, or track it with Git");
}

Result<> SourceFiles::select(const compose::Project& project, std::vector<std::string>& warnings) {
  std::set<std::string> mounted, built;
  for (const YamlEntry& service : project.section("services").entries) {
    std::ranges::move(list_mounted_paths(project, service.value), std::inserter(mounted, mounted.end()));
    std::ranges::move(list_build_paths(project, service.value), std::inserter(built, built.end()));
  }
  for (const std::string& source : list_writable_paths(project))
    if (is_within(source, root_)) writable_.insert(resolve(source));
  const auto is_writable = [this](const std::string& path) {
    return std::ranges::any_of(writable_, std::bind_front(is_within, path));
  };
  for (const std::string& source : mounted) select_mounted(source, is_writable(resolve(source)), warnings);
  for (const std::string& source : built)
    for (const std::string& path : list_reachable(source)) files_.try_emplace(path, describe(path));
  std::erase_if(files_, [&](const auto& entry) {
    const std::string& path = entry.first;
    const bool is_selected = tree_.is_git || is_partial_ || entry.second.is_env || named_.contains(path);
    return !is_selected && is_writable(path) && !writable_.contains(path);
  });
  // A file goes only once the sender has removed it.
  for (const auto& [path, record] : ledger_.files) {
    if (is_partial_ || record.version.empty() || is_removed(path)) continue;
    if (versions_.contains(path))
      files_.try_emplace(path, describe(path));
    else if (!disk_.read_version(path).empty())
      files_.merge(observe_files(disk_, {path}));
  }
  std::erase_if(seeds_, [this](const auto& entry) { return files_.contains(entry.first); });
  for (const Manifest* manifest : {&files_, &seeds_})
    for (const auto& [path, file] : *manifest)
      if (file.version == kOpaqueVersion)
        return fail(
            Code::kTooLarge,
            fmt::format(
                "cannot send {}: it must be a readable file of at most {} MiB, or an initialized submodule",
                prefix_ + path.substr(root_.size() + 1), kMaxFileBytes >> 20));

  std::vector<std::string> found;
  std::set<std::string> skipped = writable_;
  skipped.insert(root_ + "/.git");
  for (const std::string& source : mounted)
    if (is_within(source, root_))
      std::ranges::move(list_small_files(disk_, resolve(source, &found)), std::back_inserter(found));
  std::erase_if(found, is_writable);
  for (const std::string& source : built) {
    if (!is_within(source, root_) || (!is_partial_ && !list_reachable(source).empty())) continue;
    const auto listed =
        list_context_files(disk_, source, disk_.read_text(source + "/.dockerignore").value_or(""), skipped,
                           kObservedContextLimits);
    if (listed) found.insert(found.end(), listed->begin(), listed->end());
    if (listed) continue;
    unlisted_.insert(source);
    warnings.push_back("a restore will lack the sources of a build, because " + listed.error().message);
  }
  std::erase_if(found, [this](const std::string& path) {
    return !is_within(path, root_) || files_.contains(path) || is_removed(path) || is_placeholder(path);
  });
  files_.merge(observe_files(disk_, found));
  return {};
}

Result<std::string> SourceFiles::read_mounted(const std::string& path) {
  return is_written(resolve(path)) ? read_sent(resolve(path)) : disk_.read_text(path);
}

std::optional<std::vector<compose::SmallFile>> SourceFiles::read_small(const std::string& path) {
  const std::string mount = resolve(path);
  const std::vector<std::string> sent = list_below(versions_, mount), found = list_small_files(disk_, mount);
  const bool is_large =
      sent.size() > compose::kMaxSmallFilesInMount ||
      std::ranges::any_of(sent, [this](const std::string& file) { return large_.contains(file); });
  if (!is_within(mount, root_) || is_large || (found.empty() && !disk_.read_version(mount).empty()))
    return std::nullopt;
  Manifest files = observe_files(disk_, found);
  std::erase_if(files, [this](const auto& entry) { return is_removed(entry.first); });
  for (const std::string& file : sent)
    if (is_written(file)) files[file] = describe(file);
  for (auto& [file, entry] : files)
    entry.is_private |= ledger_.private_files.contains(file) || disk_.status(file).is_private();
  return read_small_files(mount, files, std::bind_front(&SourceFiles::read_mounted, this));
}

Result<> SourceFiles::store_contents() {
  for (const Manifest* manifest : {&files_, &seeds_})
    for (const auto& [path, file] : *manifest) {
      if (store_.has_content(digest_of(file.version))) continue;
      const auto content =
          versions_.contains(path) && !file.is_observed ? find_content(path) : disk_.content_of(path);
      if (const Result<> added = content ? store_.add_content(digest_of(file.version), *content) : Result<>{};
          !added)
        return fail(wrap(path, added.error()));
    }
  return {};
}

Result<compose::Project> SourceFiles::stage_builds(compose::Project project,
                                                   const std::string& directory) const {
  const auto stage = [&](const std::string& path) { return directory + path.substr(root_.size()); };
  std::set<std::string> paths, staged;
  for (const YamlEntry& service : project.section("services").entries) {
    const std::vector<std::string> sources = list_build_paths(project, service.value);
    const auto is_sent = [this](const std::string& source) { return !list_reachable(source).empty(); };
    if (std::ranges::none_of(sources, is_sent)) continue;  // Only the home has them.
    for (const std::string& source : sources) {
      if (!is_within(source, root_) || !(is_partial_ || is_sent(source))) continue;
      staged.insert(source);
      paths.merge(list_reachable(source));
      if (!is_partial_) continue;
      const std::string ignore = source + "/.dockerignore";
      const std::string patterns =
          versions_.contains(ignore)
              ? base64_decode(tree_.contents.at(digest_of(versions_.at(ignore)))).value_or("")
              : disk_.read_text(ignore).value_or("");
      TRY(const auto found, list_context_files(disk_, source, patterns, {}, {kMaxSentFiles, kMaxSentBytes}));
      paths.insert(found.begin(), found.end());
    }
  }
  for (YamlEntry& service : project.model.at("services").entries) {
    const auto redirect = [&](YamlNode* location) {
      if (location && location->text.starts_with('/') && staged.contains(clean_absolute_path(location->text)))
        location->text = stage(clean_absolute_path(location->text));
    };
    YamlNode* build = service.value.find("build");
    if (!build) continue;
    redirect(build->find("context"));
    redirect(build->find("dockerfile"));
    if (YamlNode* others = build->find("additional_contexts"))
      for (YamlEntry& other : others->entries) redirect(&other.value);
  }
  // A build gets the sender's version even of a file that the node keeps. Data is the node's.
  for (const std::string& path : paths) {
    const bool is_sent = versions_.contains(path) && (files_.contains(path) || seeds_.contains(path));
    const std::string version = is_sent ? versions_.at(path) : disk_.read_version(path);
    if (version.empty() || version == kOpaqueVersion) continue;
    TRYV(machine_.disk.write(directory, stage(path), kind_of(version),
                             is_sent ? store_.content(digest_of(version)) : disk_.content_of(path), {}));
  }
  return project;
}

}  // namespace panal::project
