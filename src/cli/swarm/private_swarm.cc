#include "cli/swarm/private_swarm.h"

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "client/swarm.h"
#include "model/private_swarm.h"

namespace panal::cli {

// A private swarm listens there only once it has been opened.
static constexpr const char* kListenAddress = "0.0.0.0:2377";

Result<> create_private_swarm(const client::Client& client) {
  TRYV(client.swarm().init({{"ListenAddr", kListenAddress}, {"AdvertiseAddr", kPrivateSwarmAddress}}));
  return {};
}

Result<> open_private_swarm(const client::Client& client) {
  TRY(client::LocalNodeInfo local, client.swarm().local_node());
  if (!local.is_manager || !is_private_swarm_address(local.address)) return {};

  if (auto opened = client.swarm().update_addresses({.listen = kListenAddress}); !opened) {
    Error error = wrap("failed to open the private swarm to other nodes", opened.error());
    if (opened.error().is(client::kAmbiguousAddress))
      error.message += "; run 'panal swarm update --advertise-addr INTERFACE', and repeat this command";
    return fail(std::move(error));
  }
  TRY(local, client.swarm().local_node());
  print_error("The swarm was private, and now accepts nodes at " + escape_control_characters(local.address) +
              ".");
  return {};
}

}  // namespace panal::cli
