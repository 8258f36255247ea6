// Removes all interfaces that connect a container's namespace to other namespaces.
//
// The kernel takes an interface away at once, but returns from the request only after RCU grace periods,
// which last almost as long as a short container's whole run. The caller therefore waits only until the
// namespace no longer lists the interfaces.
#pragma once
#include "base/result.h"
#include "io/loop.h"

namespace panal {

// The request to the kernel finishes in `background`.
Task<Result<>> remove_attached_interfaces(Loop& loop, Scope& background, std::string ns_path);

}  // namespace panal
