// Turns a project's containers, as they are, into the services of a release. An undo returns to those.
#pragma once
#include "project/state/survey.h"

namespace panal::project {

// Returns a release with the containers that the home has under these names, and the source of `base`. That
// and the `next` release provide what a container does not show, such as its hooks.
Result<Release> capture_release(const Machine& machine, const HomeState& home,
                                const std::set<std::string>& names, const Release& base, const Release& next);
// Returns the files as the disk has them now. An absent one has no version.
Manifest observe_files(const Disk& disk, const std::vector<std::string>& paths);
// Adds the files' content to the store, from the disk where it lacks that, and returns the manifest's digest.
Result<std::string> store_files(const Machine& machine, const Store& store, const Manifest& files);

}  // namespace panal::project
