#pragma once
#include <cstdint>
#include <string>

#include "base/fd.h"

namespace panal::cli {

struct ListeningSocket {
  Fd socket;
  uint16_t port = 0;
};
/// On an IP address of this machine; port 0: any that is free.
Result<ListeningSocket> listen_on(const std::string& address, uint16_t port);

}  // namespace panal::cli
