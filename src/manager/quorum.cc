#include "manager/quorum.h"

#include "base/text.h"

namespace panal {

bool can_remove_member(const std::vector<MemberHealth>& members, raft::Id id) {
  bool removes_voter = false;
  size_t remaining = 0;
  size_t available = 0;
  for (const MemberHealth& member : members) {
    if (!member.is_voter) continue;
    if (member.id == id) {
      removes_voter = true;
      continue;
    }
    ++remaining;
    available += member.is_available();
  }
  return !removes_voter || available > remaining / 2;
}

std::string describe_log_errors(const std::vector<MemberHealth>& members) {
  std::string text;
  for (const MemberHealth& member : members)
    if (!member.log_error.empty())
      text += " Manager " + member.name + " cannot write its Raft log (" + member.log_error + ").";
  return text.empty() ? "" : text + " Free disk space there; the swarm then recovers by itself.";
}

std::string quorum_recovery_hint(const std::vector<MemberHealth>& members) {
  std::vector<std::string> missing;
  size_t voters = 0;
  size_t available = 0;
  for (const MemberHealth& member : members) {
    if (!member.is_voter) continue;
    ++voters;
    available += member.is_available();
    if (!member.is_responsive) missing.push_back(member.name);
  }

  if (available > voters / 2) return {};  // An election will succeed.
  if (missing.empty()) return describe_log_errors(members);
  return describe_log_errors(members) + " " + std::to_string(available) + " of " + std::to_string(voters) +
         " managers are available: start " + join(missing, " or ") +
         " again. If they are permanently lost, make this node the only manager: docker swarm init "
         "--force-new-cluster";
}

}  // namespace panal
