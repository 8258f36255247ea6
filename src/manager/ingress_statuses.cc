#include "manager/ingress_statuses.h"

#include "base/json.h"
#include "base/text.h"

namespace panal {

static constexpr const char* kListMethod = "/panal.Manager/IngressStatuses";
static constexpr const char* kProblemsRequest = "problems";  // Any other request selects all nodes.
static constexpr size_t kMaxProblems = 32;
static constexpr size_t kMaxTextBytes = 512;

// Truncates the text and replaces its control characters, because it ends up in terminals.
static void sanitize(std::string& text) {
  text = to_utf8(std::string_view(text).substr(0, kMaxTextBytes));
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = ' ';
}

IngressStatuses::IngressStatuses(LeaderQueries& queries, const RaftNode& raft)
    : queries_(queries), raft_(raft) {
  queries_.add(kListMethod, [this](const std::string& request) {
    return encode_json(selected(request == kProblemsRequest ? Select::kWithProblems : Select::kAll));
  });
}

void IngressStatuses::record(const std::string& node_id, IngressStatus status) {
  // An empty status has nothing to report, so it removes the entry.
  if (status == IngressStatus{}) return forget(node_id);
  if (status.problems.size() > kMaxProblems) status.problems.resize(kMaxProblems);
  if (status.applied_routes && status.applied_routes->size() > kMaxAppliedRoutes)
    status.applied_routes->resize(kMaxAppliedRoutes);
  sanitize(status.error);
  for (RouteProblem& problem : status.problems)
    for (std::string* text : {&problem.route_id, &problem.route, &problem.error}) sanitize(*text);
  if (status.container_routes.size() > kMaxFailingContainerRoutes)
    status.container_routes.resize(kMaxFailingContainerRoutes);
  for (FailingRoute& route : status.container_routes)
    for (std::string* text : {&route.host, &route.path, &route.label, &route.source, &route.error,
                              &route.certificate, &route.expires, &route.certificate_error})
      sanitize(*text);
  const bool has_started = status.is_serving && !reports_[node_id].is_serving;
  reports_[node_id] = status;  // Unlike a move, a copy drops the unused capacity.
  if (has_started) on_proxy_started();
}

IngressStatusMap IngressStatuses::selected(Select select) const {
  IngressStatusMap statuses;
  for (const auto& [node_id, status] : reports_)
    if (select == Select::kAll || status.has_problems()) statuses.emplace(node_id, status);
  return statuses;
}

Task<Result<IngressStatusMap>> IngressStatuses::list(Select select) {
  if (raft_.is_leader()) co_return selected(select);
  const std::string request = select == Select::kWithProblems ? kProblemsRequest : "";
  CO_TRY(const std::string response, co_await queries_.ask_leader(kListMethod, request));
  co_return decode_json<IngressStatusMap>(response);
}

}  // namespace panal
