// Validates the destinations of alerts, and writes a message in the format of each. Names in a message stay
// text in every format. It does no I/O.
#pragma once
#include "io/http_client.h"
#include "model/alert_settings.h"

namespace panal {

// Returns the channel with its format and defaults, and without an ID. No error repeats the URL.
Result<AlertChannel> parse_alert_channel(AlertChannel request);
Result<std::string> parse_heartbeat_url(std::string_view text);
// Returns only the scheme and the host, because the rest of such a URL is its secret.
std::string public_part_of(std::string_view url);

// Cuts a longer text between two characters, and appends " ...".
std::string shorten_text(std::string_view text, size_t max_bytes);
// The text fits the limit of the channel's service.
HttpClientRequest make_alert_request(const AlertChannel& channel, const AlertMessage& message);

}  // namespace panal
