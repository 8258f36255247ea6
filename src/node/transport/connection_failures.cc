#include "node/transport/connection_failures.h"

#include "io/dial_error.h"

namespace panal {

// A node calls all its addresses again within this time.
static constexpr Duration kCaMismatchLifetime = 45s;
static constexpr const char* kRejoinRemedy =
    "\"panal swarm leave --force\" on this node and join the swarm again";

void ConnectionFailures::record_session(const Error& error, MonoTime now) {
  dial_failure_ = is_dial_failure(error) ? error.message + ". " + kManagerMovedRemedy : "";
  record_call(error, now);
}

void ConnectionFailures::record_call(const Error& error, MonoTime now) {
  if (error.is(kOlderSwarmCa))
    ca_mismatch_ = error.message +
                   ", as after the restore of a backup from before a CA rotation. Restore a newer backup "
                   "there, or run " +
                   kRejoinRemedy;
  else if (error.is(kNewerSwarmCa))
    ca_mismatch_ = error.message + ", which has missed a CA rotation. Run " + kRejoinRemedy;
  else
    return;
  ca_mismatch_at_ = now;
}

std::string ConnectionFailures::ca_mismatch(MonoTime now) const {
  return now < ca_mismatch_at_ + kCaMismatchLifetime ? ca_mismatch_ : "";
}

}  // namespace panal
