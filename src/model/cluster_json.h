// The JSON encoding of model/cluster.h. Specs use the Docker API's keys, both in the API and in the store;
// all other objects use Panal's keys. Include this header only in .cc files.
//
// Each fields() function both reads and writes, and A::kReading gives the direction. opt() omits an empty
// value when it writes, and reject() fails when it reads a field that Panal does not support. Stored keys are
// frozen, so some of them differ from the names of their members.
#pragma once
#include "base/text.h"
#include "model/cluster.h"
#include "model/image_json.h"
#include "model/ingress_settings_json.h"
#include "model/network_json.h"
#include "model/status_texts.h"
#include "model/task_devices_json.h"
#include "model/task_options_json.h"

namespace panal {

template <class A, class E>
void enum_field(A& a, std::string_view key, OpenEnum<E>& value) {
  std::string name = value.name();
  a(key, name);
  if constexpr (A::kReading) value = OpenEnum<E>::parse(name);
}

// A member that older releases omit, and that then has the value `derived`; see status_texts.h. It must
// follow the members that it is derived from. A default value is omitted only if decoding restores it.
template <class A, class T>
void derived_field(A& a, std::string_view key, T& value, const T& derived) {
  if constexpr (A::kReading) value = derived;
  if (A::kReading || value != T{} || derived != T{}) a(key, value);
}

template <class A>
void fields(A& a, NodeSpec& s) {
  a.opt("Name", s.name);
  a("Labels", s.labels);
  a("Role", s.role);
  a("Availability", s.availability);
}

struct FileTarget {
  NamedReference& reference;
};
template <class A>
void fields(A& a, FileTarget& t) {
  a("Name", t.reference.file_name);
  a("UID", t.reference.uid);
  a("GID", t.reference.gid);
  a("Mode", t.reference.mode);
}
struct SecretReference : NamedReference {};
template <class A>
void fields(A& a, SecretReference& r) {
  FileTarget file{r};
  a("File", file);
  a("SecretID", r.id);
  a("SecretName", r.name);
}
struct ConfigReference : NamedReference {};
template <class A>
void fields(A& a, ConfigReference& r) {
  FileTarget file{r};
  a("File", file);
  a("ConfigID", r.id);
  a("ConfigName", r.name);
  a.reject("Runtime", "it applies only to Windows");
}
// Reads or writes a list of references with the keys of `R`, which is SecretReference or ConfigReference.
template <class R, class A>
void references_field(A& a, std::string_view key, std::vector<NamedReference>& list) {
  std::vector<R> typed;
  typed.reserve(list.size());
  for (auto& r : list) typed.push_back(R{r});
  a.opt(key, typed);
  if (A::kReading) list.assign(typed.begin(), typed.end());
}

struct DnsSection {
  ContainerSpec& container;
};
template <class A>
void fields(A& a, DnsSection& d) {
  a.opt("Nameservers", d.container.dns);
  a.opt("Search", d.container.dns_search);
  a.opt("Options", d.container.dns_options);
}

template <class A>
void fields(A& a, ContainerSpec& c) {
  DnsSection dns{c};
  a("Image", c.image);
  a.opt("Labels", c.labels);
  a.opt("Command", c.command);
  a.opt("Args", c.args);
  a.opt("Hostname", c.hostname);
  a.opt("Env", c.env);
  a.opt("Dir", c.dir);
  a.opt("User", c.user);
  a.opt("Groups", c.groups);
  a.opt("TTY", c.tty);
  a.opt("OpenStdin", c.open_stdin);
  a.opt("ReadOnly", c.read_only);
  a.opt("Mounts", c.mounts);
  a.opt("StopSignal", c.stop_signal);
  a.opt("StopGracePeriod", c.stop_grace_period);
  a.opt("Healthcheck", c.health);
  a.opt("Hosts", c.hosts);
  a.opt("DNSConfig", dns);
  references_field<SecretReference>(a, "Secrets", c.secrets);
  references_field<ConfigReference>(a, "Configs", c.configs);
  a.opt("Isolation", c.isolation);
  a.opt("Init", c.init);
  a.opt("Sysctls", c.sysctls);
  a.opt("CapabilityAdd", c.cap_add);
  a.opt("CapabilityDrop", c.cap_drop);
  a.opt("Ulimits", c.ulimits);
  a.opt("Privileges", c.privileges);
  a.opt("OomScoreAdj", c.oom_score_adj);
}

struct LimitsSection {
  ResourceLimits limits;
};
template <class A>
void fields(A& a, LimitsSection& p) {
  a.opt("NanoCPUs", p.limits.nano_cpus);
  a.opt("MemoryBytes", p.limits.memory_bytes);
  a.opt("Pids", p.limits.pids);
  a.reject("GenericResources", "generic resources can be reserved, but not limited");
}
struct ReservationsSection {
  ResourceLimits limits;
};
template <class A>
void fields(A& a, ReservationsSection& p) {
  a.opt("NanoCPUs", p.limits.nano_cpus);
  a.opt("MemoryBytes", p.limits.memory_bytes);
  a.opt("Pids", p.limits.pids);
  a.opt("GenericResources", p.limits.generic);
}
// Reads or writes `limits` as the section `Part`, which is LimitsSection or ReservationsSection. It preserves
// the difference between an empty section and an absent one, because clients compare specs.
template <class Part, class A>
void limits_field(A& a, std::string_view key, ResourceLimits& limits) {
  std::optional<Part> section;
  if (!A::kReading && (limits.is_set || limits != ResourceLimits{})) section = Part{limits};
  a.opt(key, section);
  if (!A::kReading) return;
  limits = section ? section->limits : ResourceLimits{};
  limits.is_set = section.has_value();
}
struct ResourcesSection {
  TaskSpec& task;
};
template <class A>
void fields(A& a, ResourcesSection& p) {
  limits_field<LimitsSection>(a, "Limits", p.task.limits);
  limits_field<ReservationsSection>(a, "Reservations", p.task.reservations);
  a.opt("SwapBytes", p.task.swap_bytes);
  a.opt("MemorySwappiness", p.task.memory_swappiness);
}
template <class A>
void fields(A& a, TaskRestartPolicy& r) {
  enum_field(a, "Condition", r.condition);
  a("Delay", r.delay);
  a("MaxAttempts", r.max_attempts);
  a("Window", r.window);
}
struct SpreadPreference {
  std::string descriptor;
};
template <class A>
void fields(A& a, SpreadPreference& s) {
  a("SpreadDescriptor", s.descriptor);
}
struct PlacementPreference {
  SpreadPreference spread;
};
template <class A>
void fields(A& a, PlacementPreference& p) {
  a("Spread", p.spread);
}
template <class A>
void fields(A& a, Platform& p) {
  a.opt("Architecture", p.architecture);
  a.opt("OS", p.os);
}
template <class A>
void fields(A& a, Placement& p) {
  // The JSON wraps each entry of `spread` in two objects. The list is converted to that form for writing, and
  // back for reading.
  std::vector<PlacementPreference> preferences;
  preferences.reserve(p.spread.size());
  for (auto& s : p.spread) preferences.push_back({{s}});
  a.opt("Constraints", p.constraints);
  a.opt("Preferences", preferences);
  a.opt("MaxReplicas", p.max_replicas);
  a.opt("Platforms", p.platforms);
  a.opt("ImagePlatforms", p.image_platforms);
  if (!A::kReading) return;
  p.spread.clear();
  for (auto& s : preferences) p.spread.push_back(s.spread.descriptor);
}
template <class A>
void fields(A& a, NetworkAttachment& n) {
  a("Target", n.target);
  a.opt("Aliases", n.aliases);
  a.opt("DriverOpts", n.driver_opts);
}
template <class A>
void fields(A& a, LogDriver& l) {
  a("Name", l.name);
  a.opt("Options", l.options);
}
template <class A>
void fields(A& a, TaskSpec& t) {
  ResourcesSection resources{t};
  a("ContainerSpec", t.container);
  a("Resources", resources);
  a("RestartPolicy", t.restart);
  a("Placement", t.placement);
  a("ForceUpdate", t.force_update);
  a.opt("Networks", t.networks);
  a.opt("LogDriver", t.log_driver);
  a.opt("Runtime", t.runtime);
  // The daemon derives these four, which are not part of the Docker API.
  if (A::kReading || !t.devices.empty()) a("HostDevices", t.devices);
  a.opt("HTTPNetwork", t.joins_http_network);
  a.opt("ReadAPI", t.has_read_api);
  a.opt("Confinement", t.confinement.by_target);
  a.reject("PluginSpec");
  a.reject("NetworkAttachmentSpec");
}
template <class A>
void fields(A& a, UpdateConfig& u) {
  a("Parallelism", u.parallelism);
  a.opt("Delay", u.delay);
  enum_field(a, "FailureAction", u.failure_action);
  a("Monitor", u.monitor);
  a("MaxFailureRatio", u.max_failure_ratio);
  enum_field(a, "Order", u.order);
}
template <class A>
void fields(A& a, PortConfig& p) {
  a.opt("Name", p.name);
  a("Protocol", p.protocol);
  a("TargetPort", p.target);
  a.opt("PublishedPort", p.published);
  enum_field(a, "PublishMode", p.mode);
}
struct ReplicatedSection {
  std::optional<uint64_t> replicas;
};
template <class A>
void fields(A& a, ReplicatedSection& r) {
  a("Replicas", r.replicas);
}
struct ReplicatedJobSection {
  std::optional<uint64_t> max_concurrent, total_completions;
};
template <class A>
void fields(A& a, ReplicatedJobSection& j) {
  a("MaxConcurrent", j.max_concurrent);
  a("TotalCompletions", j.total_completions);
}
struct ModeSection {
  std::optional<ReplicatedSection> replicated;
  std::optional<Empty> global, global_job;
  std::optional<ReplicatedJobSection> replicated_job;

