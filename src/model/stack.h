// A stack is the set of objects that share a namespace label. The swarm keeps the latest revisions of each
// stack's services. docs/internals/stacks.md describes how they are recorded.
#pragma once
#include "model/cluster.h"

namespace panal {

inline const std::string kStackLabel = "com.docker.stack.namespace";
// The image as the file names it, before the client resolves its digest.
inline const std::string kStackImageLabel = "com.docker.stack.image";
// The requests with the same value in this header form one revision.
constexpr const char* kDeploymentHeader = "x-panal-deployment";

constexpr size_t kMaxRevisions = 10;
constexpr size_t kRevisionsWithImages = 3;  // the latest ones, whose images are in use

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
};

// A service's spec in consecutive revisions, which therefore store it once.
struct RecordedSpec {
  ServiceSpec spec;
  std::string registry_auth = {};
  uint64_t first_revision = 0;
  uint64_t last_revision = 0;  // 0: the service still has this spec
  bool has_failed = false;     // The update to this spec was paused or rolled back.

  bool is_in(uint64_t revision) const {
    return first_revision <= revision && (last_revision == 0 || revision <= last_revision);
  }
};

enum class AtomicState {
  kSending,   // The client has not sent all of its requests.
  kWatching,  // The leader waits for the services.
  kFailed,    // The leader is about to roll back.
  kSucceeded,
  kRolledBack,
  kRollbackFailed,
  kSuperseded,  // Another request has changed the stack, so the leader leaves it alone.
};
std::string_view name_of(AtomicState);
bool from_name(std::string_view, AtomicState&);

// A deployment that the leader undoes as a whole if one of its services fails.
struct AtomicDeployment {
  std::string id = {};
  AtomicState state = AtomicState::kSending;
  uint64_t base_revision = 0;  // the target of its rollback; 0: the empty stack
  WallTime started = {}, last_request = {};
  std::string message = {};              // why it has failed
  std::vector<std::string> pruned = {};  // the IDs of the services that its success removes
  std::string pruned_by = {};            // the user, as in Revision

  bool is_active() const { return state <= AtomicState::kFailed; }
};

struct StackHistory {
  PANAL_RECORD(StackHistory);
  Meta meta;                        // The ID is the stack's name.
  std::vector<Revision> revisions;  // oldest first
  std::vector<RecordedSpec> specs;
  std::optional<AtomicDeployment> atomic;  // the latest one

  // Returns 0 if there is no revision.
  uint64_t latest() const { return revisions.empty() ? 0 : revisions.back().number; }
  const Revision* find(uint64_t number) const;
  // Returns the specs of a revision by the name of their service.
  std::map<std::string, const RecordedSpec*> specs_of(uint64_t revision) const;
  bool has_services() const;
  bool has_failed(const Revision& revision) const;
  // Returns the newest earlier revision that has services and has not failed, or 0.
  uint64_t previous() const;
};

// Who has requested a command.
struct Author {
  std::string user = {};  // empty: a client with full access, or the swarm
  std::string deployment = {};
  std::optional<uint64_t> restored_revision = {};  // set if the command rolls a stack back
};

// Starts an atomic deployment with the state kSending, or moves it to a later state.
struct AtomicTransition {
  std::string stack, id;
  AtomicState state = AtomicState::kSending;
  std::string message = {};
  std::vector<std::string> pruned = {};  // for kSending
};

}  // namespace panal
