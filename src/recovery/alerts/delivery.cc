#include "recovery/alerts/delivery.h"

#include "recovery/alerts/redaction.h"

namespace panal {

Task<Result<>> send_request(HttpClient& http, HttpClientRequest request) {
  const bool is_mail = !request.mail_to.empty();
  const std::string url = request.url;
  const auto response = co_await http.round_trip(std::move(request));
  if (!response) {
    Error error = response.error();
    if (is_mail) error.message = quote_response(error.message, url);
    co_return fail(std::move(error));
  }
  const int status = response->status;
  if (is_mail || status / 100 == 2) co_return Result<>{};
  Error error{Code::kUnavailable, "the server has responded with status " + std::to_string(status)};
  if (const std::string quote = quote_response(response->body, url); !quote.empty())
    error.message += ": " + quote;
  co_return fail(std::move(error));
}

}  // namespace panal
