// A stack is the set of objects that share a namespace label. The swarm keeps the latest revisions of each
// stack's services. docs/internals/stacks.md describes how they are recorded.
#pragma once
#include <span>

#include "base/result.h"
#include "model/cluster.h"
#include "model/home.h"

namespace panal {

inline const std::string kStackLabel = "com.docker.stack.namespace";
// The image as the file names it, before the client resolves its digest.
inline const std::string kStackImageLabel = "com.docker.stack.image";
// The requests with the same value in this header form one revision.
constexpr const char* kDeploymentHeader = "x-panal-deployment";

constexpr size_t kMaxRevisions = 10;
constexpr size_t kRevisionsWithImages = 3;  // the latest ones, whose images are in use
constexpr size_t kKeptReleases = 3;         // distinct working revisions, which outlast both of these limits
constexpr size_t kKeptDeployments = 10, kMaxQueuedDeployments = 32;
constexpr size_t kMaxDeploymentBytes = 32 << 20, kMaxDeploymentSteps = 5000;  // of one request

// Returns an empty string for an object that is in no stack.
inline std::string stack_of(const Labels& labels) {
  const auto label = labels.find(kStackLabel);
  return label == labels.end() ? "" : label->second;
}

// Returns the stack or the Compose project that the labels name, or null.
inline const std::string* find_owner_label(const Labels& labels) {
  for (const std::string& key : {kStackLabel, std::string("com.docker.compose.project")})
    if (const auto label = labels.find(key); label != labels.end()) return &label->second;
  return nullptr;
}

enum class RevisionCause {
  kExisting,  // The services are older than the history.
  kDeploy,
  kUpdate,  // A request outside a deployment has changed a service, or a secret or config that it uses.
  kRollback,
  kServiceRollback,  // The swarm has rolled back a service whose update failed.
  kFollowTag,
};
std::string_view name_of(RevisionCause);
bool from_name(std::string_view, RevisionCause&);

struct Revision {
  uint64_t number = 0;  // starts at 1
  WallTime time = {};
  RevisionCause cause = RevisionCause::kExisting;
  std::string user = {};        // empty: a client with full access, or the swarm
  std::string deployment = {};  // Later changes with this ID extend the revision while it is the latest.
  uint64_t restored = 0;        // for kRollback: the revision that it returned to; 0: the empty stack
  bool is_undone = false;       // It belongs to an atomic deployment that failed.
  bool has_worked = false;      // The leader has seen all of its services work at the same time.
};

struct StepDependency {
  std::string service;
  bool must_complete = false;  // Otherwise, it must be healthy.
  bool is_optional = false;
  bool is_order_only = false;  // It only has to be written first, so nothing waits for it.

  // Returns the warning for an optional one.
  std::string describe_failure(const std::string& reason) const;
};
// Fails if the swarm would restart the service's tasks after they have completed.
Result<> check_can_complete(const ServiceSpec& spec);

// What the tasks of a spec have shown, and its successors must therefore show too.
struct ReleaseEvidence {
  bool has_finished = false;         // Otherwise, they have kept running.
  std::vector<uint16_t> ports = {};  // the TCP ports on which they have listened, in ascending order
  uint64_t verified_version = 0;     // the Service::spec_version of which all tasks have shown it, or 0
  bool operator==(const ReleaseEvidence&) const = default;
};

// A service's spec in consecutive revisions, which therefore store it once.
struct RecordedSpec {
  ServiceSpec spec;
  std::string registry_auth = {};
  uint64_t first_revision = 0;
  uint64_t last_revision = 0;  // 0: the service still has this spec
  bool has_failed = false;     // Its update was paused or rolled back, or its tasks have failed.
  bool has_worked = false;
  std::vector<StepDependency> dependencies = {};  // as its file declares them
  std::optional<ReleaseEvidence> evidence = {};

