// Sends one message or heartbeat, and explains a failure in the server's own words. It stores nothing.
#pragma once
#include "io/http_client.h"
#include "model/alert_settings.h"

namespace panal {

// The server has rejected the content, so repeating it does not help.
inline constexpr ErrorReason kMessageRefused{"alert message refused"};

// Any status but a success is an error. It has no secret of the URL, and no control characters.
Task<Result<>> send_request(HttpClient& http, HttpClientRequest request);
// Sends ever shorter forms of the message while the server refuses it, and returns the last outcome.
Task<Result<>> deliver_message(HttpClient& http, AlertChannel channel, AlertMessage message,
                               uint64_t earlier_failures);

}  // namespace panal
