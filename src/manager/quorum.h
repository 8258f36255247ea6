// Decides whether the Raft group keeps its quorum, and explains to the user how to recover a lost one. These
// functions do no I/O.
#pragma once
#include <string>
#include <vector>

#include "raft/core.h"

namespace panal {

// One member of the Raft group, as this manager sees it.
struct MemberHealth {
  raft::Id id = 0;
  std::string name;  // The hostname, or else the address.
  bool is_voter = false;
  bool is_responsive = false;
  std::string log_error;  // Why it cannot write its Raft log, usually a full disk.

  bool is_available() const { return is_responsive && log_error.empty(); }
};

// Returns true if a majority of the voters that remain after the removal is available.
bool can_remove_member(const std::vector<MemberHealth>& members, raft::Id id);

// Both return sentences to append to an error, with a leading space, or an empty string.
std::string describe_log_errors(const std::vector<MemberHealth>& members);
std::string quorum_recovery_hint(const std::vector<MemberHealth>& members);

}  // namespace panal
