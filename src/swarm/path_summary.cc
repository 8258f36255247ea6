#include "swarm/path_summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/terminal_text.h"
#include "base/text.h"
#include "network/public_address.h"

namespace panal {
namespace {

constexpr size_t kMaxNamedNodes = 5, kMaxDescribedProblems = 2;
constexpr size_t kMaxTextBytes = 256;
constexpr const char* kUseWireGuard = "`panal swarm update --transport wireguard`";

// Returns the node's hostname in a form that is safe to print, or else its ID. The tables of a worker lack
// the hostnames of some nodes in a large swarm. Each node chooses its own hostname, and the stock client
// prints the warnings that contain it without escaping them.
std::string name_of_node(const Node& node) {
  if (node.description.hostname.empty()) return node.meta.id;
  std::string name = escape_control_characters(node.description.hostname.substr(0, kMaxTextBytes));
  std::ranges::replace_if(name, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return name;
}

// Returns the first kMaxNamedNodes names in sorted order, followed by the number of the others.
std::string list_names(std::vector<std::string> names) {
  std::ranges::sort(names);
  const size_t count = names.size();
  names.resize(std::min(count, kMaxNamedNodes));
  return join(names, ", ") + (count > names.size() ? fmt::format(" and {} more", count - names.size()) : "");
}

class Summary {
 public:
  Summary(const std::vector<const Node*>& nodes, const PathReports& reports)
      : nodes_(nodes), reports_(reports) {}

  void add_problems(SwarmPaths& out) const {
    std::set<std::pair<std::string, std::string>> seen;  // Both nodes usually report the same loss.
    for (const auto& [id, report] : reports_) {
      for (const NodePath& path : report.paths) {
        const auto problem = problem_of(id, report, path);
        if (!problem || !seen.emplace(problem->receiver_id, problem->sender_id).second) continue;
        if (out.problems.size() < kMaxPathProblems) out.problems.push_back(*problem);
      }
    }
    std::ranges::sort(out.problems, {}, &PathProblem::message);
    if (seen.size() > out.problems.size())
      out.notes.push_back(
          fmt::format("Only {} of {} problems are listed.", out.problems.size(), seen.size()));
  }

  void add_paths(const PathQuery& query, SwarmPaths& out) const {
    const std::set<std::string> selected(query.node_ids.begin(), query.node_ids.end());
    size_t count = 0;
    for (const auto& [id, report] : reports_) {
      const Node* from = find(id);
      for (const NodePath& path : report.paths) {
        const Node* to = find(path.node_id);
        const bool is_selected = selected.empty() || selected.contains(id) || selected.contains(path.node_id);
        if (from && to && is_selected && ++count <= kMaxListedPaths)
          out.paths.push_back(make_path(*from, *to, report, path));
      }
    }
    if (count > kMaxListedPaths)
      out.notes.push_back(fmt::format("Only {} of {} paths are listed. Name a node to see its paths.",
                                      kMaxListedPaths, count));
    add_notes(out);
  }

  // Warns about the nodes that have a public address or are behind NAT, unless their traffic uses a VPN. A
  // node without a report is assumed to be on the VPN if any other node is.
  void add_warnings(SwarmPaths& out) const {
    if (nodes_.size() < 2) return;
    const bool has_vpn =
        std::ranges::any_of(reports_, [](const auto& r) { return !r.second.vpn_device.empty(); });
    std::vector<std::string> public_nodes, nat_nodes;
    for (const Node* node : nodes_) {
      const auto report = reports_.find(node->meta.id);
      const bool has_report = report != reports_.end();
      const bool is_on_vpn = has_report ? !report->second.vpn_device.empty() : has_vpn;
      if (is_on_vpn || node->state == NodeState::kDown) continue;
      if (is_public_address(data_address(*node)))
        public_nodes.push_back(fmt::format("{} ({})", name_of_node(*node), data_address(*node)));
      if (has_report && !report->second.nat_address.empty())
        nat_nodes.push_back(fmt::format("{} (seen as {})", name_of_node(*node), report->second.nat_address));
    }
    if (!public_nodes.empty())
      out.warnings.push_back(fmt::format(
          "Overlay and routing mesh traffic is not encrypted, and {} {}. To encrypt it, run {} on a manager.",
          list_names(public_nodes),
          public_nodes.size() == 1 ? "has a public address" : "have public addresses", kUseWireGuard));
    if (!nat_nodes.empty())
      out.warnings.push_back(
          fmt::format("Overlay and routing mesh traffic cannot cross NAT, and {} {} behind NAT. To connect "
                      "all nodes, run {} on a manager.",
                      list_names(nat_nodes), nat_nodes.size() == 1 ? "is" : "are", kUseWireGuard));
  }

 private:
  const Node* find(const std::string& id) const {
    const auto it =
        std::ranges::lower_bound(nodes_, id, {}, [](const Node* n) -> auto& { return n->meta.id; });
    return it != nodes_.end() && (*it)->meta.id == id ? *it : nullptr;
  }

  // Describes a failed path as one node that gets no packets from another. Returns nullopt if the path has
  // not failed, or if either node is down or unknown.
  std::optional<PathProblem> problem_of(const std::string& reporter_id, const PathReport& report,
                                        const NodePath& path) const {
    if (!path.is_down) return std::nullopt;
    const Node* receiver = find(reporter_id);
    const Node* sender = find(path.node_id);
    if (!receiver || !sender || receiver->state == NodeState::kDown || sender->state == NodeState::kDown)
      return std::nullopt;
    // The reporting node counts as the one that gets no packets, unless the other node's probes reach it.
    if (path.is_heard) std::swap(receiver, sender);
    PathProblem problem{receiver->meta.id, sender->meta.id, name_of_node(*receiver), name_of_node(*sender),
                        report.port};
    problem.message =
        fmt::format("{} gets no packets on {}/udp from {}", problem.receiver, problem.port, problem.sender);
    return problem;
  }

  // Describes the path for the user: its kind, latency and MTU if it is up, and otherwise why it is not.
  // `report` is that of the node `from`.
  SwarmPath make_path(const Node& from, const Node& to, const PathReport& report,
                      const NodePath& path) const {
    SwarmPath out{.from_id = from.meta.id,
                  .from = name_of_node(from),
                  .to_id = to.meta.id,
                  .to = name_of_node(to),
                  .kind = kNoPath,
                  .address = path.address,
                  .message = path.detail};
    if (path.is_up) {
      const Node* relay = find(path.relay_id);
      out.kind = path.relay_id.empty() ? kDirectPath : kRelayedPath;
      out.relay = relay ? name_of_node(*relay) : path.relay_id;
      out.rtt_ns = path.rtt_us * 1000;
      out.mtu = path.mtu;
    } else if (const auto problem = problem_of(from.meta.id, report, path)) {
      out.message = problem->message + (path.detail.empty() ? "" : " (" + path.detail + ")");
    } else if (to.state == NodeState::kDown) {
      out.message = out.to + " is down";
    } else if (out.message.empty()) {
      out.message = "waiting for a response";
    }
    return out;
  }

  // Explains why the list of paths is incomplete: nodes are down, or have sent no report.
  void add_notes(SwarmPaths& out) const {
    std::vector<std::string> down, unreported;
    for (const Node* node : nodes_) {
      if (node->state == NodeState::kDown)
        down.push_back(name_of_node(*node));
      else if (!reports_.contains(node->meta.id))
        unreported.push_back(name_of_node(*node));
    }
    if (!down.empty()) out.notes.push_back("Nodes that are down have no paths: " + list_names(down) + ".");
    if (!unreported.empty())
      out.notes.push_back("There is no report from " + list_names(unreported) +
                          ". The leader collects the reports of all nodes, and only managers can show them.");
  }

  const std::vector<const Node*>& nodes_;
  const PathReports& reports_;
};

// Truncates the text, and replaces every byte that is not printable ASCII. It also frees the spare memory,
// because the leader keeps the reports of all nodes.
void sanitize(std::string& text) {
  text.resize(std::min(text.size(), kMaxTextBytes));
  text.shrink_to_fit();
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
}

}  // namespace

SwarmPaths summarize_paths(const std::vector<const Node*>& nodes, const TransportSettings& transport,
                           const PathReports& reports, const PathQuery& query) {
  const Summary summary(nodes, reports);
  const TransportKind kind = transport.uses_tunnel() ? TransportKind::kWireGuard : TransportKind::kPlain;
  SwarmPaths out{.transport = std::string(name_of(kind))};
  summary.add_problems(out);
  if (query.lists_paths) summary.add_paths(query, out);
  // The warnings are about encryption and NAT, both of which WireGuard solves.
  if (kind == TransportKind::kPlain) summary.add_warnings(out);
  return out;
}

std::string describe_problems(const std::vector<const PathProblem*>& problems) {
  std::vector<std::string> parts;
  for (size_t i = 0; i < std::min(problems.size(), kMaxDescribedProblems); ++i)
    parts.push_back(problems[i]->message);
  if (problems.size() > parts.size())
    parts.push_back(fmt::format("and {} more", problems.size() - parts.size()));
  return join(parts, "; ");
}

PathReport sanitize_report(PathReport report) {
  constexpr int64_t kMaxRttUs = 60'000'000;
  report.paths.resize(std::min(report.paths.size(), kMaxReportedPaths));
  report.paths.shrink_to_fit();
  for (std::string* text : {&report.vpn_device, &report.nat_address}) sanitize(*text);
  for (NodePath& path : report.paths) {
    for (std::string* text : {&path.node_id, &path.address, &path.relay_id, &path.detail}) sanitize(*text);
    path.rtt_us = std::clamp<int64_t>(path.rtt_us, 0, kMaxRttUs);
  }
  return report;
}

}  // namespace panal
