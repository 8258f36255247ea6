// Converts the flags that narrow a list, a log or an event stream to the options of the API client.
#pragma once
#include "cli/command/command.h"
#include "client/containers.h"

namespace panal::cli {

// Adds a filter of the form KEY=VALUE. Keys are case-insensitive, and an empty text is ignored.
void add_filter(client::Filters& filters, std::string_view text);
// Collects all --filter flags.
client::Filters parse_filter_flags(const Args& args);
// Parses --since and --until. Relative times use the client's clock.
Result<client::TimeRange> parse_time_range(const Args& args);
// Parses the flags that `container logs` and `service logs` share.
Result<client::LogOptions> parse_log_flags(const Args& args);

}  // namespace panal::cli
