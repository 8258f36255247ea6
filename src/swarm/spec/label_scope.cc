#include "swarm/spec/label_scope.h"

#include <algorithm>
#include <map>

#include "base/suggest.h"
#include "base/text.h"
#include "model/workload_verdict.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/spec/policies.h"
#include "swarm/volumes/mounts.h"

namespace panal {

namespace {

struct ScopeLabels {
  std::string title;
  std::vector<std::string> labels;
};

}  // namespace

static constexpr const char* kRouteLabel = "panal.ingress";

// service_labels() omits these, because the labels in that list are rejected on containers.
static std::vector<std::string> with_container_labels(std::vector<std::string> labels) {
  labels.insert(labels.end(), {kRouteLabel, kCheckPortsLabel});
  return labels;
}

static const std::map<LabelScope, ScopeLabels>& labels_by_scope() {
  static const std::map<LabelScope, ScopeLabels> kScopes = {
      {LabelScope::kService, {"services", with_container_labels(service_labels())}},
      {LabelScope::kNode,
       {"nodes",
        {kManagerCandidateLabel, kRouteLabel, kPublishLabel, kVolumeReplicasLabel, kFloatingAddressLabel}}},
      {LabelScope::kSecret, {"secrets and configs", {kVersionsLabel, kVersionOfLabel}}},
      {LabelScope::kSwarm, {"the swarm (panal swarm managers)", {kManagersLabel}}},
  };
  return kScopes;
}

std::string explain_ineffective_label(const std::string& label, LabelScope scope) {
  const std::string lowercase = lower(label);
  if (!lowercase.starts_with("panal.")) return {};
  // The name of a route follows this prefix, so the whole label is in no list.
  if (const std::string prefix = std::string(kRouteLabel) + "."; lowercase.starts_with(prefix)) {
    if (scope != LabelScope::kService)
      return "label " + label + " has no effect here: it applies only to services";
    return label.starts_with(prefix) ? "" : "unknown label " + label + ": did you mean " + lowercase + "?";
  }
  const auto& allowed = labels_by_scope().at(scope).labels;
  if (std::ranges::find(allowed, label) != allowed.end()) return {};
  // The label is miscapitalized, belongs to another scope, or is misspelled. One that resembles no known
  // label is accepted.
  const bool differs_only_in_case = std::ranges::find(allowed, lowercase) != allowed.end();
  for (const auto& [other, entry] : labels_by_scope())
    if (!differs_only_in_case && std::ranges::find(entry.labels, lowercase) != entry.labels.end())
      return "label " + label + " has no effect here: it applies only to " + entry.title;
  const std::string suggestion = differs_only_in_case ? lowercase : closest_match(lowercase, allowed);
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
