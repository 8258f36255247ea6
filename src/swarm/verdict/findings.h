// The findings are what the verdicts need from the nodes' facts. The leader extracts them, so that the other
// managers do not have to fetch the facts. This code does no I/O.
#pragma once
#include "swarm/verdict/container_verdict.h"
#include "swarm/verdict/service_ports.h"

namespace panal {

// The limits of one response. What needs attention is omitted last.
constexpr size_t kMaxPortFindings = 2000, kMaxFailingContainers = 500, kMaxUnreportedNodeNames = 5;
constexpr size_t kMaxUncheckedSites = 10;

struct FindingQuery {
  std::string asking_node_id = {};  // It knows its own containers best, so they are left out.
  bool lists_all_containers = false;
  std::string service_id = {};  // If it is set, the findings are only about this service.
};

// The JSON keys of this type and of the query are part of the protocol between managers.
struct WorkloadFindings {
  enum class Source {
    kNone,  // This node is no manager, or no leader has responded.
    kLeader,
  };
  Source source = Source::kNone;              // not in the JSON
  std::map<std::string, ServicePorts> ports;  // by service ID; none is empty
  bool has_unconfirmed_task = false;          // only if the query names a service
  // Those that are failing, or were when their node last reported, and the others only on request.
  std::vector<NodeContainer> containers;
  uint64_t omitted_containers = 0;
  // All containers, also those that are not listed, by the name of their state.
  std::map<std::string, uint64_t> container_counts;
  // The nodes that are ready and have reported no facts, and the names of the first few.
  uint64_t unreported_node_count = 0;
  std::vector<std::string> unreported_nodes;
  std::map<std::string, AddressFacts> floating_address;  // by node ID; only of connected nodes
  // With a floating address, the names of the running standalone containers that have routes, by node ID.
  std::map<std::string, std::vector<std::string>> standalone_sites;
  // The names of the first few services and containers that have routes, but no health check.
  std::vector<std::string> without_health_check;
};

WorkloadFindings collect_findings(const Store& store, const LeaderFacts& facts, const FindingQuery& query,
                                  WallTime now);
// Adds all containers of the node that has asked.
void add_own_containers(const std::string& node_id, const std::string& node_name, const NodeFacts& facts,
                        WorkloadFindings& findings);

// The state is unknown if no leader has responded, because the store may then be outdated.
WorkloadVerdict judge_workload(const Store& store, const Service& service, const WorkloadFindings& findings,
                               WallTime now);

// The verdict for a client that waits. It is unknown where the lists show a service as working or starting
// although a node's report is missing.
WorkloadVerdict judge_awaited_service(const Store& store, const Service& service,
                                      const WorkloadFindings& findings, WallTime now);

// In these two, `store` is null on a node that is no manager.
WorkloadList list_workloads(const Store* store, const WorkloadFindings& findings, WallTime now);
WorkloadCounts count_workloads(const Store* store, const WorkloadFindings& findings, WallTime now);

template <class A>
void fields(A& a, FindingQuery& query) {
  a.opt("Node", query.asking_node_id);
  a.opt("AllContainers", query.lists_all_containers);
  a.opt("Service", query.service_id);
}
template <class A>
void fields(A& a, WorkloadFindings& findings) {
  a.opt("Ports", findings.ports);
  a.opt("UnconfirmedTask", findings.has_unconfirmed_task);
  a.opt("Containers", findings.containers);
  a.opt("OmittedContainers", findings.omitted_containers);
  a.opt("ContainerCounts", findings.container_counts);
  a.opt("UnreportedNodeCount", findings.unreported_node_count);
  a.opt("UnreportedNodes", findings.unreported_nodes);
  a.opt("FloatingAddress", findings.floating_address);
  a.opt("StandaloneSites", findings.standalone_sites);
  a.opt("WithoutHealthCheck", findings.without_health_check);
}

}  // namespace panal
