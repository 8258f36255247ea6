// Sends requests for the history, and reports the nodes that did not respond.
#pragma once
#include "cli/options/filters.h"
#include "client/client.h"
#include "model/history.h"

namespace panal::cli {

Result<Json> request_history(const client::Client& client, const std::string& method,
                             const client::Query& query);
client::Query& add_period(client::Query& query, const client::TimeRange& range);
// Prints each to stderr, and returns the command's exit code.
int report_history_gaps(const std::vector<history::Gap>& gaps);

}  // namespace panal::cli
