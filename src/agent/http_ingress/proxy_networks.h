// Connects the running proxy to the networks of its routes, and disconnects it from the others. It works in
// the background, because joining an overlay network needs the leader, and updates of the proxy's servers
// must not wait for that. A failed connection is retried.
#pragma once
#include "agent/http_ingress/proxy_container.h"

namespace panal {

class ProxyNetworks {
 public:
  using Names = std::map<std::string, std::string>;  // By network ID.

  // `on_changed` is called after each attempt to connect.
  ProxyNetworks(Loop& loop, Containers& containers, const Networks& networks, const ProxyContainer& proxy,
                const CancelToken& stop, std::function<void()> on_changed)
      : loop_(loop),
        containers_(containers),
        networks_(networks),
        proxy_(proxy),
        stop_(stop),
        on_changed_(std::move(on_changed)) {}

  // The proxy neither joins nor leaves the networks whose IDs are only in `kept`. Also call this with the
  // same networks after the container has changed.
  void reconcile(Names desired, std::set<std::string> kept);
  // Takes the IDs of the tasks that the leader has assigned to this node. The proxy joins a network again if
  // they lack its attachment, as after a restore of the swarm, because its address may then belong to
  // something else.
  void set_assigned_tasks(const std::set<std::string_view>& ids);

  std::set<std::string> connected() const;
  // Returns whether each desired network is connected or has failed to. A new proxy waits briefly for this
  // before it listens, so that the first requests find servers.
  bool is_settled() const { return scope_.size() == 0; }
  // Returns why the proxy is not connected to the network, or an empty string.
  std::string error(const std::string& network_id) const;
  bool has_errors() const { return !failures_.empty(); }

 private:
  struct Failure {
    std::string error;
    MonoTime retry_at;
  };
  Task<void> run();
  std::optional<std::string> next_to_disconnect() const;
  std::optional<std::string> next_to_connect() const;
  Task<Result<>> connect(std::string id, std::string name);

  Loop& loop_;
  Containers& containers_;
  const Networks& networks_;
  const ProxyContainer& proxy_;
  const CancelToken& stop_;
  const std::function<void()> on_changed_;
  Names desired_;
  std::set<std::string> kept_;
  std::map<std::string, Failure> failures_;  // By network ID.
  std::set<std::string> lost_attachments_;
  std::optional<MonoTime> connected_at_;  // When the last connection began or ended.
  Scope scope_;
};

}  // namespace panal
