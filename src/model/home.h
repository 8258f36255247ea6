// The part of a project that runs as Compose containers on one node, its home. The swarm orders, judges and
// records that part, but only the client on that node interprets it. docs/internals/projects.md has the
// design.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace panal {

constexpr size_t kMaxHomeServices = 500, kMaxHomeContentBytes = 4 << 20;

struct ProjectHome {
  std::string node_id = {};
  std::string machine_id = {};  // finds the node after it has joined again
  std::string hostname = {};    // for messages, once the node has gone
};

struct HomeService {
  std::string name;  // in the Compose file
  std::string image = {}, image_id = {};
  std::string fingerprint = {};  // It changes with anything that replaces or restarts the containers.
  uint64_t replicas = 1;
  int64_t monitor = 5'000'000'000;  // in nanoseconds
  bool must_complete = false;       // Another service waits for that.
  bool has_writable_mount = false;
  std::vector<uint16_t> published_ports = {};  // on the host
  std::vector<std::string> uses = {};          // the services with a writable mount that it names
  bool operator==(const HomeService&) const = default;
};

struct HomeRelease {
  std::vector<HomeService> services = {};  // sorted by name
  // Both are the client's. The content has the values of variables, so it is protected like a secret.
  std::string content = {}, origin = {};

  const HomeService* find(const std::string& service) const;
};

// A release in consecutive revisions.
struct RecordedHome {
  HomeRelease release;
  uint64_t first_revision = 0;
  uint64_t last_revision = 0;                // 0: it is the current one
  std::vector<std::string> one_time = {};    // the services that have finished by themselves
  std::vector<std::string> containers = {};  // the IDs with which its last deployment has ended, sorted

  bool is_in(uint64_t revision) const {
    return first_revision <= revision && (last_revision == 0 || revision <= last_revision);
  }
};

// What the containers of a service have shown. The first three count as progress.
enum class HomeState {
  kMonitor,   // They are ready, but not for long enough.
  kJob,       // A one-time command runs.
  kStarting,  // They wait for a health check, or for their own stop.
  kWaiting,
  kServing,
  kFinished,
  kFailed,
};
std::string_view name_of(HomeState);
bool from_name(std::string_view, HomeState&);

struct HomeVerdict {
  HomeState state = HomeState::kWaiting;
  std::string status = {};                   // a phrase, which is the cause for kFailed
  std::vector<std::string> containers = {};  // their IDs
  bool is_first_start = false;               // A new image runs, and has neither worked nor failed yet.
  bool operator==(const HomeVerdict&) const = default;
};

// How a service was doing before a deployment.
struct PriorService {
  enum class Condition { kStopped /* by a person */, kRunning, kFinished, kDown };
  Condition condition = Condition::kStopped;
  std::vector<uint16_t> ports = {};  // on which they listened
  bool operator==(const PriorService&) const = default;
};
std::string_view name_of(PriorService::Condition);
bool from_name(std::string_view, PriorService::Condition&);

enum class HomeAction {
  kDeploy,   // Converges services to the current release, and stops the obsolete ones.
  kPrune,    // Removes the obsolete services.
  kRestore,  // Does both for an earlier release, and starts no one-time command.
  kReturn,   // Gives services the release again that kRestore has taken from them.
};
std::string_view name_of(HomeAction);
bool from_name(std::string_view, HomeAction&);

// What an undo has done with the services of its deployment's checkpoints.
struct DataOutcome {
  std::vector<std::string> with_data = {};     // They have returned, and so has their data.
  std::vector<std::string> without_data = {};  // They have returned, and their data has stayed.
  std::vector<std::string> staying = {};       // They keep the new release, because one of them has worked.
  bool operator==(const DataOutcome&) const = default;
};

// One request of the leader to the home. A deployment has at most one that has not ended.
struct HomeRun {
  HomeAction action = HomeAction::kDeploy;
  std::vector<std::string> services = {}, obsolete = {};
  WallTime ended = {};
  std::string error = {};
  DataOutcome data = {};

  bool has_ended() const { return ended != WallTime{}; }
  bool operator==(const HomeRun&) const = default;
};

// What a deployment has done and seen at home.
struct HomeProgress {
  std::optional<std::map<std::string, PriorService>> prior = {};  // unset until the home has responded
  std::vector<HomeRun> runs = {};
  std::map<std::string, HomeVerdict> verdicts = {};  // by service

  const HomeRun* open_run() const { return runs.empty() || runs.back().has_ended() ? nullptr : &runs.back(); }
  // Returns the last one, or null.
  const HomeRun* find_run(HomeAction action) const;
  bool operator==(const HomeProgress&) const = default;
};

// Changes the home of a stack outside a deployment.
struct HomeChange {
  enum class Action {
    kInterrupt,  // Ends the active deployment without an undo, because the containers are to be removed.
    kForget,     // They have been removed.
    kMove,       // Another node has the containers and the data.
  };
  std::string stack;
  Action action = Action::kInterrupt;
  ProjectHome home = {};  // for kMove
};
std::string_view name_of(HomeChange::Action);
bool from_name(std::string_view, HomeChange::Action&);

}  // namespace panal
