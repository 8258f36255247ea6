// Follows HTTP redirects one request at a time, so that the caller can choose the CAs and credentials for
// each host.
#pragma once
#include "io/http_client.h"

namespace panal {

/// Adjusts each request before it is sent, including the first.
using PrepareRequest = std::function<void(HttpCall& request)>;

/// Like HttpClient::exchange, and sets HttpAnswer::url. A redirected request keeps its method and body. Its
/// Authorization header is not sent to another origin. An error after a redirect names the URL that failed.
Task<Result<HttpAnswer>> follow_redirects(HttpClient& http, HttpCall call, PrepareRequest prepare = {});

}  // namespace panal
