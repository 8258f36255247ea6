// The routes of alerts. No response has more of a URL than its host.
#include "alerts/alerts.h"

#include <algorithm>

#include "api/body.h"

namespace panal {

// This is twice the interval of the leader's deliveries.
static constexpr Duration kQueuedAlertsTimeout = 10s;
static constexpr Duration kQueuedAlertsPollInterval = 500ms;

static Task<Result<>> handle_alert_status(ApiDeps& deps, Call& call) {
  CO_TRY(const AlertStatus status, co_await deps.alerts->status());
  co_return co_await call.reply(200, encode_json(status));
}

static Task<Result<>> handle_add_channel(ApiDeps& deps, Call& call) {
  CO_TRY(AlertChannel request, co_await read_body_as<AlertChannel>(call));
  CO_TRY(const AlertChannel channel, co_await deps.alerts->add(std::move(request)));
  co_return co_await call.reply(201, encode_json(channel));
}

// A server can accept the test message and refuse real ones. A test makes the leader retry those, so a
// channel passes only once its queue is empty.
static Task<Result<>> wait_for_queued_alerts(ApiDeps& deps, AlertStatus& tested) {
  const MonoTime deadline = deps.loop.now() + kQueuedAlertsTimeout;
  for (AlertChannelStatus& result : tested.channels)
    while (result.error.empty() && result.queued > 0) {
      co_await deps.loop.sleep(kQueuedAlertsPollInterval);
      CO_TRY(const AlertStatus current, co_await deps.alerts->status());
      const auto stored = std::ranges::find_if(current.channels, [&result](const AlertChannelStatus& other) {
        return other.channel.id == result.channel.id;
      });
      result.queued = stored == current.channels.end() ? 0 : stored->queued;
      if (result.queued == 0 || deps.loop.now() < deadline) continue;
      result.error = "the test message has arrived, but alerts are still queued";
      if (!stored->error.empty()) result.error += ": " + stored->error;
    }
  co_return Result<>{};
}

static Task<Result<>> handle_test_alerts(ApiDeps& deps, Call& call) {
  CO_TRY(AlertStatus status, co_await deps.alerts->test());
  CO_TRYV(co_await wait_for_queued_alerts(deps, status));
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
