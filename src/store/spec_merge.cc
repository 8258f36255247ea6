#include "store/spec_merge.h"

#include <set>

#include "base/json_path.h"
#include "model/cluster_json.h"

namespace panal {

// Null stands for a missing member.
static Json merge_json_change(const Json& before, const Json& after, const Json& target) {
  if (before == after) return target;
  if (before == target || !(before.is_object() || after.is_object())) return after;
  const auto member = [](const Json& json, std::string_view key) {
    const Json* found = json.is_object() ? json.get_object().if_contains(key) : nullptr;
    return found ? *found : Json();
  };
  std::set<std::string> keys;
  for (const Json* json : {&after, &target})
    for (const auto& entry : object_at(*json, {})) keys.emplace(entry.key());
  JsonObject merged;
  for (const std::string& key : keys)
    if (Json value = merge_json_change(member(before, key), member(after, key), member(target, key));
        !value.is_null())
      merged[key] = std::move(value);
  return merged;
}

static Json variables_by_name(const ServiceSpec& spec) {
  JsonObject variables;
  for (const std::string& variable : spec.task.container.env)
    variables[variable.substr(0, variable.find('='))] = variable;
  return variables;
}

ServiceSpec merge_spec_change(const ServiceSpec& before, const ServiceSpec& after,
                              const ServiceSpec& target) {
  auto merged = from_json<ServiceSpec>(merge_json_change(to_json(before), to_json(after), to_json(target)));
  if (!merged) return after;
  const std::vector<std::string>& original = before.task.container.env;
  if (original == after.task.container.env || original == target.task.container.env) return *merged;
  const Json variables =
      merge_json_change(variables_by_name(before), variables_by_name(after), variables_by_name(target));
  merged->task.container.env.clear();
  for (const auto& variable : variables.get_object())
    merged->task.container.env.push_back(str(variable.value()));
  return *merged;
}

}  // namespace panal
