// Reads a list of Compose files into one model. Each file is interpolated and normalized, its `extends` and
// `include` entries are resolved, and it is then merged over the earlier files.
#pragma once
#include "compose/load/interpolation.h"
#include "compose/load/loader.h"
#include "compose/normalize/normalize.h"

namespace panal::compose {

// The settings shared by files that are loaded together. Each `include` entry gets its own scope.
struct LoadScope {
  std::string dir;
  Variables variables;
  bool skip_interpolation = false;
  bool skip_path_resolution = false;  // applies only to paths relative to `dir`
  Dialect dialect = Dialect::kCompose;
  MergeRules merge_rules = MergeRules::kCompose2;
  Variables* included_values = nullptr;  // receives `Project::included_values`; all scopes share it
  bool describes_stack = false;          // in either dialect
};

// `include_chain` lists the files that led to this call through `include`, and is used to detect cycles.
Result<YamlNode> load_files(const std::vector<std::string>& files, const LoadScope& scope,
                            const ReadFile& read, SourceFiles& sources,
                            std::vector<std::string> include_chain = {});

// Returns a lookup that reads `variables` and adds a warning to `sources` for each unset variable.
VariableLookup make_lookup(const Variables& variables, SourceFiles& sources);

}  // namespace panal::compose
