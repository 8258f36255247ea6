#include "agent/probe_rounds.h"

#include <algorithm>

#include "network/subnet.h"

namespace panal {

static constexpr int kIpv4UdpHeaderBytes = 28, kIpv6UdpHeaderBytes = 48;
// A longer time comes from a reused tag or from a step of the clock.
static constexpr Duration kMaxRtt = 2s;

void ProbeRounds::set_targets(ProbeTargets targets) {
  const ProbeTargets old = std::exchange(targets_, std::move(targets));
  neighbors_.set_nodes(targets_.policies);
  const auto is_removed = [this](const std::string& id) { return !targets_.nodes.contains(id); };
  mtus_.remove_if(is_removed);
  std::erase_if(traffic_, is_removed);

  const bool has_moved = old.plan.data_address != targets_.plan.data_address;
  for (const auto& [id, target] : old.nodes)
    if (const auto it = targets_.nodes.find(id); it != targets_.nodes.end())
      if (has_moved || it->second.data_address != target.data_address) on_path_changed(id);
}

void ProbeRounds::on_path_changed(const std::string& node_id) {
  neighbors_.on_path_changed(node_id);
  mtus_.on_path_changed(node_id);
}

void ProbeRounds::set_traffic(const std::set<std::string>& destinations, MonoTime now) {
  traffic_.clear();
  for (const auto& address : destinations)
    if (const auto it = targets_.by_data_address.find(address); it != targets_.by_data_address.end())
      traffic_.insert(it->second);
  // A search cannot finish while its node is silent, and it would keep that node probed in every round. The
  // path may also come back with another MTU, so it is searched again once it responds.
  for (const auto& id : neighbors_.silent()) mtus_.on_path_changed(id);
  for (const auto& id : traffic_) refresh_mtu(id, now);
  for (const auto& id : targets_.idle_targets) refresh_mtu(id, now);
}

// Starts an MTU search for the node if one is due, unless no response can be expected.
void ProbeRounds::refresh_mtu(const std::string& node_id, MonoTime now) {
  using Traffic = PathMtuMonitor::Traffic;
  if (!neighbors_.silent().contains(node_id))
    mtus_.refresh(node_id, traffic_.contains(node_id) ? Traffic::kActive : Traffic::kIdle, now);
}

bool ProbeRounds::send_round(MonoTime now) {
  // A node is probed in every round during an MTU search, and while it receives traffic and either has a
  // serving endpoint or is silent.
  std::set<std::string> active = mtus_.searching();
  for (const auto& id : traffic_)
    if (targets_.nodes.at(id).is_serving || neighbors_.silent().contains(id)) active.insert(id);
  const std::vector<std::string> probed = neighbors_.next_round(active, now);
  // The callback returns a responding node's latency in rounds. A search waits that much longer for a
  // response.
  const auto padded = mtus_.next_round([this](const std::string& id) -> std::optional<int> {
    const NeighborMonitor::Status& status = neighbors_.status(id);
    if (!status.is_responding) return std::nullopt;
    return static_cast<int>(status.rtt / NeighborMonitor::kProbeInterval);
  });
  if (probed.empty()) return false;

  round_tag_ = (round_tag_ + 1) % kRoundTags;
  sent_at_.at(round_tag_) = now;
  for (const auto& id : probed) send(id, round_tag_, /*packet_bytes=*/0);
  for (const auto& [id, size] : padded) send(id, static_cast<uint16_t>(size), size);
  return true;
}

// Pads the probe to an IP packet of `packet_bytes`. With 0, it sends the smallest probe.
void ProbeRounds::send(const std::string& node_id, uint16_t tag, int packet_bytes) {
  const ProbeTarget& target = targets_.nodes.at(node_id);
  ProbePacket packet = target.packet;
  packet.tag = tag;
  packet.announced_mtu = static_cast<uint16_t>(mtus_.announcement(node_id));
  const int header_bytes = is_ipv6_address(target.data_address) ? kIpv6UdpHeaderBytes : kIpv4UdpHeaderBytes;
  const auto payload_bytes = static_cast<size_t>(std::max(packet_bytes - header_bytes, 0));
  prober_.send(target.data_address, encode_probe(packet, payload_bytes));
}

void ProbeRounds::receive(MonoTime now) {
  for (const auto& [bytes, age] : prober_.receive()) {
    const auto frame = decode_probe_frame(bytes);
    const auto sender =
        frame ? targets_.by_probe_address.find(frame->source) : targets_.by_probe_address.end();
    if (!frame || sender == targets_.by_probe_address.end()) continue;
    const std::string& id = sender->second;
    const MonoTime arrived_at = now - age;

    // The frame is the other node's own probe, which also carries its view of the MTU, or a response to one
    // of this node's probes. A response's tag shows whether the probe was padded; see kRoundTags.
    if (frame->kind == ProbeFrame::Kind::kProbe) {
      neighbors_.on_probe_from(id, arrived_at);
      mtus_.on_announcement(id, frame->announced_mtu);
    } else if (frame->tag >= kRoundTags) {
      mtus_.on_response(id, frame->tag);
    } else {
      neighbors_.on_response(id, std::clamp<Duration>(arrived_at - sent_at_.at(frame->tag), 1us, kMaxRtt),
                             now);
    }
  }
}

}  // namespace panal
