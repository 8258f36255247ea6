#include "alerts/delivery.h"

#include <utility>

#include "alerts/channels.h"
#include "alerts/redaction.h"
#include "base/log.h"
#include "image/fetch_job.h"

namespace panal {

// A filter or a bug may have rejected the content, but a revoked token or an outage has the same status.
static constexpr ErrorReason kMessagePossiblyRefused{"alert message possibly refused"};
static constexpr uint64_t kFailuresBeforeShortening = 2;
static constexpr const char* kRefusedAlertTitle = "An alert whose text this channel has refused";

Task<Result<>> send_request(HttpClient& http, HttpClientRequest request) {
  const bool is_mail = !request.mail_to.empty();
  const std::string url = request.url;
  const auto response = co_await http.round_trip(std::move(request));
  if (!response) {
    Error error = response.error();
    if (is_mail) error.message = quote_response(error.message, url);
    if (error.is(kMailRefused)) error.reason = &kMessageRefused;
    co_return fail(std::move(error));
  }
  const int status = response->status;
  if (is_mail || status / 100 == 2) co_return Result<>{};
  Error error{Code::kUnavailable, "the server has responded with status " + std::to_string(status)};
  if (const std::string quote = quote_response(response->body, url); !quote.empty())
    error.message += ": " + quote;
  if (status == 400 || status == 413 || status == 422) error.reason = &kMessageRefused;
  if (status == 403 || status == 406 || status == 500) error.reason = &kMessagePossiblyRefused;
  co_return fail(std::move(error));
}

// Removes the effects, then the cause, and then the title. Returns false if nothing is left to remove.
static bool shorten_alert(AlertMessage& message) {
  if (message.problems.empty()) return std::exchange(message.title, kRefusedAlertTitle) != kRefusedAlertTitle;
  const size_t kept_count = message.problems.size() > 1 ? 1 : 0;
  message.omitted_count += message.problems.size() - kept_count;
  message.problems.resize(kept_count);
  return true;
}

Task<Result<>> deliver_message(HttpClient& http, AlertChannel channel, AlertMessage message,
                               uint64_t earlier_failures) {
  for (;;) {
    Result<> sent = co_await send_request(http, make_alert_request(channel, message));
    if (sent) co_return sent;
    const Error& error = sent.error();
    const bool blames_content = error.is(kMessageRefused) || (error.is(kMessagePossiblyRefused) &&
                                                              earlier_failures >= kFailuresBeforeShortening);
    if (!blames_content || !shorten_alert(message)) co_return sent;
    log::info("shortening a refused alert", {{"channel", channel.id}, {"error", error.message}});
  }
}

}  // namespace panal