  bool is_in(uint64_t revision) const {
    return first_revision <= revision && (last_revision == 0 || revision <= last_revision);
  }
};

// A version of a secret or config that a deployment or a rollback has replaced. No spec has the version that
// a route uses.
struct ReplacedVersion {
  std::string name, id, successor_id;
  uint64_t last_revision = 0;
};

enum class DeploymentMode {
  kClientWrites,  // It is atomic, and its client writes each service. Any other write supersedes it.
  kAtomic,        // The leader writes the services, and undoes everything if one fails.
  kPlain,         // The leader writes the services, and the stack's turn ends with the last write.
};
std::string_view name_of(DeploymentMode);
bool from_name(std::string_view, DeploymentMode&);

// A deployment only moves to later states.
enum class DeploymentState {
  kSending,   // The leader does not have all of it yet.
  kWatching,  // The leader writes the services and waits for them.
  kFailed,    // The leader undoes it.
  kSucceeded,
  kRolledBack,
  kRollbackFailed,
  kSuperseded,  // Another request has changed or removed the stack, so the leader leaves it alone.
  kApplied,     // It has written all services, which may not work.
  kStopped,     // A plain deployment has not written all services.
};
std::string_view name_of(DeploymentState);
bool from_name(std::string_view, DeploymentState&);

// What a waiting client gets. It may stay open after the deployment's turn has ended.
enum class DeploymentResult {
  kNone,  // It has begun while a manager ran a release before 0.18.0, or its client has written the services.
  kOpen,
  kSucceeded,
  kRestored,  // It has failed, and the earlier specs work again.
  kFailed,
  kSuperseded,  // Another request has replaced or removed a service before it was verified.
};
std::string_view name_of(DeploymentResult);
bool from_name(std::string_view, DeploymentResult&);

// Who knows of a deployment's result. It only moves to later values.
enum class Acknowledgment { kNone, kReceived /* by a waiting client */, kDismissed /* by a person */ };
std::string_view name_of(Acknowledgment);
bool from_name(std::string_view, Acknowledgment&);

// The write of one service. Once it is applied, only the name of its spec remains.
struct DeploymentStep {
  RecordedSpec service;
  std::vector<StepDependency> dependencies = {};  // those that the write waits for
};

// The convergence of some services at home.
struct HomeStep {
  uint64_t position = 0;  // the number of DeploymentSteps that precede it
  std::vector<std::string> services = {};
  std::vector<StepDependency> dependencies = {};  // on swarm services
};

struct HomePlan {
  std::optional<HomeRelease> release = {};  // It moves to the history with the first step.
  std::vector<HomeStep> steps = {};         // A rollback or an undo has none, and restores the home first.
};

struct DeploymentPlan {
  std::vector<DeploymentStep> steps = {};
  // The IDs of the services to remove: before another one needs their place, and after the success.
  std::vector<std::string> displaced = {}, pruned = {};
  std::vector<std::string> judged = {};            // the names of the services that decide the result
  std::optional<uint64_t> restored_revision = {};  // set for a rollback or an undo; 0: the empty stack
  bool is_awaited = false;                         // A client waits for the result of a plain deployment.
  bool ignores_ports = false;
  uint64_t timeout_seconds = 0;  // from its start; 0: only a lack of progress ends it
  std::optional<HomePlan> home = {};
};

struct DeploymentFailure {
  std::string message = {};
  std::string service = {}, task_id = {};  // Either may be empty.
  std::optional<std::string> output = {};  // the task's last lines; unset: not read yet
};

// What other requests have done to a service during a deployment.
struct ConcurrentEdit {
  std::optional<RecordedSpec> service;  // as it would be without the deployment; unset: removed
  std::vector<std::string> users = {};
};

struct StackDeployment {
  std::string id = {};
  DeploymentMode mode = DeploymentMode::kClientWrites;
  DeploymentState state = DeploymentState::kSending;
  std::string user = {};  // as in Revision
  // The latest revision at its start, and after a rollback the restored one. 0: the empty stack.
  uint64_t base_revision = 0;
  WallTime started = {}, last_request = {}, state_changed = {};
  DeploymentPlan plan = {};
  uint64_t applied_steps = 0;
  std::map<std::string, ConcurrentEdit> edits = {};  // by the name of the service
  DeploymentFailure failure = {};
  bool stops_jobs = false;  // Its rollback does not wait for them.
  std::vector<std::string> warnings = {};
  DeploymentResult result = DeploymentResult::kNone;
  Acknowledgment acknowledgment = Acknowledgment::kNone;
  WallTime deadline = {};                      // It fails then, unless the leader has seen progress.
  std::vector<std::string> already_down = {};  // the services that did not work at its start
  std::optional<DeploymentPlan> undo = {};     // set once the undo has begun
  uint64_t undone_steps = 0;
  std::string undo_error = {};  // why the restored services do not work
  HomeProgress home = {};

