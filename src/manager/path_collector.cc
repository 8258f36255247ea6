#include "manager/path_collector.h"

#include "base/json.h"

namespace panal {

static constexpr const char* kPathsMethod = "/panal.Manager/Paths";
// A summary takes time in proportion to the nodes, and a client may inspect each node in turn.
static constexpr Duration kCacheTimePerNode = 200us;

PathCollector::PathCollector(Loop& loop, LeaderQueries& queries, const RaftNode& raft)
    : loop_(loop), queries_(queries), raft_(raft) {
  queries_.add(kPathsMethod, [this](const std::string& request) -> Result<std::string> {
    TRY(const auto query, decode_json<PathQuery>(request));
    return encode_json(summarize_reports(query));
  });
}

void PathCollector::record(const std::string& node_id, PathReport report) {
  report.paths.resize(std::min(report.paths.size(), max_paths_per_report(raft_.store().nodes.size())));
  reports_[node_id] = sanitize_report(std::move(report));
}

Task<Result<SwarmPaths>> PathCollector::summarize(PathQuery query) {
  // Only the summary without paths is cached, because it is the same for every query.
  if (query.lists_paths) co_return co_await request_summary(std::move(query));
  if (loop_.now() >= cache_expires_at_) {
    CO_TRY(cached_, co_await request_summary(std::move(query)));
    cache_expires_at_ = loop_.now() + kCacheTimePerNode * raft_.store().nodes.size();
  }
  co_return cached_;
}

Task<Result<SwarmPaths>> PathCollector::request_summary(PathQuery query) {
  if (raft_.is_leader()) co_return summarize_reports(query);
  CO_TRY(const std::string response, co_await queries_.ask_leader(kPathsMethod, encode_json(query)));
  co_return decode_json<SwarmPaths>(response);
}

SwarmPaths PathCollector::summarize_reports(const PathQuery& query) const {
  const Store& store = raft_.store();
  std::vector<const Node*> nodes;
  nodes.reserve(store.nodes.size());
  for (const auto& [id, node] : store.nodes) nodes.push_back(&node);
  return summarize_paths(nodes, store.cluster.transport, reports_, query);
}

}  // namespace panal
