// Changes the MTUs of the interfaces of running containers. sys/network implements it.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"

namespace panal {

struct InterfaceMtu {
  std::string ns_path;
  std::string address;  // An IPv4 address of the interface, without a prefix length.
  int link_mtu = 0;     // 0 leaves it unchanged.
  // The MTU of all routes through the interface. Unlike the link's MTU, it limits only what the container
  // sends and the TCP segment size that it offers. 0 removes the limit.
  int route_mtu = 0;
};

class InterfaceMtus {
 public:
  virtual ~InterfaceMtus() = default;
  // An interface that was removed meanwhile is not an error. Returns the first error, after trying all.
  virtual Task<Result<>> set(std::vector<InterfaceMtu> interfaces) = 0;
};

}  // namespace panal
