#include "sys/network/overlay_ipsec.h"

#include "sys/ipsec/xfrm.h"

namespace panal {

Task<Result<>> OverlayIpsec::encrypt(OverlayEncryption encryption) {
  auto lock = co_await mutex_.lock(loop_);
  encrypted_[encryption.port] = encryption;
  CO_TRYV(co_await blocking(loop_, [encryption] { return ipsec::reconcile(encryption); }));
  firewall_.add_encrypted_port(encryption.port);
  co_return Result<>{};
}

Task<Result<>> OverlayIpsec::remove(uint16_t port) {
  auto lock = co_await mutex_.lock(loop_);
  encrypted_.erase(port);
  firewall_.remove_encrypted_port(port);
  co_return co_await blocking(loop_, [port] { return ipsec::remove_all(port); });
}

Task<Result<bool>> OverlayIpsec::repair_next() {
  auto lock = co_await mutex_.lock(loop_);
  auto next = encrypted_.upper_bound(last_checked_port_);
  if (next == encrypted_.end()) next = encrypted_.begin();
  if (next == encrypted_.end()) co_return false;
  last_checked_port_ = next->first;
  co_return co_await blocking(loop_, [encryption = next->second] { return ipsec::reconcile(encryption); });
}

}  // namespace panal
