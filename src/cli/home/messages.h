// What `panal deploy` asks of the client at a project's home, and its response. The two may run different
// releases, so the JSON keys are frozen.
#pragma once
#include "compose/deploy/placement.h"
#include "compose/deploy/release.h"
#include "model/enum_names.h"
#include "model/home_json.h"
#include "model/project_jobs.h"

namespace panal::home {

using compose::Variables;

constexpr size_t kMaxSentFiles = 100'000, kMaxSentBytes = 128 << 20;

// The sender's copy of the project. It has the content of only those files that the home has asked for.
struct Upload {
  bool is_git = false;
  std::string repository = {};    // its name
  std::string subdirectory = {};  // of the project, below the root
  compose::ReleaseOrigin origin = {};
  std::map<std::string, std::string> versions = {};  // by the path below the root
  std::map<std::string, std::string> contents = {};  // in base64, by digest
  std::vector<std::string> private_files = {};       // the paths of those that not everyone can read
  bool is_edit =
      false;  // It lists only the files to change. The home makes such an upload, so it has no key.
};

struct PrepareRequest {
  std::string project = {};
  std::string directory = {}, directory_id = {};  // of the sender; see identify_directory()
  // The paths are relative to that directory.
  std::string working_dir = {};
  std::vector<std::string> files = {}, env_files = {}, profiles = {};
  std::optional<Variables> environment = {};  // only from a sender that may be at home
  Variables default_environment = {};
  Variables set_variables = {};
  std::vector<std::string> removed_variables = {};
  bool is_dry_run = false, pulls = false;
  bool is_move = false;               // The current release is at another home.
  std::string commit = {};            // of the sender's checkout, if it has one
  bool lacks_current_commit = false;  // That is no descendant of the current release's.
  bool is_checkout = false;  // The files come from a URL, so no person has seen them beside the node's.
  bool is_followed = false;  // Later deployments write files unattended.
  bool may_write = false;    // A person has agreed to that, even if the node has lost its record.
  bool accepts_all = false;
  std::vector<std::string> accepted = {};  // questions

  // These four come from the swarm.
  bool serves_traefik_labels = false;
  HomeRelease current = {};
  std::vector<std::string> current_containers = {};
  std::vector<std::string> kept_origins = {};

  std::optional<Upload> upload = {};
  // In place of an upload. The home then keeps the project's other files, and the flags with which it runs.
  std::optional<ProjectEdit> edit = {};
  std::optional<std::string> credentials = {};  // in the format of DOCKER_AUTH_CONFIG

  bool comes_from_url() const { return is_checkout || is_followed; }
};

enum class ContainerAction { kCreate, kRecreate, kScale, kStart, kRestart, kConnect, kRemove, kOther };
inline constexpr std::array<std::string_view, 8> kContainerActionNames = {
    "create", "recreate", "scale", "start", "restart", "connect", "remove", "change"};
inline std::string_view name_of(ContainerAction action) {
  return kContainerActionNames[static_cast<size_t>(action)];
}
inline bool from_name(std::string_view name, ContainerAction& action) {
  if (!find_enum(kContainerActionNames, name, action)) action = ContainerAction::kOther;
  return true;
}

struct ContainerChange {
  ContainerAction action = ContainerAction::kOther;
  std::string service = {};
  std::string image = {};  // of a new service
  std::vector<compose::FieldChange> fields = {};
};

// A container that loses a namespace of `owner` through the deployment.
struct StrandedContainer {
  std::string name = {};
  std::string project = {}, service = {};  // from its labels
  std::string owner = {};
  std::string kind = {};     // of the namespace: "network", "PID" or "IPC"
  bool can_restart = false;  // The owner keeps its ID.
};

struct Preparation {
  // If one of these is set, the sender has to repeat its request.
  bool needs_upload = false, needs_credentials = false;
  std::vector<std::string> needed_files = {}, questions = {};
  std::vector<std::string> missing_variables = {};  // only for an edit