  explicit ModeSection(const ServiceSpec& s) {
    if (s.mode == ServiceMode::kGlobal)
      global.emplace();
    else if (s.mode == ServiceMode::kGlobalJob)
      global_job.emplace();
    else if (s.mode == ServiceMode::kReplicatedJob)
      replicated_job = ReplicatedJobSection{s.max_concurrent, s.total_completions};
    else
      replicated = ReplicatedSection{s.replicas};
  }
  ModeSection() = default;
  // Copies the decoded mode and its counts into the spec. A spec without a mode has one replica. A job's
  // total number of completions defaults to its concurrency.
  void write_to(ServiceSpec& s) const {
    s.mode = replicated       ? ServiceMode::kReplicated
             : global         ? ServiceMode::kGlobal
             : replicated_job ? ServiceMode::kReplicatedJob
             : global_job     ? ServiceMode::kGlobalJob
                              : ServiceMode::kReplicated;
    if (s.mode == ServiceMode::kReplicated) s.replicas = replicated ? replicated->replicas.value_or(1) : 1;
    if (s.mode != ServiceMode::kReplicatedJob) return;
    s.max_concurrent = replicated_job->max_concurrent.value_or(1);
    s.total_completions = replicated_job->total_completions.value_or(s.max_concurrent);
  }
};
template <class A>
void fields(A& a, ModeSection& m) {
  if constexpr (A::kReading) {
    a("Replicated", m.replicated);
    a("Global", m.global);
    // reject() fails only if the input has that key, so this fails for a job mode next to another mode.
    // The API handler rejects Replicated together with Global.
    if (m.replicated || m.global) {
      constexpr const char* kOneMode = "must specify only one service mode";
      a.reject("ReplicatedJob", kOneMode);
      a.reject("GlobalJob", kOneMode);
    } else {
      a("ReplicatedJob", m.replicated_job);
      if (m.replicated_job)
        a.reject("GlobalJob", "must specify only one service mode");
      else
        a("GlobalJob", m.global_job);
    }
  } else {
    if (m.replicated) a("Replicated", m.replicated);
    if (m.global) a("Global", m.global);
    if (m.replicated_job) a("ReplicatedJob", m.replicated_job);
    if (m.global_job) a("GlobalJob", m.global_job);
  }
}
struct EndpointSection {
  ServiceSpec& spec;
};
template <class A>
void fields(A& a, EndpointSection& e) {
  enum_field(a, "Mode", e.spec.endpoint_mode);
  a.opt("Ports", e.spec.ports);
}
template <class A>
void fields(A& a, ServiceSpec& s) {
  EndpointSection endpoint{s};
  ModeSection mode = A::kReading ? ModeSection() : ModeSection(s);
  a("Name", s.name);
  a("Labels", s.labels);
  a("TaskTemplate", s.task);
  a("Mode", mode);
  a.opt("UpdateConfig", s.update);
  a.opt("RollbackConfig", s.rollback);
  a("EndpointSpec", endpoint);
  a.opt("SentSections", s.sent_sections);
  if constexpr (A::kReading) {
    mode.write_to(s);
    std::vector<NetworkAttachment> legacy_networks;  // the location of networks before API 1.29
    a("Networks", legacy_networks);
    if (s.task.networks.empty()) s.task.networks = legacy_networks;
  }
}
template <class A>
void fields(A& a, UpdateStatus& u) {
  enum_field(a, "State", u.state);
  a("Message", u.message);
  time_field(a, "StartedAt", u.started);
  time_field(a, "CompletedAt", u.completed);
  a.opt("Target", u.target_version);
  a.opt("Slots", u.slot_count);
  a.opt("Failures", u.failures);
  const Wait derived = derive_wait(u);
  derived_field(a, "WaitReason", u.wait.reason, derived.reason);
  derived_field(a, "WaitMessage", u.wait.message, derived.message);
  derived_field(a, "ObstacleRollback", u.is_obstacle_rollback, derive_is_obstacle_rollback(u));
}
template <class A>
void fields(A& a, VirtualIp& v) {
  a("NetworkID", v.network_id);
  a("Addr", v.address);
}

// ---- Stored objects

template <class A>
void fields(A& a, Meta& m) {
  a("ID", m.id);
  a("Version", m.version);
  a("Asked", m.user_version);
  a("Born", m.create_index);
  time_field(a, "Created", m.created);
  time_field(a, "Updated", m.updated);
}
template <class A>
void fields(A& a, NodeDescription& d) {
  a("Hostname", d.hostname);
  a("Architecture", d.architecture);
  a("OS", d.os);
  a("EngineVersion", d.engine_version);
  a("NanoCPUs", d.nano_cpus);
  a("MemoryBytes", d.memory_bytes);
  a("EngineLabels", d.engine_labels);
  a.opt("GenericResources", d.generic_resources);
  a.opt("Issuer", d.issuer_fingerprint);
  a.opt("Trusts", d.trusted_fingerprints);
  a.opt("Routes", d.routes);
  a.opt("Variant", d.variant);
  a.opt("Battery", d.has_battery);
  a.opt("VolumePlugins", d.volume_plugins);
  a.opt("MachineID", d.machine_id);
  if (A::kReading || d.device_offer != DeviceOffer{}) a("DeviceOffer", d.device_offer);
}
template <class A>
void fields(A& a, TransportSettings& t) {
  a("Phase", t.phase);
  a("Generation", t.generation);
  a.opt("Relay", t.relay);
  a.opt("Failure", t.failure);
}
// Omits the settings of a swarm that has always been plain.
template <class A>
void transport_field(A& a, TransportSettings& transport) {
  if (A::kReading || transport != TransportSettings{}) a("Transport", transport);
}
template <class A>
void fields(A& a, NodeTransport& t) {
  a.opt("PublicKey", t.public_key);
  a.opt("NextPublicKey", t.next_public_key);
  a.opt("Generation", t.generation);
  a.opt("Error", t.error);
  a.opt("Unreachable", t.unreachable_nodes);
  a.opt("IndirectManagers", t.indirect_managers);
}
template <class A>
void fields(A& a, Node& n) {
  a("Meta", n.meta);
  a("Spec", n.spec);
  a("Description", n.description);
  a("State", n.state);
  a("Message", n.message);
  a("Address", n.address);
  a("RaftID", n.raft_id);
  a("ManagerAddress", n.manager_address);
  a("Reachable", n.reachable);
  a("MeshIndex", n.mesh_index);
  a("MeshAddress", n.mesh_address);
  a.opt("DataAddress", n.data_address);
  a.opt("Transport", n.transport);
  a.opt("PublicAddresses", n.public_addresses);
  if (A::kReading || n.restart_grace_until != WallTime{}) time_field(a, "KeepsUntil", n.restart_grace_until);
  a.opt("LocalVolumes", n.local_volumes);
  a.opt("BindMounts", n.bind_mounts);
  a.opt("Expected", n.is_in_boot_grace);
  derived_field(a, "DownCause", n.down_cause, derive_down_cause(n));
}
template <class A>
void fields(A& a, RebalanceStatus& s) {
  time_field(a, "StartedAt", s.started);
  time_field(a, "CompletedAt", s.completed);
  a.opt("Moved", s.moved);
  a.opt("Failure", s.failure);
}
template <class A>
void fields(A& a, Service& s) {
  a("Meta", s.meta);
  a("Spec", s.spec);
  a.opt("Previous", s.previous);
  a.opt("RegistryAuth", s.registry_auth);
  a.opt("PreviousAuth", s.previous_auth);
  a("SpecVersion", s.spec_version);
  a("VIPs", s.vips);
  a("Ports", s.ports);
  a.opt("Update", s.update);
  // A time that is not set is omitted from the output.
  if (A::kReading || s.last_run != WallTime{}) time_field(a, "LastRun", s.last_run);
  if (A::kReading || s.schedule_cursor != WallTime{}) time_field(a, "Scheduled", s.schedule_cursor);
  a.opt("Scaled", s.scaled_replicas);
  a.opt("Withheld", s.withheld_version);
  a.opt("Followed", s.followed_digest);
  a.opt("RejectedImages", s.rejected_images);
  a.opt("Spreading", s.rebalance);
}
template <class A>
void fields(A& a, TaskStatus& s) {
  a("State", s.state);
  time_field(a, "Time", s.time);
  a("Message", s.message);
  a.opt("Error", s.error);
  a.opt("ContainerID", s.container_id);
  a.opt("PID", s.pid);
  if (A::kReading || s.exit_code) a("ExitCode", s.exit_code);
  a("Healthy", s.healthy);
  a.opt("Ports", s.ports);
  a.opt("IPv6", s.ipv6);
  a.opt("ExposedPort", s.exposed_port);
  a.opt("OutdatedVolumes", s.outdated_volumes);
  a.opt("PortableMounts", s.has_portable_mounts);
  derived_field(a, "WaitReason", s.wait_reason, derive_wait_reason(s));
  derived_field(a, "FailureCause", s.failure_cause, derive_failure_cause(s));
}
template <class A>
void fields(A& a, TaskNetwork& n) {
  a("NetworkID", n.network_id);
  a("Address", n.address);
  a.opt("Aliases", n.aliases);
}
template <class A>
void fields(A& a, TaskVolume& v) {
  a("Name", v.name);
  a("ID", v.id);
  a("Epoch", v.epoch);
}
template <class A>
void fields(A& a, ClusterTask& t) {
  a("Meta", t.meta);
  a("ServiceID", t.service_id);
  a("ServiceName", t.service_name);
  a("NodeID", t.node_id);
  a.opt("RegistryAuth", t.registry_auth);
  a("Slot", t.slot);
  a("Spec", t.spec);
  a("SpecVersion", t.spec_version);
  a("Status", t.status);
  a("Desired", t.desired_state);
  a.opt("Networks", t.networks);
  a.opt("Ports", t.ports);
  time_field(a, "NotBefore", t.not_before);
  a.opt("Attempt", t.attempt);
  a("Serving", t.serving);
  time_field(a, "CameUp", t.started_at);
  time_field(a, "Turn", t.first_started_at);
  a.opt("GenericResources", t.generic_resources);
  a.opt("Devices", t.devices);
  a.opt("ServiceLabels", t.service_labels);
  a.opt("Verdict", t.verdict);
  a.opt("Restarts", t.restarts);
  a.opt("Job", t.belongs_to_job);
  a.opt("NextNode", t.next_node);
  a.opt("Relieves", t.replaces);
  a.opt("Measured", t.reports_usage);
  a.opt("Counted", t.reports_requests);
  a.opt("Failures", t.failures);
  a.opt("FailedNodes", t.failed_nodes);
  a.opt("VolumeWarning", t.volume_warning);
  a.opt("Volumes", t.volumes);
}
template <class A>
void fields(A& a, EncryptionKeys& k) {
  a.opt("Port", k.port);
  a.opt("Number", k.key_number);
  a.opt("Keys", k.keys);
  if (A::kReading || k.rotated_at != WallTime{}) time_field(a, "Changed", k.rotated_at);
}
template <class A>
void fields(A& a, ClusterNetwork& n) {
  a("Meta", n.meta);
  a("Network", n.network);
  a("Vni", n.vni);
  a.opt("DataKeys", n.encryption);
  a.opt("Pools6", n.pools6);
}
template <class A>
void base64_field(A& a, std::string_view key, std::string& bytes) {
  std::string text = base64_encode(bytes);
  a(key, text);
  if (A::kReading) bytes = base64_decode(text).value_or("");
}
template <class A>
void fields(A& a, SecretObject& s) {
  a("Meta", s.meta);
  a("Name", s.name);
  base64_field(a, "Data", s.data);
  a("Labels", s.labels);
  a.opt("Templating", s.templating);
}
template <class A>
void fields(A& a, StoredObject& o) {
  a("Meta", o.meta);
  a("Checksum", o.checksum);
  // A JSON string cannot hold a damaged text that is not UTF-8.
  std::string encoded;
  if (!A::kReading && to_utf8(o.text) != o.text) encoded = base64_encode(o.text);
  if (encoded.empty()) a("Text", o.text);
  a.opt("Base64", encoded);
  if (A::kReading && !encoded.empty()) o.text = base64_decode(encoded).value_or("");
}
template <class A>
void fields(A& a, ExternalCa& c) {
  a("Protocol", c.protocol);
  a("URL", c.url);
  a.opt("Options", c.options);
  a("CACert", c.ca_certificate);
}
template <class A>
void fields(A& a, ClusterSettings& c) {
  a("Meta", c.meta);
  a("Name", c.name);
  a("Labels", c.labels);
  a("TaskHistory", c.task_history);
  a("Heartbeat", c.heartbeat_ns);
  a("CertExpiry", c.cert_expiry_ns);
  a("WorkerSecret", c.worker_secret);
  a("ManagerSecret", c.manager_secret);
  a("CACertificate", c.ca_certificate);
  a("CAKey", c.ca_key);
  a("DefaultPool", c.default_pool);
  a("SubnetSize", c.subnet_size);
  a.opt("NextCACertificate", c.next_ca_certificate);
  a.opt("NextCAKey", c.next_ca_key);
  a.opt("LastCACertificate", c.previous_ca_certificate);
  optional_time_field(a, "RotationStarted", c.rotation_started);
  a.opt("CurrentBackup", c.has_current_backup);
  a.opt("OutdatedBackup", c.has_outdated_backup);
  a.opt("ForceRotate", c.force_rotate);
  a.opt("UnlockKey", c.unlock_key);
  a.opt("TaskLogDriver", c.log_driver);
  a.opt("ExternalCAs", c.external_cas);
  a.opt("SnapshotEvery", c.snapshot_interval);
  a.opt("Trailing", c.trailing_entries);
  a.opt("RaftHints", c.raft_hints);
  transport_field(a, c.transport);
  a.opt("LostVolumes", c.lost_volumes);
  a.opt("Ingress", c.ingress);
  a.opt("Documents", c.documents);
  a.opt("RestoreHolds", c.restore_holds);
  a.opt("FloatingAddress", c.floating_address);
}

PANAL_JSON(extern, NodeSpec)
PANAL_JSON(extern, ContainerSpec)
PANAL_JSON(extern, Placement)
PANAL_JSON(extern, TaskSpec)
PANAL_JSON(extern, PortConfig)
PANAL_JSON(extern, ServiceSpec)
PANAL_JSON(extern, TaskStatus)
PANAL_JSON(extern, Node)
PANAL_JSON(extern, Service)
PANAL_JSON(extern, ClusterTask)
PANAL_JSON(extern, ClusterNetwork)
PANAL_JSON(extern, SecretObject)
PANAL_JSON(extern, ClusterSettings)

}  // namespace panal
