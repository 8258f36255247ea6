// The engine's view of the swarm's networks. It attaches standalone containers to attachable overlay networks
// with an address from the leader, and resolves names from the endpoint tables for all containers.
#pragma once
#include "agent/cluster_networks.h"
#include "agent/executor.h"
#include "engine/containers/containers.h"
#include "engine/networks/lan_reservation.h"

namespace panal {

class ContainerAttachments final : public SwarmNetworking, public LanReservation {
 public:
  struct Deps {
    Containers& containers;
    ClusterNetworks& networks;
    const NodeTables& tables;
    const Executor::LeaderCall& call_leader;  // Null outside a swarm.
    const Signal<>& changed;                  // The state of an attachment may have changed.
  };
  explicit ContainerAttachments(Deps deps);

  // Emits `changed` if the container has an attachment, or had one at its previous change.
  void on_container_changed(const Container& container);
  // Returns kRunning if a running container is connected through the attachment, kPending if this daemon
  // process has only requested it, and otherwise kNone.
  Executor::AttachmentState state(const std::string& attachment_id) const;
  // Requests the attachments of running containers again if the leader does not know them, as after the
  // restore of an older backup. Each keeps its address.
  Task<void> reclaim_lost(const Assignments& assignments);
  // Disconnects all standalone containers from the swarm's networks. They keep running without those
  // networks, and restart without them.
  Task<void> disconnect_all();

  // SwarmNetworking
  bool is_in_swarm() const override { return deps_.call_leader != nullptr; }
  std::string reserved_lan_address() const override {
    return deps_.tables.assignments.floating_address.value_or(AddressAssignment{}).floating.address;
  }
  Task<void> wait_for_tables() override { return deps_.networks.wait_for_first_tables(); }
  std::optional<std::vector<std::string>> lookup_name(const std::string& network_id,
                                                      const NameQuery& query) const override;
  std::optional<std::string> lookup_address(const std::string& network_id,
                                            const std::string& address) const override;
  Task<Result<ClusterAttachment>> attach(const Container& container, std::string network,
                                         const Endpoint& endpoint) override;
  void detach(const std::string& attachment_id) override;
  Task<Result<>> prepare_connectivity(const Container& container) override {
    return deps_.networks.prepare_connectivity(container);
  }

 private:
  Task<Result<ClusterAttachment>> request_attachment(std::string attachment_id, std::string request);

  Deps deps_;
  std::set<std::string> requested_;            // The attachments that this daemon process has requested.
  std::set<std::string> attached_containers_;  // Those that had an attachment at their last change.
  std::set<std::string> reclaiming_;  // The lost attachments that are being requested, or have been rejected.
};

}  // namespace panal
