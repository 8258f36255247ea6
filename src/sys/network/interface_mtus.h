// Implements InterfaceMtus with netlink requests in each container's namespace. It has no state.
#pragma once
#include "io/interface_mtus.h"
#include "io/loop.h"

namespace panal {

class LinuxInterfaceMtus final : public InterfaceMtus {
 public:
  explicit LinuxInterfaceMtus(Loop& loop) : loop_(loop) {}
  Task<Result<>> set(std::vector<InterfaceMtu> interfaces) override;

 private:
  Loop& loop_;
};

}  // namespace panal
