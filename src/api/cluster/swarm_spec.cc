// The swarm's settings as users write them: Spec of /swarm/init and /swarm/update.
#include "api/api.h"
#include "api/cluster/common.h"
#include "container/logs/log_options.h"
#include "model/cluster_json.h"
#include "node/swarm_info.h"
#include "swarm/policy/manager_count.h"

namespace panal {

struct OrchestrationPart {
  ClusterSettings& c;
};
template <class A>
void fields(A& a, OrchestrationPart& p) {
  a("TaskHistoryRetentionLimit", p.c.task_history);
}
struct DispatcherPart {
  ClusterSettings& c;
};
template <class A>
void fields(A& a, DispatcherPart& p) {
  a("HeartbeatPeriod", p.c.heartbeat_ns);
}
struct CaPart {
  ClusterSettings& c;
  AuthorityWish& wish;
};
template <class A>
void fields(A& a, CaPart& p) {
  a("NodeCertExpiry", p.c.cert_expiry_ns);
  a("ExternalCAs", p.wish.external);
  a("SigningCACert", p.wish.own.certificate);
  a("SigningCAKey", p.wish.own.key);
  a("ForceRotate", p.c.force_rotate);
}
struct EncryptionPart {
  bool& autolock;
};
template <class A>
void fields(A& a, EncryptionPart& p) {
  a("AutoLockManagers", p.autolock);
}
struct RaftPart {
  std::map<std::string, std::optional<int64_t>> given;
};
template <class A>
void fields(A& a, RaftPart& p) {
  for (const auto& [name, setting] : raft_settings()) a(name, p.given[name]);
}
struct TaskDefaultsPart {
  ClusterSettings& c;
};
// Whoever names the defaults names all of them.
template <class A>
void fields(A& a, TaskDefaultsPart& p) {
  p.c.log_driver.reset();
  a("LogDriver", p.c.log_driver);
}
struct SwarmSpecPart {
  ClusterSettings& c;
  AuthorityWish& authority;
  bool& autolock;
  RaftPart raft = {};
};
template <class A>
void fields(A& a, SwarmSpecPart& p) {
  OrchestrationPart orchestration{p.c};
  DispatcherPart dispatcher{p.c};
  CaPart ca{p.c, p.authority};
  EncryptionPart encryption{p.autolock};
  TaskDefaultsPart defaults{p.c};
  a("Name", p.c.name);
  a("Labels", p.c.labels);
  a("Orchestration", orchestration);
  a("Dispatcher", dispatcher);
  a("CAConfig", ca);
  a("EncryptionConfig", encryption);
  a("Raft", p.raft);
  a("TaskDefaults", defaults);
}

static constexpr int64_t kLongestHeartbeat = 86'400'000'000'000;
static constexpr int64_t kLongestLog = 1'000'000;  // entries, which stand in each manager's memory

// What no container could be made with is refused here.
static Result<> check_log_driver(ClusterSettings& settings) {
  if (settings.log_driver == LogDriver{}) settings.log_driver.reset();
  if (settings.log_driver) TRYV(log_plan({settings.log_driver->name, settings.log_driver->options}));
  return {};
}

// Go clients send zero for a setting that they leave unchanged, except where zero is the default.
static Result<> take_raft(const RaftPart& raft, ClusterSettings& settings) {
  for (const auto& [name, setting] : raft_settings()) {
    const auto given = raft.given.find(name);
    if (given == raft.given.end() || !given->second) continue;
    const int64_t value = *given->second;
    if (value == 0 && setting.value != 0) continue;
    if (value < 0 || value > kLongestLog)
      return fail(Code::kInvalid,
                  "Spec.Raft." + name + " must be a number from 1 to " + std::to_string(kLongestLog));
    if (setting.wished)
      settings.*setting.wished = value == setting.value ? 0 : static_cast<uint32_t>(value);
    else if (value == setting.value)
      settings.raft_hints.erase(name);
    else
      settings.raft_hints[name] = value;
  }
  return {};
}

Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, AuthorityWish& authority,
                         bool& autolock) {
  if (json.is_null()) return {};
  std::optional<Error> error;
  if (!json.is_object()) return fail(Code::kInvalid, "invalid JSON: Spec must be an object");
  JsonReader reader(json.get_object(), "Spec", error);
  SwarmSpecPart part{settings, authority, autolock};
  fields(reader, part);
  if (error) return std::unexpected(*error);
  TRYV(take_raft(part.raft, settings));
  TRYV(check_log_driver(settings));
  if (settings.heartbeat_ns == 0) settings.heartbeat_ns = 5'000'000'000;
  if (settings.heartbeat_ns < 0 || settings.heartbeat_ns > kLongestHeartbeat)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = heartbeat period must be between 0 and 24 hours");
  if (settings.cert_expiry_ns == 0) settings.cert_expiry_ns = 7'776'000'000'000'000;
  if (settings.cert_expiry_ns < 3'600'000'000'000)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = minimum certificate expiry time is: 1h0m0s");
  if (settings.name.empty()) settings.name = "default";
  if (const auto managers = wished_managers(settings.labels); !managers)
    return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + managers.error().message);
  return {};
}

}  // namespace panal
