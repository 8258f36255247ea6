// The client side of `docker swarm join`, up to the point where a manager has admitted the node. It retries
// after a timeout or a missing route, until a manager responds or the user cancels. A refused connection is
// retried only in the background. As in Docker, an attempt that outlasts the user's request continues in the
// background.
#pragma once
#include "ca/identity.h"
#include "ca/join_token.h"
#include "io/loop.h"
#include "node/options.h"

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
    // Makes the node a member once it has been admitted.
    std::function<Task<Result<>>(Admission)> on_admitted;
  };
  explicit Joiner(Deps deps) : deps_(std::move(deps)) {}

  Task<Result<>> join(JoinOptions options);
  // Returns true from join() until a manager has admitted the node, or the attempt has failed or been
  // cancelled.
  bool is_pending() const { return attempt_ != nullptr; }
  // Returns why the last background attempt failed, or an empty string.
  const std::string& error() const { return error_; }
  void clear_error() { error_.clear(); }
  void cancel() { attempt_.reset(); }

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;

  Result<AttemptPtr> make_attempt(JoinOptions options) const;
  Task<void> run(AttemptPtr attempt);
  Task<Result<JoinResponse>> request_admission(AttemptPtr attempt);
  Task<Result<>> complete(AttemptPtr attempt, JoinResponse response);

  Deps deps_;
  AttemptPtr attempt_;  // A running attempt that differs from this one has been cancelled.
  std::string error_;
};

}  // namespace panal
