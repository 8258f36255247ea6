// Implements PathProber. Probes leave through a UDP socket in the underlay's namespace, which is the host's
// or the tunnel's, and responses are read from the VXLAN devices. The class owns these sockets, the sandbox
// of the spare VXLAN device, and the nftables table "inet paths" in the underlay's namespace.
//
// A probe is an ARP request inside VXLAN, to which the other node's kernel responds. The routing mesh's
// device normally does that. The spare device takes its place for nodes without an address in the ingress
// network.
#pragma once
#include "io/path_prober.h"
#include "sys/network/host_rules.h"

namespace panal {

class LinuxPathProber final : public PathProber {
 public:
  LinuxPathProber(AsioLoop& loop, HostRules& host_rules, std::string namespaces_dir)
      : loop_(loop), host_rules_(host_rules), namespaces_dir_(std::move(namespaces_dir)) {}

  Task<Result<>> configure(ProbePlan plan) override;
  DataDevice device() override;
  void send(const std::string& address, std::string_view payload) override;
  std::vector<Frame> receive() override;
  Task<Result<std::set<std::string>>> recent_destinations() override;
  Task<Result<>> stop_answering() override;

 private:
  Task<Result<>> open_underlay(ProbePlan plan);
  Task<Result<>> open_receivers(ProbePlan plan);
  // Loads `ruleset` in the namespace, or removes the table from it if `ruleset` is empty.
  Task<Result<>> set_rules(std::string ns_path, std::string ruleset);
  std::string mesh_sandbox() const { return namespaces_dir_ + "/ingress"; }
  std::string spare_sandbox() const { return namespaces_dir_ + "/probes"; }

  AsioLoop& loop_;
  HostRules& host_rules_;
  const std::string namespaces_dir_;
  AsyncMutex mutex_;  // Serializes configure().
  ProbePlan plan_;
  bool is_current_ = false;  // The kernel's state and the sockets match plan_.
  DataDevice device_;
  MonoTime device_lookup_at_;
  Fd sender_;
  std::vector<Fd> receivers_;
};

}  // namespace panal
