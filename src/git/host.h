// What following Git needs of a manager. The daemon implements it with the swarm's store and with the client,
// and the simulator with models of them.
#pragma once
#include <set>

#include "io/loop.h"
#include "model/git_jobs.h"
#include "model/stack.h"
#include "store/objects.h"

namespace panal::git {

// Its files exist for as long as this object does.
struct Checkout {
  std::string root, commit;
  int64_t time = 0;
  GitTree tree;
  std::string known_hosts = {};  // set by a setup: the login's, and those of the submodules
};
using CheckoutPtr = std::shared_ptr<const Checkout>;

using Stacks = std::map<std::string, StackHistory>;

class Host {
 public:
  using Edit = std::function<Result<>(ObjectEdit&)>;
  using Announce = std::function<Task<Result<>>(GitAnnouncement)>;

  virtual ~Host() = default;

  virtual bool is_leader() const = 0;
  // Says why the swarm must not deploy anything at present, or returns an empty string.
  virtual std::string describe_hold() const = 0;
  // Waits for all writes that have been acknowledged. Fails on a node that is no manager.
  virtual Task<Result<>> catch_up() = 0;
  // Do not keep these two across a co_await.
  virtual const ObjectTable& objects() const = 0;
  virtual const Stacks& stacks() const = 0;
  // The function may run several times. An edit without changes writes nothing.
  virtual Task<Result<>> edit(Edit change) = 0;

  // Each of these three has a deadline, and ends soon after `cancel`.
  virtual Task<GitFetchResponse> look_up(GitFetchRequest request, CancelToken& cancel) = 0;
  virtual Task<Result<CheckoutPtr>> fetch(GitFetchRequest request, CancelToken& cancel) = 0;
  virtual Task<GitDeployResponse> deploy(GitDeployRequest request, Announce announce,
                                         CancelToken& cancel) = 0;
};

}  // namespace panal::git
