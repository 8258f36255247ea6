// Which files a project has, where it lies, what it is called, and the variables that its files see.
#pragma once
#include "compose/project.h"

namespace panal::compose {

struct ProjectFiles {
  std::string dir;
  std::vector<std::string> files;
  std::vector<std::string> env_files;
  Variables variables;
  std::vector<std::string> warnings;
};

Result<ProjectFiles> discover_project_files(const LoadOptions& options, const ReadFile& read);

/// Adds the files' variables that `variables` does not have yet. A later file can use and override the
/// variables of an earlier one.
Result<> add_env_files(Variables& variables, const std::vector<std::string>& paths, const ReadFile& read);
/// The same for the `.env` file in `directory`, which may be absent or a directory itself.
Result<> add_dot_env(Variables& variables, const std::string& directory, const ReadFile& read);

/// From -p and the like, which must fit; from a file or a folder, which is made to fit.
Result<std::string> validate_project_name(const std::string& name);
std::string normalize_project_name(std::string_view name);

/// A file as text in UTF-8 with \n at the ends of its lines.
Result<std::string> read_utf8_text(const ReadFile& read, const std::string& path);
/// The same without the check for UTF-8, which env files need only outside their comments.
Result<std::string> read_normalized_text(const ReadFile& read, const std::string& path);

}  // namespace panal::compose
