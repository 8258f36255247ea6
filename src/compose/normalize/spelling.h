// Tracks how list items were written. Docker Compose merges files before it normalizes them, so its result
// depends on the spelling: "a.env" and "./a.env" are two env files, and Compose 5 drops a repeated item only
// if it is written exactly like an earlier one.
//
// Under `MergeRules::kCompose5`, an item keeps a copy of its original node in an extension entry, which the
// config hash ignores. Under all rules, the `text` of an env file's map is the path as written.
#pragma once
#include "base/yaml_tree.h"
#include "compose/spec/fields.h"

namespace panal::compose {

// Attaches `original` to the list item that is derived from it.
void record_spelling(YamlNode& item, YamlNode original);

// Removes the items of the list `overlay` that are written like an earlier item of `base` or `overlay`. An
// item without a recorded spelling stays.
void drop_repeated_spellings(const YamlNode& base, YamlNode& overlay);

// Converts the recorded spellings in a file to the long syntax, as Compose does after it has merged the file.
void expand_spellings(YamlNode& file);

// Rewrites the written paths in a file from relative to `from_dir` to clean and relative to `to_dir`, as
// Compose does for an extended or included file.
void rebase_spellings(YamlNode& file, const std::string& from_dir, const std::string& to_dir,
                      const std::string& home_dir);

}  // namespace panal::compose
