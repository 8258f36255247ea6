// Formats sizes, times, IDs and strings as the Docker CLI does.
#pragma once
#include <string>
#include <string_view>

#include "base/json.h"
#include "base/terminal_text.h"
#include "base/time.h"

namespace panal::cli {

// Formats a size in powers of 1000 with `digits` significant digits, such as "1.98MB".
std::string format_size(double bytes, int digits);
// Formats a size in powers of 1024 with four significant digits, such as "23.54GiB".
std::string format_binary_size(double bytes);
// Formats the time since `then` by the client's clock, such as "2 hours".
std::string format_time_since(WallTime then);
// These return an empty string if the time is absent or invalid.
std::string format_time_since(std::optional<WallTime> then);
std::string format_time_since(const std::string& rfc3339);
// Formats a time in the local time zone with a format of strftime().
std::string format_local_time(WallTime time, const char* format);
// Formats a time in the local time zone, such as "2026-12-18 16:50:45 +0000 UTC".
std::string format_go_time(WallTime time);
// Converts an RFC 3339 time to the same layout, keeping its fraction and its zone offset.
std::string rfc3339_to_go_time(const std::string& rfc3339);
// Formats a time as RFC 3339 in the local time zone, with whole seconds.
std::string format_local_rfc3339(WallTime time);
WallTime wall_time_now();

// Returns the first 12 characters of an ID, without a prefix such as "sha256:".
std::string short_id(std::string_view id);
// Truncates the text to at most `max_characters`, the last of which is then an ellipsis.
std::string ellipsize(std::string_view text, size_t max_characters);
std::string capitalize(std::string_view text);
// Quotes the text as Go's %q does.
std::string go_quote(std::string_view text);
// Compares runs of digits by their value, so "a2" comes before "a10".
bool natural_less(std::string_view a, std::string_view b);
// Returns "key=value" for each label, sorted.
std::vector<std::string> label_entries(const JsonObject& labels);
// Formats labels as a sorted list such as "k=v,k=v".
std::string format_labels(const JsonObject& labels);

}  // namespace panal::cli
