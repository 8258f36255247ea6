// Implements BuildKit's gRPC services on top of Builder, for current versions of `docker build`, buildx and
// Compose. A client calls Control and LLBBridge over POST /grpc, and the daemon calls the client back over
// POST /session. The server owns the running solves, the sessions, the context cache and the build history.
//
// LLBBridge.Solve parses the Dockerfile and returns a reference. When the client passes that reference to
// LLBBridge.Return, the pending Control.Solve runs the build and returns last. Control.Status streams the
// progress meanwhile.
//
// LLB is BuildKit's low-level build graph, a definition is a serialized LLB graph, and a frontend turns a
// Dockerfile into one.
#pragma once
#include "builder/buildkit/history.h"
#include "builder/buildkit/solve.h"
#include "builder/cache/build_cache.h"

namespace panal {

class BuildKitServer {
 public:
  explicit BuildKitServer(BuildKitDeps deps)
      : deps_(std::move(deps)),
        sessions_(deps_.loop, deps_.grpc),
        contexts_(deps_.loop, deps_.dir + "/contexts", deps_.boot_id),
        history_(deps_.loop, deps_.dir + "/history"),
        cache_(deps_.loop, deps_.containers, deps_.images, deps_.layers, deps_.builder.cache_mounts(),
               contexts_) {}
  using Policy = std::shared_ptr<const BuildPolicy>;
  // Serves POST /grpc until the client closes the connection. With a policy, the client reaches only its
  // user's builds, and neither the history nor the cache.
  Task<void> serve(Stream& stream, Policy policy = nullptr);
  // Serves POST /session until the client closes the connection.
  Task<void> attach_session(Stream& stream, std::string id, std::string shared_key) {
    return sessions_.run(stream, std::move(id), std::move(shared_key));
  }

  BuildCache& cache() { return cache_; }

  // A request that names its frontend needs no LLBBridge calls. It goes through register_solve(),
  // open_solve() and complete_solve().
  using SolvePtr = std::shared_ptr<BuildKitSolve>;
  // Attaches the request to the solve of its reference, and starts its history record. Fails if that
  // reference already has a request.
  Result<SolvePtr> register_solve(buildkit::SolveRequest request, Policy policy);
  // Performs LLBBridge.Solve and Return in the client's place. complete_solve() reports any failure.
  Task<void> open_solve(SolvePtr solve);
  // Builds, cleans up and writes the history record. It must follow every successful register_solve().
  Task<RpcStatus> complete_solve(SolvePtr solve, buildkit::SolveResponse& response);

 private:
  Task<RpcStatus> dispatch_call(IncomingCall& call, Policy policy);
  Task<RpcStatus> list_workers(IncomingCall& call);
  Task<RpcStatus> get_info(IncomingCall& call);
  Task<RpcStatus> handle_solve(IncomingCall& call, Policy policy);
  Task<RpcStatus> stream_status(IncomingCall& call, Policy policy);
  Task<RpcStatus> solve_frontend(IncomingCall& call, Policy policy);
  Task<RpcStatus> read_file(IncomingCall& call, Policy policy);
  Task<RpcStatus> handle_return(IncomingCall& call, Policy policy);
  // Returns the name under which the server knows the build that a client calls `ref`.
  std::string own_ref(const Policy& policy, const std::string& ref) const;
  SolvePtr find_or_create_solve(const std::string& ref);
  buildkit::BuildRecord make_history_record(const buildkit::SolveRequest& request) const;
  // Returns the solve that an LLBBridge call belongs to. The call may arrive before Control.Solve.
  Task<Result<SolvePtr>> wait_for_solve(const IncomingCall& call, Policy policy);
  SolveInputs resolve_inputs(const buildkit::FrontendRequest& request);

  BuildKitDeps deps_;
  BuildKitSessions sessions_;
  ContextCache contexts_;
  BuildHistory history_;
  BuildCache cache_;
  std::map<std::string, SolvePtr> solves_;
  // The results that other builds of a `buildx bake` may use as inputs, by build reference.
  std::map<std::string, std::weak_ptr<SolveOutcome>> outcomes_;
};

}  // namespace panal
