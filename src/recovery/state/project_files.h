// Finds the projects of a node in a backup, and the copy of their files. This code does no I/O.
//
// The copy is no item: each backup has one for a node, whatever the settings cover, and only the restore of
// that node's containers reads it. It is recorded among those, so it stays while the node is absent.
#pragma once
#include "model/backups.h"
#include "store/store.h"

namespace panal {

using HomeReleases = std::map<std::string, HomeRelease>;  // by project

// The machine may have joined again since the project's last deployment.
bool is_home(const ProjectHome& home, const BackupNode& node);
// Returns the current releases of the projects whose home the node is.
HomeReleases list_home_releases(const Store& store, const BackupNode& node);

// The "PROJECT/SERVICE" that has run each image, by its ID.
using RollbackImages = std::map<std::string, std::string>;
// Returns the images that a rollback of those projects needs, and that they no longer run.
RollbackImages list_rollback_images(const Store& store, const BackupNode& node);

// Returns the name of the node's first repository for the copies.
std::string name_project_files(const BackupNode& node);
// Returns the copy in the form of an item, which has none if the node had no projects.
BackupItem find_project_files(const BackupNode& node);
void set_project_files(BackupNode& node, const BackupItem& files);

}  // namespace panal
