// Keeps this node's facts current, in a swarm or without one. It follows the engine's changes, and has a
// timer only while it watches the ports of a container or an empty mounted volume, or waits for a run to
// last.
//
// It lives as long as the daemon. Call start() once the containers are adopted. A pass is one run of
// observe(), which ends by publishing the facts.
#pragma once
#include "agent/fact_source.h"
#include "agent/facts/port_watch.h"
#include "agent/facts/run_history.h"
#include "agent/facts/volume_contents.h"
#include "agent/http_ingress/routed_ports.h"
#include "engine/containers/containers.h"

namespace panal {

class FactObserver final : public FactSource {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    RoutedPorts& routes;
    // Returns the listeners in the network namespace of a process. It runs on the thread pool.
    std::function<Result<TcpListeners>(int pid)> find_listeners;
  };
  explicit FactObserver(Deps deps);

  void start();
  // The last facts stay.
  void stop();

  void assign(const Assignments& assignments) override;
  Task<void> refresh() override;
  void set_floating_address(const std::optional<AddressFacts>& facts);
  void set_full_disk(bool is_full);

 private:
  // Exists for each container that is up or reported, and for one that has changed since the last pass.
  struct Entry {
    RunHistory history;
    // The start time of a run during which a container in this one's network namespace may hide sockets.
    std::optional<WallTime> hidden_run;
    // Since when this container and all those that share its network namespace have been ready.
    std::optional<MonoTime> ready_since;
    std::optional<PortWatch> ports;
    std::string network_owner_name;  // It outlasts the removal of that container.
    // The start time of a run that has lost its shared network. It stays lost when a container in between
    // rejoins.
    std::optional<WallTime> networkless_run;
  };

  void track(const Container& container);
  void wake();

  Task<void> run();
  std::optional<Duration> time_to_next_pass() const;
  Task<void> observe(bool is_refresh);
  void update_entries();
  void update_port_watch(const LiveContainer& live, Entry& entry);
  bool has_visible_sockets(const Container& container) const;
  std::set<uint16_t> routed_ports(const Container& container) const;
  std::set<std::string> mounted_volumes() const;
  Task<void> look_at_ports(std::string container_id);
  void add_network_facts(const Container& container, Entry& entry, ContainerFacts& facts) const;
  NodeFacts collect_facts();

  const Records& records() const { return deps_.containers.records(); }
  // Each entry has a record from update_entries() until the next suspension.
  const LiveContainer& live_container(const std::string& id) const { return *records().all().at(id); }

  const Deps deps_;
  std::map<std::string, Entry> entries_;                  // By container ID.
  std::map<std::string, std::set<uint16_t>> task_ports_;  // See collect_task_ports().
  VolumeContents volumes_;
  std::optional<AddressFacts> floating_address_;
  bool has_full_disk_ = false;

  bool needs_pass_ = false;
  uint64_t requested_refreshes_ = 0, finished_refreshes_ = 0;
  Event wake_, pass_finished_;
  std::vector<Subscription> subscriptions_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