  // Whether it has the stack's turn.
  bool is_active() const { return state <= DeploymentState::kFailed; }
  bool is_open() const { return is_active() || result == DeploymentResult::kOpen; }
  // Whether its irreversible steps wait for its success.
  bool is_awaited() const { return is_atomic() || plan.is_awaited; }
  // These two refer to the undo once that has begun.
  const DeploymentPlan& current_plan() const { return undo ? *undo : plan; }
  std::span<const DeploymentStep> pending_steps() const;
  bool is_atomic() const { return mode != DeploymentMode::kPlain; }
  bool has_plan() const { return mode != DeploymentMode::kClientWrites; }
};

// A client's place in the queue of a stack. Its deployment gets the same ID.
struct QueuedDeployment {
  std::string id, user;
  WallTime time = {};  // of its arrival, or of the removal of the one before it
};

struct StackHistory {
  PANAL_RECORD(StackHistory);
  Meta meta;                        // The ID is the stack's name.
  std::vector<Revision> revisions;  // oldest first, like the other lists
  std::vector<RecordedSpec> specs;
  std::vector<ReplacedVersion> replaced_versions;
  std::vector<ClusterNetwork> removed_networks;  // those that `specs` refer to
  std::vector<StackDeployment> deployments;      // Only the last one can be active.
  std::vector<QueuedDeployment> queue;
  std::optional<ProjectHome> home;
  std::vector<RecordedHome> home_releases;
  bool is_swarm_project = false;  // `panal deploy --swarm` has deployed it.

  // Returns 0 if there is no revision.
  uint64_t latest() const { return revisions.empty() ? 0 : revisions.back().number; }
  const Revision* find(uint64_t number) const;
  // Returns the specs of a revision by the name of their service.
  std::map<std::string, const RecordedSpec*> specs_of(uint64_t revision) const;
  // Returns the spec that the service has now, or null.
  const RecordedSpec* find_current(const std::string& service) const;
  RecordedSpec* find_current(const std::string& service);
  // These return null if the revision has no release at home.
  const RecordedHome* home_of(uint64_t revision) const;
  const RecordedHome* current_home() const;
  // These two count both kinds of service.
  bool has_services() const;
  size_t count_services(uint64_t revision) const;
  const StackDeployment* find_deployment(const std::string& id) const;
  const StackDeployment* active_deployment() const;
  // Whether no other deployment or rollback, by any client, has begun since this one.
  bool is_latest_deployment(const StackDeployment& deployment) const;
  std::string last_deployment_id() const { return deployments.empty() ? "" : deployments.back().id; }
};

// Who has requested a command.
struct Author {
  std::string user = {};  // empty: a client with full access, or the swarm
  std::string deployment = {};
  std::optional<uint64_t> restored_revision = {};  // set if the command rolls a stack back
};

// What `panal deploy` records at the start of a deployment.
struct ProjectStart {
  std::optional<ProjectHome> home = {};  // unset: it has only swarm services
  // The containers as they are, if no revision describes them. It becomes the deployment's base revision.
  std::optional<HomeRelease> present = {};
};

// Starts a deployment with the state kSending, or records its progress. The store ignores one that comes too
// late.
struct DeploymentTransition {
  std::string stack, id;
  DeploymentState state = DeploymentState::kSending;
  DeploymentMode mode = DeploymentMode::kClientWrites;
  std::string predecessor = {};  // for kSending: the ID of the last deployment
  DeploymentPlan plan = {};      // for the first kWatching; with kClientWrites, for kSending
  uint64_t applied_steps = 0;
  DeploymentFailure failure = {};
  bool stops_jobs = false;
  std::vector<std::string> warnings = {};
  // Each of these replaces the deployment's member of the same name, unless it has its default value.
  DeploymentResult result = DeploymentResult::kNone;
  Acknowledgment acknowledgment = Acknowledgment::kNone;
  WallTime deadline = {};
  std::vector<std::string> already_down = {};
  std::optional<DeploymentPlan> undo = {};
  uint64_t undone_steps = 0;
  std::string undo_error = {};
  std::optional<HomeProgress> home = {};
  std::optional<ProjectStart> project = {};  // for kSending
};

// Adds the command's author to the queue of a stack, unless that is full, or removes a place.
struct QueueChange {
  std::string stack, id;
  bool is_removal = false;
};

// What the leader has seen of a stack's latest revision.
struct StackObservation {
  std::string stack;
  std::vector<std::string> working = {}, failed = {};  // the names of services
  bool is_all_working = false;
  std::map<std::string, ReleaseEvidence> evidence = {};  // by the name of the service
};

}  // namespace panal
