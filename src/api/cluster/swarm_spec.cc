#include "api/cluster/swarm_spec.h"

#include "api/body.h"
#include "model/cluster_json.h"
#include "node/swarm_info.h"
#include "swarm/control/swarm_settings.h"

namespace panal {

struct CaSection {
  ClusterSettings& settings;
  CaConfig& ca_config;
};
template <class A>
void fields(A& a, CaSection& section) {
  a("NodeCertExpiry", section.settings.cert_expiry_ns);
  a("ExternalCAs", section.ca_config.external);
  a("SigningCACert", section.ca_config.root.certificate);
  a("SigningCAKey", section.ca_config.root.key);
  a("ForceRotate", section.settings.force_rotate);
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
  CaConfig& ca_config;
  bool& autolock;
  RaftSection raft = {};
};
template <class A>
void fields(A& a, SwarmSpecSection& section) {
  OneFieldSection orchestration{"TaskHistoryRetentionLimit", section.settings.task_history};
  // A period of zero selects the default, whereas an absent one keeps the current value.
  OneFieldSection dispatcher{"HeartbeatPeriod", section.settings.heartbeat_ns};
  CaSection ca{section.settings, section.ca_config};
  OneFieldSection encryption{"AutoLockManagers", section.autolock};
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

static constexpr int64_t kMaxRaftLogEntries = 1'000'000;  // every manager keeps them in memory

// Validates the values of Spec.Raft and stores them in `settings`.
static Result<> apply_raft_settings(const RaftSection& raft, ClusterSettings& settings) {
  for (const auto& [name, setting] : raft_settings()) {
    const auto entry = raft.values.find(name);
    if (entry == raft.values.end() || !entry->second) continue;
    const int64_t value = *entry->second;
    // Go clients send zero for a setting that they leave unchanged, except where zero is the default.
    if (value == 0 && setting.value != 0) continue;
    if (value < 0 || value > kMaxRaftLogEntries)
      return fail(Code::kInvalid,
                  "Spec.Raft." + name + " must be a number from 1 to " + std::to_string(kMaxRaftLogEntries));
    // `setting.value` is the default, which is stored as 0 or not at all. A setting without a field has no
    // effect, and is kept only so that the API can return it.
    if (setting.field)
      settings.*setting.field = value == setting.value ? 0 : static_cast<uint32_t>(value);
    else if (value == setting.value)
      settings.raft_hints.erase(name);
    else
      settings.raft_hints[name] = value;
  }
  return {};
}

Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, CaConfig& ca_config, bool& autolock) {
  if (json.is_null()) return {};
  std::optional<Error> error;
  if (!json.is_object()) return fail(Code::kInvalid, "invalid JSON: Spec must be an object");
  JsonReader reader(json.get_object(), {.key = "Spec"}, error);
  SwarmSpecSection section{settings, ca_config, autolock};
  // The sections refer to the caller's objects, so this decodes directly into them. Only the Raft values are
  // collected first, because they need validation.
  fields(reader, section);
  if (error) return std::unexpected(*error);
  TRYV(apply_raft_settings(section.raft, settings));
  return control::normalize_swarm_settings(settings);
}

}  // namespace panal
