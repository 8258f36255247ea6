// Lets this manager follow Git repositories. The daemon runs neither Git nor Compose code: the client
// fetches, and then deploys from a sandbox, on a socket with the rights of the source's user.
#pragma once
#include "api/api.h"
#include "daemon/config/options.h"
#include "git/poller.h"
#include "node/object_store.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Must be created before the swarm resumes, and must live until the process exits.
class GitServices final : public git::Host {
 public:
  GitServices(AsioLoop& loop, const DaemonOptions& options, Api& api, ObjectStore& objects,
              const std::string& program_dir);

  // Call it once the swarm has resumed.
  void start();
  void stop() { stop_.cancel(); }

  bool is_leader() const override { return objects_.store() && objects_.is_leader(); }
  std::string describe_hold() const override;
  Task<Result<>> catch_up() override;
  const ObjectTable& objects() const override;
  const git::Stacks& stacks() const override;
  Task<Result<>> edit(Edit change) override;
  Task<GitFetchResponse> look_up(GitFetchRequest request, CancelToken& cancel) override;
  Task<Result<git::CheckoutPtr>> fetch(GitFetchRequest request, CancelToken& cancel) override;
  Task<GitDeployResponse> deploy(GitDeployRequest request, Announce announce, CancelToken& cancel) override;

 private:
  Task<void> remove_later(std::string path);
  Task<GitFetchResponse> run_fetch(GitFetchRequest request, Duration timeout, CancelToken& cancel);
  Task<Result<GitDeployResponse>> run_deployment(GitDeployRequest request, Announce announce,
                                                 CancelToken& cancel);

  AsioLoop& loop_;
  Api& api_;
  ObjectStore& objects_;
  const std::string client_path_;
  const std::string checkouts_dir_, private_dir_;  // The second is in memory on most systems.
  git::Poller poller_;
  Subscription store_subscription_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
