#include "api/networks/network_request.h"

#include "api/body.h"
#include "model/network_json.h"
#include "network/bridge_options.h"
#include "network/ignored_options.h"
#include "network/parent_options.h"

namespace panal {

struct IpamConfig {
  std::string driver;
  std::map<std::string, std::string> options;
  std::vector<Json> config;
};
template <class A>
void fields(A& a, IpamConfig& ipam) {
  a("Driver", ipam.driver);
  a("Options", ipam.options);
  a("Config", ipam.config);
}
template <class A>
void fields(A& a, NetworkCreateOptions& request) {
  OneFieldSection source{"Network", request.network.config_from};
  a("Name", request.network.name);
  a("Driver", request.network.driver);
  a("Scope", request.scope);
  a("Internal", request.network.internal);
  a("Attachable", request.network.attachable);
  a("Ingress", request.network.ingress);
  a("EnableIPv4", request.enable_ipv4);
  a("EnableIPv6", request.enable_ipv6);
  a("Options", request.network.options);
  a("Labels", request.network.labels);
  a("ConfigFrom", source);
  a("ConfigOnly", request.network.config_only);
}

// Returns whether an IP family is enabled. The request's field takes precedence and removes the equivalent
// driver option.
static Result<bool> resolve_ip_family(NetworkCreateOptions& request, const char* option,
                                      std::optional<bool> field, bool fallback) {
  if (field) {
    request.network.options.erase(option);
    return *field;
  }
  TRY(const auto from_option, parse_ip_version_option(request.network.options, option));
  return from_option.value_or(fallback);
}

// A network takes its settings either from a config-only network or from the request, never from both. The
// ingress, internal, attachable and scope fields belong to the actual network, not to a config-only one.
static Result<> validate_config_network(const NetworkCreateOptions& request) {
  const Network& network = request.network;
  if (network.config_only &&
      (network.ingress || network.internal || network.attachable || !request.scope.empty()))
    return fail(
        Code::kForbidden,
        "configuration network can only contain network specific fields. Network operator fields like "
        "[ ingress | internal | attachable | scope ] are not supported.");
  if (network.config_from.empty()) return {};
  if (network.config_only)
    return fail(Code::kForbidden, "a configuration network cannot depend on another configuration network");
  if (!request.enable_ipv4.value_or(true) || request.enable_ipv6.value_or(false) || !network.labels.empty() ||
      !network.ipam_options.empty() || !network.pools.empty())
    return fail(Code::kForbidden,
                "user specified configurations are not supported if the network depends on a configuration "
                "network");
  if (!network.options.empty())
    return fail(Code::kForbidden,
                "network driver options are not supported if the network depends on a configuration network");
  return {};
}

// A local network keeps the options that have no effect, for clients that compare them with their files. A
// swarm network stores only the effective ones.
static void report_ignored_options(NetworkCreateOptions& request) {
  Network& network = request.network;
  const bool is_in_swarm = is_cluster_network(request);
  std::string driver = network.driver.empty() || network.driver == "default" ? "bridge" : network.driver;
  if (is_in_swarm && !uses_parent_interface(driver)) driver = "overlay";
  DriverOptions effective = effective_network_options(driver, network.options);
  request.warnings =
      ignored_option_warnings(network.options, effective, "the " + driver + " network " + network.name);
  if (is_in_swarm) network.options = std::move(effective);
}

Result<NetworkCreateOptions> parse_network_request(ApiDeps& deps, int api_minor_version, const Json& json) {
  if (!json.is_object()) return fail(Code::kInvalid, "the request must be a JSON object");
  TRY(auto request, from_json<NetworkCreateOptions>(json));
  if (api_minor_version < 48) request.enable_ipv4.reset();  // The field was added in API 1.48.
  if (const Json* ipam = find_field(json.get_object(), "IPAM"); ipam && ipam->is_object()) {
    TRY(const auto config, from_json<IpamConfig>(*ipam));
    if (!config.driver.empty() && config.driver != "default")
      return fail(Code::kUnsupported, "IPAM driver " + config.driver + " is not supported yet");
    request.network.ipam_options = config.options;
    for (const auto& entry : config.config) {
      TRY(const auto pool, from_json<IpamPool>(entry));
      request.network.pools.push_back(pool);
    }
  }
  TRYV(validate_config_network(request));
  if (!request.network.config_only && request.network.config_from.empty())
    deps.networks.add_default_options(request.network.driver, request.network.options);
  TRY(request.network.enable_ipv4,
      resolve_ip_family(request, "com.docker.network.enable_ipv4", request.enable_ipv4, /*fallback=*/true));
  TRY(request.network.enable_ipv6,
      resolve_ip_family(request, "com.docker.network.enable_ipv6", request.enable_ipv6, /*fallback=*/false));
  if (request.network.ingress && request.network.driver != "overlay")
    return fail(Code::kInvalid, "an ingress network must use the overlay driver");
  if (!request.network.config_only) report_ignored_options(request);
  return request;
}

}  // namespace panal
