// The methods a transport serves, and the calls of them that run: the same for the daemon's transport and the
// simulator's.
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
  /// Removes the method, cancels its calls and waits for their handlers to end.
  Task<void> stop_serving(Loop& loop, std::string method);
  void set_roster(std::shared_ptr<const Roster> roster) { roster_ = std::move(roster); }
  /// Cancels calls of what only managers may call, by peers that are none any more. What every node may call
  /// goes on: it ends with the connection.
  void recheck_peers();
  /// Checks that `peer` may call, and runs the handler, which is told the role that the peer has now.
  Task<Result<>> run(Loop& loop, std::string method, Peer peer, RpcStream& stream);

 private:
  struct RunningCall {
    RpcStream* stream;
    Peer peer;  // with the role of its certificate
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
