#include "alerts/alerts.h"

#include <fmt/core.h>

#include <algorithm>

#include "alerts/channels.h"
#include "alerts/titles.h"

namespace panal {

static constexpr size_t kMaxAlertChannels = 10;
static constexpr Duration kMinAlertDelay = 1s, kMaxAlertDelay = 24h;
// This is twice the interval of the leader's deliveries.
static constexpr Duration kQueuedAlertsTimeout = 10s;
static constexpr Duration kQueuedAlertsPollInterval = 500ms;

static AlertChannel without_secrets(AlertChannel channel) {
  channel.url = public_part_of(channel.url);
  return channel;
}

static Result<> check_may_send(const ObjectStore& objects) {
  if (!objects.is_rehearsal()) return {};
  return fail(Code::kConflict, "the rehearsal of a restore sends no alerts or heartbeats");
}

Result<AlertStatus> Alerts::read_status() const {
  TRY(const auto settings, context_.objects.get<AlertSettings>());
  // The sender replaces a state that cannot be read.
  auto state = context_.objects.get<AlertState>().value_or(AlertState{});
  AlertStatus status{.heartbeat = public_part_of(settings.heartbeat),
                     .heartbeat_error = settings.heartbeat.empty() ? "" : state.heartbeat_error,
                     .is_heartbeat_paused = settings.is_heartbeat_paused,
                     .delay_ns = settings.delay_ns,
                     .is_rehearsal = context_.objects.is_rehearsal()};
  for (const AlertChannel& channel : settings.channels) {
    const AlertState::Outbox& outbox = state.outboxes[channel.id];
    status.channels.push_back(
        {without_secrets(channel), outbox.error, static_cast<int64_t>(outbox.messages.size())});
  }
  for (const Incident& incident : state.incidents) status.open.push_back(summarize_incident(incident));
  return status;
}

Task<Result<AlertStatus>> Alerts::status() {
  CO_TRYV(co_await context_.objects.catch_up());
  co_return read_status();
}

Task<Result<>> Alerts::send_test(AlertChannel channel) {
  const WallTime now = context_.loop.wall_now();
  const AlertMessage message{context_.entropy.swarm_id(),
                             AlertMessage::Status::kTest,
                             "Alerts reach this channel",
                             context_.hostname,
                             now,
                             now};
  return send_request(context_.http, make_alert_request(channel, message));
}

Task<Result<AlertChannel>> Alerts::add(AlertChannel request) {
  CO_TRY(AlertChannel channel, parse_alert_channel(std::move(request)));
  CO_TRYV(co_await context_.objects.catch_up());
  CO_TRYV(check_may_send(context_.objects));
  if (const auto sent = co_await send_test(channel); !sent)
    co_return fail(Code::kInvalid, fmt::format("the test message to {} has failed, so nothing was added: {}",
                                               public_part_of(channel.url), sent.error().message));
  CO_TRYV(co_await context_.objects.edit<AlertSettings>([&](AlertSettings& settings) -> Result<> {
    const auto same = std::ranges::find_if(settings.channels, [&channel](const AlertChannel& other) {
      return other.url == channel.url && other.to == channel.to;
    });
    if (same == settings.channels.end() && settings.channels.size() == kMaxAlertChannels)
      return fail(Code::kConflict, "there are ten channels already: remove one first");
    channel.id = same == settings.channels.end() ? context_.entropy.swarm_id().substr(0, 8) : same->id;
    (same == settings.channels.end() ? settings.channels.emplace_back() : *same) = channel;
    return {};
  }));
  co_return without_secrets(channel);
}

Task<Result<>> Alerts::remove(std::string id) {
  CO_TRYV(co_await context_.objects.catch_up());
  co_return co_await context_.objects.edit<AlertSettings>([&id](AlertSettings& settings) -> Result<> {
    if (std::erase_if(settings.channels, [&id](const AlertChannel& channel) { return channel.id == id; }) > 0)
      return {};
    return fail(Code::kNotFound, "no channel has this ID: \"panal alerts ls\" lists them");
  });
}

// A server can accept the test message and refuse real ones. A test makes the leader retry those, so a
// channel passes only once its queue is empty.
Task<Result<>> Alerts::wait_for_queued_alerts(AlertStatus& tested) {
  const MonoTime deadline = context_.loop.now() + kQueuedAlertsTimeout;
  for (AlertChannelStatus& result : tested.channels)
    while (result.error.empty() && result.queued > 0) {
      co_await context_.loop.sleep(kQueuedAlertsPollInterval);
      CO_TRY(const AlertStatus current, co_await status());
      const auto stored = std::ranges::find_if(current.channels, [&result](const AlertChannelStatus& other) {
        return other.channel.id == result.channel.id;
      });
      result.queued = stored == current.channels.end() ? 0 : stored->queued;
      if (result.queued == 0 || context_.loop.now() < deadline) continue;
      result.error = "the test message has arrived, but alerts are still queued";
      if (!stored->error.empty()) result.error += ": " + stored->error;
    }
  co_return Result<>{};
}

Task<Result<AlertStatus>> Alerts::test() {
  CO_TRY(AlertStatus result, co_await status());
  CO_TRY(const auto settings, context_.objects.get<AlertSettings>());
  CO_TRYV(check_may_send(context_.objects));
  if (!settings.is_set_up())
    co_return fail(Code::kConflict, "alerts are not set up: run \"panal alerts add\"");
  for (size_t i = 0; i < settings.channels.size(); ++i) {
    const auto sent = co_await send_test(settings.channels[i]);
    result.channels[i].error = sent ? "" : sent.error().message;
  }
  if (!settings.heartbeat.empty() && !settings.is_heartbeat_paused) {
    const auto sent =
        co_await send_request(context_.http, {.url = settings.heartbeat, .response_timeout = 20s});
    result.heartbeat_error = sent ? "" : sent.error().message;
  }
  CO_TRYV(co_await context_.objects.edit<AlertSettings>([](AlertSettings& stored) -> Result<> {
    ++stored.test_count;
    return {};
  }));
  CO_TRYV(co_await wait_for_queued_alerts(result));
  co_return result;
}

Task<Result<>> Alerts::set_heartbeat(std::string url) {
  CO_TRYV(co_await context_.objects.catch_up());
  if (!url.empty()) {
    CO_TRYV(check_may_send(context_.objects));
    CO_TRY(url, parse_heartbeat_url(url));
    if (const auto sent = co_await send_request(context_.http, {.url = url, .response_timeout = 20s}); !sent)
      co_return fail(Code::kInvalid, fmt::format("the request to {} has failed, so nothing was changed: {}",
                                                 public_part_of(url), sent.error().message));
  }
  co_return co_await context_.objects.edit<AlertSettings>([&url](AlertSettings& settings) -> Result<> {
    settings.heartbeat = url;
    settings.is_heartbeat_paused = false;
    return {};
  });
}

Task<Result<>> Alerts::set_delay(Duration delay) {
  if (delay < kMinAlertDelay || delay > kMaxAlertDelay)
    co_return fail(Code::kInvalid, "the delay must be from 1s to 24h");
  CO_TRYV(co_await context_.objects.catch_up());
  co_return co_await context_.objects.edit<AlertSettings>([delay](AlertSettings& settings) -> Result<> {
    settings.delay_ns = delay.count();
    return {};
  });
}

void Alerts::add_problems(DoctorReport& report) const {
  const auto stored = read_status();
  if (!stored) return;  // check_documents() reports it.
  const AlertStatus& status = *stored;
  for (const auto& [channel, error, queued] : status.channels)
    if (!error.empty())
      report.problems.push_back(
          {.kind = ProblemKind::kAlertDelivery,
           .message = fmt::format("Alerts do not reach {} (channel {}): {}.", channel.url, channel.id, error),
           .fix = "Make that server work again, and test it. Otherwise, replace the channel.",
           .commands = {"panal alerts test"},
           .object = "alert/" + channel.id});
  if (!status.heartbeat_error.empty())
    report.problems.push_back({.kind = ProblemKind::kAlertHeartbeat,
                               .message = fmt::format("The heartbeat does not reach {}: {}.",
                                                      status.heartbeat, status.heartbeat_error),
                               .fix = "Make that server work again, and test it. Otherwise, set another URL.",
                               .commands = {"panal alerts test"},
                               .object = "alert/heartbeat"});
}

}  // namespace panal
