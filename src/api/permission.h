// Who may use a route. Each route states its permission where it is registered, and api/access/gate.h
// enforces it. A client on the daemon's own listeners, and a user with the role admin, may use every route.
#pragma once

namespace panal {

enum class Access {
  kShared,    // Every role. It describes the swarm or the daemon, so every role gets a redacted response.
  kRead,      // Every role. A list has only what the user sees.
  kOverview,  // The role read without stacks. It mixes all stacks and cannot be filtered.
  kLogs,      // Every user with stacks.
  kDeploy,    // The role deploy.
  kControl,   // The role deploy, if the subject gives no more rights than the user has.
  kAdmin,
};

// What the first placeholder of the route names. The user must see that object.
enum class Subject {
  kNone,
  kService,
  kTask,
  kSecret,
  kConfig,
  kNetwork,
  kVolume,
  kContainer,
  kExec,
  kImage,
  kStack
};

inline constexpr const char* kAccessNames[] = {"shared", "read",    "overview", "logs",
                                               "deploy", "control", "admin"};

struct Permission {
  // NOLINTNEXTLINE(google-explicit-constructor): most routes have no subject
  constexpr Permission(Access level, Subject about = Subject::kNone) : access(level), subject(about) {}
  Access access;
  Subject subject;
};

}  // namespace panal
