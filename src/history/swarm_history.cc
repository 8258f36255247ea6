#include "history/swarm_history.h"

#include <algorithm>

#include "base/json.h"
#include "history/explanations.h"
#include "model/cluster_state.h"
#include "swarm/control/lookup.h"
#include "swarm/transport.h"

namespace panal::history {

static constexpr const char* kHistoryMethod = "/panal.Node/History";
static constexpr size_t kConcurrentNodes = 64, kMaxGaps = 100, kMaxPointsOfSwarm = 100'000;
static constexpr Duration kReadTimeout = 5s, kSearchTimeout = 30s;

static std::unexpected<Error> history_is_off() {
  return fail(Code::kUnsupported, "the daemon setting history is false");
}

SwarmHistory::SwarmHistory(SwarmNode& swarm, NodeHistory* local, std::string hostname)
    : swarm_(swarm), local_(local), hostname_(std::move(hostname)) {
  const auto respond = [this](Peer, std::string request) -> Task<Result<std::string>> {
    CO_TRY(Query query, decode_json<Query>(request));
    const Result<Report> report = co_await ask_this_node(std::move(query));
    // The manager takes an error of the call itself for a node that is unreachable or too old.
    co_return encode_json(report ? *report : Report{.gaps = {{"", report.error().message}}});
  };
  swarm_.transport().serve(kHistoryMethod, {"manager"}, respond);
}

Result<std::vector<SwarmHistory::Target>> SwarmHistory::find_targets(const std::string& name) const {
  if (!local_) return history_is_off();
  const ManagerPtr manager = swarm_.manager();
  if (!manager || !manager->store().node(swarm_.node_id())) {
    if (!name.empty() && name != hostname_ && name != swarm_.node_id())
      return fail(swarm_.not_manager_error());
    return std::vector<Target>{{swarm_.node_id(), hostname_, ""}};
  }
  const Store& store = manager->store();
  const auto target_of = [&](const Node& node) {
    Target target{node.meta.id, display_name(node), peer_address(store.cluster.transport, node)};
    if (node.state == NodeState::kDown) target.address = fail(Code::kUnavailable, "it is down");
    if (node.meta.id == swarm_.node_id()) target.address = "";
    return target;
  };
  std::vector<Target> targets;
  if (name.empty()) {
    for (const auto& [id, node] : store.nodes) targets.push_back(target_of(node));
  } else {
    TRY(const Node* node, control::find_node(store, name));
    targets.push_back(target_of(*node));
  }
  return targets;
}

Task<Result<Report>> SwarmHistory::ask_this_node(Query query) {
  if (!local_) co_return history_is_off();
  co_return co_await local_->respond(std::move(query));
}

Task<Result<Report>> SwarmHistory::ask(const Target& target, const Query& query) {
  if (!target.address) co_return fail(target.address.error());
  if (target.id == swarm_.node_id()) co_return co_await ask_this_node(query);
  const bool is_slow = query.topic == Topic::kLogs || query.topic == Topic::kDeletion;
  const auto response = co_await swarm_.transport().call(*target.address, kHistoryMethod, encode_json(query),
                                                         is_slow ? kSearchTimeout : kReadTimeout);
  if (response) co_return decode_json<Report>(*response);
  if (response.error().code == Code::kUnsupported)
    co_return fail(Code::kUnsupported, "its release keeps no history");
  co_return fail(wrap("it does not respond", response.error()));
}

Task<Result<std::vector<Gap>>> SwarmHistory::ask_all(Query query, std::string node, Consumer consume) {
  CO_TRY(const std::vector<Target> targets, find_targets(node));
  std::vector<Gap> gaps;
  if (swarm_.is_member() && !swarm_.manager() && node.empty())
    gaps.push_back({"other nodes", "only a manager can ask them"});
  Result<> outcome;
  auto next = targets.begin();
  const auto run_worker = [&]() -> Task<void> {
    while (next != targets.end() && outcome) {
      const Target& target = *next++;
      Result<Report> report = co_await ask(target, query);
      if (!report) report = Report{.gaps = {{"", report.error().message}}};
      for (const Gap& gap : report->gaps)
        if (gaps.size() < kMaxGaps) gaps.push_back({target.name, gap.error});
      if (outcome) outcome = consume(target, std::move(*report));
    }
  };
  Scope workers;
  for (size_t i = 0; i < std::min(kConcurrentNodes, targets.size()); ++i) workers.spawn(run_worker());
  co_await workers.join();
  CO_TRYV(std::move(outcome));
  std::ranges::stable_sort(gaps, {}, &Gap::node);
  co_return gaps;
}

Task<Result<Report>> SwarmHistory::find(Query query, std::string node) {
  Report merged;
  // A node's word does not decide what a user sees, or which node it is.
  const auto merge = [&](const Target& target, Report report) -> Result<> {
    for (TimelineEvent& event : report.events) {
      event.node = target.name;
      if (query.selects(event)) merged.events.push_back(std::move(event));
    }
    for (FoundLine& line : report.lines) {
      line.node = target.name;
      if (query.selects(line.workload, line.container)) merged.lines.push_back(std::move(line));
    }
    merged.is_truncated |= report.is_truncated;
    merged.has_found_name |= report.has_found_name;
    if (!report.events.empty()) merged.is_truncated |= keep_newest(merged.events, query.limit);
    if (!report.lines.empty()) merged.is_truncated |= keep_newest(merged.lines, query.limit);
    return {};
  };
  CO_TRY(merged.gaps, co_await ask_all(query, std::move(node), merge));
  co_return merged;
}

Task<Result<UsageReport>> SwarmHistory::find_usage(Query query, std::string node) {
  UsageTable table(Intervals::of(query), kMaxPointsOfSwarm);
  const auto merge = [&](const Target& target, const Report& report) {
    Result<> outcome;
    const Workload host{OwnerKind::kNode, plain_name(target.name), "", target.id};
    for (const std::string& line : split(report.usage, '\n')) {
      const std::string key =
          query.topic == Topic::kHostUsage ? host.key() : std::string(key_of_usage_line(line));
      parse_usage_line(line, [&](const UsagePoint& point) {
        if (outcome) outcome = table.add(key, point);
      });
    }
    return outcome;
  };
  CO_TRY(std::vector<Gap> gaps, co_await ask_all(query, std::move(node), merge));
  co_return UsageReport{std::move(table), std::move(gaps)};
}

Task<void> SwarmHistory::explain(DoctorReport& report, WallTime now) {
  if (std::ranges::none_of(report.problems, is_about_workload)) co_return;
  const Query query{.since = now - kExplainedPeriod, .type = EventType::kOomKilled};
  // The problems are true without an explanation.
  if (const auto kills = co_await find(query, ""))
    for (Problem& problem : report.problems) explain_with_kills(problem, kills->events);
}

}  // namespace panal::history
