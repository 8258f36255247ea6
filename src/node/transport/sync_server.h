// The managers' side of the key exchange. It records what a node reports about its transport, and responds
// with the keys of the managers. Both work outside the tunnel. Without a quorum it cannot record the report,
// but it still exchanges keys, because managers that have outdated keys of each other could never elect a
// leader otherwise. It also removes a node whose join has failed.
#pragma once
#include "manager/manager.h"
#include "node/transport/peer_directory.h"

namespace panal {

// Rejects a report with a malformed key, which would fail the configuration of every device. It also
// rejects a next key that equals the current one, and a list of managers that is not sorted and distinct.
Result<> validate_transport_report(const NodeTransport& report);

// Returns the command that adds the reported addresses to the managers' Node::public_addresses, or an empty
// one. It ignores other nodes, known addresses and those that are not public.
Command record_public_addresses(const Store& store, const std::map<std::string, std::string>& by_manager);

class TransportSyncServer {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    PeerDirectory& directory;
    std::function<Result<ManagerPtr>()> require_manager;
    // Returns this manager's entry for a response, because the directory's entry may have outdated keys.
    std::function<TunnelMember()> describe_self;
    std::function<bool()> has_session;
    std::function<void()> on_directory_changed;
  };
  explicit TransportSyncServer(Deps deps);

 private:
  Task<Result<std::string>> on_sync(Peer peer, std::string bytes);
  Task<Result<std::string>> on_abandon_join(Peer peer);
  Task<Result<>> record(ManagerPtr manager, std::string node_id, SyncRequest request);
  Result<> admit_to_tunnel(const Store& store, const std::string& node_id, const NodeTransport& report);
  SyncResponse make_response(const Manager& manager, const std::string& node_id) const;

  Deps deps_;
};

}  // namespace panal
