#include "agent/volumes/volume_call.h"

#include "agent/volumes/transfer_messages.h"
#include "io/dial_error.h"

namespace panal {

// The rate limit is applied to chunks of this size, so that the traffic is even.
static constexpr size_t kMaxChunkBytes = 64 << 10;

Task<Result<std::unique_ptr<RpcStream>>> open_volume_call(Transport& transport, std::string address,
                                                          std::string node_id, std::string method) {
  if (address.empty()) co_return fail(Code::kUnavailable, "the address of node " + node_id + " is unknown");
  CO_TRY(auto call, co_await transport.open(address, std::move(method)));
  // The check passes if the transport does not report the peer's ID.
  if (call->peer_node_id().value_or(node_id) != node_id)
    co_return fail(Code::kUnavailable, "another node than " + node_id + " responds at " + address);
  co_return call;
}

Task<Result<>> drop_half_open_connection(Transport& transport, std::string address) {
  constexpr Duration kProbeTimeout = 15s;  // TCP gives up on a silent peer within this time.
  if (address.empty()) co_return Result<>{};
  // Without a volume's ID, this call has no effect in any release.
  const auto response = co_await transport.call(address, kSyncVolumeMethod, "", kProbeTimeout);
  if (!response && response.error().is(kDialFailed)) co_return fail(response.error());
  co_return Result<>{};
}

VolumeCall::VolumeCall(Loop& loop, RpcStream& call, std::shared_ptr<CancelToken> cancel, Duration timeout)
    : loop_(loop), call_(call), bytes_(loop, call), cancel_(std::move(cancel)) {
  set_timeout(timeout);
  cancel_->on_cancel(this, [this] { call_.cancel(); });
}

VolumeCall::~VolumeCall() {
  cancel_->remove_callback(this);
  if (timer_) loop_.cancel(*timer_);
}

void VolumeCall::set_timeout(Duration timeout) {
  timeout_ = timeout;
  last_progress_ = loop_.now();
  if (timer_) loop_.cancel(*timer_);
  timer_ = loop_.call_after(timeout, [this] { check_progress(); });
}

// Cancels the call if it has made no progress for `timeout_`, and otherwise schedules the next check.
void VolumeCall::check_progress() {
  timer_.reset();
  if (loop_.now() >= last_progress_ + timeout_)
    call_.cancel();
  else
    timer_ = loop_.call_at(last_progress_ + timeout_, [this] { check_progress(); });
}

Task<Result<std::string>> VolumeCall::read_message() {
  CO_TRY(auto message, co_await call_.read());
  if (!message) co_return fail(Code::kUnavailable, "the other node has ended the call");
  last_progress_ = loop_.now();
  co_return std::move(*message);
}

Task<Result<>> VolumeCall::write_message(std::string message) {
  auto written = co_await call_.write(std::move(message));
  last_progress_ = loop_.now();
  if (written) co_return written;
  // A write fails once the peer has ended the call, and only a read returns the peer's error.
  const auto status = co_await call_.read();
  co_return fail(status ? written.error() : status.error());
}

Task<Result<size_t>> VolumeCall::read(std::span<char> buffer) {
  CO_TRY(const size_t count, co_await bytes_.read(buffer));
  last_progress_ = loop_.now();
  if (read_limits_) co_await read_limits_->throttle(count);
  co_return count;
}

Task<Result<>> VolumeCall::write(std::string_view data) {
  while (!data.empty()) {
    const std::string_view chunk = data.substr(0, kMaxChunkBytes);
    if (write_limits_) co_await write_limits_->throttle(chunk.size());
    CO_TRYV(co_await bytes_.write(chunk));
    last_progress_ = loop_.now();
    data.remove_prefix(chunk.size());
  }
  co_return Result<>{};
}

}  // namespace panal
