// `service update --rebalance`: the tasks are spread over the nodes again, once.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// Does any of the flags change the service itself?
bool has_spec_flags(const Args& args);
/// The service's id.
Result<std::string> start_rebalance(Session& session, const std::string& service);
/// How far that is; empty: it is over.
Result<std::string> describe_rebalance(const Json& service);

}  // namespace panal::cli
