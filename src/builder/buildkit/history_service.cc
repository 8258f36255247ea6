#include "builder/buildkit/history_service.h"

#include "builder/buildkit/errors.h"
#include "builder/buildkit/messages.h"

namespace panal {

static buildkit::HistoryEvent make_history_event(const buildkit::BuildRecord& record) {
  buildkit::HistoryEvent out;
  out.set_type(record.has_completed() ? buildkit::HistoryEvent::COMPLETE : buildkit::HistoryEvent::STARTED);
  *out.mutable_record() = record;
  return out;
}

Task<RpcStatus> serve_list_history(Loop& loop, BuildHistory& history, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::HistoryRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  // This holds the last event for each reference, so that only changes and deletions are sent.
  std::map<std::string, std::string> sent_events;
  do {
    // The records are copied, because they may change while a write suspends.
    const auto records = history.records();
    bool has_written = false;
    for (const auto& [ref, record] : records) {
      if ((!request->ref().empty() && ref != request->ref()) ||
          (request->active_only() && record.has_completed()))
        continue;
      const std::string text = make_history_event(record).SerializeAsString();
      if (std::exchange(sent_events[ref], text) == text) continue;
      has_written = true;
      if (!co_await call.stream.write(text)) co_return RpcStatus{};
    }
    for (auto it = sent_events.begin(); it != sent_events.end();) {
      if (records.contains(it->first)) {
        ++it;
        continue;
      }
      buildkit::HistoryEvent deleted_event;
      deleted_event.set_type(buildkit::HistoryEvent::DELETED);
      deleted_event.mutable_record()->set_ref(it->first);
      it = sent_events.erase(it);
      has_written = true;
      if (!co_await call.stream.write(deleted_event.SerializeAsString())) co_return RpcStatus{};
    }
    // A change during a write has notified no waiter, so the records are compared again before waiting.
    if (!has_written && !request->early_exit()) co_await history.changed().wait(loop, {}, &*call.cancel);
  } while (!request->early_exit() && !call.cancel->is_cancelled());
  co_return RpcStatus{};
}

Task<RpcStatus> serve_update_history(BuildHistory& history, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::HistoryUpdate>(call);
  if (!request) co_return to_rpc_error(request.error());
  Result<> updated;
  if (request->remove())
    updated = co_await history.remove(request->ref());
  else if (!request->finalize())  // a finished record is already final
    updated = co_await history.set_pinned(request->ref(), request->pinned());
  if (!updated) co_return to_rpc_error(updated.error());
  co_return co_await send_empty_response(call);
}

Task<RpcStatus> replay_build_status(BuildHistory& history, IncomingCall& call, std::string ref) {
  auto chunks = co_await history.read_progress(std::move(ref));
  if (!chunks) co_return to_rpc_error(chunks.error());
  for (auto& chunk : *chunks)
    if (!co_await call.stream.write(std::move(chunk))) break;
  co_return RpcStatus{};
}

}  // namespace panal
