#include "manager/finding_server.h"

#include "base/json.h"
#include "manager/project_findings.h"

namespace panal {

static constexpr const char* kFindingsMethod = "/panal.Manager/WorkloadFindings";

FindingServer::FindingServer(Loop& loop, LeaderQueries& queries, const RaftNode& raft, LeaderFacts facts)
    : loop_(loop), queries_(queries), raft_(raft), facts_(facts) {
  queries_.add(kFindingsMethod, [this](const std::string& request) -> Result<std::string> {
    TRY(const FindingQuery query, decode_json<FindingQuery>(request));
    return encode_json(collect(query));
  });
}

WorkloadFindings FindingServer::collect(const FindingQuery& query) const {
  WorkloadFindings findings = collect_findings(raft_.store(), facts_, query, loop_.wall_now());
  if (!query.service_id.empty()) return findings;
  add_unstarted_containers(raft_.store(), facts_.reported, loop_.wall_now(), findings);
  if (!query.lists_all_containers)
    add_changed_containers(raft_.store(), facts_.reported, loop_.wall_now(), findings);
  return findings;
}

Task<WorkloadFindings> FindingServer::find(FindingQuery query) {
  if (raft_.is_leader()) co_return collect(query);
  WorkloadFindings findings;
  const auto response = co_await queries_.ask_leader(kFindingsMethod, encode_json(query));
  if (!response) co_return findings;
  if (auto decoded = decode_json<WorkloadFindings>(*response)) {
    findings = std::move(*decoded);
    findings.source = WorkloadFindings::Source::kLeader;
  }
  co_return findings;
}

}  // namespace panal
