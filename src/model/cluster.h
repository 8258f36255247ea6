// The objects of a swarm: nodes, services, tasks, networks, secrets, configs and the cluster settings. A spec
// belongs to the user. The leader changes it only as the user has configured, for example to roll back,
// follow a tag or replace a manager. The system writes all other fields. Field names and defaults follow the
// Docker Engine API v1.51, and the task lifecycle follows SwarmKit's task model.
#pragma once
#include "model/container.h"
#include "model/failure_cause.h"
#include "model/floating_address.h"
#include "model/image.h"
#include "model/ingress_settings.h"
#include "model/local_volume_use.h"
#include "model/network.h"
#include "model/open_enum.h"
#include "model/restore_holds.h"
#include "model/swarm_transport.h"
#include "model/task_devices.h"
#include "model/task_options.h"
#include "model/wait_reason.h"

namespace panal {

using Labels = std::map<std::string, std::string>;

struct Meta {
  std::string id;
  uint64_t version = 0;  // Raft index of the last write to the object
  WallTime created, updated;
  // Raft index of the last write that counts as a user's: one with a Change::base_version, or any write of
  // the cluster settings. An update is out of sequence if the client read the object before this index, so
  // the leader's status changes cause no conflict.
  uint64_t user_version = 0;
  uint64_t create_index = 0;  // Raft index of the creation; orders objects without a clock
  bool operator==(const Meta&) const = default;
};

// ---- Nodes

enum class NodeRole { kWorker, kManager };
enum class Availability { kActive, kPause, kDrain };
enum class NodeState { kUnknown, kDown, kReady, kDisconnected };
std::string_view name_of(NodeRole);
bool from_name(std::string_view, NodeRole&);
std::string_view name_of(Availability);
bool from_name(std::string_view, Availability&);
std::string_view name_of(NodeState);
bool from_name(std::string_view, NodeState&);

struct NodeSpec {
  std::string name;
  Labels labels;
  NodeRole role = NodeRole::kWorker;
  Availability availability = Availability::kActive;
};

struct NodeDescription {
  std::string hostname, architecture, os = "linux", engine_version;
  int64_t nano_cpus = 0, memory_bytes = 0;
  Labels engine_labels;
  std::vector<GenericResource> generic_resources;
  // Fingerprints of the CA that issued the node's certificate, and of all CAs that the node trusts.
  std::string issuer_fingerprint, trusted_fingerprints;
  std::vector<std::string> routes = {};  // IPv4 subnets that the host routes to; default subnets avoid them
  bool has_battery = false;              // probably a laptop, which sleeps and moves
  DeviceOffer device_offer = {};
  std::string variant = {};  // the newest one that the CPU supports, such as "v7"; empty: unknown
  std::vector<std::string> volume_plugins = {};  // sorted by name
  std::string machine_id = {};                   // the engine's ID, which outlasts a membership
  bool operator==(const NodeDescription&) const = default;
};

struct Node {
  PANAL_RECORD(Node);
  Meta meta;
  NodeSpec spec;
  NodeDescription description;
  NodeState state = NodeState::kUnknown;
  std::string message, address;  // `address` is where other nodes reach this one
  // The manager's Raft ID, or 0 if the node is not a Raft member.
  uint64_t raft_id = 0;
  std::string manager_address;  // "192.0.2.1:2377"
  // The leader can reach this manager, and the manager can write its Raft log.
  bool reachable = true;
  // The node's number in the routing mesh. It stays the same for as long as the node exists.
  uint32_t mesh_index = 0;
  std::string mesh_address;  // its address in the ingress network
  std::string data_address;  // for overlay traffic; empty: same as `address`
  // Set when the daemon shuts down cleanly and leaves its containers running. Until this time, the
  // orchestrator does not replace a singleton task on the node.
  WallTime restart_grace_until;
  NodeTransport transport;
  // The public IP addresses at which other nodes have reached this manager behind NAT, the newest first.
  std::vector<std::string> public_addresses;
  std::vector<LocalVolumeUse> local_volumes;  // the `local` volumes that were last used on this node
  std::vector<LocalVolumeUse> bind_mounts;    // likewise the writable bind mounts; `volume` is the path
  // Set for a few minutes if the node is down after it has announced its shutdown, or after an outage from
  // which other nodes have returned. Meanwhile, even the tasks that only prefer this node wait for it.
  bool is_in_boot_grace = false;
  DownCause down_cause = DownCause::kNone;  // `message` is its text
};
inline const std::string& data_address(const Node& node) {
  return node.data_address.empty() ? node.address : node.data_address;
}

// ---- Services

struct NamedReference {  // a SecretReference or a ConfigReference
  std::string file_name, uid, gid, id, name;
  uint32_t mode = 0444;
  bool operator==(const NamedReference&) const = default;
};

struct ContainerSpec {
  PANAL_RECORD(ContainerSpec);
  std::string image, hostname, dir, user, stop_signal, isolation;
  Labels labels;
  std::vector<std::string> command, args, env, groups, hosts, cap_add, cap_drop;
  bool tty = false, open_stdin = false, read_only = false;
  std::vector<Mount> mounts;
  std::optional<int64_t> stop_grace_period;  // nanoseconds
  std::optional<HealthConfig> health;
  std::vector<std::string> dns, dns_search, dns_options;
  std::vector<NamedReference> secrets, configs;
  std::optional<bool> init;
  std::map<std::string, std::string> sysctls;
  std::vector<Ulimit> ulimits;
  Privileges privileges;
  int64_t oom_score_adj = 0;
  bool operator==(const ContainerSpec&) const;
};

struct ResourceLimits {
  int64_t nano_cpus = 0, memory_bytes = 0, pids = 0;
  std::vector<GenericResource> generic;  // only in reservations
  // The client sent the section, even if all values are zero. This does not affect tasks.
  bool is_set = false;
  bool operator==(const ResourceLimits& other) const {
    return nano_cpus == other.nano_cpus && memory_bytes == other.memory_bytes && pids == other.pids &&
           generic == other.generic;
  }
};

enum class RestartCondition { kNone, kOnFailure, kAny };
std::string_view name_of(RestartCondition);
bool from_name(std::string_view, RestartCondition&);

struct TaskRestartPolicy {
  OpenEnum<RestartCondition> condition = RestartCondition::kAny;
  // Both durations are in nanoseconds.
  int64_t delay = 5'000'000'000, window = 0;
  uint64_t max_attempts = 0;
  bool operator==(const TaskRestartPolicy&) const = default;
};

struct Platform {
  std::string architecture, os;  // empty: any
  bool operator==(const Platform&) const = default;
};

struct Placement {
  std::vector<std::string> constraints, spread;  // `spread` has entries like "node.labels.zone"
  uint64_t max_replicas = 0;
  std::vector<Platform> platforms;  // the platforms that the image supports; empty: unknown
  // The image's platforms as the daemon has found them, such as "linux/arm/v7"; empty: unknown. Clients set
  // `platforms` and cannot express variants. The API neither accepts nor returns this list.
  std::vector<std::string> image_platforms = {};
  bool operator==(const Placement&) const = default;
};

struct NetworkAttachment {
  std::string target;
  std::vector<std::string> aliases;
  std::map<std::string, std::string> driver_opts = {};
  bool operator==(const NetworkAttachment&) const = default;
};

struct LogDriver {
  std::string name;
  std::map<std::string, std::string> options;
  bool operator==(const LogDriver&) const = default;
};

// The overlay network that the swarm creates for the HTTP ingress.
constexpr const char* kHttpIngressNetwork = "panal-ingress";

// What a node must check before it mounts something for a user with limited rights, because only the node
// knows its volumes and symbolic links. It depends on who wrote the spec, so a change replaces no task.
struct MountConfinement {
  // By the mount's target: the stack that must own the volume, or the directory that must contain the source.
  std::map<std::string, std::string> by_target;
  bool operator==(const MountConfinement&) const { return true; }
};

struct TaskSpec {
  PANAL_RECORD(TaskSpec);
  ContainerSpec container;
  ResourceLimits limits, reservations;
  TaskRestartPolicy restart;
  Placement placement;
  std::vector<NetworkAttachment> networks;
  std::optional<LogDriver> log_driver;
  // `service update --force` increments it, to replace the tasks or run a job without any other change.
  uint64_t force_update = 0;
  std::string runtime;
  // `swap_bytes` is in addition to the memory limit; -1 means unlimited.
  std::optional<int64_t> swap_bytes, memory_swappiness;
  TaskDevices devices;  // derived from the service's labels whenever a spec is written
  // The service has HTTP routes but no overlay network, so its tasks also join kHttpIngressNetwork. Like
  // `devices`, this is derived.
  bool joins_http_network = false;
  bool has_read_api = false;  // derived from the label kApiLabel
  MountConfinement confinement;
  bool operator==(const TaskSpec&) const = default;
};

enum class FailureAction { kPause, kContinue, kRollback };
std::string_view name_of(FailureAction);
bool from_name(std::string_view, FailureAction&);

enum class UpdateOrder { kStopFirst, kStartFirst };
std::string_view name_of(UpdateOrder);
bool from_name(std::string_view, UpdateOrder&);

struct UpdateConfig {
  uint64_t parallelism = 1;  // 0: update all tasks at once
  // Both durations are in nanoseconds.
  int64_t delay = 0, monitor = 5'000'000'000;
  OpenEnum<FailureAction> failure_action = FailureAction::kPause;
  OpenEnum<UpdateOrder> order = UpdateOrder::kStopFirst;
  double max_failure_ratio = 0;
};

// An ingress port is served by every node through the routing mesh. A host port is bound only on the nodes
// that run a task.
enum class PublishMode { kIngress, kHost };
std::string_view name_of(PublishMode);
bool from_name(std::string_view, PublishMode&);

struct PortConfig {
  std::string name, protocol = "tcp";
  OpenEnum<PublishMode> mode = PublishMode::kIngress;
  uint32_t target = 0, published = 0;
  bool operator==(const PortConfig&) const = default;
};

// Whether the service's name resolves to one virtual IP or to the address of each task.
enum class EndpointMode { kVip, kDnsRoundRobin };
std::string_view name_of(EndpointMode);
bool from_name(std::string_view, EndpointMode&);

enum class ServiceMode { kReplicated, kGlobal, kReplicatedJob, kGlobalJob };
// The tasks of a job run to completion, and run again only in the job's next iteration.
inline bool is_job(ServiceMode mode) { return mode >= ServiceMode::kReplicatedJob; }

struct ServiceSpec {
  PANAL_RECORD(ServiceSpec);
  std::string name;
  Labels labels;
  TaskSpec task;
  ServiceMode mode = ServiceMode::kReplicated;
  uint64_t replicas = 1;
  uint64_t max_concurrent = 1, total_completions = 1;  // only for replicated jobs
  std::optional<UpdateConfig> update, rollback;
  OpenEnum<EndpointMode> endpoint_mode = EndpointMode::kVip;
  std::vector<PortConfig> ports;
  // The optional sections that the client sent. They shape API responses only (api/cluster/spec_view.h).
  // Unset in specs that release 0.5.0 or earlier wrote.
  std::optional<std::vector<std::string>> sent_sections;
};

enum class UpdateState {
  kUpdating,
  kPaused,
  kCompleted,
  kRollbackStarted,
  kRollbackPaused,
  kRollbackCompleted
};
std::string_view name_of(UpdateState);
bool from_name(std::string_view, UpdateState&);

struct UpdateStatus {
  OpenEnum<UpdateState> state;
  std::string message;
  WallTime started, completed;
  // The spec_version that is being rolled out. 0 if an older release started the update.
  uint64_t target_version = 0;
  uint64_t slot_count = 0;  // slots to update; 0: not counted yet
  uint64_t failures = 0;    // slots whose new task has failed
  // The obstacle of an active rollout's first blocked slot. Change it with set_update_wait().
  Wait wait = {};
  bool is_obstacle_rollback = false;  // `message` names the obstacle that has caused this active rollback
};

struct VirtualIp {
  std::string network_id, address;  // `address` is in CIDR notation
};

// The progress of a one-time rebalance that a user has requested.
struct RebalanceStatus {
  WallTime started, completed;
  uint64_t moved = 0;   // tasks moved so far
  std::string failure;  // why the rebalance stopped early, if it did
};

struct Service {
  PANAL_RECORD(Service);
  Meta meta;
  ServiceSpec spec;
  std::optional<ServiceSpec> previous;
  // The X-Registry-Auth headers that came with the current and the previous spec. They are used only for
  // pulls, and the API never returns them.
  std::string registry_auth, previous_auth;
  uint64_t spec_version = 0;  // incremented by each change that replaces tasks
  // The spec_version that must not run, because a stack has returned to a one-time command; 0: none.
  uint64_t withheld_version = 0;
  std::vector<VirtualIp> vips;
  std::vector<PortConfig> ports;  // as published, with the allocated numbers
  std::optional<UpdateStatus> update;
  WallTime last_run;  // when the job's current iteration started
  // The state of the policies that the service's labels enable (see swarm/policy/).
  // For a scheduled job: every scheduled time up to this one has been run or skipped.
  WallTime schedule_cursor;
  uint64_t scaled_replicas = 0;  // the autoscaler's replica count; 0: use the spec's
  // The digest that the image's tag last resolved to under panal.follow-tag. It keeps the leader from rolling
  // out the same digest again after a rollback.
  std::string followed_digest;
  // The images that rollbacks have replaced. An update that names no image does not follow a tag to them.
  std::vector<std::string> rejected_images;
  std::optional<RebalanceStatus> rebalance;
};
// Returns the number of tasks that a replicated service should have.
inline uint64_t desired_replicas(const Service& service) {
  return service.scaled_replicas != 0 ? service.scaled_replicas : service.spec.replicas;
}

// ---- Tasks

enum class TaskState {
  kNew,
  kPending,
  kAssigned,
  kAccepted,
  kPreparing,
  kReady,
  kStarting,
  kRunning,
  kComplete,
  kShutdown,
  kFailed,
  kRejected,
  kRemove,
  kOrphaned
};
std::string_view name_of(TaskState);
bool from_name(std::string_view, TaskState&);
// A task in a terminal state is never started again. The container of an orphaned task may still be running
// on its removed node.
inline bool is_terminal(TaskState state) { return state > TaskState::kRunning; }

struct TaskStatus {
  TaskState state = TaskState::kNew;
  WallTime time;
  std::string message, error, container_id;
  int pid = 0;
  std::optional<int> exit_code;
  bool healthy = false;           // the health check has passed, or there is none
  std::vector<PortConfig> ports;  // host-mode ports, with the numbers that the node chose
  bool ipv6 = false;              // its published ports are served on IPv6, too
  // The image's only exposed TCP port, or 0 if it has none or several. HTTP routes without a port use it.
  uint16_t exposed_port = 0;
  // Only a task that has neither run nor ended waits. The text is in `error`, or if an agent waits for a
  // device, in `message`.
  WaitReason wait_reason = WaitReason::kNone;
  FailureCause failure_cause = FailureCause::kNone;  // `error` is its text
  std::vector<OutdatedTaskVolume> outdated_volumes = {};
  // The node has found that none of the task's `local` volumes and bind mounts keeps data on its disks.
  bool has_portable_mounts = false;
  bool operator==(const TaskStatus&) const = default;
};

// The result of monitoring a new task during an update. It is final once it is no longer pending.
enum class Verdict { kPending, kPassed, kFailed };
std::string_view name_of(Verdict);
bool from_name(std::string_view, Verdict&);

struct TaskNetwork {
  std::string network_id, address;  // `address` is in CIDR notation
  std::vector<std::string> aliases;
};

// A cluster volume that a task mounts. The node runs the task only while it is the primary of this epoch.
struct TaskVolume {
  std::string name, id;
  uint64_t epoch = 0;
  bool operator==(const TaskVolume&) const = default;
};

struct ClusterTask {
  PANAL_RECORD(ClusterTask);
  Meta meta;
  std::string service_id, service_name, node_id, registry_auth;
  uint64_t slot = 0, spec_version = 0;  // slots start at 1; 0 for global services
  TaskSpec spec;
  TaskStatus status;
  TaskState desired_state = TaskState::kRunning;
  std::vector<TaskNetwork> networks;
  std::vector<PortConfig> ports;
  WallTime not_before;   // the end of the restart delay
  uint64_t attempt = 0;  // earlier restarts of the slot within the policy's window
  // The leader clears this to drain the task before it stops. True does not imply that the task receives
  // connections: it must also be running and healthy.
  bool serving = true;
  // When the leader first learned that the task is running and healthy, or that it ended before that.
  WallTime started_at;
  // The `started_at` of the first task in this chain of restarts. The update delay counts from it.
  WallTime first_started_at;
  std::vector<GenericResource> generic_resources;  // claimed from its node
  std::vector<NamedDevice> devices;                // assigned by the scheduler
  Labels service_labels;                           // at the task's creation; used by templates
  Verdict verdict = Verdict::kPending;
  // The slot's restarts within the restart policy's window, in Unix nanoseconds.
  std::vector<int64_t> restarts;
  bool belongs_to_job = false;  // For the task of a job, `spec_version` identifies the iteration.
  // For a singleton task that is about to stop: the node that will run its successor.
  std::string next_node;
  // During a rebalance: the ID of the task in the same slot that stops once this one is healthy.
  std::string replaces;
  // For autoscaling, the agent reports the task's resource usage.
  bool reports_usage = false;
  bool reports_requests = false;  // the agent also counts the task's requests
  // The number of consecutive early failures in the slot before this task. It determines the restart backoff.
  uint64_t failures = 0;
  std::vector<std::string> failed_nodes;  // the IDs of the nodes of those failures, the latest first
  // Set by the scheduler if the task's local volumes were last used on another node. The API shows it.
  std::string volume_warning;
  std::vector<TaskVolume> volumes;  // assigned by the scheduler
};

// An attachment reserves an address for a standalone container on an attachable network. It is a task without
// a service, assigned to the node that requested it.
constexpr const char* kAttachmentRuntime = "attachment";
inline bool is_attachment(const ClusterTask& task) { return task.spec.runtime == kAttachmentRuntime; }

// ---- Networks, secrets and cluster settings

// The keys that encrypt an overlay network's traffic between nodes.
struct EncryptionKeys {
  uint16_t port = 0;              // the network's own UDP port; 0: not encrypted
  uint32_t key_number = 0;        // of the current key; increases with each rotation
  std::vector<std::string> keys;  // the previous, the current and the next key
  WallTime rotated_at{};
  bool operator==(const EncryptionKeys&) const = default;
};

struct ClusterNetwork {
  Meta meta;
  Network network;
  uint32_t vni = 0;
  EncryptionKeys encryption = {};
  std::vector<IpamPool> pools6 = {};  // IPv6 pools
};
// Returns false for macvlan, ipvlan and bridge networks. Each node creates those locally and assigns the
// addresses itself.
inline bool spans_nodes(const ClusterNetwork& network) { return network.network.driver == "overlay"; }

// The content of a secret or config with this label can be updated. The value is the number of versions to
// keep.
constexpr const char* kVersionsLabel = "panal.versions";

struct SecretObject {  // a secret or a config
  Meta meta;
  std::string name, data;  // `data` holds raw bytes
  Labels labels;
  std::string templating = {};  // "golang": the agent expands `data` for each task
};

// A CA outside the swarm that signs node certificates. It is used while the swarm's root certificate equals
// `ca_certificate`, or always if that is empty.
struct ExternalCa {
  std::string protocol, url, ca_certificate;
  std::map<std::string, std::string> options;
  bool operator==(const ExternalCa&) const = default;
};

// A user, or the settings or the state of backups or alerts. store/objects.h reads and writes its value.
struct StoredObject {
  Meta meta;
  std::string text;      // JSON, unless it is damaged
  std::string checksum;  // of the ID and the text
};
using ObjectTable = std::map<std::string, StoredObject>;

struct ClusterSettings {
  PANAL_RECORD(ClusterSettings);
  Meta meta;
  std::string name = "default";
  Labels labels;
  // The heartbeat period sets timeouts, such as the one for marking a node down, but not the interval at
  // which agents send. By default, it is 5 seconds, and node certificates are valid for 90 days.
  int64_t task_history = 5, heartbeat_ns = 5'000'000'000, cert_expiry_ns = 7'776'000'000'000'000;
  std::string worker_secret, manager_secret;  // the secret parts of the join tokens
  std::string ca_certificate, ca_key;         // PEM
  // Set during a root rotation. The next CA is kept until every node trusts it, and then the previous CA is
  // kept until no node has a certificate from it.
  std::string next_ca_certificate, next_ca_key, previous_ca_certificate;
  WallTime rotation_started;  // of the current or last root rotation; zero: unknown
  // Whether the last known backup has the CA that signs now, or an earlier one. At most one is set.
  bool has_current_backup = false, has_outdated_backup = false;
  uint64_t force_rotate = 0;  // users increment it to request a root rotation
  std::string unlock_key;     // decrypts a manager's files after a restart; empty: autolock is off
  // If any of these match the root CA, they sign the node certificates, even if the swarm has the root's key.
  std::vector<ExternalCa> external_cas;
  std::vector<std::string> default_pool = {"10.0.0.0/8"};
  int subnet_size = 24;
  std::optional<LogDriver> log_driver;  // the default for tasks that set none
  // The number of Raft log entries between two snapshots, and the number kept before a snapshot. 0 selects
  // the default.
  uint32_t snapshot_interval = 0, trailing_entries = 0;
  // Settings in Spec.Raft that have no effect on Panal. The API returns them as the client sent them.
  std::map<std::string, int64_t> raft_hints;
  TransportSettings transport;
  std::vector<LocalVolumeUse> lost_volumes;  // of removed nodes, with bind mounts; oldest first
  IngressSettings ingress;
  // The stored objects in their older form. See store/document_form.h.
  std::map<std::string, std::string> documents;
  RestoreHolds restore_holds;
  std::optional<FloatingAddress> floating_address;
};

// Returns the PEM certificates that nodes trust, starting with the CA that signs.
inline std::string ca_bundle(const ClusterSettings& settings) {
  return settings.ca_certificate + settings.next_ca_certificate + settings.previous_ca_certificate;
}

}  // namespace panal
