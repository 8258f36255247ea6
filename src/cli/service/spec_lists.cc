// Lists of a spec. What --X-rm names goes before --X-add adds, so that an entry can be changed in one go.
#include <algorithm>
#include <functional>
#include <set>

#include "cli/options/addresses.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/service_ports.h"
#include "cli/service/spec.h"

namespace panal::cli {

namespace {

using Key = std::function<std::string(const Json&)>;

/// `--env` of create or `--env-add` of update.
const std::vector<std::string>& added(const Args& args, const std::string& flag) {
  return args.has(flag + "-add") ? args.all(flag + "-add") : args.all(flag);
}

void remove(JsonArray& list, const Key& key, const std::string& wanted) {
  list.erase(std::remove_if(list.begin(), list.end(), [&](const Json& item) { return key(item) == wanted; }),
             list.end());
}
void replace(JsonArray& list, const Key& key, Json item) {
  remove(list, key, key(item));
  list.push_back(std::move(item));
}

std::string itself(const Json& item) { return str(item); }
std::string before_equals(const Json& item) { return str(item).substr(0, str(item).find('=')); }
Key field(std::string name) {
  return [name](const Json& item) { return text_at(item, {name}); };
}

void change_texts(const Args& args, const std::string& flag, JsonObject& parent, const char* name,
                  const Key& key = itself) {
  const auto& more = added(args, flag);
  const auto& less = args.all(flag + "-rm");
  if (more.empty() && less.empty()) return;
  JsonArray& list = inner_array(parent, name);
  for (const auto& text : less) remove(list, key, text);
  for (const auto& text : more) replace(list, key, Json(text));
}

void change_pairs(const Args& args, const std::string& flag, JsonObject& parent, const char* name) {
  const auto& more = added(args, flag);
  const auto& less = args.all(flag + "-rm");
  if (more.empty() && less.empty()) return;
  JsonObject& map = inner_object(parent, name);
  for (const auto& key : less) map.erase(flag == "sysctl" ? key.substr(0, key.find('=')) : key);
  for (const auto& text : more) {
    const size_t equals = text.find('=');
    map[text.substr(0, equals)] = equals == text.npos ? "" : text.substr(equals + 1);
  }
}

using Capabilities = std::set<std::string>;

Capabilities capabilities_of(const Json& names) {
  Capabilities out;
  for (const Json& name : array_at(names, {})) out.insert(capability(str(name)));
  return out;
}

// Adding a capability that the spec drops only takes back the drop, and the other way round. If both flags
// name one, adding wins. RESET empties the list, and ALL replaces its other entries.
void change_capabilities(const Session& s, JsonObject& container) {
  const Args& args = s.args;
  if (!args.has("cap-add") && !args.has("cap-drop")) return;
  Capabilities added = capabilities_of(inner_array(container, "CapabilityAdd"));
  Capabilities dropped = capabilities_of(inner_array(container, "CapabilityDrop"));
  Capabilities to_add = capabilities_of(texts(args.all("cap-add")));
  Capabilities to_drop = capabilities_of(texts(args.all("cap-drop")));
  if (s.command.name == "service create") {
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
    container[key] = names.contains("ALL") ? Json(JsonArray{"ALL"}) : texts({names.begin(), names.end()});
}

/// Removes NAME, or NAME:ADDRESS, from lines of the form "ADDRESS NAME...". Other names on a line stay.
JsonArray without_host(const JsonArray& lines, const std::string& text) {
  const size_t sign = text.find_first_of("=:");
  const std::string address = sign == text.npos ? "" : text.substr(sign + 1);
  JsonArray out;
  for (const Json& line : lines) {
    std::vector<std::string> fields = split(str(line), ' ');
    std::erase(fields, "");
    if (!fields.empty() && (address.empty() || fields[0] == address))
      fields.erase(std::remove(fields.begin() + 1, fields.end(), text.substr(0, sign)), fields.end());
    if (fields.size() > 1) out.emplace_back(join(fields, " "));
  }
  return out;
}

Result<> change_hosts(const Args& args, JsonObject& container) {
  const auto& more = added(args, "host");
  if (more.empty() && !args.has("host-rm")) return {};
  JsonArray& lines = inner_array(container, "Hosts");
  for (const auto& text : args.all("host-rm")) lines = without_host(lines, text);
  for (const auto& text : more) {
    TRY(const ExtraHost host, parse_extra_host(text));
    const Json line(host.address + " " + host.name);
    if (std::ranges::find(lines, line) == lines.end()) lines.push_back(line);
  }
  return {};
}

Result<> change_ports(const Args& args, JsonObject& spec) {
  const auto& more = added(args, "publish");
  if (more.empty() && !args.has("publish-rm")) return {};
  JsonArray& ports = inner_array(inner_object(spec, "EndpointSpec"), "Ports");
  for (const auto& text : args.all("publish-rm")) TRYV(remove_port(text, ports));
  for (const auto& text : more) {
    TRY(const JsonArray given, parse_service_port(text));
    for (const auto& port : given)
      replace(
          ports,
          [](const Json& p) {
            return text_at(p, {"TargetPort"}) + "/" + text_at(p, {"Protocol"}) + "/" +
                   text_at(p, {"PublishMode"}) + "/" + text_at(p, {"PublishedPort"});
          },
          port);
  }
  return {};
}

Result<> change_mounts(const Args& args, JsonObject& container) {
  const auto& more = added(args, "mount");
  if (more.empty() && !args.has("mount-rm")) return {};
  JsonArray& mounts = inner_array(container, "Mounts");
  for (const auto& target : args.all("mount-rm")) remove(mounts, field("Target"), target);
  for (const auto& text : more) {
    auto mount = parse_mount(text);
    if (!mount)
      return fail(Code::kInvalid,
                  "invalid argument \"" + text + "\" for \"--mount\" flag: " + mount.error().message);
    replace(mounts, field("Target"), std::move(*mount));
  }
  return {};
}

Result<> change_ulimits(const Args& args, JsonObject& container) {
  const auto& more = added(args, "ulimit");
  if (more.empty() && !args.has("ulimit-rm")) return {};
  JsonArray& limits = inner_array(container, "Ulimits");
  for (const auto& name : args.all("ulimit-rm"))
    remove(limits, field("Name"), name.substr(0, name.find('=')));
  for (const auto& text : more) {
    TRY(Json limit, parse_ulimit(text));
    replace(limits, field("Name"), std::move(limit));
  }
  return {};
}

Result<> change_placement(const Args& args, JsonObject& task) {
  for (const auto& text : added(args, "constraint"))
    if (text.find("==") == text.npos && text.find("!=") == text.npos)
      return fail(Code::kInvalid,
                  "constraint \"" + text + "\" must contain the operator == or !=" +
                      (text.contains('=')
                           ? ": did you mean \"" + std::string(text).replace(text.find('='), 1, "==") + "\"?"
                           : ""));
  const auto& more = added(args, "placement-pref");
  if (args.has("constraint") || args.has("constraint-add") || args.has("constraint-rm"))
    change_texts(args, "constraint", inner_object(task, "Placement"), "Constraints");
  if (more.empty() && !args.has("placement-pref-rm")) return {};
  JsonArray& wishes = inner_array(inner_object(task, "Placement"), "Preferences");
  const auto preference = [](const std::string& text) -> Result<Json> {
    if (!text.starts_with("spread="))
      return fail(Code::kInvalid, "invalid placement preference \"" + text +
                                      "\": expected spread=LABEL, such as spread=node.labels.zone");
    return Json(JsonObject{{"Spread", JsonObject{{"SpreadDescriptor", text.substr(7)}}}});
  };
  const Key key = [](const Json& item) { return text_at(item, {"Spread", "SpreadDescriptor"}); };
  for (const auto& text : args.all("placement-pref-rm")) {
    TRY(const Json gone, preference(text));
    remove(wishes, key, key(gone));
  }
  for (const auto& text : more) {
    TRY(Json wish, preference(text));
    replace(wishes, key, std::move(wish));
  }
  return {};
}

Result<> change_generic(const Args& args, JsonObject& task) {
  const auto& more = added(args, "generic-resource");
  if (more.empty() && !args.has("generic-resource-rm")) return {};
  JsonArray& all =
      inner_array(inner_object(inner_object(task, "Resources"), "Reservations"), "GenericResources");
  const Key key = [](const Json& item) {
    return text_at(item, {"DiscreteResourceSpec", "Kind"}) + text_at(item, {"NamedResourceSpec", "Kind"});
  };
  for (const auto& kind : args.all("generic-resource-rm")) remove(all, key, kind);
  for (const auto& text : more) {
    const size_t equals = text.find('=');
    const auto count = equals == text.npos ? std::nullopt : parse_int(text.substr(equals + 1));
    if (!count)
      return fail(Code::kInvalid,
                  "invalid generic-resource request `" + text +
                      "`, Named Generic Resources is not supported for service create or update");
    replace(all, key,
            JsonObject{
                {"DiscreteResourceSpec", JsonObject{{"Kind", text.substr(0, equals)}, {"Value", *count}}}});
  }
  return {};
}

Result<> change_variables(const Args& args, JsonObject& container) {
  TRY(const auto more, variables(args, args.has("env-add") ? "env-add" : "env", true));
  if (more.empty() && !args.has("env-rm")) return {};
  JsonArray& env = inner_array(container, "Env");
  for (const auto& name : args.all("env-rm")) remove(env, before_equals, name);
  for (const auto& text : more) replace(env, before_equals, Json(text));
  return {};
}

}  // namespace

Result<> change_lists(Session& s, JsonObject& spec) {
  const Args& args = s.args;
  JsonObject& task = inner_object(spec, "TaskTemplate");
  JsonObject& container = inner_object(task, "ContainerSpec");
  TRYV(change_variables(args, container));
  TRYV(change_hosts(args, container));
  TRYV(change_mounts(args, container));
  TRYV(change_ulimits(args, container));
  TRYV(change_placement(args, task));
  TRYV(change_generic(args, task));
  TRYV(change_ports(args, spec));
  change_capabilities(s, container);
  change_texts(args, "group", container, "Groups");
  change_pairs(args, "label", spec, "Labels");
  change_pairs(args, "container-label", container, "Labels");
  change_pairs(args, "sysctl", container, "Sysctls");
  for (const auto& [flag, key] :
       {std::pair{"dns", "Nameservers"}, {"dns-search", "Search"}, {"dns-option", "Options"}}) {
    const std::string name = flag;
    if (args.has(name) || args.has(name + "-add") || args.has(name + "-rm"))
      change_texts(args, name, inner_object(container, "DNSConfig"), key);
  }
  return {};
}

}  // namespace panal::cli
