#include "swarm/spec/label_scope.h"

#include <algorithm>
#include <map>

#include "base/suggest.h"
#include "base/text.h"
#include "swarm/policy/manager_count.h"
#include "swarm/spec/policies.h"

namespace panal {

namespace {

struct Place {
  std::string title;
  std::vector<std::string> labels;
};

}  // namespace

static const std::map<LabelOf, Place>& places() {
  static const std::map<LabelOf, Place> kPlaces = {
      {LabelOf::kService, {"services", policy_labels()}},
      {LabelOf::kNode, {"nodes", {kMayManageLabel}}},
      {LabelOf::kFile, {"secrets and configs", {"panal.versions", "panal.version-of"}}},
      {LabelOf::kSwarm, {"the swarm (panal swarm managers)", {kManagersLabel}}},
  };
  return kPlaces;
}

std::string why_idle(const std::string& label, LabelOf object) {
  const std::string plain = lower(label);
  if (!plain.starts_with("panal.")) return {};
  const auto& own = places().at(object).labels;
  if (std::ranges::find(own, label) != own.end()) return {};
  const bool is_own = std::ranges::find(own, plain) != own.end();
  for (const auto& [other, place] : places())
    if (!is_own && std::ranges::find(place.labels, plain) != place.labels.end())
      return "label " + label + " has no effect here: it applies only to " + place.title;
  const std::string meant = is_own ? plain : nearest_word(plain, own);
  return meant.empty() ? "" : "unknown label " + label + ": did you mean " + meant + "?";
}

Result<> check_places(const Labels& labels, const Labels& before, LabelOf object) {
  for (const auto& [label, value] : labels)
    if (const std::string why = before.contains(label) ? "" : why_idle(label, object); !why.empty())
      return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + why);
  return {};
}

}  // namespace panal
