// Follows HTTP redirects one request at a time, so that the caller can choose the CAs and credentials for
// each host.
#pragma once
#include "io/http_client.h"

namespace panal {

// Adjusts each request before it is sent, including the first.
using PrepareRequest = std::function<void(HttpClientRequest& request)>;

// Sends a request like HttpClient::round_trip(), and sets the response's `url`. A redirected request keeps
// its method and body. Its Authorization header is not sent to another origin, except after an upgrade from
// HTTP to HTTPS on the same host. An error after a redirect names the URL that failed.
Task<Result<HttpResponse>> follow_redirects(HttpClient& http, HttpClientRequest call,
                                            PrepareRequest prepare = {});

}  // namespace panal
