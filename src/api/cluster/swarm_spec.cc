// Parses and validates the Spec in requests to /swarm/init and /swarm/update.
#include "api/api.h"
#include "api/cluster/common.h"
#include "container/logs/log_options.h"
#include "model/cluster_json.h"
#include "node/swarm_info.h"
#include "swarm/policy/manager_count.h"

namespace panal {

struct OrchestrationSection {
  ClusterSettings& settings;
};
template <class A>
void fields(A& a, OrchestrationSection& section) {
  a("TaskHistoryRetentionLimit", section.settings.task_history);
}
struct DispatcherSection {
  ClusterSettings& settings;
};
template <class A>
void fields(A& a, DispatcherSection& section) {
  a("HeartbeatPeriod", section.settings.heartbeat_ns);
}
struct CaSection {
  ClusterSettings& settings;
  CaConfig& ca_options;
};
template <class A>
void fields(A& a, CaSection& section) {
  a("NodeCertExpiry", section.settings.cert_expiry_ns);
  a("ExternalCAs", section.ca_options.external);
  a("SigningCACert", section.ca_options.root.certificate);
  a("SigningCAKey", section.ca_options.root.key);
  a("ForceRotate", section.settings.force_rotate);
}
struct EncryptionSection {
  bool& autolock;
};
template <class A>
void fields(A& a, EncryptionSection& section) {
  a("AutoLockManagers", section.autolock);
}
struct RaftSection {
  std::map<std::string, std::optional<int64_t>> values;
};
template <class A>
void fields(A& a, RaftSection& section) {
  for (const auto& [name, setting] : raft_settings()) a(name, section.values[name]);
}
struct TaskDefaultsSection {
  ClusterSettings& settings;
};
// A TaskDefaults section replaces all defaults.
template <class A>
void fields(A& a, TaskDefaultsSection& section) {
  section.settings.log_driver.reset();
  a("LogDriver", section.settings.log_driver);
}
struct SwarmSpecSection {
  ClusterSettings& settings;
  CaConfig& ca_options;
  bool& autolock;
  RaftSection raft = {};
};
template <class A>
void fields(A& a, SwarmSpecSection& section) {
  OrchestrationSection orchestration{section.settings};
  DispatcherSection dispatcher{section.settings};
  CaSection ca{section.settings, section.ca_options};
  EncryptionSection encryption{section.autolock};
  TaskDefaultsSection defaults{section.settings};
  a("Name", section.settings.name);
  a("Labels", section.settings.labels);
  a("Orchestration", orchestration);
  a("Dispatcher", dispatcher);
  a("CAConfig", ca);
  a("EncryptionConfig", encryption);
  a("Raft", section.raft);
  a("TaskDefaults", defaults);
}

static constexpr int64_t kMaxHeartbeatNs = 86'400'000'000'000;
static constexpr int64_t kMaxRaftLogEntries = 1'000'000;  // every manager keeps them in memory

// Rejects a default log driver that no container could be created with.
static Result<> check_log_driver(ClusterSettings& settings) {
  if (settings.log_driver == LogDriver{}) settings.log_driver.reset();
  if (settings.log_driver) TRYV(make_log_plan({settings.log_driver->name, settings.log_driver->options}));
  return {};
}

// Go clients send zero for a setting that they leave unchanged, except where zero is the default.
static Result<> apply_raft_settings(const RaftSection& raft, ClusterSettings& settings) {
  for (const auto& [name, setting] : raft_settings()) {
    const auto entry = raft.values.find(name);
    if (entry == raft.values.end() || !entry->second) continue;
    const int64_t value = *entry->second;
    if (value == 0 && setting.value != 0) continue;
    if (value < 0 || value > kMaxRaftLogEntries)
      return fail(Code::kInvalid,
                  "Spec.Raft." + name + " must be a number from 1 to " + std::to_string(kMaxRaftLogEntries));
    if (setting.field)
      settings.*setting.field = value == setting.value ? 0 : static_cast<uint32_t>(value);
    else if (value == setting.value)
      settings.raft_hints.erase(name);
    else
      settings.raft_hints[name] = value;
  }
  return {};
}

Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, CaConfig& ca_options, bool& autolock) {
  if (json.is_null()) return {};
  std::optional<Error> error;
  if (!json.is_object()) return fail(Code::kInvalid, "invalid JSON: Spec must be an object");
  JsonReader reader(json.get_object(), "Spec", error);
  SwarmSpecSection section{settings, ca_options, autolock};
  fields(reader, section);
  if (error) return std::unexpected(*error);
  TRYV(apply_raft_settings(section.raft, settings));
  TRYV(check_log_driver(settings));
  if (settings.heartbeat_ns == 0) settings.heartbeat_ns = 5'000'000'000;
  if (settings.heartbeat_ns < 0 || settings.heartbeat_ns > kMaxHeartbeatNs)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = heartbeat period must be between 0 and 24 hours");
  if (settings.cert_expiry_ns == 0) settings.cert_expiry_ns = 7'776'000'000'000'000;
  if (settings.cert_expiry_ns < 3'600'000'000'000)
    return fail(Code::kInvalid,
                "rpc error: code = InvalidArgument desc = minimum certificate expiry time is: 1h0m0s");
  if (settings.name.empty()) settings.name = "default";
  if (const auto managers = desired_manager_count(settings.labels); !managers)
    return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + managers.error().message);
  return {};
}

}  // namespace panal
