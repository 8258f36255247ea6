#include "access/object_policy.h"

#include <fmt/core.h>

#include <algorithm>

#include "access/denials.h"
#include "access/field_table.h"
#include "base/text.h"
#include "model/network_json.h"
#include "swarm/control/lookup.h"
#include "swarm/spec/label_scope.h"

namespace panal::access {

Result<> check_new_name(const Rights& rights, std::string_view kind, const std::string& name,
                        const Labels& labels) {
  if (!rights.is_limited()) return {};
  const std::string owner = rights.stack_of_name(name);
  const std::string stack = labels.contains(kStackLabel) ? stack_of(labels) : owner;
  if (rights.owns(stack) && stack == owner) return {};
  if (!stack.empty() && !rights.owns(stack))
    return rights.deny(fmt::format("the {} {} belongs to the stack {}", kind, name, stack), "stack", stack);
  if (!owner.empty())
    return rights.deny_without_admin(fmt::format(
        "the name of the {} {} belongs to the stack {}, but its label to {}", kind, name, owner, stack));
  return rights.deny(fmt::format("the name of the {} \"{}\" must start with {}_", kind, name,
                                 stack.empty() ? *rights.grants().stacks.begin() : stack));
}

Result<> check_labels(const Rights& rights, const Labels& labels, std::span<const std::string_view> allowed) {
  if (!rights.is_limited()) return {};
  Denials denials;
  for (const auto& [key, value] : labels) {
    if (key == kStackLabel && !rights.owns(value))
      denials.add(rights.deny("the label " + key + "=" + value, "stack", value));
    const std::string lowercase = lower(key);
    const bool is_reserved = lowercase.starts_with("panal.") || lowercase.starts_with("com.docker.");
    if (is_reserved && key != kStackLabel && std::ranges::count(allowed, key) == 0)
      denials.add(rights.deny_without_admin("the label " + key));
  }
  return denials.result();
}

Result<> check_new_network(const Rights& rights, const Network& network) {
  if (!rights.is_limited()) return {};
  TRYV(check_new_name(rights, "network", network.name, network.labels));
  TRYV(check_labels(rights, network.labels, {}));
  if (network.driver != "overlay")
    return rights.deny_without_admin("a network with another driver than overlay");
  for (const auto& [key, value] : network.options)
    if (key != "encrypted" && key != "com.docker.network.driver.mtu")
      return rights.deny_without_admin("the network option " + key);
  return check_fields(rights, "Network", to_json(network));
}

// The options of a cluster volume that a user may set and remove.
static constexpr std::string_view kClusterOptions[] = {"replicas", "interval", "max-pause", "max-lag",
                                                       "size",     "failover", "keep"};

Result<> check_volume_options(const Rights& rights, const VolumeCreateRequest& volume) {
  static constexpr std::string_view kVolumeLabels[] = {"panal.backup"};
  if (!rights.is_limited()) return {};
  Denials denials;
  denials.add(check_labels(rights, volume.labels, kVolumeLabels));
  const ClusterVolume* stored = rights.store().volume_by_name(volume.name);
  const bool is_cluster_volume = volume.driver == kClusterVolumeDriver || (volume.driver.empty() && stored);
  if (!is_cluster_volume && !volume.driver.empty() && volume.driver != "local")
    denials.add(rights.deny_without_admin("the driver " + volume.driver + " of the volume " + volume.name));

  for (const auto& [key, value] : volume.options) {
    // The option "backup" makes a node write to a directory, so a user may only repeat what an admin has set.
    const bool is_unchanged =
        stored && stored->driver_options.contains(key) && stored->driver_options.at(key) == value;
    if (!is_cluster_volume || !(is_unchanged || std::ranges::count(kClusterOptions, key) > 0))
      denials.add(
          rights.deny_without_admin("the option " + key + " in driver_opts of the volume " + volume.name));
  }
  return denials.result();
}

Result<> check_volume_update(const Rights& rights, const ClusterVolume& before, const ClusterVolume& after) {
  if (!rights.is_limited()) return {};
  for (const auto& [key, value] : before.driver_options)
    if (!trim(value).empty() && !after.driver_options.contains(key) &&
        std::ranges::count(kClusterOptions, key) == 0)
      return rights.deny(
          fmt::format("only the role admin can remove the option {0} of the volume {1}: add {0}: \"{2}\" to "
                      "its driver_opts",
                      key, before.name, value));
  return check_volume_options(rights, {before.name, kClusterVolumeDriver, after.driver_options, {}});
}

Result<> check_new_volume(const Rights& rights, const VolumeCreateRequest& volume) {
  TRYV(check_new_name(rights, "volume", volume.name, volume.labels));
  TRYV(check_volume_options(rights, volume));
  return check_fields(rights, "Volume", to_json(volume));
}

Result<> check_secret(const Rights& rights, Kind kind, const SecretObject* before,
                      const SecretObject& after) {
  static constexpr std::string_view kSecretLabels[] = {kVersionsLabel, kVersionOfLabel};
  if (!rights.is_limited()) return {};
  TRYV(check_labels(rights, after.labels, kSecretLabels));
  const auto is_own = [&](const SecretObject& object) { return rights.sees(kind, object); };
  // A version must not pass for one of another stack's object.
  const auto version_of = after.labels.find(kVersionOfLabel);
  const std::string& name = version_of == after.labels.end() ? after.name : version_of->second;
  const auto namesake = control::find_secret(rights.store(), kind, name);
  const bool continues_own = namesake && (*namesake)->name == name && is_own(**namesake) && is_own(after) &&
                             after.name.starts_with(name) && (before || after.name == name);
  if (before && !is_own(*before))
    return rights.deny_without_admin(fmt::format("a {} of another stack", name_of(kind)));
  if (continues_own) return {};
  TRYV(check_new_name(rights, name_of(kind), name, after.labels));
  return check_new_name(rights, name_of(kind), after.name, after.labels);
}

}  // namespace panal::access
