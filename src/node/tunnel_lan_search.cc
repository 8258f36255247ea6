#include "node/tunnel_lan_search.h"

#include "base/log.h"

namespace panal {

static constexpr Duration kLanSearchInterval = 2s;
// The random part of the interval, which keeps the nodes of a large swarm from all asking at once.
static constexpr Duration kLanSearchSpreadPerNode = 50ms;

TunnelLanSearch::TunnelLanSearch(const MemberContext& context, const TransportReconciler& transport)
    : deps_(context),
      transport_(transport),
      lan_({.loop = deps_.loop,
            .entropy = deps_.entropy,
            .crypto = deps_.crypto,
            .network = deps_.network,
            .identity = deps_.identity,
            .background = deps_.background,
            .port = kDataPort,
            .make_response = [this]() -> std::optional<std::string> {
              if (deps_.identity.membership().role != NodeRole::kManager) return std::nullopt;
              // The payload is empty, because the querying node needs only the source address.
              return "";
            },
            .on_response =
                [this](const LanDiscovery::Response& response) {
                  if (TunnelPaths* paths = transport_.paths())
                    paths->add_address_hint(response.node_id, response.source_ip);
                }}) {
  deps_.stop.on_cancel(this, [this] { lan_.close(); });
}

void TunnelLanSearch::start() {
  has_started_ = true;
  reconcile();
}

// Returns true if the search may hold the port, which requires a completed switch to WireGuard. In all other
// phases of the transport, VXLAN needs the port or is about to.
bool TunnelLanSearch::is_wanted() const {
  return has_started_ && !deps_.stop.is_cancelled() && transport_.paths() &&
         transport_.settings().phase == TransportPhase::kWireGuard;
}

void TunnelLanSearch::reconcile() {
  if (!is_wanted()) return lan_.close();
  // Another program, or the VXLAN devices of a node that has missed the switch, may have the port.
  if (const auto opened = lan_.open(); !opened)
    log::debug("failed to open the port for finding managers on the LAN",
               {{"error", opened.error().message}});
  if (deps_.identity.membership().role == NodeRole::kManager) lan_.serve_queries();
}

void TunnelLanSearch::on_session_lost() {
  if (is_wanted() && !std::exchange(is_searching_, true)) deps_.background.spawn(search());
}

// Queries the LAN at intervals, until a manager responds in the tunnel or the search is no longer wanted.
Task<void> TunnelLanSearch::search() {
  do {
    const Duration spread =
        kLanSearchSpreadPerNode * (deps_.entropy.number() % (transport_.node_count() + 1));
    (void)co_await sleep_unless_cancelled(deps_.loop, kLanSearchInterval + spread, deps_.stop);
    if (!is_wanted() || !transport_.paths()->is_isolated()) break;
    // This opens the port if an earlier attempt has failed.
    reconcile();
    lan_.query();
  } while (is_wanted());
  is_searching_ = false;
}

}  // namespace panal
