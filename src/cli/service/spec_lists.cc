// Applies the flags that edit lists and maps in a service spec. Removals apply before additions, so that one
// command can replace an entry.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <set>

#include "base/go_number.h"
#include "cli/command/hints.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/network.h"
#include "cli/options/ports.h"
#include "cli/service/spec_from_flags.h"
#include "client/networks.h"
#include "client/swarm.h"
#include "model/device_labels.h"
#include "model/loopback_ports.h"

namespace panal::cli {

namespace {

// Returns the values of a flag such as --env for `create`, or of --env-add for `update`.
const std::vector<std::string>& values_to_add(const Args& args, const std::string& flag) {
  return args.has(flag + "-add") ? args.get_list(flag + "-add") : args.get_list(flag);
}

// `key` projects a list entry to what identifies it, such as the target of a mount.
template <class T, class Key>
void remove_by_key(std::vector<T>& list, const Key& key, const auto& value) {
  std::erase_if(list, [&](const T& item) { return std::invoke(key, item) == value; });
}

template <class T, class Key>
void replace_by_key(std::vector<T>& list, const Key& key, T item) {
  remove_by_key(list, key, std::invoke(key, item));
  list.push_back(std::move(item));
}

// Returns the NAME of a NAME=VALUE entry.
std::string entry_name(const std::string& text) { return text.substr(0, text.find('=')); }

// Applies --FLAG, --FLAG-add and --FLAG-rm. The list holds their values without `prefix`.
void update_strings(const Args& args, const std::string& flag, std::vector<std::string>& list,
                    std::string_view prefix = "") {
  for (const auto& text : args.get_list(flag + "-rm")) std::erase(list, text.substr(prefix.size()));
  for (const auto& text : values_to_add(args, flag))
    replace_by_key(list, std::identity(), text.substr(prefix.size()));
}

// Applies --FLAG, --FLAG-add and --FLAG-rm. Only --sysctl-rm also accepts KEY=VALUE, whose value it ignores.
void update_map(const Args& args, const std::string& flag, std::map<std::string, std::string>& map) {
  for (const auto& key : args.get_list(flag + "-rm")) map.erase(flag == "sysctl" ? entry_name(key) : key);
  for (const auto& text : values_to_add(args, flag)) {
    const size_t equals = text.find('=');
    map[text.substr(0, equals)] = equals == text.npos ? "" : text.substr(equals + 1);
  }
}

using Capabilities = std::set<std::string>;

Capabilities normalize_capabilities(const std::vector<std::string>& names) {
  Capabilities out;
  for (const std::string& name : names) out.insert(normalize_capability(name));
  return out;
}

// ALL replaces the other entries.
void reduce_to_all(Capabilities& names) {
  if (names.contains("ALL")) names = {"ALL"};
}

// Adding a capability that the spec drops only cancels the drop, and vice versa. If both flags name a
// capability, adding wins. RESET empties the list.
void update_capabilities(const Session& session, ContainerSpec& container) {
  const Args& args = session.args;
  if (!args.has("cap-add") && !args.has("cap-drop")) return;
  Capabilities added = normalize_capabilities(container.cap_add);
  Capabilities dropped = normalize_capabilities(container.cap_drop);
  Capabilities to_add = normalize_capabilities(args.get_list("cap-add"));
  Capabilities to_drop = normalize_capabilities(args.get_list("cap-drop"));
  // On creation, ALL replaces the other names of its flag before they can cancel those of the opposite flag.
  if (session.command.name == "service create") {
    reduce_to_all(to_add);
    reduce_to_all(to_drop);
  }
  if (to_add.erase("RESET")) added.clear();
  if (to_drop.erase("RESET")) dropped.clear();
  for (const std::string& name : to_drop)
    if (!to_add.contains(name) && added.erase(name) == 0) dropped.insert(name);
  for (const std::string& name : to_add)
    if (dropped.erase(name) == 0) added.insert(name);

  reduce_to_all(added);
  reduce_to_all(dropped);
  container.cap_add.assign(added.begin(), added.end());
  container.cap_drop.assign(dropped.begin(), dropped.end());
}

// Removes NAME, or NAME:ADDRESS, from lines of the form "ADDRESS NAME...". Other names on a line stay.
std::vector<std::string> without_host(const std::vector<std::string>& lines, const std::string& text) {
  const size_t separator = text.find_first_of("=:");
  const std::string address = separator == text.npos ? "" : text.substr(separator + 1);
  std::vector<std::string> out;
  for (const std::string& line : lines) {
    std::vector<std::string> fields = split(line, ' ');
    std::erase(fields, "");
    if (!fields.empty() && (address.empty() || fields[0] == address))
      fields.erase(std::remove(fields.begin() + 1, fields.end(), text.substr(0, separator)), fields.end());
    if (fields.size() > 1) out.push_back(join(fields, " "));
  }
  return out;
}

Result<> update_hosts(const Args& args, std::vector<std::string>& lines) {
  for (const auto& text : args.get_list("host-rm")) lines = without_host(lines, text);
  for (const auto& text : values_to_add(args, "host")) {
    TRY(const ExtraHost host, parse_extra_host(text));
    // A service spec has the order of /etc/hosts, with the address first.
    const std::string line = host.address + " " + host.name;
    if (std::ranges::count(lines, line) == 0) lines.push_back(line);
  }
  return {};
}

// --publish-rm ignores the published port. A new port replaces only an entry that has the same one.
Result<> update_ports(const Args& args, std::vector<PortConfig>& ports) {
  const auto target_of = [](const PortConfig& port) {
    return std::tuple(port.target, port.protocol, port.mode);
  };
  const auto mapping_of = [&](const PortConfig& port) { return std::pair(port.published, target_of(port)); };
  for (const auto& text : args.get_list("publish-rm")) {
    TRY(const auto removed, parse_service_port(text));
    for (const PortConfig& port : removed) remove_by_key(ports, target_of, target_of(port));
  }
  std::vector<PortConfig> added;
  for (const auto& text : values_to_add(args, "publish")) {
    TRY(const auto parsed, parse_service_port(text));
    added.insert(added.end(), parsed.begin(), parsed.end());
  }
  for (const PortConfig& port : merge_loopback_ports(added)) replace_by_key(ports, mapping_of, port);
  return {};
}

Result<> update_mounts(const Args& args, std::vector<Mount>& mounts) {
  for (const auto& target : args.get_list("mount-rm")) remove_by_key(mounts, &Mount::target, target);
  for (const auto& text : values_to_add(args, "mount")) {
    TRY(Mount mount, parse_mount(text));
    replace_by_key(mounts, &Mount::target, std::move(mount));
  }
  return {};
}

Result<> update_ulimits(const Args& args, std::vector<Ulimit>& ulimits) {
  for (const auto& text : args.get_list("ulimit-rm")) remove_by_key(ulimits, &Ulimit::name, entry_name(text));
  for (const auto& text : values_to_add(args, "ulimit")) {
    TRY(Ulimit ulimit, parse_ulimit(text));
    replace_by_key(ulimits, &Ulimit::name, std::move(ulimit));
    // Docker's client sorts them in every update, which would otherwise replace the tasks.
    std::ranges::sort(ulimits, {}, &Ulimit::name);
  }
  return {};
}

Result<> update_placement(const Args& args, Placement& placement) {
  for (const auto& text : values_to_add(args, "constraint"))
    if (!text.contains("==") && !text.contains("!="))
      return fail(Code::kInvalid,
                  "constraint \"" + text + "\" must contain the operator == or !=" +
                      (text.contains('=')
                           ? ": did you mean \"" + std::string(text).replace(text.find('='), 1, "==") + "\"?"
                           : ""));
  update_strings(args, "constraint", placement.constraints);
  update_strings(args, "placement-pref", placement.spread,
                 "spread=");  // validate_flags() requires the prefix.
  return {};
}

Result<> update_generic_resources(const Args& args, std::vector<GenericResource>& resources) {
  for (const auto& kind : args.get_list("generic-resource-rm"))
    remove_by_key(resources, &GenericResource::kind, kind);
  for (const auto& text : values_to_add(args, "generic-resource")) {
    const size_t equals = text.find('=');
    const auto count = equals == text.npos ? std::nullopt : parse_go_decimal(trim(text.substr(equals + 1)));
    // Nodes can advertise named resources, such as gpu=UUID, but a service can reserve only a number.
    if (!count)
      return fail(Code::kInvalid,
                  "invalid generic-resource request `" + text +
                      "`, Named Generic Resources is not supported for service create or update");
    replace_by_key(resources, &GenericResource::kind,
                   {.kind = std::string(trim(entry_name(text))), .count = *count});
  }
  return {};
}

Result<> update_env(const Args& args, std::vector<std::string>& env) {
  TRY(const auto to_add, collect_env(args, args.has("env-add") ? "env-add" : "env", /*keep_unset=*/true));
  for (const auto& name : args.get_list("env-rm")) remove_by_key(env, entry_name, name);
  for (const auto& text : to_add) replace_by_key(env, entry_name, text);
  return {};
}

// Removes a device by its CDI name, or by its path on the host or in the container.
Result<> remove_device(TaskDevices& devices, const std::string& text) {
  // add_device() serves as the parser here: it splits "HOST_PATH[:CONTAINER_PATH][:PERMISSIONS]".
  TaskDevices named;
  TRYV(add_device(named, text));
  std::erase(devices.cdi_names, text);
  for (const Device& removed : named.paths)
    std::erase_if(devices.paths, [&](const Device& device) {
      return device.path_on_host == removed.path_on_host || device.path_in_container == removed.path_on_host;
    });
  return {};
}

// Applies the device flags. Removals apply before additions, and --gpus replaces all earlier GPUs.
Result<> edit_devices(const Args& args, TaskDevices& devices) {
  const auto for_each_value = [&](const std::string& flag, const auto& edit) -> Result<> {
    for (const std::string& text : args.get_list(flag))
      if (const Result<> edited = edit(devices, text); !edited)
        return fail(wrap("--" + flag, edited.error()));
    return {};
  };
  TRYV(for_each_value("device-rm", remove_device));
  // `service create` has the plain flags, and `service update` has those that end in -add and -rm.
  for (const char* flag : {"device", "device-add"}) TRYV(for_each_value(flag, add_device));
  if (args.has("gpus")) devices.gpus.clear();
  TRYV(for_each_value("gpus", add_gpus));

  for (const std::string& rule : args.get_list("device-cgroup-rule-rm"))
    std::erase(devices.cgroup_rules, rule);
  for (const char* flag : {"device-cgroup-rule", "device-cgroup-rule-add"})
    std::ranges::copy(args.get_list(flag), std::back_inserter(devices.cgroup_rules));
  if (args.has("privileged")) devices.privileged = args.get_bool("privileged");
  return {};
}

// Docker's service spec has no fields for devices, so Panal stores them in labels.
Result<> update_device_labels(const Session& session, Labels& labels) {
  const auto is_given = [&](const std::string& flag) { return session.args.has(flag); };
  const auto is_edited = [&](const std::string& flag) {
    return is_given(flag) || is_given(flag + "-add") || is_given(flag + "-rm");
  };
  if (!is_edited("device") && !is_edited("device-cgroup-rule") && !is_given("gpus") &&
      !is_given("privileged"))
    return {};
  TRY(TaskDevices devices, parse_device_labels(labels));
  TRYV(edit_devices(session.args, devices));
  if (!devices.empty()) TRYV(client::check_service_devices_supported(session.client));

  for (const char* label : kDeviceLabels) labels.erase(label);
  labels.merge(format_device_labels(std::move(devices)));
  return {};
}

// Parses "NAME" or "source=NAME,target=FILE,uid=0,gid=0,mode=0444". `kind` is "secret" or "config".
Result<NamedReference> parse_file_reference(const std::string& text, const std::string& kind) {
  NamedReference out{.uid = "0", .gid = "0"};
  std::vector<std::string> fields = {"source=" + text};
  if (text.contains('=') || text.contains(',')) {
    TRY(fields, split_csv_fields(text));
  }
  for (const auto& field : fields) {
    TRY(const auto pair, split_key_value_field(field));
    const auto& [key, value] = pair;
    if (key == "source" || key == "src") {
      out.name = value;
    } else if (key == "target") {
      out.file_name = value;
    } else if (key == "uid" || key == "gid") {
      (key == "uid" ? out.uid : out.gid) = value;
    } else if (key == "mode") {
      char* end = nullptr;
      // Base 0 reads a leading zero as octal, as in "0444".
      const unsigned long mode = std::strtoul(value.c_str(), &end, 0);
      if (value.empty() || *end != '\0' || mode > UINT32_MAX)
        return fail(Code::kInvalid, "invalid mode specified: " + value);
      out.mode = static_cast<uint32_t>(mode);
    } else {
      return fail(Code::kInvalid, fmt::format("invalid field in {} request: {}", kind, key));
    }
  }
  if (out.name.empty()) return fail(Code::kInvalid, "source is required");
  if (out.file_name.empty()) out.file_name = out.name;
  return out;
}

// Applies --secret, --secret-add and --secret-rm, or the same flags for configs, as `kind` selects.
Result<> update_file_references(const Args& args, const std::string& kind, const client::SecretApi& api,
                                std::vector<NamedReference>& references) {
  for (const auto& name : args.get_list(kind + "-rm")) remove_by_key(references, &NamedReference::name, name);
  for (const auto& text : values_to_add(args, kind)) {
    TRY(NamedReference reference, parse_file_reference(text, kind));
    // The name filter also matches longer names.
    TRY(const auto objects, api.list({{"name", reference.name}}));
    const auto object = std::ranges::find(objects, reference.name, &client::SecretInfo::name);
    if (object == objects.end()) return fail(Code::kNotFound, kind + " not found: " + reference.name);
    reference.id = object->id;
    references.push_back(std::move(reference));
  }
  return {};
}

// Adding a network that is already attached replaces its aliases and driver options.
Result<> update_networks(const Session& session, std::vector<NetworkAttachment>& networks) {
  const client::NetworkApi api = session.client.networks();
  for (const auto& name : session.args.get_list("network-rm")) {
    TRY(const auto network, api.inspect(name, {.swarm_scope_only = true}));
    remove_by_key(networks, &NetworkAttachment::target, network.id);
  }
  for (const auto& text : values_to_add(session.args, "network")) {
    TRY(const NetworkAttachmentOptions options, parse_network(text));
    auto found = api.inspect(options.name, {.swarm_scope_only = true});
    if (!found && found.error().code == Code::kNotFound)
      found.error().message += missing_network_hint(session.client, options.name);
    TRY(const auto network, std::move(found));
    replace_by_key(networks, &NetworkAttachment::target,
                   {network.id, options.aliases, string_map_at(options.driver_options, {})});
  }
  return {};
}

}  // namespace

Result<> apply_list_flags(const Session& session, ServiceSpec& spec) {
  const Args& args = session.args;
  ContainerSpec& container = spec.task.container;
  TRYV(update_env(args, container.env));
  TRYV(update_hosts(args, container.hosts));
  TRYV(update_mounts(args, container.mounts));
  TRYV(update_ulimits(args, container.ulimits));
  TRYV(update_placement(args, spec.task.placement));
  TRYV(update_generic_resources(args, spec.task.reservations.generic));
  TRYV(update_ports(args, spec.ports));
  update_capabilities(session, container);
  update_strings(args, "group", container.groups);
  update_strings(args, "dns", container.dns);
  update_strings(args, "dns-search", container.dns_search);
  update_strings(args, "dns-option", container.dns_options);
  update_map(args, "label", spec.labels);
  update_map(args, "container-label", container.labels);
  update_map(args, "sysctl", container.sysctls);

  TRYV(update_device_labels(session, spec.labels));  // It reads the labels that the label flags have set.
  TRYV(update_networks(session, spec.task.networks));
  TRYV(update_file_references(args, "secret", session.client.secrets(), container.secrets));
  return update_file_references(args, "config", session.client.configs(), container.configs);
}

}  // namespace panal::cli
