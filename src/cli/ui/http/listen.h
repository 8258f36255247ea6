// Opens the listening sockets of the web UI.
#pragma once
#include <cstdint>
#include <string>

#include "base/fd.h"

namespace panal::cli {

struct ListeningSocket {
  Fd socket;
  uint16_t port = 0;
};
// Listens on a local IP address. Port 0 selects any free port.
Result<ListeningSocket> listen_on(const std::string& address, uint16_t port);

}  // namespace panal::cli
