// What a sender asks of a project's home, and the response. The two may run different releases, so the JSON
// keys are frozen.
#pragma once
#include "model/enum_names.h"
#include "model/home_json.h"
#include "project/model/services.h"
#include "project/model/source.h"
#include "project/placement/placement.h"

namespace panal::project {

enum class ConsequenceKind {
  kAbandonsData,  // It needs a person's answer, or a flag of its own.
  kChangesData,   // A service gets an older copy of its data, or none because that was deleted.
  kOverwritesEdit,
  kWithholdsChange,
  kExposesFile,
  kDropsInput,
  kOlderCopy,
  kNewDirectory,
  kLosesNetwork,
  kOther,
};
inline constexpr auto kConsequenceNames = std::to_array<std::string_view>(
    {"abandons-data", "changes-data", "overwrites-edit", "withholds-change", "exposes-file", "drops-input",
     "older-copy", "new-directory", "loses-network", "other"});
inline std::string_view name_of(ConsequenceKind kind) { return kConsequenceNames[static_cast<size_t>(kind)]; }
inline bool from_name(std::string_view name, ConsequenceKind& kind) {
  if (!find_enum(kConsequenceNames, name, kind)) kind = ConsequenceKind::kOther;
  return true;
}

struct Consequence {
  ConsequenceKind kind = ConsequenceKind::kOther;
  std::string object = {};
  std::string text = {};  // a statement, to which a person responds with yes or no

  bool abandons_data() const { return kind == ConsequenceKind::kAbandonsData; }
  bool operator==(const Consequence& other) const { return kind == other.kind && object == other.object; }
};

struct Consent {
  bool accepts_printed = false;  // --yes
  bool abandons_data = false;    // --abandon-data
  bool may_write = false;        // A person has asked that deployments write into the project's directory.
  std::vector<std::string> accepted = {};  // the statements that a person has agreed to

  bool covers(const Consequence& consequence) const {
    return (consequence.abandons_data() ? abandons_data : accepts_printed) ||
           std::ranges::count(accepted, consequence.text) > 0;
  }
};

struct PrepareRequest {
  std::string project = {};
  Source source = {};
  std::optional<HomeRelease> target = {};  // For a rollback, it takes the place of the source.
  std::string directory = {};              // --directory
  bool is_dry_run = false, pulls = false;
  bool skips_checkpoint = false;  // --no-checkpoint
  bool returns_data = false;      // --data, for a rollback
  Consent consent = {};
  std::optional<std::string> credentials = {};  // in the format of DOCKER_AUTH_CONFIG

  // These come from the swarm.
  bool serves_traefik_labels = false;
  HomeRelease current = {};
  bool is_move = false;  // The current release is at another home.
  std::vector<std::string> current_containers = {}, kept_origins = {};
};

enum class ContainerAction { kCreate, kRecreate, kScale, kStart, kRestart, kConnect, kRemove, kOther };
inline constexpr auto kContainerActionNames = std::to_array<std::string_view>(
    {"create", "recreate", "scale", "start", "restart", "connect", "remove", "change"});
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

// A writable mount that an upgraded service uses, and what a deployment or a rollback does with it.
struct DataChange {
  enum class Action { kCopy, kLeaveOut, kReturn };
  Action action = Action::kCopy;
  std::string source = {};  // as in Mount
  uint64_t size_bytes = 0;  // a lower bound for one that is left out; 0: it was not measured
  std::string detail = {};  // why it is left out, or the subdirectories that are
};
inline constexpr auto kDataActionNames = std::to_array<std::string_view>({"copy", "leave-out", "return"});
inline std::string_view name_of(DataChange::Action action) {
  return kDataActionNames[static_cast<size_t>(action)];
}
inline bool from_name(std::string_view name, DataChange::Action& action) {
  return find_enum(kDataActionNames, name, action);
}

struct Preparation {
  // If one of these is set, the sender has to repeat its request.
  bool needs_upload = false, needs_credentials = false;
  std::vector<std::string> needed_files = {};
  std::vector<std::string> questions = {};  // the consequences that the consent does not cover

