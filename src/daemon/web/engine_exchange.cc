#include "daemon/web/engine_exchange.h"

#include "sys/http/server.h"
#include "web/request_guard.h"
#include "web/websocket_exchange.h"

namespace panal::web {

static HttpRequest to_api_request(const HttpRequest& original) {
  HttpRequest request = original;
  std::string target;
  for (const std::string& segment : split(original.path.substr(kEnginePrefix.size()), '/'))
    target += url_encode(segment) + "/";
  if (target.size() > 1) target.pop_back();
  // This finds the API version. It cannot fail, because the original has passed it.
  (void)parse_target(target, request);

  const bool is_wrapped = wants_websocket_response(original);
  std::erase_if(request.headers, [is_wrapped](const auto& header) {
    const std::string& name = header.first;
    const bool announces_body = name == "content-length" || name == "transfer-encoding";
    return is_private_header(name) || (is_wrapped && (is_upgrade_header(name) || announces_body));
  });
  if (is_wrapped) request.has_body = false;
  return request;
}

EngineExchange::EngineExchange(Loop& loop, HttpExchange& inner)
    : loop_(loop), inner_(inner), request_(to_api_request(inner.request())) {}

// The web UI reads 401 as the end of its login, whereas the API also sends it for a registry's refusal.
Task<void> EngineExchange::reply(int status, std::string body, std::string content_type) {
  // The API sends 204 for a relay that has ended without a valid response. finish() reports that.
  if (relay_ && status == 204 && !relay_->has_response_ended()) co_return;
  co_await inner_.reply(status == 401 ? 403 : status, std::move(body), std::move(content_type));
}

Task<void> EngineExchange::finish() {
  if (relay_) co_await relay_->finish();
}

}  // namespace panal::web
