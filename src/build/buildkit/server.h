// BuildKit's service over our builder: what `docker build` of today, buildx and Compose speak. A client opens
// POST /grpc and calls Control and LLBBridge there; on POST /session we call it.
//
// LLBBridge.Solve reads the Dockerfile and answers with a reference. The client gives it back by Return, then
// Control.Solve builds, and ends last. Status tells meanwhile what is done.
#pragma once
#include "build/buildkit/history.h"
#include "build/buildkit/solve.h"
#include "build/cache/build_cache.h"

namespace panal {

class Kit {
 public:
  explicit Kit(KitParts parts)
      : parts_(std::move(parts)),
        sessions_(parts_.loop, parts_.grpc),
        folders_(parts_.loop, parts_.dir + "/contexts", parts_.boot),
        history_(parts_.loop, parts_.dir + "/history"),
        cache_(parts_.containers, parts_.images, parts_.layers, parts_.builder.caches(), folders_) {}
  /// POST /grpc; until the client ends the connection.
  Task<void> serve(Stream& stream);
  /// POST /session
  Task<void> attach(Stream& stream, std::string id, std::string shared_key) {
    return sessions_.run(stream, std::move(id), std::move(shared_key));
  }

  BuildCache& cache() { return cache_; }

  // A build whose request names the frontend needs no calls of LLBBridge: begin(), open(), complete().
  using SolvePtr = std::shared_ptr<KitSolve>;
  Result<SolvePtr> begin(kit::SolveRequest request);
  /// Reads the Dockerfile. complete() reports a failure.
  Task<void> open(SolvePtr solve);
  /// Builds, cleans up and writes the history record. It must follow every begin().
  Task<RpcEnd> complete(SolvePtr solve, kit::SolveResponse& response);

 private:
  Task<RpcEnd> answer(IncomingCall& call);
  Task<RpcEnd> list_workers(IncomingCall& call);
  Task<RpcEnd> info(IncomingCall& call);
  Task<RpcEnd> solve(IncomingCall& call);
  Task<RpcEnd> status(IncomingCall& call);
  Task<RpcEnd> shared_session(IncomingCall& call);
  Task<RpcEnd> ping(IncomingCall& call);
  Task<RpcEnd> read_dockerfile(IncomingCall& call);
  Task<RpcEnd> read_file(IncomingCall& call);
  Task<RpcEnd> take_return(IncomingCall& call);
  Task<RpcEnd> disk_usage(IncomingCall& call);
  Task<RpcEnd> prune(IncomingCall& call);
  Task<RpcEnd> list_history(IncomingCall& call);
  Task<RpcEnd> update_history(IncomingCall& call);
  Task<RpcEnd> show_again(IncomingCall& call, std::string ref);
  Task<RpcEnd> nothing(IncomingCall& call);
  SolvePtr solve_of(const std::string& ref);
  kit::BuildRecord record_of(const kit::SolveRequest& request) const;
  /// Of a call of LLBBridge, which may come before Control.Solve.
  Task<Result<SolvePtr>> begun(const IncomingCall& call);
  std::map<std::string, std::shared_ptr<KitOutcome>> inputs_of(const kit::FrontendRequest& request);

  KitParts parts_;
  KitSessions sessions_;
  KitFolders folders_;
  KitHistory history_;
  BuildCache cache_;
  std::map<std::string, SolvePtr> solves_;
  std::map<std::string, std::weak_ptr<KitOutcome>> outcomes_;  // by reference
};

}  // namespace panal
