#include "manager/quorum.h"

#include <doctest/doctest.h>

namespace panal {

static std::vector<MemberHealth> three_healthy_voters() {
  return {{1, "one", true, true, ""}, {2, "two", true, true, ""}, {3, "three", true, true, ""}};
}

TEST_CASE("quorum: a voter can be removed only if a majority of the others is available") {
  auto members = three_healthy_voters();
  CHECK(can_remove_member(members, 2));
  members[2].is_responsive = false;
  CHECK(!can_remove_member(members, 2));
  CHECK(can_remove_member(members, 3));

  members.push_back({4, "standby", false, true, ""});
  CHECK(!can_remove_member(members, 2));
  CHECK(can_remove_member(members, 4));
}

TEST_CASE("quorum: the recovery hint names the missing managers and those with a full disk") {
  auto members = three_healthy_voters();
  members[2].is_responsive = false;
  CHECK(quorum_recovery_hint(members).empty());

  members[1].log_error = "no space left on device";
  const std::string hint = quorum_recovery_hint(members);
  CHECK(hint.starts_with(" Manager two cannot write its Raft log (no space left on device)."));
  CHECK(hint.contains(" 1 of 3 managers are available: start three again."));
}

}  // namespace panal
