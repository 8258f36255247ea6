// One process of a manager, with the real poller and a model of the client that it runs.
#pragma once
#include "git/poller.h"
#include "sim/git/world.h"

namespace panal::git_sim {

class SimNode final : public git::Host {
 public:
  SimNode(World& world, int id);
  // Its coroutines end as the timeline goes on.
  void kill() { stop_.cancel(); }
  bool has_ended() const { return scope_.size() == 0; }

  bool is_leader() const override { return world_.leader == id_ && !stop_.is_cancelled(); }
  std::string describe_hold() const override { return world_.hold; }
  Task<Result<>> catch_up() override;
  const ObjectTable& objects() const override { return world_.objects; }
  const git::Stacks& stacks() const override { return world_.stacks; }
  Task<Result<>> edit(Edit change) override;
  Task<GitFetchResponse> look_up(GitFetchRequest request, CancelToken& cancel) override;
  Task<Result<git::CheckoutPtr>> fetch(GitFetchRequest request, CancelToken& cancel) override;
  Task<GitDeployResponse> deploy(GitDeployRequest request, Announce announce, CancelToken& cancel) override;

 private:
  // Returns false if the job is killed meanwhile.
  Task<bool> work(Duration longest, CancelToken& cancel);
  Task<GitOutcome> send(std::string project, git::Checkout checkout, Announce announce, CancelToken& cancel);

  World& world_;
  const int id_;
  git::Poller poller_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal::git_sim
