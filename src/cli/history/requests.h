// Sends requests for the history, and reports the nodes that did not respond.
#pragma once
#include "cli/options/filters.h"
#include "client/client.h"
#include "model/history.h"

namespace panal::cli {

Result<Json> request_history(const client::Client& client, const std::string& method,
                             const client::Query& query);
// Reads --since and --until, which may also count days and weeks.
Result<client::TimeRange> parse_history_period(const Args& args);
// Turns the ID of a container, a service or a task into its name. An ID has at least 12 characters, so that
// a short name is never taken for one.
std::string resolve_history_name(const client::Client& client, const Args& args, const std::string& name);
client::Query& add_period(client::Query& query, const client::TimeRange& range);
std::unexpected<Error> unknown_history_name(const std::string& record, const std::string& name);
// Prints each to stderr, and returns the command's exit code.
int report_history_gaps(const std::vector<history::Gap>& gaps);

}  // namespace panal::cli
