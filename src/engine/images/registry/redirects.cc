#include "engine/images/registry/redirects.h"

#include "engine/images/registry/client.h"
#include "image/url.h"

namespace panal {

static constexpr int kMaxRedirects = 10;

// Returns whether `status` is a redirect that this request should follow. Browsers turn other methods into
// GET after 301, 302 and 303. A successful GET would then pass for a successful upload, so the method is
// kept, and 303, which demands the change, is not followed.
static bool is_redirect(const HttpClientRequest& call, int status) {
  if (status == 303) return call.method == "GET" || call.method == "HEAD";
  return status == 301 || status == 302 || status == 307 || status == 308;
}

// The body of a form is an OAuth request that contains a refresh token.
static bool has_credentials_in_body(const HttpClientRequest& call) {
  const auto type = call.headers.find("Content-Type");
  return type != call.headers.end() && type->second == "application/x-www-form-urlencoded";
}

Task<Result<HttpResponse>> follow_redirects(HttpClient& http, HttpClientRequest call,
                                            PrepareRequest prepare) {
  for (int redirects = 0;; ++redirects) {
    HttpClientRequest request = call;
    if (prepare) prepare(request);
    auto response = co_await http.round_trip(std::move(request));
    if (!response && redirects > 0 && response.error().code != Code::kCancelled)
      co_return fail(wrap(describe_request(call.method, redacted_url(call.url)), response.error()));
    if (!response) co_return response;

    response->url = call.url;
    const auto location = response->headers.find("location");
    if (!is_redirect(call, response->status) || location == response->headers.end()) co_return response;
    if (redirects == kMaxRedirects)
      co_return fail(Code::kInternal, "stopped after " + std::to_string(kMaxRedirects) + " redirects");

    CO_TRY(std::string target, redirect_target(call.url, location->second));
    if (!may_share_credentials(call.url, target)) {
      if (has_credentials_in_body(call))
        co_return fail(Code::kInternal, "refusing to send credentials to " + authority_of(target) +
                                            " after a redirect: set the registry's token realm to that host");
      call.headers.erase("Authorization");
    }
    call.url = std::move(target);
  }
}

}  // namespace panal
