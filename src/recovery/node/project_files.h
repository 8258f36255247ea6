// Uploads and restores what this node keeps about the projects whose home it is. Only the client interprets
// those files (project/home/backup.h).
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// A value of NodeRequest::operation. It takes the releases and one transfer.
inline constexpr const char* kUploadProjectFiles = "project-files";

// The reply's notes name the projects whose directories could not be read.
Task<NodeReply> upload_project_files(const BackupEngine& engine, const NodeRequest& request, Cancel cancel);

// Restores the projects of the request's releases and transfer, or only `request.project`. Call it before
// their containers are created, which makes directories for absent mounts. It does all that it can, adds
// notes about the rest, and fails only if another attempt may succeed.
Task<Result<>> restore_project_files(const BackupEngine& engine, const NodeRequest& request,
                                     std::vector<std::string>& notes, Cancel cancel);
// Gives a project's containers the files that its release copies into them. `hashes` has their config hashes,
// by ID. Returns the IDs of those that have got them.
Task<Result<std::vector<std::string>>> complete_project_containers(const BackupEngine& engine,
                                                                   const NodeRequest& request,
                                                                   std::string project,
                                                                   std::map<std::string, std::string> hashes,
                                                                   Cancel cancel);

}  // namespace panal
