#include "swarm/scheduler/generic_resources.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

Result<std::vector<GenericResource>> parse_generic_resources(const std::vector<std::string>& texts) {
  const auto bad = [](const std::string& why) {
    return fail(Code::kInvalid, "could not parse GenericResource: " + why);
  };
  std::vector<GenericResource> out;
  for (const auto& text : texts) {
    const size_t equals = text.find('=');
    const std::string kind(trim(text.substr(0, equals)));
    const std::string value(equals == std::string::npos ? "" : trim(text.substr(equals + 1)));
    if (kind.empty() || value.empty() || value.contains('='))
      return bad("incorrect term " + text + ", missing '=' or malformed expression");
    const auto count = parse_int(value);
    if (count && *count < 0) return bad("cannot ask for negative resource " + kind);
    const GenericResource one{kind, count ? "" : value, count.value_or(0)};
    for (const auto& other : out) {
      if (other.kind != kind) continue;
      if (count || other.name.empty()) return bad("mixed discrete and named resources: " + kind);
      if (other.name == value) return bad(kind + "=" + value + " is listed twice");
    }
    out.push_back(one);
  }
  return out;
}

std::vector<GenericResource> without_resources(std::vector<GenericResource> all,
                                               const std::vector<GenericResource>& held) {
  for (const auto& h : held) {
    const auto it = std::ranges::find_if(
        all, [&](const GenericResource& r) { return r.kind == h.kind && r.name == h.name; });
    if (it == all.end()) continue;  // the node has less than it had
    it->count -= h.count;
    if (!h.name.empty()) all.erase(it);
  }
  return all;
}

std::optional<std::vector<GenericResource>> take_resources(const std::vector<GenericResource>& free,
                                                           const std::vector<GenericResource>& wanted) {
  std::vector<GenericResource> taken;
  for (const auto& want : wanted) {
    if (!want.name.empty()) {
      if (std::ranges::find(free, want) == free.end()) return std::nullopt;
      taken.push_back(want);
      continue;
    }
    int64_t missing = want.count;
    for (const auto& r : free) {
      if (missing <= 0 || r.kind != want.kind) continue;
      if (r.name.empty() && r.count < missing) return std::nullopt;
      taken.push_back(r.name.empty() ? GenericResource{r.kind, "", missing} : r);
      missing = r.name.empty() ? 0 : missing - 1;
    }
    if (missing > 0) return std::nullopt;
  }
  return taken;
}

}  // namespace panal
