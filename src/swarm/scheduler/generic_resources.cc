#include "swarm/scheduler/generic_resources.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

Result<std::vector<GenericResource>> parse_generic_resources(const std::vector<std::string>& texts) {
  const auto invalid = [](const std::string& reason) {
    return fail(Code::kInvalid, "could not parse GenericResource: " + reason);
  };
  std::vector<GenericResource> out;
  for (const auto& text : texts) {
    const size_t equals = text.find('=');
    const std::string kind(trim(text.substr(0, equals)));
    const std::string value(equals == std::string::npos ? "" : trim(text.substr(equals + 1)));
    if (kind.empty() || value.empty() || value.contains('='))
      return invalid("incorrect term " + text + ", missing '=' or malformed expression");
    const auto count = parse_int(value);
    if (count && *count < 0) return invalid("cannot ask for negative resource " + kind);
    const GenericResource resource{kind, count ? "" : value, count.value_or(0)};
    for (const auto& other : out) {
      if (other.kind != kind) continue;
      if (count || other.name.empty()) return invalid("mixed discrete and named resources: " + kind);
      if (other.name == value) return invalid(kind + "=" + value + " is listed twice");
    }
    out.push_back(resource);
  }
  return out;
}

std::vector<GenericResource> subtract_resources(std::vector<GenericResource> all,
                                                const std::vector<GenericResource>& held) {
  for (const auto& claimed : held) {
    const auto it = std::ranges::find_if(
        all, [&](const GenericResource& r) { return r.kind == claimed.kind && r.name == claimed.name; });
    if (it == all.end()) continue;  // the node no longer advertises it
    it->count -= claimed.count;
    if (!claimed.name.empty()) all.erase(it);
  }
  return all;
}

std::optional<std::vector<GenericResource>> select_resources(const std::vector<GenericResource>& free,
                                                             const std::vector<GenericResource>& requested) {
  std::vector<GenericResource> claimed;
  for (const auto& request : requested) {
    if (!request.name.empty()) {
      if (std::ranges::find(free, request) == free.end()) return std::nullopt;
      claimed.push_back(request);
      continue;
    }
    // A node offers a kind either as one count, which has no name, or as named items that count as one each.
    int64_t missing = request.count;
    for (const auto& r : free) {
      if (missing <= 0 || r.kind != request.kind) continue;
      // A count is in addition to the resources that are requested by name.
      if (!r.name.empty() && std::ranges::find(requested, r) != requested.end()) continue;
      if (r.name.empty() && r.count < missing) return std::nullopt;
      claimed.push_back(r.name.empty() ? GenericResource{r.kind, "", missing} : r);
      missing = r.name.empty() ? 0 : missing - 1;
    }
    if (missing > 0) return std::nullopt;
  }
  return claimed;
}

}  // namespace panal
