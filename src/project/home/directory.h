// Decides in which directory a project lives, and whether a source is that directory.
#pragma once
#include "project/state/survey.h"

namespace panal::project {

struct DirectoryChoice {
  std::string path = {};   // empty until the source's tree shows where a new one belongs
  bool is_source = false;  // The source is this directory, so it has no tree.
  std::vector<Consequence> consequences = {};
};

// The first of these is the project's directory:
//
// 1. The one that the request names.
// 2. That from which its containers have last run, unless it is in a volume. A source on this machine takes
//    its place if it is gone and had no data. Fails if the source may be a copy of it, or has its data, and
//    for any other source if it is gone.
// 3. That of a source on this machine.
// 4. The one that it had before it was removed.
// 5. A new one in the data root, which the projects of a repository share.
Result<DirectoryChoice> choose_directory(const Machine& machine, const Store& store, const HomeState& home,
                                         const PrepareRequest& request);
// Whether Panal has created the directory.
bool is_in_data_root(const Machine& machine, const std::string& directory);

}  // namespace panal::project
