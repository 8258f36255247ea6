// A client's turn to deploy a stack. Docker has no queue, so there every client has the turn at once.
#pragma once
#include "cli/compose/swarm/options.h"
#include "client/stacks.h"

namespace panal::compose {

// The destructor gives up a place that no deployment has used.
class Turn {
 public:
  Turn(const client::Client& client, const std::string& stack, const DeployOptions& options)
      : client_(client), stack_(stack), api_(client, stack), options_(options) {}
  Turn(const Turn&) = delete;
  ~Turn() { withdraw(); }

  // Takes a place if the swarm has a queue, and waits until no other deployment comes first.
  Result<> wait();
  // A turn expires during slow work, such as a registry's lookup. This takes it again, and returns false if
  // another deployment has come in between.
  Result<bool> renew();
  void mark_used() { place_.reset(); }

  // Returns the ID of the place, or an empty string.
  std::string ticket() const { return place_ ? place_->id : ""; }
  // The ID of the last deployment, which may be empty.
  const std::string& predecessor() const { return predecessor_; }

 private:
  Result<> join();
  void withdraw();
  void report_wait(const client::QueuePlace& place) const;

  const client::Client& client_;
  const std::string& stack_;
  const client::StackApi api_;
  const DeployOptions& options_;
  std::optional<client::QueuePlace> place_;
  std::string predecessor_;
  MonoTime started_;  // of the turn
};

// Fails with kCancelled if the user has given up before anything was sent.
Result<> check_is_not_cancelled(const DeployOptions& options);

}  // namespace panal::compose
