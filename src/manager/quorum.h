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

// Returns true if the member has no vote, or if a majority of the voters that remain after its removal is
// available.
bool can_remove_member(const std::vector<MemberHealth>& members, raft::Id id);

// Both return sentences to append to an error, with a leading space, or an empty string. The first names the
// managers that cannot write their log. The second adds the missing managers and how to recover, and is empty
// while a majority is available.
std::string describe_log_errors(const std::vector<MemberHealth>& members);
std::string quorum_recovery_hint(const std::vector<MemberHealth>& members);

}  // namespace panal
