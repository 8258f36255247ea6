// `service update --rebalance`: the tasks are spread over the nodes again, once.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// Does any of the flags change the service itself?
bool changes_spec(const Args& args);
/// The service's id.
Result<std::string> begin_to_spread(Session& s, const std::string& service);
/// How far that is; empty: it is over.
Result<std::string> spread_so_far(const Json& service);

}  // namespace panal::cli
