// From a project's files to one model: variables, long forms, `extends`, `include`, and the files on top of
// each other.
#pragma once
#include "compose/normalize/normalize.h"
#include "compose/project.h"

namespace panal::compose {

/// What holds for the files that are read together.
struct Scope {
  std::string folder;
  Variables variables;
  bool keeps_variables = false;
  bool keeps_paths = false;  // those that begin at `folder`
  Dialect dialect = Dialect::kCompose;
};

/// `trail`: the files on the way here, so that a circle is found.
Result<YamlNode> load_files(const std::vector<std::string>& files, const Scope& scope, const ReadFile& read,
                            Sources& sources, std::vector<std::string> trail = {});

Lookup lookup_in(const Variables& variables, Sources& sources);

}  // namespace panal::compose
