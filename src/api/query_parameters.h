// Parses the query parameters of the attach and logs routes. Timestamps and filters are declared in
// api/api.h.
#pragma once
#include "api/api.h"

namespace panal {

// Converts a key list such as "ctrl-p,ctrl-q" to the bytes that a terminal sends. An empty list means those
// two keys.
Result<std::string> decode_detach_keys(const std::string& spec);

struct LogQuery {
  bool out = true, err = true, follow = false, timestamps = false, details = false;
  std::optional<size_t> tail;
  std::optional<WallTime> since, until;
};
Result<LogQuery> parse_log_query(const HttpRequest& request, WallTime now);

}  // namespace panal
