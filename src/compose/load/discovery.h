// Finds a project's Compose files, its directory and the variables for interpolation. The search follows
// Docker Compose: flags first, then COMPOSE_* variables, then the default file names in the working directory
// and its parents.
#pragma once
#include "compose/load/loader.h"

namespace panal::compose {

struct ProjectFiles {
  std::string dir;
  std::vector<std::string> files;
  std::vector<std::string> env_files;
  Variables variables;
  std::vector<std::string> warnings;
};

// No Compose file is named, and no directory has a default one.
inline constexpr ErrorReason kNoComposeFile{"no Compose file"};

Result<ProjectFiles> discover_project_files(const LoadOptions& options, const ReadFile& read);

// Adds the files' variables that `variables` does not have yet. A later file can use and override the
// variables of an earlier one.
Result<> add_env_files(Variables& variables, const std::vector<std::string>& paths, const ReadFile& read);
// Adds the variables of the `.env` file in `directory`. It is not an error if the file is absent or is a
// directory.
Result<> add_dot_env(Variables& variables, const std::string& directory, const ReadFile& read);

// Returns `name` if it is a valid project name, and fails otherwise. This applies to a name from -p or
// COMPOSE_PROJECT_NAME.
Result<std::string> validate_project_name(const std::string& name);
// Converts a name from the file or the directory to lower case, and drops the characters that a project name
// cannot have. The result may be empty.
std::string normalize_project_name(std::string_view name);

// Reads a file as UTF-8 text with LF line endings.
Result<std::string> read_utf8_text(const ReadFile& read, const std::string& path);
// Like read_utf8_text(), but does not validate the encoding. Env files may have other encodings in their
// comments.
Result<std::string> read_normalized_text(const ReadFile& read, const std::string& path);

}  // namespace panal::compose
