// What the daemon asks of the client at a project's home, before a backup and in a restore.
#pragma once
#include "model/home_json.h"

namespace panal {

struct HomeBackupRequest {
  std::string project = {};
  HomeRelease release = {};                // empty if the swarm has none
  std::vector<std::string> excluded = {};  // Nothing is read or written at or below these paths.

  // The others are for a restore.
  std::string copy_root = {};  // It has the backup's `project-state`, as a data root does.
  // The data at these paths has yet to return, so the directories on the way to them are not created either.
  std::vector<std::string> awaited = {};
  // The config hashes of the containers that lack the files which were copied into them, by ID.
  std::map<std::string, std::string> incomplete = {};
};

struct HomeBackupResponse {
  std::string error = {};
  std::vector<std::string> notes = {};
  std::vector<std::string> completed = {};  // the IDs of the containers that have got their files
};

template <class A>
void fields(A& a, HomeBackupRequest& request) {
  a("Project", request.project);
  a("Release", request.release);
  a.opt("Excluded", request.excluded);
  a.opt("CopyRoot", request.copy_root);
  a.opt("Awaited", request.awaited);
  a.opt("Incomplete", request.incomplete);
}
template <class A>
void fields(A& a, HomeBackupResponse& response) {
  a.opt("Error", response.error);
  a.opt("Notes", response.notes);
  a.opt("Completed", response.completed);
}

}  // namespace panal
