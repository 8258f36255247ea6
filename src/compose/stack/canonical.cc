#include "compose/stack/canonical.h"

#include <algorithm>

#include "base/json_path.h"
#include "base/path.h"
#include "compose/stack/privileges.h"

namespace panal::compose {
namespace {

// Returns the member, and first replaces it with an empty one if it is absent or has another type.
JsonObject& ensure_object(JsonObject& parent, std::string_view key) {
  Json& member = parent[key];
  return member.is_object() ? member.get_object() : member.emplace_object();
}

JsonArray& ensure_array(JsonObject& parent, std::string_view key) {
  Json& member = parent[key];
  return member.is_array() ? member.get_array() : member.emplace_array();
}

void drop_default(JsonObject& object, std::string_view key, const Json& value) {
  if (const Json* member = object.if_contains(key); member && *member == value) object.erase(key);
}

// For these members, the daemon distinguishes zero from absent.
bool keeps_zero(std::string_view parent, std::string_view key) {
  return key == "StopGracePeriod" || key == "Init" || (parent == "RestartPolicy" && key == "Delay");
}

// Returns true for maps with user-defined keys, in which an empty value differs from an absent one.
bool is_user_map(std::string_view key) {
  return key == "Labels" || key == "Options" || key == "DriverOpts" || key == "Sysctls";
}

// Drops empty members and sorts the others by key, so that equal values have equal text. `name` is the key
// under which `value` is stored, and decides which empty members count.
Json prune_empty(const Json& value, std::string_view name) {
  if (value.is_array()) {
    JsonArray items;
    for (const Json& item : value.get_array()) items.push_back(prune_empty(item, name));
    return items;
  }
  if (!value.is_object()) return value;
  std::map<std::string_view, Json> members;
  for (const auto& entry : value.get_object()) {
    const std::string_view key = entry.key();
    Json member = prune_empty(entry.value(), key);
    const bool is_empty = member.is_object() ? member.get_object().empty() : is_blank(member);
    const bool is_meaningful = is_user_map(name) || (keeps_zero(name, key) && !member.is_null());
    if (!is_empty || is_meaningful) members.emplace(key, std::move(member));
  }
  JsonObject out;
  for (auto& [key, member] : members) out[key] = std::move(member);
  return out;
}

// Sorts a list by the JSON text of its items, without their empty members, so that its order does not count.
void sort_items(JsonArray& list) {
  std::vector<std::pair<std::string, Json>> keyed;
  for (Json& item : list) {
    std::string key = dump(prune_empty(item, ""));
    keyed.emplace_back(std::move(key), std::move(item));
  }
  std::ranges::sort(keyed, {}, &std::pair<std::string, Json>::first);
  list.clear();
  for (auto& [key, item] : keyed) list.push_back(std::move(item));
}

void make_absolute(Json& path, std::string_view directory) {
  const std::string text = str(path);
  path = "/" + clean_path(text.starts_with('/') ? text : std::string(directory) + "/" + text);
}

// Applies `transform` to each object, and then sorts the list, so that its order does not count.
template <class Change>
void canonicalize_objects(JsonArray& list, const Change& transform) {
  for (Json& item : list) {
    if (item.is_object()) transform(item.get_object());
  }
  sort_items(list);
}

// Rewrites a ContainerSpec in one notation: sorted lists, normalized capabilities, clean absolute paths, and
// no default isolation.
void normalize_container(JsonObject& container) {
  drop_default(container, "Isolation", "default");
  sort_items(ensure_array(container, "Env"));
  const JsonArray added = ensure_array(container, "CapabilityAdd");
  Capabilities capabilities = normalized_capabilities(added, ensure_array(container, "CapabilityDrop"));
  container["CapabilityAdd"] = std::move(capabilities.added);
  container["CapabilityDrop"] = std::move(capabilities.dropped);
  // An entry is "ADDRESS NAME". The sort is by name and stable, because the order of one name's addresses
  // matters.
  std::ranges::stable_sort(ensure_array(container, "Hosts"), {}, [](const Json& line) {
    const std::string text = str(line);
    return text.substr(text.find(' ') + 1);
  });
  canonicalize_objects(ensure_array(container, "Secrets"), [](JsonObject& secret) {
    make_absolute(ensure_object(secret, "File")["Name"], "/run/secrets");
  });
  canonicalize_objects(ensure_array(container, "Configs"),
                       [](JsonObject& config) { make_absolute(ensure_object(config, "File")["Name"], "/"); });
  canonicalize_objects(ensure_array(container, "Mounts"), [](JsonObject& mount) {
    mount.erase("Consistency");  // it has no effect on Linux
    if (str(mount["Target"]).starts_with('/')) make_absolute(mount["Target"], "/");
    if (str(mount["Source"]).starts_with('/')) make_absolute(mount["Source"], "/");
  });
}

// Returns the parts of a canonical spec that decide whether tasks are replaced. The image and its platforms
// are excluded, because the client resolves them later.
Json task_definition(const Json& spec) {
  JsonObject canonical = std::move(canonical_spec(spec).get_object());
  JsonObject task = std::move(ensure_object(canonical, "TaskTemplate"));
  // `Runtime` does not come from the Compose file, so it is not compared.
  task.erase("Runtime");
  ensure_object(task, "ContainerSpec").erase("Image");
  ensure_object(task, "Placement").erase("Platforms");
  return prune_empty(
      JsonObject{{"TaskTemplate", std::move(task)}, {"EndpointSpec", canonical["EndpointSpec"]}}, "");
}

}  // namespace

Json canonical_spec(Json spec) {
  if (!spec.is_object()) return JsonObject();
  JsonObject& endpoint = ensure_object(spec.get_object(), "EndpointSpec");
  drop_default(endpoint, "Mode", "vip");
  canonicalize_objects(ensure_array(endpoint, "Ports"), [](JsonObject& port) {
    drop_default(port, "Protocol", "tcp");
    drop_default(port, "PublishMode", "ingress");
  });
  JsonObject& task = ensure_object(spec.get_object(), "TaskTemplate");
  normalize_container(ensure_object(task, "ContainerSpec"));
  drop_default(ensure_object(task, "RestartPolicy"), "Condition", "any");
  canonicalize_objects(ensure_array(task, "Networks"),
                       [](JsonObject& network) { sort_items(ensure_array(network, "Aliases")); });
  JsonObject out = std::move(prune_empty(spec, "").get_object());
  if (const Json* mode = spec.get_object().if_contains("Mode"))
    out["Mode"] = *mode;  // "Global" is an empty object
  return out;
}

void preserve_notation(const Json& current, JsonObject& request) {
  if (!current.is_object() || task_definition(current) != task_definition(request)) return;
  JsonObject kept = current.get_object();
  JsonObject& kept_task = ensure_object(kept, "TaskTemplate");
  JsonObject& requested_task = ensure_object(request, "TaskTemplate");
  // The comparison excludes the image and its platforms, so those of the request are kept.
  ensure_object(kept_task, "ContainerSpec")["Image"] =
      ensure_object(requested_task, "ContainerSpec")["Image"];
  ensure_object(kept_task, "Placement")["Platforms"] =
      ensure_object(requested_task, "Placement")["Platforms"];
  requested_task = std::move(kept_task);
  if (const Json* endpoint = kept.if_contains("EndpointSpec")) request["EndpointSpec"] = *endpoint;
}

Json with_network_names(JsonObject spec, const std::map<std::string, std::string>& names) {
  Json* networks = ensure_object(spec, "TaskTemplate").if_contains("Networks");
  if (!networks || !networks->is_array()) return spec;
  for (Json& network : networks->get_array()) {
    const auto name = names.find(string_at(network, {"Target"}));
    if (name != names.end()) network.get_object()["Target"] = name->second;
  }
  return spec;
}

}  // namespace panal::compose
