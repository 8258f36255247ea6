// How values are written: Docker's units, cuts and words.
#pragma once
#include <string>
#include <string_view>

#include "base/json.h"
#include "base/time.h"

namespace panal::cli {

/// Control characters as they are written in C, but for the ends of lines and tabs: a name cannot move the
/// cursor, nor hide what stands beside it.
std::string escape_control_characters(std::string_view text);
/// Its length on a screen.
size_t display_width(std::string_view text);

/// Powers of 1000 with so many digits: "1.98MB".
std::string format_size(double bytes, int digits);
/// Powers of 1024 with four digits: "23.54GiB".
std::string format_binary_size(double bytes);
/// "2 hours": since then, by this machine's clock.
std::string format_time_since(WallTime then);
std::string format_time_since(const std::string& rfc3339);
/// "2026-12-18 16:50:45 +0000 UTC", in this machine's zone.
std::string format_go_time(WallTime time);
/// The same of RFC 3339, with its decimals and zone as they are.
std::string rfc3339_to_go_time(const std::string& rfc3339);
/// RFC 3339 to the second in this machine's zone.
std::string format_local_rfc3339(WallTime time);
WallTime wall_time_now();

/// Without "sha256:", the first 12 characters.
std::string short_id(std::string_view id);
/// At most n characters, the last of which is the sign that something is missing.
std::string ellipsize(std::string_view text, size_t max_characters);
std::string capitalize(std::string_view text);
/// In quotes, as Go's %q.
std::string go_quote(std::string_view text);
/// "a2" before "a10".
bool natural_less(std::string_view a, std::string_view b);
/// "k=v,k=v", sorted.
std::string format_labels(const JsonObject& labels);

}  // namespace panal::cli
