// The response of GET /panal/status, which `panal status` and the web UI show.
#pragma once
#include "model/doctor_report.h"
#include "model/git_status.h"
#include "model/workload_verdict.h"

namespace panal {

// The rows that need attention come first, and are the last to be omitted.
constexpr size_t kMaxStatusNodes = 200, kMaxStatusWorkloads = 2000, kMaxStatusSites = 500;

// Of the whole host, whatever runs on it. The disk is the file system of the data root.
struct HostUsage {
  double cpu_percent = 0;  // of all CPUs together
  uint64_t memory_bytes = 0, used_memory_bytes = 0, disk_bytes = 0, used_disk_bytes = 0;
  int64_t cpu_count = 0;
};

struct NodeStatus {
  std::string id, name;
  std::string role;                // "leader", "manager", "worker", or "standalone" outside a swarm
  std::string state;               // "ready", "down", "unknown", or "drain" or "pause" for a ready node
  std::optional<HostUsage> usage;  // unset if the node has not responded
};

struct SiteStatus {
  std::string route;     // the host and the path
  std::string workload;  // the name of the service or container
  WorkloadState state = WorkloadState::kUnknown;
  std::string message;  // why it does not work, or soon will not
};

// One way in which data is protected, or a lack of it.
struct ProtectionStatus {
  std::string name;  // such as "Backups", "Cluster volumes" or "Alerts"
  WorkloadState state = WorkloadState::kUnknown;
  std::string message;
};

struct StatusReport {
  std::vector<NodeStatus> nodes;
  std::vector<WorkloadVerdict> workloads;
  std::vector<SiteStatus> sites;
  std::vector<GitProjectStatus> git_projects;
  std::vector<ProtectionStatus> protection;
  uint64_t omitted_nodes = 0, omitted_workloads = 0, omitted_sites = 0;
  DoctorReport report;
  bool is_this_node_only = false;  // The node is in a swarm, but does not know the state of the others.
};

inline bool needs_attention(WorkloadState state) {
  return state != WorkloadState::kWorking && state != WorkloadState::kStopped;
}
inline bool needs_attention(const NodeStatus& node) {
  return node.state == "down" || node.state == "unknown";
}

template <class A>
void fields(A& a, HostUsage& usage) {
  a("CPUPercent", usage.cpu_percent);
  a("CPUs", usage.cpu_count);
  a("MemoryBytes", usage.memory_bytes);
  a("UsedMemoryBytes", usage.used_memory_bytes);
  a("DiskBytes", usage.disk_bytes);
  a("UsedDiskBytes", usage.used_disk_bytes);
}
template <class A>
void fields(A& a, NodeStatus& node) {
  a("ID", node.id);
  a("Name", node.name);
  a("Role", node.role);
  a("State", node.state);
  a.opt("Usage", node.usage);
}
template <class A>
void fields(A& a, SiteStatus& site) {
  a("Route", site.route);
  a("Workload", site.workload);
  a("State", site.state);
  a("Message", site.message);
}
template <class A>
void fields(A& a, ProtectionStatus& protection) {
  a("Name", protection.name);
  a("State", protection.state);
  a("Message", protection.message);
}
template <class A>
void fields(A& a, StatusReport& status) {
  a("Nodes", status.nodes);
  a("OmittedNodes", status.omitted_nodes);
  a("Workloads", status.workloads);
  a("OmittedWorkloads", status.omitted_workloads);
  a("Sites", status.sites);
  a("OmittedSites", status.omitted_sites);
  a.opt("GitProjects", status.git_projects);
  a("Protection", status.protection);
  a("ThisNodeOnly", status.is_this_node_only);
  fields(a, status.report);
}

}  // namespace panal
