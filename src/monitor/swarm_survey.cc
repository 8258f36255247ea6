#include "monitor/swarm_survey.h"

#include "model/swarm_ports.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {
namespace {

using Status = NodeSurvey::Status;

constexpr size_t kConcurrentRequests = 128;
// A node probes the managers, and this many of the nodes that follow it. The work is linear in the nodes.
constexpr size_t kPeersPerNode = 8;
constexpr size_t kMaxManagers = 16;

struct Member {
  std::string id, address, data_address, manager_address;
  bool is_self = false;
  NodeState state = NodeState::kUnknown;
  bool is_listening = false;
  std::vector<std::string> senders;  // the nodes that have sent it probes
  NodeSurvey result;
};

// Runs three steps, each on all nodes before the next: "listen" makes them listen for UDP probes, "probe"
// makes them test their peers, and "collect" asks which UDP probes were lost. A member is one node.
class Survey {
 public:
  Survey(const MonitorDeps& deps, NodeInspector& inspector, const Store& store)
      : loop_(deps.loop),
        inspector_(inspector),
        run_id_(deps.entropy.swarm_id()),
        uses_tunnel_(store.cluster.transport.uses_tunnel()) {
    std::set<std::string> ready_addresses;
    for (const auto& [id, node] : store.nodes)
      if (node.state == NodeState::kReady) ready_addresses.insert(rpc_host(store.cluster.transport, node));
    // A machine that has joined again would also respond for its old entry.
    const auto is_replaced = [&](const Node& node) {
      return node.state == NodeState::kDown &&
             ready_addresses.contains(rpc_host(store.cluster.transport, node));
    };
    for (const auto& [id, node] : store.nodes)
      if ((!node.address.empty() && !is_replaced(node)) || id == deps.swarm.node_id())
        // Only a manager has a Raft ID. The other members get no manager address.
        members_.push_back({id, rpc_host(store.cluster.transport, node), data_address(node),
                            node.raft_id ? node.manager_address : "", id == deps.swarm.node_id(),
                            node.state});
  }

  Task<std::map<std::string, NodeSurvey>> run() {
    co_await for_each_member(&Survey::listen);
    for (Member& member : members_) {
      // A node that is marked down and has not responded either is not probed by the others.
      if (member.state == NodeState::kDown && member.result.status == Status::kUnreachable) continue;
      targets_.push_back(&member);
      if (!member.manager_address.empty() && managers_.size() < kMaxManagers) managers_.push_back(&member);
    }
    co_await for_each_member(&Survey::probe);
    co_await for_each_member(&Survey::collect);

    std::map<std::string, NodeSurvey> results;
    for (Member& member : members_) {
      member.result.node_state = member.state;
      results[member.id] = std::move(member.result);
    }
    co_return results;
  }

 private:
  using Step = Task<void> (Survey::*)(Member&);

  // Runs the step for all members, at most kConcurrentRequests at a time. The workers share the index `next`.
  Task<void> for_each_member(Step step) {
    size_t next = 0;
    Scope scope;
    for (size_t i = 0; i < std::min(kConcurrentRequests, members_.size()); ++i) scope.spawn(work(step, next));
    co_await scope.join();
  }

  Task<void> work(Step step, size_t& next) {
    while (next < members_.size()) co_await (this->*step)(members_[next++]);
  }

  // Runs one step on the member. If that fails, it records the error in the member's result and returns
  // nullopt.
  Task<std::optional<DiagnoseResponse>> request(Member& member, DiagnoseRequest step) {
    step.run_id = run_id_;
    step.data_address = member.data_address;
    auto response = co_await inspector_.request(member.is_self ? "" : member.address, std::move(step));
    if (response) co_return std::move(*response);
    member.result.status = Status::kUnreachable;
    member.result.error = response.error().message;
    co_return std::nullopt;
  }

  // Makes the member listen for UDP probes, and measures the offset of its clock.
  Task<void> listen(Member& member) {
    const WallTime sent = loop_.wall_now();
    const auto response = co_await request(member, {.step = "listen"});
    if (!response) co_return;
    member.result.status = Status::kChecked;
    // Inside the WireGuard tunnel, the data port is not probed.
    member.is_listening = response->is_listening && !uses_tunnel_;
    // The node read its clock at some time during the request, so a slow response does not count as skew.
    const WallTime time{Duration(std::max<int64_t>(response->time_ns, 0))};
    member.result.clock_offset = time - std::clamp(time, sent, std::max(sent, loop_.wall_now()));
  }

  // Returns the members that follow `member` in the list of targets, which wraps around.
  std::vector<Member*> peers_of(const Member& member) const {
    const auto position = static_cast<size_t>(std::ranges::lower_bound(targets_, &member) - targets_.begin());
    std::vector<Member*> peers;
    for (size_t i = 1; i <= kPeersPerNode && i < targets_.size(); ++i)
      peers.push_back(targets_[(position + i) % targets_.size()]);
    return peers;
  }

  // Makes the member check its host and probe its peers and the managers. A closed port is recorded in the
  // result of the node that owns it.
  Task<void> probe(Member& member) {
    if (member.result.status != Status::kChecked) co_return;
    // The WireGuard transport needs none of the probed ports, and the nodes already monitor its paths.
    const std::vector<Member*> peers = uses_tunnel_ ? std::vector<Member*>() : peers_of(member);
    DiagnoseRequest step{.step = "probe"};
    std::map<std::string, Member*> owners;  // of the TCP targets
    for (Member* peer : peers) {
      owners[HostPort{peer->address, kPeerPort}.text()] = peer;
      if (peer->is_listening) step.udp_targets.push_back(peer->data_address);
    }
    for (Member* manager : managers_)
      if (manager != &member && !uses_tunnel_) owners[manager->manager_address] = manager;
    for (const auto& [target, owner] : owners) step.tcp_targets.push_back(target);

    auto response = co_await request(member, std::move(step));
    if (!response) co_return;
    member.result.problems = std::move(response->problems);
    member.result.hints = std::move(response->hints);
    member.result.filters = std::move(response->filters);
    for (const auto& target : response->closed_tcp_targets) {
      const auto address = parse_host_port(target, /*default_port=*/0);
      if (address && owners.contains(target))
        owners[target]->result.closed_to[address->port].insert(member.id);
    }
    for (Member* peer : peers)
      if (peer->is_listening && response->has_sent) peer->senders.push_back(member.id);
  }

  // Asks the member which of the UDP probes that were sent to it have not arrived.
  Task<void> collect(Member& member) {
    if (member.result.status != Status::kChecked || !member.is_listening) co_return;
    const auto response = co_await request(member, {.step = "collect", .senders = member.senders});
    if (!response) co_return;
    member.result.probed_by = member.senders;
    member.result.lost_datagrams.insert(response->lost.begin(), response->lost.end());
    member.result.lost_large_datagrams.insert(response->lost_large.begin(), response->lost_large.end());
  }

  Loop& loop_;
  NodeInspector& inspector_;
  const std::string run_id_;
  const bool uses_tunnel_;
  std::vector<Member> members_;
  std::vector<Member*> targets_;  // in the order of `members_`, without nodes that are known to be gone
  std::vector<Member*> managers_;
};

}  // namespace

Task<std::map<std::string, NodeSurvey>> survey_nodes(const MonitorDeps& deps, NodeInspector& inspector,
                                                     const Store& store) {
  Survey survey(deps, inspector, store);
  co_return co_await survey.run();
}

}  // namespace panal
