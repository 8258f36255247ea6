// The registry of the RPC methods that a transport serves. It authorizes each call and tracks the running
// ones. The daemon's and the simulator's transports share it. The roster gives each node's current role,
// which may differ from the one in its certificate.
#pragma once
#include <list>
#include <map>
#include <vector>

#include "io/event.h"
#include "io/loop.h"
#include "io/rpc/transport.h"

namespace panal {

class RpcMethods {
 public:
  void serve(std::string method, std::vector<std::string> roles, Transport::UnaryHandler handler);
  void serve_stream(std::string method, std::vector<std::string> roles, Transport::StreamHandler handler);
  // Removes the method, cancels its calls and waits for their handlers to return.
  Task<void> stop_serving(Loop& loop, std::string method);
  void set_roster(std::shared_ptr<const Roster> roster) { roster_ = std::move(roster); }
  // Cancels calls of manager-only methods by peers that are no longer managers. Other calls continue until
  // their connection closes.
  void recheck_peers();
  // Authorizes `peer` and runs the handler, which receives the peer's current role.
  Task<Result<>> run(Loop& loop, std::string method, Peer peer, RpcStream& stream);

 private:
  struct RunningCall {
    RpcStream* stream;
    Peer peer;  // With the role in its certificate.
  };
  struct Method {
    std::vector<std::string> roles;
    Transport::StreamHandler handler;
    std::list<RunningCall> calls;
    Event calls_finished;
    bool allows(std::string_view role) const;
  };
  Task<Result<std::string>> authorize(Loop& loop, std::string method, Peer peer) const;

  std::shared_ptr<const Roster> roster_;
  std::map<std::string, std::shared_ptr<Method>> methods_;
};

}  // namespace panal
