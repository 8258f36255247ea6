#include "client/daemon_release.h"

#include <fmt/core.h>

#include "client/system.h"
#include "model/release.h"

namespace panal::client {

Result<bool> is_panal_daemon(const Client& client) {
  TRY(const Json version, client.system().version());
  for (const Json& component : array_at(version, {"Components"})) {
    if (string_at(component, {"Name"}) != "Panal") continue;
    TRYV(check_peer_release("the daemon", string_at(component, {"Version"})));
    return true;
  }
  return false;
}

Result<> require_panal(const Client& client, std::string_view feature) {
  TRY(const bool is_panal, is_panal_daemon(client));
  if (is_panal) return {};
  return fail(Code::kUnsupported, fmt::format("the daemon is not Panal, and does not support {}", feature));
}

}  // namespace panal::client
