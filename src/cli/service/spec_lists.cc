// Applies the flags that edit lists and maps in a service spec. Removals apply before additions, so that one
// command can replace an entry.
#include <algorithm>
#include <functional>
#include <set>

#include "base/go_number.h"
#include "cli/options/addresses.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/service_ports.h"
#include "cli/service/spec_devices.h"
#include "cli/service/spec_from_flags.h"

namespace panal::cli {

namespace {

// Returns the key that identifies a list entry, such as the target of a mount.
using KeyFunction = std::function<std::string(const Json&)>;

// Returns the values of a flag such as --env for `create`, or of --env-add for `update`.
const std::vector<std::string>& values_to_add(const Args& args, const std::string& flag) {
  return args.has(flag + "-add") ? args.get_list(flag + "-add") : args.get_list(flag);
}

void remove_by_key(JsonArray& list, const KeyFunction& key, const std::string& value) {
  list.erase(std::remove_if(list.begin(), list.end(), [&](const Json& item) { return key(item) == value; }),
             list.end());
}
void replace_by_key(JsonArray& list, const KeyFunction& key, Json item) {
  remove_by_key(list, key, key(item));
  list.push_back(std::move(item));
}

std::string identity_key(const Json& item) { return str(item); }
// Returns the NAME of a NAME=VALUE entry.
std::string name_key(const Json& item) { return str(item).substr(0, str(item).find('=')); }
KeyFunction field_key(std::string name) {
  return [name](const Json& item) { return string_at(item, {name}); };
}

// Applies --FLAG, --FLAG-add and --FLAG-rm to the list `parent[name]`. `key` identifies an entry.
void update_strings(const Args& args, const std::string& flag, JsonObject& parent, const char* name,
                    const KeyFunction& key = identity_key) {
  const auto& to_add = values_to_add(args, flag);
  const auto& to_remove = args.get_list(flag + "-rm");
  if (to_add.empty() && to_remove.empty()) return;
  JsonArray& list = ensure_array(parent, name);
  for (const auto& text : to_remove) remove_by_key(list, key, text);
  for (const auto& text : to_add) replace_by_key(list, key, Json(text));
}

// Applies --FLAG, --FLAG-add and --FLAG-rm to the map `parent[name]`. Only --sysctl-rm also accepts
// KEY=VALUE, whose value it ignores.
void update_map(const Args& args, const std::string& flag, JsonObject& parent, const char* name) {
  const auto& to_add = values_to_add(args, flag);
  const auto& to_remove = args.get_list(flag + "-rm");
  if (to_add.empty() && to_remove.empty()) return;
  JsonObject& map = ensure_object(parent, name);
  for (const auto& key : to_remove) map.erase(flag == "sysctl" ? key.substr(0, key.find('=')) : key);
  for (const auto& text : to_add) {
    const size_t equals = text.find('=');
    map[text.substr(0, equals)] = equals == text.npos ? "" : text.substr(equals + 1);
  }
}

using Capabilities = std::set<std::string>;

Capabilities normalize_capabilities(const Json& names) {
  Capabilities out;
  for (const Json& name : array_at(names, {})) out.insert(normalize_capability(str(name)));
  return out;
}

// Adding a capability that the spec drops only cancels the drop, and vice versa. If both flags name a
// capability, adding wins. RESET empties the list, and ALL replaces its other entries.
void update_capabilities(const Session& session, JsonObject& container) {
  const Args& args = session.args;
  if (!args.has("cap-add") && !args.has("cap-drop")) return;
  Capabilities added = normalize_capabilities(ensure_array(container, "CapabilityAdd"));
  Capabilities dropped = normalize_capabilities(ensure_array(container, "CapabilityDrop"));
  Capabilities to_add = normalize_capabilities(to_json_array(args.get_list("cap-add")));
  Capabilities to_drop = normalize_capabilities(to_json_array(args.get_list("cap-drop")));
  // On creation, ALL replaces the other names of its flag before they can cancel those of the opposite flag.
  if (session.command.name == "service create") {
    if (to_add.contains("ALL")) to_add = {"ALL"};
    if (to_drop.contains("ALL")) to_drop = {"ALL"};
  }
  if (to_add.erase("RESET")) added.clear();
  if (to_drop.erase("RESET")) dropped.clear();
  for (const std::string& name : to_drop)
    if (!to_add.contains(name) && added.erase(name) == 0) dropped.insert(name);
  for (const std::string& name : to_add)
    if (dropped.erase(name) == 0) added.insert(name);
  for (const auto& [key, names] : {std::pair{"CapabilityAdd", added}, {"CapabilityDrop", dropped}})
    container[key] =
        names.contains("ALL") ? Json(JsonArray{"ALL"}) : to_json_array({names.begin(), names.end()});
}

// Removes NAME, or NAME:ADDRESS, from lines of the form "ADDRESS NAME...". Other names on a line stay.
JsonArray without_host(const JsonArray& lines, const std::string& text) {
  const size_t separator = text.find_first_of("=:");
  const std::string address = separator == text.npos ? "" : text.substr(separator + 1);
  JsonArray out;
  for (const Json& line : lines) {
    std::vector<std::string> fields = split(str(line), ' ');
    std::erase(fields, "");
    if (!fields.empty() && (address.empty() || fields[0] == address))
      fields.erase(std::remove(fields.begin() + 1, fields.end(), text.substr(0, separator)), fields.end());
    if (fields.size() > 1) out.emplace_back(join(fields, " "));
  }
  return out;
}

Result<> update_hosts(const Args& args, JsonObject& container) {
  const auto& to_add = values_to_add(args, "host");
  if (to_add.empty() && !args.has("host-rm")) return {};
  JsonArray& lines = ensure_array(container, "Hosts");
  for (const auto& text : args.get_list("host-rm")) lines = without_host(lines, text);
  for (const auto& text : to_add) {
    TRY(const ExtraHost host, parse_extra_host(text));
    // A service spec has the order of /etc/hosts, with the address first.
    const Json line(host.address + " " + host.name);
    if (std::ranges::find(lines, line) == lines.end()) lines.push_back(line);
  }
  return {};
}

Result<> update_ports(const Args& args, JsonObject& spec) {
  const auto& to_add = values_to_add(args, "publish");
  if (to_add.empty() && !args.has("publish-rm")) return {};
  JsonArray& ports = ensure_array(ensure_object(spec, "EndpointSpec"), "Ports");
  for (const auto& text : args.get_list("publish-rm")) TRYV(remove_port(text, ports));
  for (const auto& text : to_add) {
    TRY(const JsonArray parsed, parse_service_port(text));
    // A new port replaces only an entry with the same target, protocol, mode and published port.
    for (const auto& port : parsed)
      replace_by_key(
          ports,
          [](const Json& entry) {
            return string_at(entry, {"TargetPort"}) + "/" + string_at(entry, {"Protocol"}) + "/" +
                   string_at(entry, {"PublishMode"}) + "/" + string_at(entry, {"PublishedPort"});
          },
          port);
  }
  return {};
}

Result<> update_mounts(const Args& args, JsonObject& container) {
  const auto& to_add = values_to_add(args, "mount");
  if (to_add.empty() && !args.has("mount-rm")) return {};
  JsonArray& mounts = ensure_array(container, "Mounts");
  for (const auto& target : args.get_list("mount-rm")) remove_by_key(mounts, field_key("Target"), target);
  for (const auto& text : to_add) {
    auto mount = parse_mount(text);
    if (!mount) return invalid_flag_value("--mount", text, mount.error().message);
    replace_by_key(mounts, field_key("Target"), std::move(*mount));
  }
  return {};
}

Result<> update_ulimits(const Args& args, JsonObject& container) {
  const auto& to_add = values_to_add(args, "ulimit");
  if (to_add.empty() && !args.has("ulimit-rm")) return {};
  JsonArray& ulimits = ensure_array(container, "Ulimits");
  for (const auto& name : args.get_list("ulimit-rm"))
    remove_by_key(ulimits, field_key("Name"), name.substr(0, name.find('=')));
  for (const auto& text : to_add) {
    TRY(Json ulimit, parse_ulimit(text));
    replace_by_key(ulimits, field_key("Name"), std::move(ulimit));
  }
  return {};
}

// Applies the flags for placement constraints and placement preferences.
Result<> update_placement(const Args& args, JsonObject& task) {
  for (const auto& text : values_to_add(args, "constraint"))
    if (text.find("==") == text.npos && text.find("!=") == text.npos)
      return fail(Code::kInvalid,
                  "constraint \"" + text + "\" must contain the operator == or !=" +
                      (text.contains('=')
                           ? ": did you mean \"" + std::string(text).replace(text.find('='), 1, "==") + "\"?"
                           : ""));
  const auto& to_add = values_to_add(args, "placement-pref");
  if (args.has("constraint") || args.has("constraint-add") || args.has("constraint-rm"))
    update_strings(args, "constraint", ensure_object(task, "Placement"), "Constraints");
  if (to_add.empty() && !args.has("placement-pref-rm")) return {};
  JsonArray& preferences = ensure_array(ensure_object(task, "Placement"), "Preferences");
  const auto parse_preference = [](const std::string& text) -> Result<Json> {
    if (!text.starts_with("spread="))
      return fail(Code::kInvalid, "invalid placement preference \"" + text +
                                      "\": expected spread=LABEL, such as spread=node.labels.zone");
    return Json(JsonObject{{"Spread", JsonObject{{"SpreadDescriptor", text.substr(7)}}}});
  };
  const KeyFunction key = [](const Json& item) { return string_at(item, {"Spread", "SpreadDescriptor"}); };
  for (const auto& text : args.get_list("placement-pref-rm")) {
    TRY(const Json removed, parse_preference(text));
    remove_by_key(preferences, key, key(removed));
  }
  for (const auto& text : to_add) {
    TRY(Json preference, parse_preference(text));
    replace_by_key(preferences, key, std::move(preference));
  }
  return {};
}

Result<> update_generic_resources(const Args& args, JsonObject& task) {
  const auto& to_add = values_to_add(args, "generic-resource");
  if (to_add.empty() && !args.has("generic-resource-rm")) return {};
  JsonArray& resources =
      ensure_array(ensure_object(ensure_object(task, "Resources"), "Reservations"), "GenericResources");
  const KeyFunction key = [](const Json& item) {
    return string_at(item, {"DiscreteResourceSpec", "Kind"}) + string_at(item, {"NamedResourceSpec", "Kind"});
  };
  for (const auto& kind : args.get_list("generic-resource-rm")) remove_by_key(resources, key, kind);
  for (const auto& text : to_add) {
    const size_t equals = text.find('=');
    const auto count = equals == text.npos ? std::nullopt : parse_go_decimal(trim(text.substr(equals + 1)));
    // Nodes can advertise named resources, such as gpu=UUID, but a service can reserve only a number.
    if (!count)
      return fail(Code::kInvalid,
                  "invalid generic-resource request `" + text +
                      "`, Named Generic Resources is not supported for service create or update");
    replace_by_key(
        resources, key,
        JsonObject{{"DiscreteResourceSpec",
                    JsonObject{{"Kind", std::string(trim(text.substr(0, equals)))}, {"Value", *count}}}});
  }
  return {};
}

Result<> update_env(const Args& args, JsonObject& container) {
  TRY(const auto to_add, collect_env(args, args.has("env-add") ? "env-add" : "env", /*keep_unset=*/true));
  if (to_add.empty() && !args.has("env-rm")) return {};
  JsonArray& env = ensure_array(container, "Env");
  for (const auto& name : args.get_list("env-rm")) remove_by_key(env, name_key, name);
  for (const auto& text : to_add) replace_by_key(env, name_key, Json(text));
  return {};
}

}  // namespace

Result<> apply_list_flags(Session& session, JsonObject& spec) {
  const Args& args = session.args;
  JsonObject& task = ensure_object(spec, "TaskTemplate");
  JsonObject& container = ensure_object(task, "ContainerSpec");
  TRYV(update_env(args, container));
  TRYV(update_hosts(args, container));
  TRYV(update_mounts(args, container));
  TRYV(update_ulimits(args, container));
  TRYV(update_placement(args, task));
  TRYV(update_generic_resources(args, task));
  TRYV(update_ports(args, spec));
  update_capabilities(session, container);
  update_strings(args, "group", container, "Groups");
  update_map(args, "label", spec, "Labels");
  update_map(args, "container-label", container, "Labels");
  update_map(args, "sysctl", container, "Sysctls");
  for (const auto& [flag, key] :
       {std::pair{"dns", "Nameservers"}, {"dns-search", "Search"}, {"dns-option", "Options"}}) {
    const std::string name = flag;
    if (args.has(name) || args.has(name + "-add") || args.has(name + "-rm"))
      update_strings(args, name, ensure_object(container, "DNSConfig"), key);
  }
  return apply_device_flags(session, spec);
}

}  // namespace panal::cli