  std::vector<std::string> missing_variables = {};
  std::string directory = {};
  HomeRelease release = {};
  std::optional<HomeRelease> present = {};  // what runs, if no revision describes that
  compose::ProjectPlaces places = {};
  std::map<std::string, std::string> swarm_files = {};   // the content of secrets and configs, in base64
  std::map<std::string, std::string> built_images = {};  // the IDs, by swarm service
  std::vector<std::string> missing_networks = {};        // external ones, which the swarm may have

  // The plan.
  std::vector<ContainerChange> changes = {};
  std::vector<std::string> file_changes = {};
  std::vector<DataChange> data_changes = {};
  bool can_return_data = false;          // A checkpoint belongs to the rollback's revision.
  std::vector<std::string> guests = {};  // the containers outside the project that restart with it
  std::vector<Consequence> consequences = {};
  std::vector<std::string> warnings = {};
  bool is_unchanged = false;  // The containers run the release, and have been up for their monitor period.
};

// Asks for the project's source or the state of its images, starts or stops its containers, or lists or
// removes copies of data.
struct OperationRequest {
  ProjectAction action = ProjectAction::kSource;
  std::string project = {};
  HomeRelease current = {};  // empty for a project that Compose runs
  std::string data_id = {};  // for kRemoveData
};

template <class A>
void fields(A& a, OperationRequest& request) {
  a("Action", request.action);
  a("Project", request.project);
  a("Current", request.current);
  a.opt("DataID", request.data_id);
}
template <class A>
void fields(A& a, PrepareRequest& request) {
  a("Project", request.project);
  fields(a, request.source);
  a("Target", request.target);
  a("ChosenDirectory", request.directory);
  a("DryRun", request.is_dry_run);
  a("Pull", request.pulls);
  a("NoCheckpoint", request.skips_checkpoint);
  a("Data", request.returns_data);
  a("AcceptAll", request.consent.accepts_printed);
  a("AbandonData", request.consent.abandons_data);
  a("MayWrite", request.consent.may_write);
  a("Accepted", request.consent.accepted);
  a("Credentials", request.credentials);
  a("TraefikLabels", request.serves_traefik_labels);
  a("Current", request.current);
  a("Move", request.is_move);
  a("CurrentContainers", request.current_containers);
  a("KeptOrigins", request.kept_origins);
}
template <class A>
void fields(A& a, Consequence& consequence) {
  a("Kind", consequence.kind);
  a("Object", consequence.object);
  a("Text", consequence.text);
}
template <class A>
void fields(A& a, ContainerChange& change) {
  a("Action", change.action);
  a("Service", change.service);
  a("Image", change.image);
  a("Fields", change.fields);
}
template <class A>
void fields(A& a, DataChange& change) {
  a("Action", change.action);
  a("Source", change.source);
  a("Size", change.size_bytes);
  a("Detail", change.detail);
}
template <class A>
void fields(A& a, Preparation& preparation) {
  a("NeedsUpload", preparation.needs_upload);
  a("NeedsCredentials", preparation.needs_credentials);
  a("NeededFiles", preparation.needed_files);
  a("Questions", preparation.questions);
  a("MissingVariables", preparation.missing_variables);
  a("Directory", preparation.directory);
  a("Release", preparation.release);
  a("Present", preparation.present);
  a("Places", preparation.places);
  a("SwarmFiles", preparation.swarm_files);
  a("BuiltImages", preparation.built_images);
  a("MissingNetworks", preparation.missing_networks);
  a("Changes", preparation.changes);
  a("FileChanges", preparation.file_changes);
  a("DataChanges", preparation.data_changes);
  a("CanReturnData", preparation.can_return_data);
  a("Guests", preparation.guests);
  a("Consequences", preparation.consequences);
  a("Warnings", preparation.warnings);
  a("Unchanged", preparation.is_unchanged);
}

}  // namespace panal::project

namespace panal::compose {

template <class A>
void fields(A& a, FieldChange& change) {
  a("Field", change.field);
  a.opt("Before", change.before);
  a.opt("After", change.after);
  a.opt("Detail", change.detail);
}

}  // namespace panal::compose
