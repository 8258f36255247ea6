#include "cli/history/requests.h"

#include <set>

#include "cli/command/session.h"

namespace panal::cli {

Result<Json> request_history(const client::Client& client, const std::string& method,
                             const client::Query& query) {
  const Result<std::string> response = client.call(method, query.target());
  if (response) return parse_json(*response);
  if (!response.error().is(client::kUnknownRoute)) return fail(response.error());
  return fail(Code::kUnsupported, "this daemon keeps no history: it needs Panal 0.22.0 or later");
}

client::Query& add_period(client::Query& query, const client::TimeRange& range) {
  if (range.since) query.add("since", rfc3339_nano(*range.since));
  if (range.until) query.add("until", rfc3339_nano(*range.until));
  return query;
}

int report_history_gaps(const std::vector<history::Gap>& gaps) {
  std::set<std::string> lines;
  for (const history::Gap& gap : gaps)
    lines.insert("The history of " + gap.node + " is incomplete: " + gap.error);
  return print_errors({lines.begin(), lines.end()});
}

}  // namespace panal::cli
