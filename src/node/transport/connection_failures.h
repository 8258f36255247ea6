// Turns the failures of a node's calls to its managers into a cause and a remedy. This code does no I/O.
#pragma once
#include "base/result.h"
#include "base/time.h"

namespace panal {

constexpr const char* kManagerMovedRemedy =
    "If a manager has a new address, run \"panal swarm update --manager-addr HOST\" on this node";

class ConnectionFailures {
 public:
  // For a failed attempt to open a session, and for any other failed call to a manager.
  void record_session(const Error& error, MonoTime now);
  void record_call(const Error& error, MonoTime now);

  // Returns an empty string unless a manager has recently presented a CA that this node does not trust. The
  // failures at other addresses do not hide that.
  std::string ca_mismatch(MonoTime now) const;
  // Returns an empty string unless the last attempt to open a session has reached no manager.
  const std::string& dial_failure() const { return dial_failure_; }

 private:
  std::string ca_mismatch_, dial_failure_;
  MonoTime ca_mismatch_at_{};
};

}  // namespace panal
