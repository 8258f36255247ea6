// Forgetting, some time later, where packets went by earlier rules.
#pragma once
#include <set>
#include <string>

#include "io/loop.h"

namespace panal {

/// A packet that was on its way while the rules changed may have left an entry behind, which would hold its
/// connection to where nobody answers.
Task<void> purge_conntrack_later(Loop& loop, std::string ns_path, std::set<std::string> addresses);

}  // namespace panal
