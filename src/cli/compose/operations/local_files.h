// Connects the Compose loader to this machine: its environment, working directory and files.
#pragma once
#include "compose/load/loader.h"

namespace panal::compose {

// Returns load options with only the working directory and the environment set.
LoadOptions default_load_options();
// Reads a local file, or standard input for "-". A directory fails with kConflict, which lets the loader
// ignore a directory named .env.
Result<std::string> read_project_file(const std::string& path);
// Loads a project by the rules of `options.dialect`, and passes its warnings to `print_warning`.
Result<Project> load_local_project(const LoadOptions& options, void (*print_warning)(const std::string&));

}  // namespace panal::compose
