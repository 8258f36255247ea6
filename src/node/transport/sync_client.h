// A node's side of the key exchange. While the node has a session, it keeps the store's copy of its
// NodeTransport current. While it has none, it asks the managers outside the tunnel for what it has missed:
// new keys, new managers or a switch of the transport. A node of a plain swarm sends nothing.
#pragma once
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "node/transport/peer_directory.h"

namespace panal {

class TransportSyncClient {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    CancelToken& stop;
    std::function<std::vector<std::string>()> manager_addresses;  // On the transport that is in use.
    std::function<std::vector<std::string>()> outer_manager_addresses;
    std::function<bool()> has_session;
    // Receives each response from outside the tunnel, with the address that gave it.
    std::function<Task<void>(std::string, SyncResponse)> on_response;
    std::function<void(const Error&)> on_failure;  // Of a call outside the tunnel.
  };
  explicit TransportSyncClient(Deps deps) : deps_(std::move(deps)) {}

  void start();
  Task<void> join() { co_await scope_.join(); }

  void set_report(SyncRequest report);
  // Sends the report again, because the store may have a different one.
  void invalidate();
  // Sends a report that was waiting for a session.
  void on_session();
  // Starts a round of requests outside the tunnel, unless there has just been one.
  void request_resync();
  // Sends the report to one manager.
  Task<Result<SyncResponse>> exchange(std::string address);

  // Returns why a manager has refused this node since its last session, or an empty string.
  const std::string& refusal() const { return refusal_; }

 private:
  Task<void> report_loop();
  Task<void> resync();
  Task<void> resync_with(std::string address);

  Deps deps_;
  SyncRequest report_;
  std::optional<SyncRequest> recorded_;  // What the store has, if that is known.
  std::string refusal_;
  bool has_started_ = false;
  bool is_resyncing_ = false;
  Event wake_;
  Scope scope_;
};

}  // namespace panal
