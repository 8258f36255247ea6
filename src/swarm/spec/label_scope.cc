#include "swarm/spec/label_scope.h"

#include <algorithm>
#include <map>

#include "base/suggest.h"
#include "base/text.h"
#include "swarm/spec/policies.h"

namespace panal {

namespace {

struct ScopeLabels {
  std::string title;
  std::vector<std::string> labels;
};

}  // namespace

static const std::map<LabelScope, ScopeLabels>& labels_by_scope() {
  static const std::map<LabelScope, ScopeLabels> kScopes = {
      {LabelScope::kService, {"services", service_labels()}},
      {LabelScope::kNode, {"nodes", {kManagerCandidateLabel, "panal.ingress"}}},
      {LabelScope::kSecret, {"secrets and configs", {kVersionsLabel, kVersionOfLabel}}},
      {LabelScope::kSwarm, {"the swarm (panal swarm managers)", {kManagersLabel}}},
  };
  return kScopes;
}

std::string explain_ineffective_label(const std::string& label, LabelScope scope) {
  const std::string lowercase = lower(label);
  if (!lowercase.starts_with("panal.")) return {};
  // The name of a route follows this prefix, so the whole label is in no list.
  if (constexpr std::string_view kRoute = "panal.ingress."; lowercase.starts_with(kRoute)) {
    if (scope != LabelScope::kService)
      return "label " + label + " has no effect here: it applies only to services";
    return label.starts_with(kRoute) ? "" : "unknown label " + label + ": did you mean " + lowercase + "?";
  }
  const auto& allowed = labels_by_scope().at(scope).labels;
  if (std::ranges::find(allowed, label) != allowed.end()) return {};
  const bool is_allowed = std::ranges::find(allowed, lowercase) != allowed.end();
  for (const auto& [other, entry] : labels_by_scope())
    if (!is_allowed && std::ranges::find(entry.labels, lowercase) != entry.labels.end())
      return "label " + label + " has no effect here: it applies only to " + entry.title;
  const std::string suggestion = is_allowed ? lowercase : closest_match(lowercase, allowed);
  return suggestion.empty() ? "" : "unknown label " + label + ": did you mean " + suggestion + "?";
}

Result<> check_label_scope(const Labels& labels, const Labels& before, LabelScope scope) {
  for (const auto& [label, value] : labels)
    if (const std::string reason = before.contains(label) ? "" : explain_ineffective_label(label, scope);
        !reason.empty())
      return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + reason);
  return {};
}

}  // namespace panal
