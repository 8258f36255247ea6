// Sends one request to a channel or to the heartbeat's URL, and explains a failure in the server's own words.
#pragma once
#include "io/http_client.h"

namespace panal {

// Any status but a success is an error. It has no secret of the URL, and no control characters.
Task<Result<>> send_request(HttpClient& http, HttpClientRequest request);

}  // namespace panal
