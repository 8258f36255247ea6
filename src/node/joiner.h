// The client side of `docker swarm join`, up to the point where a manager has admitted the node. It retries
// after a timeout or a missing route, until a manager responds or the user cancels. A refused connection is
// retried only in the background. As in Docker, an attempt that outlasts the user's request continues in the
// background.
#pragma once
#include "ca/join_token.h"
#include "io/loop.h"
#include "node/membership/identity.h"
#include "node/options.h"
#include "node/pending_join.h"

namespace panal {

struct JoinResponse;

// What a node has once a manager has admitted it.
struct Admission {
  Membership membership;  // It has no Raft ID yet.
  NodeCredentials credentials;
  // The address of that manager, if the node must now enter the swarm's tunnel through it.
  std::optional<std::string> tunnel_remote;
};

class Joiner {
 public:
  struct Deps {
    Loop& loop;
    Crypto& crypto;
    Transport& transport;
    Scope& background;
    HostNetwork& network;
    NodeIdentity& identity;
    // Makes the node a member once it has been admitted.
    std::function<Task<Result<>>(Admission)> on_admitted;
  };
  explicit Joiner(Deps deps) : deps_(std::move(deps)) {}

  Task<Result<>> join(JoinOptions options);
  // Cancels an attempt that no manager has admitted yet.
  void cancel();
  // Returns nullopt while the user's request still waits.
  std::optional<PendingJoin> pending_join() const;

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;

  Result<AttemptPtr> make_attempt(JoinOptions options) const;
  Task<void> run(AttemptPtr attempt);
  Task<Result<JoinResponse>> request_admission(AttemptPtr attempt);
  Result<Admission> make_admission(const Attempt& attempt, const JoinResponse& response) const;

  Deps deps_;
  AttemptPtr pending_;  // Until it is admitted, has failed or is cancelled.
};

}  // namespace panal
