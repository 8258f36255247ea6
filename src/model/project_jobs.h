// The requests to POST /panal/projects/NAME/ACTION, and what the daemon asks of the hidden command
// `panal __project` for one.
#pragma once
#include "base/json.h"
#include "model/enum_names.h"

namespace panal {

constexpr size_t kMaxEditedFiles = 200;
// It holds a service's number of replicas while its project is stopped.
constexpr const char* kStoppedReplicasLabel = "panal.stopped-replicas";

enum class ProjectAction {
  kSource,
  kPreview,
  kImages,
  kDiff,
  kData,
  kDeploy,
  kStart,
  kStop,
  kRestart,
  kRemove,
  kRemoveData
};
inline constexpr auto kProjectActionNames =
    std::to_array<std::string_view>({"source", "preview", "images", "diff", "data", "deploy", "start", "stop",
                                     "restart", "remove", "remove-data"});
inline std::string_view name_of(ProjectAction action) {
  return kProjectActionNames[static_cast<size_t>(action)];
}
inline bool from_name(std::string_view name, ProjectAction& out) {
  return find_enum(kProjectActionNames, name, out);
}
inline bool changes_project(ProjectAction action) { return action >= ProjectAction::kDeploy; }

struct SourceText {
  std::string name = {};               // relative to the project's directory
  std::string text = {}, base64 = {};  // The second is for a binary file.
  std::string version = {};            // what the home had when it was read; empty for a new file
  bool is_read_only = false;

  std::string content() const { return text + base64_decode(base64).value_or(""); }
  // A browser cannot read a file's mode, so this decides whether a new file is executable.
  bool is_script() const { return content().starts_with("#!"); }
};

// A home gets it too, so its keys are frozen.
struct ProjectEdit {
  std::vector<SourceText> files = {};
  std::optional<std::vector<std::string>> profiles = {};  // unset: those that the project has
};

struct ProjectJobRequest {
  ProjectEdit edit = {};
  std::map<std::string, std::string> variables = {};
  std::vector<std::string> removed_variables = {};
  std::string node_id = {};
  bool has_no_home = false, pulls = false, skips_checkpoint = false;
  bool is_new = false;                     // The request must not change an existing project.
  std::string shown = {};                  // the digest of the plan that the user has seen
  std::vector<std::string> accepted = {};  // questions
  uint64_t from = 0, to = 0;               // revisions
  bool returns_data = false;               // with the revision `to`
  std::string data_id = {};                // for kRemoveData

  bool changes_source() const {
    return !edit.files.empty() || edit.profiles || !variables.empty() || !removed_variables.empty();
  }
};
// Fails for a file outside the project's directory, and past the limits.
Result<> check_project_edit(const ProjectEdit& edit);

struct ProjectJob {
  ProjectAction action = ProjectAction::kSource;
  std::string project = {};  // empty for kData, which covers all projects
  ProjectJobRequest request = {};
  std::string private_dir = {};  // It has the socket.
};

template <class A>
void fields(A& a, SourceText& file) {
  a("Name", file.name);
  a("Text", file.text);
  a.opt("Base64", file.base64);
  a("Version", file.version);
  a("ReadOnly", file.is_read_only);
}
template <class A>
void fields(A& a, ProjectEdit& edit) {
  a("Files", edit.files);
  a("Profiles", edit.profiles);
}
template <class A>
void fields(A& a, ProjectJobRequest& request) {
  fields(a, request.edit);
  a("Variables", request.variables);
  a("RemovedVariables", request.removed_variables);
  a("NodeID", request.node_id);
  a("Swarm", request.has_no_home);
  a("Pull", request.pulls);
  a("NoCheckpoint", request.skips_checkpoint);
  a("New", request.is_new);
  a("Shown", request.shown);
  a("Accepted", request.accepted);
  a("From", request.from);
  a("To", request.to);
  a("Data", request.returns_data);
  a("ID", request.data_id);
}
template <class A>
void fields(A& a, ProjectJob& job) {
  a("Action", job.action);
  a("Project", job.project);
  a("Request", job.request);
  a("PrivateDir", job.private_dir);
}

}  // namespace panal
