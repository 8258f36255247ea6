// Connects a container to its networks and publishes its ports, at its start and while it runs, and undoes
// that after its exit. New host ports are stored before they are published, so that a crash cannot leave a
// rule behind.
//
// A parameter named `draft` is a copy of the record, whose networks and ports the caller stores afterwards.
#pragma once
#include "engine/containers/container_events.h"
#include "engine/containers/etc_files.h"

namespace panal {

class ContainerNetworking final : public StaticAllocations {
 public:
  struct Deps {
    Networks& networks;
    Records& records;
    ContainerEvents& events;
    EtcFiles& etc_files;
  };
  ContainerNetworking(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // These implement `docker network connect` and `disconnect`, for running and stopped containers.
  Task<Result<>> connect(LivePtr live, std::string network, Endpoint endpoint);
  Task<Result<>> disconnect(LivePtr live, std::string network, bool force);

  // Creates the network namespace with its interfaces, publishes the ports and writes the files in /etc.
  Task<Result<>> set_up(LivePtr live, Container& draft);
  // Returns the value of OciInputs::network_ns.
  Result<std::string> network_namespace(const Container& c) const;
  // Waits until the container can reach the services on its overlay networks.
  Task<Result<>> wait_for_connectivity(const Container& c) {
    return deps_.networks.endpoints().wait_for_swarm_connectivity(c);
  }
  // Undoes any part of set_up() that has happened.
  Task<void> tear_down(Container& draft);

  // At daemon startup, reserves the addresses and ports of all recorded runs, so that no starting container
  // can get them, and undoes every connect that the previous daemon did not record.
  Task<void> reserve_recorded();
  // Restores the interfaces, port rules and DNS server of a container that was found running. That also
  // undoes a disconnect that the previous daemon did not record. After a failure, it keeps trying in the
  // background until the run ends.
  Task<void> adopt(LivePtr live);
  // Passes a change of the host's resolv.conf on to a running container that has not edited its own.
  Task<void> follow_host_resolver(LivePtr live);

  std::set<std::string> static_addresses(const std::string& network_name) const override;
  std::set<std::pair<std::string, uint16_t>> static_ports() const override;

  void shutdown() { stop_.cancel(); }
  bool is_idle() const { return retries_.size() == 0; }

 private:
  Task<Result<>> create_interfaces(Container& draft);
  Task<Result<>> update_ports(LivePtr live, Container& draft, Records::Write write);
  Task<Result<>> reconcile(LivePtr live, Container& draft, Records::Write write);
  Task<Result<>> connect_running(LivePtr live, std::string name, Endpoint endpoint);
  Task<void> disconnect_running(LivePtr live, std::string name);
  void store_best_effort(const LivePtr& live, const Container& draft);
  Task<Result<>> finish_change(LivePtr live);
  Task<Result<>> restore(LivePtr live, bool& needs_update);
  Task<void> retry_restore(LivePtr live, bool needs_update);

  const ContainerHost& host_;
  Deps deps_;
  CancelToken stop_;
  Scope retries_;
};

}  // namespace panal
