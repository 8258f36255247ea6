#include "model/git_tree.h"

#include <algorithm>
#include <set>

#include "base/fnv.h"
#include "base/path.h"

namespace panal {

static constexpr size_t kMaxListedInputs = 200;

// As in a shell, a wildcard matches no slash and no leading dot.
static bool matches_directory_pattern(const std::string& pattern, const std::string& directory) {
  if (pattern.empty() || directory.empty()) return pattern == directory;
  return std::ranges::equal(split(pattern, '/'), split(directory, '/'),
                            [](const std::string& part, const std::string& name) {
                              return glob_match(part, name) && part.starts_with('.') >= name.starts_with('.');
                            });
}

static std::string parent_in_tree(const std::string& path) {
  return path.contains('/') ? path.substr(0, path.rfind('/')) : "";
}

bool is_excluded_directory(const std::string& directory, const std::vector<std::string>& excludes) {
  return std::ranges::any_of(excludes, [&directory](const std::string& pattern) {
    return matches_directory_pattern(pattern, directory) ||
           matches_directory_pattern(pattern, directory.substr(directory.rfind('/') + 1));
  });
}

std::vector<std::string> find_project_directories(const GitTree& tree, const GitSource& source) {
  std::vector<std::string> names = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                    "docker-compose.yaml"};
  if (!source.options.files.empty()) names = {source.options.files.front()};
  std::set<std::string> candidates;
  for (const auto& [path, version] : tree) {
    std::string directory = parent_in_tree(path);
    while (candidates.insert(directory).second) directory = parent_in_tree(directory);
  }

  std::vector<std::string> directories;
  for (const std::string& directory : candidates) {
    const auto is_there = [&](const std::string& name) {
      return tree.contains(clean_path(directory + "/" + name));
    };
    if (matches_directory_pattern(source.address.pattern, directory) &&
        !is_excluded_directory(directory, source.excludes) && std::ranges::any_of(names, is_there))
      directories.push_back(directory);
  }
  return directories;
}

Error no_project_error(const GitSource& source) {
  const std::string file = source.options.files.empty() ? "compose.yaml or docker-compose.yaml (or .yml)"
                                                        : source.options.files.front();
  if (source.address.pattern.empty())
    return {Code::kNotFound, "the repository's root has no " + file +
                                 ": name the directories, as in 'URL#main:apps/*', or the file with --file"};
  return {Code::kNotFound, "no directory that matches " + source.address.pattern + " has " + file};
}

// Returns the files below `start` that `reached` lacks, and adds them to it.
static GitTree reach_files(const GitTree& tree, const std::string& start, std::set<std::string>& reached) {
  GitTree files;
  std::vector<std::string> waiting = {start};
  const auto add = [&](const GitTree::value_type& file, const std::string& rest) {
    files.insert(file);
    if (file.second.starts_with(kGitLinkPrefix))
      waiting.push_back(
          clean_path(parent_in_tree(file.first) + "/" + file.second.substr(kGitLinkPrefix.size()) + rest));
  };
  // A link to a path below itself would lead to longer paths forever.
  constexpr size_t kMaxLinksAbove = 40;
  for (size_t links_above = 0; !waiting.empty();) {
    const std::string path = std::move(waiting.back());
    waiting.pop_back();
    if (!reached.insert(path + "/").second) continue;
    if (const auto file = tree.find(path); file != tree.end() && reached.insert(path).second) add(*file, "");
    const std::string prefix = path.empty() ? "" : path + "/";
    for (auto file = tree.lower_bound(prefix); file != tree.end() && file->first.starts_with(prefix); ++file)
      if (reached.insert(file->first).second) add(*file, "");
    for (std::string above = parent_in_tree(path); !above.empty(); above = parent_in_tree(above))
      if (const auto link = tree.find(above); link != tree.end() && ++links_above <= kMaxLinksAbove)
        add(*link, path.substr(above.size()));
  }
  return files;
}

// FNV-1a. A collision only hides a change from its own author.
static std::string summarize_files(const GitTree& files) {
  uint64_t hash = kFnvOffsetBasis;
  for (const auto& [path, version] : files) hash = fnv1a(path + '\0' + version + '\0', hash);
  return std::to_string(hash);
}

GitTree select_inputs(const GitTree& tree, const std::vector<std::string>& paths) {
  GitTree files, summaries;
  std::set<std::string> reached;
  for (const std::string& path : paths) {
    GitTree below = reach_files(tree, path, reached);
    if (!below.empty()) summaries[path.empty() ? "." : path] = summarize_files(below);
    files.merge(below);
  }
  return files.size() > kMaxListedInputs ? summaries : files;
}

std::vector<std::string> list_changed_files(const GitTree& before, const GitTree& after) {
  std::vector<GitTree::value_type> differing;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(differing));
  std::set<std::string> paths;
  for (const auto& [path, version] : differing) paths.insert(path);
  return {paths.begin(), paths.end()};
}

}  // namespace panal
