// The files of one commit: which of its directories are projects, and which files are a project's inputs. All
// paths are relative to the root, whose own path is empty.
#pragma once
#include "model/git_source.h"

namespace panal {

// The version of each file, by path. That of a link is kGitLinkPrefix and its target.
using GitTree = std::map<std::string, std::string>;
constexpr std::string_view kGitLinkPrefix = "->";

// An exclusion matches the whole path of a directory, or its name.
bool is_excluded_directory(const std::string& directory, const std::vector<std::string>& excludes);
// Returns the directories that match the source, and have its first Compose file or one with a default name.
std::vector<std::string> find_project_directories(const GitTree& tree, const GitSource& source);
// Says why there is none.
Error no_project_error(const GitSource& source);

// Returns the files at or below the paths, with those to which links lead. If they are too many to store,
// each path stands for its files.
GitTree select_inputs(const GitTree& tree, const std::vector<std::string>& paths);
std::vector<std::string> list_changed_files(const GitTree& before, const GitTree& after);

}  // namespace panal
