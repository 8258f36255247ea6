// Runs tasks as containers of the real engine. It owns the components that provide their secrets and
// networks, and lives as long as the daemon, across any number of swarm memberships.
#pragma once
#include "agent/container_attachments.h"
#include "agent/devices/node_devices.h"
#include "agent/reachability_monitor.h"
#include "agent/task_secrets.h"
#include "agent/usage_meter.h"
#include "engine/images/peers.h"

namespace panal {

class VolumePlugins;

class TaskExecutor final : public Executor {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    Networks& networks;
    PathProber& prober;
    InterfaceMtus& interface_mtus;
    PacketFilters& filters;
    ImagePeers& images;
    NodeDevices& devices;
    VolumePlugins& plugins;
    NodeDescription description;  // The fixed part of describe().
    std::string secrets_dir;      // On a memory-backed file system.
    IdMap ids;                    // The mapping of userns-remap.
  };
  explicit TaskExecutor(Deps deps);

  NodeDescription describe() override;
  void set_node(std::string node_id, std::string address, uint16_t port) override;
  void set_data_address(std::string address) override { outer_data_address_ = std::move(address); }
  void interrupt() override;
  Task<void> withdraw() override;
  Task<void> leave() override;

  Task<Result<std::string>> prepare(ClusterTask task) override;
  void cancel_prepare(const std::string& task_id) override;
  Task<Result<>> start(std::string container_id) override;
  Task<Result<Exit>> wait(std::string container_id, std::function<void(bool, int)> on_health) override;
  Task<Result<>> stop(std::string container_id) override;
  Task<Result<>> remove(std::string container_id) override;

  std::map<std::string, std::string> task_containers() override;
  Stage stage(const std::string& container_id) override;
  bool is_waiting_for_devices(const std::string& container_id) override;
  std::vector<Mount> mounts(const std::string& container_id) override;
  std::vector<PortConfig> host_ports(const std::string& container_id) override;
  uint16_t exposed_port(const std::string& container_id) override;
  bool serves_ipv6(const std::string& container_id) override;
  std::vector<OutdatedTaskVolume> outdated_volumes(const std::string& container_id) override;
  bool has_portable_mounts(const std::string& container_id) override {
    return portable_containers_.contains(container_id);
  }
  std::optional<TaskUsage> usage(const std::string& container_id) override {
    return meter_.usage(container_id);
  }
  std::optional<uint64_t> request_count(const std::string& container_id) override {
    return meter_.request_count(container_id);
  }

  Task<Result<>> apply_tables(const Assignments& assignments) override;
  AttachmentState attachment_state(const std::string& id) override { return attachments_.state(id); }
  void set_tunnel(Tunnel* tunnel, TunnelPaths* paths) override { reachability_.set_tunnel(tunnel, paths); }
  const PathReport* path_report() const override { return reachability_.report(); }
  SwarmPaths summarize_own_paths(const PathQuery& query) const override;

 private:
  Task<Result<>> apply_routed_tables(const Assignments& assignments, std::string data_address);

  Deps deps_;
  // An outer address is one of the host itself, as opposed to the node's address inside the WireGuard tunnel.
  std::string outer_data_address_;
  NodeTables tables_;  // Has tunnel addresses instead of outer ones while the swarm uses the tunnel.
  ClusterNetworks cluster_networks_;
  ReachabilityMonitor reachability_;
  ContainerAttachments attachments_;
  TaskSecrets secrets_;
  UsageMeter meter_;
  std::map<std::string, std::shared_ptr<CancelToken>> pulls_;  // By task.
  std::set<std::string> portable_containers_;
  bool interrupted_ = false;
  Scope scope_;
  Scope stops_;  // Containers in their stop grace period.
};

}  // namespace panal