  HomeRelease release = {};
  std::optional<HomeRelease> present = {};
  compose::ProjectPlaces places = {};
  std::map<std::string, std::string> swarm_files = {};   // the content of secrets and configs, in base64
  std::map<std::string, std::string> built_images = {};  // the IDs, by swarm service
  std::vector<std::string> missing_networks = {};        // external ones, which the swarm may have
  std::vector<ContainerChange> changes = {};
  std::vector<StrandedContainer> stranded = {};  // outside the project
  std::vector<std::string> file_changes = {}, warnings = {};
  // The sender's paths of the files for which the node keeps a version of its own.
  std::vector<std::string> kept_files = {};
  bool is_unchanged = false;  // The containers run the release, and have been up for their monitor period.
};

// Asks for the project's source or the state of its images, or starts or stops its containers.
struct OperationRequest {
  ProjectAction action = ProjectAction::kSource;
  std::string project = {};
  HomeRelease current = {};  // empty for a project that Compose runs
};

template <class A>
void fields(A& a, OperationRequest& request) {
  a("Action", request.action);
  a("Project", request.project);
  a("Current", request.current);
}
template <class A>
void fields(A& a, Upload& upload) {
  a("Git", upload.is_git);
  a("Repository", upload.repository);
  a("Subdirectory", upload.subdirectory);
  a("Origin", upload.origin);
  a("Versions", upload.versions);
  a("Contents", upload.contents);
  a.opt("PrivateFiles", upload.private_files);
}
template <class A>
void fields(A& a, PrepareRequest& request) {
  a("Project", request.project);
  a("Directory", request.directory);
  a("DirectoryID", request.directory_id);
  a("WorkingDir", request.working_dir);
  a("Files", request.files);
  a("EnvFiles", request.env_files);
  a("Profiles", request.profiles);
  a("Environment", request.environment);
  a("DefaultEnvironment", request.default_environment);
  a("SetVariables", request.set_variables);
  a("RemovedVariables", request.removed_variables);
  a("DryRun", request.is_dry_run);
  a("Pull", request.pulls);
  a("Move", request.is_move);
  a("Commit", request.commit);
  a("LacksCurrentCommit", request.lacks_current_commit);
  a("Checkout", request.is_checkout);
  a("Followed", request.is_followed);
  a("MayWrite", request.may_write);
  a("AcceptAll", request.accepts_all);
  a("Accepted", request.accepted);
  a("TraefikLabels", request.serves_traefik_labels);
  a("Current", request.current);
  a("CurrentContainers", request.current_containers);
  a("KeptOrigins", request.kept_origins);
  a("Upload", request.upload);
  a("Edit", request.edit);
  a("Credentials", request.credentials);
}
template <class A>
void fields(A& a, ContainerChange& change) {
  a("Action", change.action);
  a("Service", change.service);
  a("Image", change.image);
  a("Fields", change.fields);
}
template <class A>
void fields(A& a, StrandedContainer& container) {
  a("Name", container.name);
  a("Project", container.project);
  a("Service", container.service);
  a("Owner", container.owner);
  a("Kind", container.kind);
  a("CanRestart", container.can_restart);
}
template <class A>
void fields(A& a, Preparation& preparation) {
  a("NeedsUpload", preparation.needs_upload);
  a("NeedsCredentials", preparation.needs_credentials);
  a("NeededFiles", preparation.needed_files);
  a("Questions", preparation.questions);
  a("MissingVariables", preparation.missing_variables);
  a("Release", preparation.release);
  a("Present", preparation.present);
  a("Places", preparation.places);
  a("SwarmFiles", preparation.swarm_files);
  a("BuiltImages", preparation.built_images);
  a("MissingNetworks", preparation.missing_networks);
  a("Changes", preparation.changes);
  a("Stranded", preparation.stranded);
  a("FileChanges", preparation.file_changes);
  a("Warnings", preparation.warnings);
  a("KeptFiles", preparation.kept_files);
  a("Unchanged", preparation.is_unchanged);
}

}  // namespace panal::home
