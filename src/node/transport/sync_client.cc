#include "node/transport/sync_client.h"

#include "base/log.h"
#include "node/transport/messages.h"

namespace panal {

static constexpr Duration kSyncTimeout = 5s;
static constexpr Duration kReportRetryDelay = 1s;
static constexpr Duration kMinResyncInterval = 2s;

void TransportSyncClient::start() {
  has_started_ = true;
  // Assume that the store has an empty report, so that a node of a plain swarm has nothing to send.
  recorded_ = SyncRequest{};
  scope_.spawn(report_loop());
}

void TransportSyncClient::set_report(SyncRequest report) {
  if (report == report_) return;
  report_ = std::move(report);
  wake_.notify(deps_.loop);
}

void TransportSyncClient::invalidate() {
  recorded_.reset();
  wake_.notify(deps_.loop);
}

void TransportSyncClient::on_session() {
  refusal_.clear();
  if (recorded_ != report_) wake_.notify(deps_.loop);
}

Task<Result<SyncResponse>> TransportSyncClient::exchange(std::string address) {
  CO_TRY(const std::string body,
         co_await deps_.transport.call(address, kTransportSyncMethod, encode_json(report_), kSyncTimeout));
  co_return decode_json<SyncResponse>(body);
}

// While the node has a session, sends its transport report to the managers until one confirms that the store
// has it. This repeats whenever the report changes or is invalidated.
Task<void> TransportSyncClient::report_loop() {
  while (!deps_.stop.is_cancelled()) {
    if (recorded_ == report_ || !deps_.has_session()) {
      (void)co_await wake_.wait(deps_.loop, std::nullopt, &deps_.stop);
      continue;
    }

    bool is_recorded = false;
    recorded_.reset();  // A call that fails may still take effect.
    for (const std::string& address : deps_.manager_addresses()) {
      const SyncRequest sent = report_;
      const auto response = co_await exchange(address);
      is_recorded = response && response->is_recorded;
      if (is_recorded) recorded_ = sent;
      if (is_recorded || deps_.stop.is_cancelled()) break;
    }
    if (!is_recorded) (void)co_await sleep_unless_cancelled(deps_.loop, kReportRetryDelay, deps_.stop);
  }
}

void TransportSyncClient::request_resync() {
  if (has_started_ && !deps_.stop.is_cancelled() && !std::exchange(is_resyncing_, true))
    scope_.spawn(resync());
}

// Calls all managers outside the tunnel at once, and then keeps the next round from starting for
// kMinResyncInterval.
Task<void> TransportSyncClient::resync() {
  Scope calls;
  for (std::string& address : deps_.outer_manager_addresses()) calls.spawn(resync_with(std::move(address)));
  co_await calls.join();
  (void)co_await sleep_unless_cancelled(deps_.loop, kMinResyncInterval, deps_.stop);
  is_resyncing_ = false;
}

// Sends the report to one manager outside the tunnel. Unless the node has a session by then, it passes the
// response on, or records a refusal.
Task<void> TransportSyncClient::resync_with(std::string address) {
  const SyncRequest sent = report_;
  auto response = co_await exchange(address);
  if (sent != report_ || recorded_ != report_) invalidate();  // This call may have overtaken a later report.
  if (deps_.stop.is_cancelled() || deps_.has_session()) co_return;

  if (response) {
    refusal_.clear();
    co_return co_await deps_.on_response(std::move(address), std::move(*response));
  }
  const Error& error = response.error();
  deps_.on_failure(error);
  if (error.code == Code::kForbidden || error.code == Code::kConflict) refusal_ = error.message;
  log::debug("failed to reach a manager outside the tunnel",
             {{"address", address}, {"error", error.message}});
}

}  // namespace panal
