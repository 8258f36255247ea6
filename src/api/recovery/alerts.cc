// The routes of alerts. No response has more of a URL than its host.
#include "alerts/alerts.h"

#include "api/body.h"

namespace panal {

static Task<Result<>> handle_alert_status(ApiDeps& deps, Call& call) {
  CO_TRY(const AlertStatus status, co_await deps.alerts->status());
  co_return co_await call.reply(200, encode_json(status));
}

static Task<Result<>> handle_add_channel(ApiDeps& deps, Call& call) {
  CO_TRY(AlertChannel request, co_await read_body_as<AlertChannel>(call));
  CO_TRY(const AlertChannel channel, co_await deps.alerts->add(std::move(request)));
  co_return co_await call.reply(201, encode_json(channel));
}

static Task<Result<>> handle_test_alerts(ApiDeps& deps, Call& call) {
  CO_TRY(const AlertStatus status, co_await deps.alerts->test());
  co_return co_await call.reply(200, encode_json(status));
}

static Task<Result<>> handle_set_heartbeat(ApiDeps& deps, Call& call) {
  CO_TRY(const AlertChannel request, co_await read_body_as<AlertChannel>(call));
  if (request.url.empty()) co_return fail(Code::kInvalid, "the heartbeat needs a URL");
  co_return co_await deps.alerts->set_heartbeat(request.url);
}

static Task<Result<>> handle_set_alert_delay(ApiDeps& deps, Call& call) {
  const auto delay = parse_duration(call.request().param("value"));
  if (!delay) co_return fail(Code::kInvalid, "the delay must be a duration such as 2m");
  co_return co_await deps.alerts->set_delay(*delay);
}

void add_alert_routes(Api& api) {
  api.route("GET", "/panal/alerts", Access::kAdmin, handle_alert_status);
  api.route("POST", "/panal/alerts/channels", Access::kAdmin, handle_add_channel);
  api.route("DELETE", "/panal/alerts/channels/{}", Access::kAdmin,
            [](ApiDeps& deps, Call& call) { return deps.alerts->remove(call.arg()); });
  api.route("POST", "/panal/alerts/test", Access::kAdmin, handle_test_alerts);
  api.route("POST", "/panal/alerts/heartbeat", Access::kAdmin, handle_set_heartbeat);
  api.route("DELETE", "/panal/alerts/heartbeat", Access::kAdmin,
            [](ApiDeps& deps, Call&) { return deps.alerts->set_heartbeat(""); });
  api.route("POST", "/panal/alerts/delay", Access::kAdmin, handle_set_alert_delay);
}

}  // namespace panal
