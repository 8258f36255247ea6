// The cluster's objects. A spec is the user's and never altered by the system; everything else is the
// system's. Field names and defaults: Docker Engine API v1.51; the task's life: SwarmKit's task model.
#pragma once
#include "model/container.h"
#include "model/image.h"
#include "model/task_options.h"

namespace panal {

using Labels = std::map<std::string, std::string>;

struct Meta {
  std::string id;
  uint64_t version = 0;  // index of the write that last changed the object
  WallTime created, updated;
  uint64_t user_version =
      0;  // index of the last write that a user asked for: what a stale reader is judged by
  uint64_t create_index = 0;  // index of the write that made it: what is older does not hang on a clock
};

// ---- nodes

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
  std::string issuer_fingerprint,
      trusted_fingerprints;  // fingerprints of authorities: of its certificate's, and of all it trusts
  std::vector<std::string> routes = {};  // IPv4 subnets that the host routes to; default subnets avoid them
  bool operator==(const NodeDescription&) const = default;
};

struct Node {
  PANAL_RECORD(Node);
  Meta meta;
  NodeSpec spec;
  NodeDescription description;
  NodeState state = NodeState::kUnknown;
  std::string message, address;  // where peers reach it
  // A manager's place in Raft; 0 when it is none.
  uint64_t raft_id = 0;
  std::string manager_address;  // "192.0.2.1:2377"
  bool reachable = true;        // a manager, and the leader hears from it
  uint32_t mesh_index = 0;      // its number in the routing mesh, never reused while it lives
  std::string mesh_address;     // its address in the ingress network
  std::string data_address;     // where it takes the packets of networks; empty: at `address`
  // Its daemon ended in order and its containers run on: until then a single replica is not lost with it.
  WallTime restart_grace_until;
};
inline const std::string& data_address(const Node& node) {
  return node.data_address.empty() ? node.address : node.data_address;
}

// ---- services

struct NamedReference {  // SecretReference, ConfigReference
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
  std::vector<GenericResource> generic;  // reserved only
  bool is_set = false;                   // also where all are zero; tasks are the same with and without
  bool operator==(const ResourceLimits& other) const {
    return nano_cpus == other.nano_cpus && memory_bytes == other.memory_bytes && pids == other.pids &&
           generic == other.generic;
  }
};

struct TaskRestartPolicy {
  std::string condition = "any";  // none, on-failure, any
  int64_t delay = 5'000'000'000, window = 0;
  uint64_t max_attempts = 0;
  bool operator==(const TaskRestartPolicy&) const = default;
};

struct Platform {
  std::string architecture, os;  // empty: any
  bool operator==(const Platform&) const = default;
};

