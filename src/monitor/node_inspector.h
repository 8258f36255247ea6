// The NodeInspector carries out this node's part of `panal doctor`, for the local API and for managers. It
// lives as long as the daemon.
//
// A manager takes all nodes through three steps, so that no result depends on timing: every node listens for
// probes, every node checks its host and probes its peers, and every node reports which probes have arrived.
// The JSON keys of the messages are frozen.
#pragma once
#include "doctor/fix_commands.h"
#include "doctor/host_checks.h"
#include "io/crypto.h"
#include "io/network_probes.h"
#include "monitor/deps.h"

namespace panal {

inline constexpr const char* kDiagnoseMethod = "/panal.Node/Diagnose";

struct DiagnoseRequest {
  std::string step;                      // "listen", "probe" or "collect"
  std::string run_id;                    // the same in all steps
  std::string data_address;              // the node's own
  std::vector<std::string> tcp_targets;  // probe: IP:PORT
  std::vector<std::string> udp_targets;  // probe: the peers' data addresses
  std::vector<std::string> senders;      // collect: the IDs of the nodes that have sent probes
};

struct DiagnoseResponse {
  int64_t time_ns = 0;                          // listen: the node's wall clock, to detect skew
  bool is_listening = false;                    // listen: if false, peers send it no UDP probes
  std::vector<Problem> problems;                // probe
  std::vector<Problem> hints;                   // probe
  InputFilters filters;                         // probe: its firewalls, for the suggested commands
  std::vector<std::string> closed_tcp_targets;  // probe
  bool has_sent = false;                        // probe: false if it does not have its data address
  // collect: the senders of which no probe has arrived, and those of which only the small one has. The latter
  // indicates an MTU problem.
  std::vector<std::string> lost, lost_large;
};

// The facts that need system calls or the daemon's settings.
struct HostFactSource {
  std::function<Task<HostFacts>()> facts;
  std::function<Task<InputFilters>()> input_filters;
};

class NodeInspector {
 public:
  NodeInspector(const MonitorDeps& deps, Crypto& crypto, NetworkProbes& probes, HostFactSource source);

  // Checks this host and its connections to the managers, which is all that a worker can probe.
  Task<DoctorReport> check_this_node();
  // Runs a step on the node with this address, or on this node if the address is empty.
  Task<Result<DiagnoseResponse>> request(std::string address, DiagnoseRequest request);

 private:
  Task<DoctorReport> check_this_host();
  // Leaves out the shares that do not respond.
  Task<std::vector<MountedDiskFacts>> measure_mounted_disks();
  // Returns the targets that accept no connection. It skips those whose host is not an IP address.
  Task<std::vector<std::string>> probe_tcp(std::vector<std::string> targets);
  Task<Result<DiagnoseResponse>> run_step(DiagnoseRequest request);
  DiagnoseResponse listen(const DiagnoseRequest& request);
  Task<DiagnoseResponse> probe(DiagnoseRequest request);
  Task<DiagnoseResponse> collect(DiagnoseRequest request);
  void add_network_facts(DaemonFacts& facts) const;
  MembershipFacts membership() const;
  bool has_address(const std::string& address) const;

  const MonitorDeps& deps_;
  Crypto& crypto_;
  NetworkProbes& probes_;
  const HostFactSource source_;
  std::map<std::string, std::unique_ptr<ProbeListener>> listeners_;  // by run ID
};

}  // namespace panal
