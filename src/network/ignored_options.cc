#include "network/ignored_options.h"

#include <algorithm>

#include "base/text.h"
#include "network/bridge_options.h"
#include "network/endpoint_options.h"
#include "network/overlay_options.h"
#include "network/parent_options.h"

namespace panal {

// Decides by the last word of the key, because files put one setting under many prefixes.
static bool restricts_no_traffic(const std::string& key, const std::string& value) {
  static constexpr std::string_view kWithAnyValue[] = {"mtu", "name", "container_iface_prefix",
                                                       "default_bridge", "enable_ipv6"};
  static const std::map<std::string, std::string> kWithDefaultValue = {
      {"host_binding_ipv4", "0.0.0.0"}, {"gateway_mode_ipv4", "nat"}, {"gateway_mode_ipv6", "nat"},
      {"macvlan_mode", "bridge"},       {"ipvlan_mode", "l2"},        {"ipvlan_flag", "bridge"}};
  const std::string word = key.substr(key.rfind('.') + 1);
  if (word == "enable_icc" || word == "enable_ip_masquerade") return parse_bool(value).value_or(false);
  if (const auto found = kWithDefaultValue.find(word); found != kWithDefaultValue.end())
    return value == found->second;
  return std::ranges::count(kWithAnyValue, word) > 0;
}

template <class Parser>
static DriverOptions without_ignored(DriverOptions options, const Parser& parse) {
  std::erase_if(options, [&parse](const auto& option) {
    if (!restricts_no_traffic(option.first, option.second)) return false;
    const auto parsed = parse(DriverOptions{option});
    return !parsed && parsed.error().code == Code::kUnsupported;
  });
  return options;
}

DriverOptions effective_network_options(const std::string& driver, DriverOptions options) {
  const bool is_built_in = driver == "bridge" || driver == "overlay" || uses_parent_interface(driver);
  if (!is_built_in) return options;
  // Docker reads these only from an endpoint, so no working file relies on them here.
  std::erase_if(options,
                [](const auto& option) { return option.first.starts_with("com.docker.network.endpoint."); });
  if (driver == "bridge") return without_ignored(std::move(options), parse_bridge_options);
  if (driver == "overlay") return without_ignored(std::move(options), parse_overlay_options);
  return without_ignored(std::move(options),
                         [&driver](const DriverOptions& one) { return parse_parent_options(driver, one); });
}

DriverOptions effective_endpoint_options(DriverOptions options) {
  return without_ignored(std::move(options), parse_endpoint_options);
}

std::vector<std::string> ignored_option_warnings(const DriverOptions& options, const DriverOptions& effective,
                                                 const std::string& object) {
  std::vector<std::string> warnings;
  for (const auto& [key, value] : options)
    if (!effective.contains(key))
      warnings.push_back("the option " + key.substr(0, 256) + " has no effect on " + object);
  return warnings;
}

}  // namespace panal
