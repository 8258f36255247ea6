// From a project's files to one model: variables, long forms, `extends`, `include`, and the files on top of
// each other.
#pragma once
#include "compose/normalize/normalize.h"
#include "compose/project.h"

namespace panal::compose {

/// What holds for the files that are read together.
struct LoadScope {
  std::string dir;
  Variables variables;
  bool skip_interpolation = false;
  bool skip_path_resolution = false;  // those that begin at `folder`
  Dialect dialect = Dialect::kCompose;
};

/// `trail`: the files on the way here, so that a circle is found.
Result<YamlNode> load_files(const std::vector<std::string>& files, const LoadScope& scope,
                            const ReadFile& read, SourceFiles& sources,
                            std::vector<std::string> include_chain = {});

VariableLookup make_lookup(const Variables& variables, SourceFiles& sources);

}  // namespace panal::compose
