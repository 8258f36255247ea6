// Tests whether ports between nodes are open. Implemented in sys/diagnostics.
#pragma once
#include <memory>
#include <set>

#include "base/host_port.h"
#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

// Receives probes that have passed the host's firewall, even if another socket owns the port.
class ProbeListener {
 public:
  virtual ~ProbeListener() = default;
  // The tags of the probes that have arrived since the last call. Does not wait.
  virtual std::set<std::string> drain() = 0;
};

// `panal doctor` sends both sizes, to distinguish a blocked port from a path that drops large packets.
enum class ProbeSize { kSmall, kFullMtu };

class NetworkProbes {
 public:
  virtual ~NetworkProbes() = default;
  // Opens a TCP connection to an IP address and closes it.
  virtual Task<Result<>> connect(HostPort address, Duration timeout) = 0;
  // Listens on a UDP port, in the family of the address.
  virtual Result<std::unique_ptr<ProbeListener>> listen(const HostPort& address) = 0;
  // Sends one UDP datagram that a VXLAN socket discards.
  virtual Result<> send(const std::string& source, const HostPort& destination, const std::string& tag,
                        ProbeSize size) = 0;
};

}  // namespace panal
