// Commits the commands of one request, once it has authorized them and named their author. In a dry run, it
// applies them to a copy of the store instead, so that a preview runs the same code as the request.
#pragma once
#include "access/rights.h"
#include "api/cluster/common.h"

namespace panal {

class SwarmWriter {
 public:
  // Like synced_manager(). The writer must not outlive the request.
  static Task<Result<SwarmWriter>> open(ApiDeps& deps, Call& call);
  // `manager` may lag behind the leader.
  SwarmWriter(ApiDeps& deps, Call& call, ManagerPtr manager);
  // Needs no request. `user` is null for full access, and must outlive the writer.
  SwarmWriter(ApiDeps& deps, ManagerPtr manager, const ApiUser* user, int api_minor_version);

  // Returns a writer for a dry run of the same user.
  SwarmWriter begin_dry_run() const;

  ApiDeps& deps() const { return deps_; }
  std::string user_name() const { return user_ ? user_->name : ""; }
  // Of the API in which the specs are written.
  int api_minor_version() const { return api_minor_version_; }
  Manager& manager() const { return *manager_; }
  const Store& store() const { return trial_ ? *trial_ : manager_->store(); }
  // Like control_context().
  control::Context context() const { return control_context(deps_, *manager_, &store()); }

  // Do not keep them across a co_await.
  access::Rights rights() const;

  // Neither finds an object that the user does not see.
  Result<const Service*> find_service(const std::string& name) const;
  Result<const SecretObject*> find_secret(Kind kind, const std::string& name) const;

  void set_audited_object(std::string name);

  // Like propose_with_retry().
  Task<Result<Command>> propose(CommandBuilder build);
  template <class... Params, class... Args>
  Task<Result<Command>> propose(Result<Command> (*build)(const control::Context&, Params...),
                                const Args&... args) {
    return propose([build, &args...](const auto& context) { return build(context, args...); });
  }
  // Authorizes the command and sets its author, for a caller that proposes it by itself.
  Result<Command> sign(Command command);
  void set_deployment(std::string id) { deployment_ = std::move(id); }
  // Whether this request, which updates the service, is part of a stack's deployment.
  bool is_deployment_of(const Service& service);

 private:
  std::string find_deployment(const Command& command) const;
  Result<> check_deployment_is_open(const Command& command) const;

  ApiDeps& deps_;
  ManagerPtr manager_;
  const ApiUser* user_;
  int api_minor_version_;
  Call* call_ = nullptr;  // It names the deployment of a single write, and gets the audited object.
  std::unique_ptr<Store> trial_;
  std::optional<std::string> deployment_;  // A retry keeps that of the first attempt.
};

// Lets the DeploymentTracker see a request that lists services or networks.
void track_stack_listing(ApiDeps& deps, const Call& call, const Filters& filters);

}  // namespace panal
