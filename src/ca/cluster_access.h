// The interface through which certificate renewal and root rotation reach the managers, including the one
// that may run on this node. A node can be promoted or demoted whenever a coroutine is suspended.
#pragma once
#include "base/task.h"
#include "store/store.h"

namespace panal {

class ClusterAccess {
 public:
  virtual ~ClusterAccess() = default;
  // Returns the addresses to try, the likely leader first.
  virtual std::vector<std::string> manager_addresses() const = 0;
  // Returns the addresses for a node whose certificate has expired. It may be unable to enter the tunnel.
  virtual std::vector<std::string> recovery_addresses() const = 0;
  // Returns null unless this node runs a manager. The pointer is valid until the next suspension.
  virtual const Store* local_store() const = 0;
  // A demoted manager may still issue itself a manager certificate while this is true, because its removal
  // may need its vote.
  virtual bool is_raft_member() const = 0;
  virtual bool is_leader() const = 0;
  // Commits a command through this node's manager.
  virtual Task<Result<>> propose(Command command) = 0;
};

}  // namespace panal