struct Placement {
  std::vector<std::string> constraints, spread;  // spread: "node.labels.zone"
  uint64_t max_replicas = 0;
  std::vector<Platform> platforms;  // what the image is made for; empty: unknown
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

struct TaskSpec {
  PANAL_RECORD(TaskSpec);
  ContainerSpec container;
  ResourceLimits limits, reservations;
  TaskRestartPolicy restart;
  Placement placement;
  std::vector<NetworkAttachment> networks;
  std::optional<LogDriver> log_driver;
  uint64_t force_update = 0;
  std::string runtime;
  std::optional<int64_t> swap_bytes, memory_swappiness;  // swap: beside the memory's limit; -1: any
  bool operator==(const TaskSpec&) const = default;
};

struct UpdateConfig {
  uint64_t parallelism = 1;  // 0: all at once
  int64_t delay = 0, monitor = 5'000'000'000;
  std::string failure_action = "pause", order = "stop-first";
  double max_failure_ratio = 0;
};

struct PortConfig {
  std::string name, protocol = "tcp", mode = "ingress";
  uint32_t target = 0, published = 0;
  auto operator<=>(const PortConfig&) const = default;
};

enum class ServiceMode { kReplicated, kGlobal, kReplicatedJob, kGlobalJob };
/// Its tasks run to their end and not again until a user writes it anew.
inline bool is_job(ServiceMode mode) { return mode >= ServiceMode::kReplicatedJob; }

struct ServiceSpec {
  PANAL_RECORD(ServiceSpec);
  std::string name;
  Labels labels;
  TaskSpec task;
  ServiceMode mode = ServiceMode::kReplicated;
  uint64_t replicas = 1;
  uint64_t max_concurrent = 1, total_completions = 1;  // of a replicated job
  std::optional<UpdateConfig> update, rollback;
  std::string endpoint_mode = "vip";
  std::vector<PortConfig> ports;
  // The optional sections that the client sent. They shape API responses only (api/cluster/spec_view.h).
  // Unset in specs that release 0.5.0 or earlier wrote.
  std::optional<std::vector<std::string>> sent_sections;
};

struct UpdateStatus {
  std::string state,
      message;  // updating, paused, completed, rollback_started, rollback_paused, rollback_completed
  WallTime started, completed;
  uint64_t target_version = 0;  // the spec_version it leads to; 0: an earlier release began it
  uint64_t slot_count = 0;      // that have their turn in it; 0: not counted yet
  uint64_t failures = 0;        // of these
};

struct VirtualIp {
  std::string network_id, address;  // CIDR
};

/// A user's wish that a service's tasks are spread again, and how far that is.
struct RebalanceStatus {
  WallTime started, completed;
  uint64_t moved = 0;   // tasks so far
  std::string failure;  // why it ended before all was even
};

struct Service {
  PANAL_RECORD(Service);
  Meta meta;
  ServiceSpec spec;
  std::optional<ServiceSpec> previous;
  std::string registry_auth,
      previous_auth;          // X-Registry-Auth of the one who wrote the spec; only for pulls, never shown
  uint64_t spec_version = 0;  // counts what tasks must be replaced for
  std::vector<VirtualIp> vips;
  std::vector<PortConfig> ports;  // as published, with chosen numbers
  std::optional<UpdateStatus> update;
  WallTime last_run;  // of a job: when its iteration began
  // What its labels ask of the swarm (swarm/policy/).
  WallTime
      schedule_cursor;  // of a job with a timetable: up to here its moments have had their run, or passed
  uint64_t scaled_replicas = 0;  // as many replicas autoscaling wants; 0: as the spec says
  std::string followed_digest;   // the last digest that its image's tag has led to
  std::optional<RebalanceStatus> rebalance;
};
/// How many tasks a replicated service is to have.
inline uint64_t desired_replicas(const Service& service) {
  return service.scaled_replicas != 0 ? service.scaled_replicas : service.spec.replicas;
}

// ---- tasks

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
/// Past running: nothing of it is alive or will be.
inline bool is_terminal(TaskState state) { return state > TaskState::kRunning; }

struct TaskStatus {
  TaskState state = TaskState::kNew;
  WallTime time;
  std::string message, error, container_id;
  int pid = 0;
  std::optional<int> exit_code;
  bool healthy = false;           // no health check, or it passed
  std::vector<PortConfig> ports;  // of the node, with the numbers it chose
  bool ipv6 = false;              // its published ports are served on IPv6, too
  bool operator==(const TaskStatus&) const = default;
};

/// What an update has found out about a task; for good, once it is not open.
enum class Verdict { kPending, kPassed, kFailed };
std::string_view name_of(Verdict);
bool from_name(std::string_view, Verdict&);

struct TaskNetwork {
  std::string network_id, address;  // CIDR
  std::vector<std::string> aliases;
};

struct ClusterTask {
  PANAL_RECORD(ClusterTask);
  Meta meta;
  std::string service_id, service_name, node_id, registry_auth;
  uint64_t slot = 0, spec_version = 0;  // slots: 1..n; 0 for global
  TaskSpec spec;
  TaskStatus status;
  TaskState desired_state = TaskState::kRunning;
  std::vector<TaskNetwork> networks;
  std::vector<PortConfig> ports;
  WallTime not_before;        // restart delay
  uint64_t attempt = 0;       // restarts of its slot before it, within the policy's window
  bool serving = true;        // false: out of the endpoint tables, on its way to stop
  WallTime started_at;        // when the leader first heard that it runs well, or has ended without
  WallTime first_started_at;  // the same of the first task before it that the restart policy replaced
  std::vector<GenericResource> generic_resources;  // what its node has given it
  Labels service_labels;                           // when it was made: for templates
  Verdict verdict = Verdict::kPending;
  std::vector<int64_t> restarts;  // of its slot, as far as the policy's window reaches: Unix nanoseconds
  bool belongs_to_job = false;    // of a job: its spec_version names the iteration
  std::string next_node;          // of a single replica that is to stop: where the next one goes
  std::string replaces;        // a task of its slot that stops once this one runs well: it has a better node
  bool reports_usage = false;  // its node tells what it uses
  bool reports_requests = false;  // and how many requests it answers
  uint64_t failures = 0;  // consecutive early failures in its slot before it; restarts back off by this count
};

/// The place of a plain container on an attachable network: a task without a service, on the node that asked
/// for it.
constexpr const char* kAttachmentRuntime = "attachment";
inline bool is_attachment(const ClusterTask& task) { return task.spec.runtime == kAttachmentRuntime; }

// ---- the rest

/// What keeps the packets of an encrypted overlay network from others on their way between nodes.
struct EncryptionKeys {
  uint16_t port = 0;              // of this network's packets alone; 0: it is not encrypted
  uint32_t key_number = 0;        // of the key to send with; rises with each change
  std::vector<std::string> keys;  // the last one, the one to send with, the next one
  WallTime rotated_at{};
  bool operator==(const EncryptionKeys&) const = default;
};

struct ClusterNetwork {
  Meta meta;
  Network network;
  uint32_t vni = 0;
  EncryptionKeys encryption = {};
  std::vector<IpamPool> pools6 = {};  // of IPv6
};
/// False: each node makes it for itself (macvlan, ipvlan, bridge) and gives its containers their addresses.
inline bool spans_nodes(const ClusterNetwork& network) { return network.network.driver == "overlay"; }

struct SecretObject {  // also configs
  Meta meta;
  std::string name, data;  // raw bytes
  Labels labels;
  std::string templating = {};  // "golang": each task gets its data with the template filled in
};

/// An authority outside of the swarm that signs for its nodes. It is asked for as long as the swarm's
/// authority has the certificate that stands here; without one: whichever the swarm has.
struct ExternalCa {
  std::string protocol, url, ca_certificate;
  std::map<std::string, std::string> options;
  bool operator==(const ExternalCa&) const = default;
};

struct ClusterSettings {
  PANAL_RECORD(ClusterSettings);
  Meta meta;
  std::string name = "default";
  Labels labels;
  int64_t task_history = 5, heartbeat_ns = 5'000'000'000, cert_expiry_ns = 7'776'000'000'000'000;
  std::string worker_secret, manager_secret;  // second half of the join tokens
  std::string ca_certificate, ca_key;         // PEM
  // While the authority changes: the next one, until every node trusts it; then the last one, until no
  // certificate is from it.
  std::string next_ca_certificate, next_ca_key, previous_ca_certificate;
  uint64_t force_rotate = 0;  // users' count of changes
  std::string unlock_key;     // opens the managers' files after a restart; empty: nobody is asked for one
  // Where there is no key to a certificate above, these have it.
  std::vector<ExternalCa> external_cas;
  std::vector<std::string> default_pool = {"10.0.0.0/8"};
  int subnet_size = 24;
  std::optional<LogDriver> log_driver;  // of tasks without one of their own
  // Entries of Raft's log: between two snapshots, and how many stay before one. 0: the managers' own number.
  uint32_t snapshot_interval = 0, trailing_entries = 0;
  // Settings in Spec.Raft that have no effect on Panal. The API returns them as the client sent them.
  std::map<std::string, int64_t> raft_hints;
};

/// What nodes trust, PEM; first the authority that signs.
inline std::string ca_bundle(const ClusterSettings& settings) {
  return settings.ca_certificate + settings.next_ca_certificate + settings.previous_ca_certificate;
}

}  // namespace panal
