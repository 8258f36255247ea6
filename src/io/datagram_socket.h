// A bound UDP socket. Datagrams may be lost, duplicated or reordered.
#pragma once
#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"
#include "base/task.h"

namespace panal {

struct Datagram {
  HostPort source;
  std::string payload;
};

class DatagramSocket {
 public:
  virtual ~DatagramSocket() = default;
  // Does not wait. `destination` has an IP address.
  virtual Result<> send(const HostPort& destination, std::string_view payload) = 0;
  // Waits for the next datagram. Fails with kCancelled after close(). The socket must outlive the call.
  virtual Task<Result<Datagram>> receive() = 0;
  virtual void close() = 0;
};

}  // namespace panal
