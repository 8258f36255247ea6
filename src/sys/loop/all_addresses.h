// Opens a TCP port on all of the host's addresses.
#pragma once
#include "sys/loop/async_fd.h"

namespace panal {

// A host without IPv6 cannot bind "::".
inline Result<Fd> listen_on_all_addresses(uint16_t port) {
  Result<Fd> socket = listen_tcp("::", port);
  return socket ? std::move(socket) : listen_tcp("0.0.0.0", port);
}

}  // namespace panal
