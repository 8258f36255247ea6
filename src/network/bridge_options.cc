#include "network/bridge_options.h"

#include "base/text.h"
#include "network/announcement_options.h"
#include "network/subnet.h"

namespace panal {

static constexpr size_t kMaxTrustedInterfaces = 64;

static Result<> read_bool(const std::string& key, const std::string& text, bool& out) {
  if (const auto value = parse_bool(text)) {
    out = *value;
    return {};
  }
  return fail(Code::kInvalid, "failed to parse " + key + " value: " + text +
                                  " (strconv.ParseBool: parsing \"" + text + "\": invalid syntax)");
}

static Result<> read_address(const std::string& key, const std::string& text, bool ipv6, std::string& out) {
  const auto ip = parse_ip(text);
  if (!ip || ip->ipv6 != ipv6)
    return fail(Code::kInvalid, "failed to parse " + key + " value: " + text + " (invalid ip)");
  out = format_ip(*ip);
  return {};
}

// Parses a list of interface names that are separated by colons.
static Result<> read_trusted_interfaces(const std::string& key, const std::string& text,
                                        std::vector<std::string>& out) {
  for (const auto& name : split(text, ':')) {
    if (name.size() > 15 || name.find_first_of("/*+, \t\n") != std::string::npos || name.contains('\0'))
      return fail(Code::kInvalid, "failed to parse " + key + " value: '" + name.substr(0, 64) +
                                      "' is not an interface name; list whole names, as in eth0:wg0");
    if (!name.empty()) out.push_back(name);
  }
  if (out.size() > kMaxTrustedInterfaces)
    return fail(Code::kInvalid,
                key + " may list at most " + std::to_string(kMaxTrustedInterfaces) + " interfaces");
  return {};
}

static Result<> read_mode(const std::string& text, GatewayMode& out) {
  static const std::map<std::string, GatewayMode> kModes = {{"nat", GatewayMode::kNat},
                                                            {"routed", GatewayMode::kRouted},
                                                            {"nat-unprotected", GatewayMode::kUnprotected},
                                                            {"isolated", GatewayMode::kIsolated}};
  const auto mode = kModes.find(text);
  if (mode == kModes.end()) return fail(Code::kInvalid, "unknown gateway mode " + text);
  out = mode->second;
  return {};
}

Result<std::optional<bool>> parse_ip_version_option(const std::map<std::string, std::string>& options,
                                                    const std::string& key) {
  const auto option = options.find(key);
  if (option == options.end()) return std::nullopt;
  bool enabled = false;
  if (!read_bool(key, option->second, enabled))
    return fail(Code::kInvalid, "driver-opt \"" + key + "\" is not a valid bool");
  return enabled;
}

Result<BridgeOptions> parse_bridge_options(const std::map<std::string, std::string>& options) {
  TRYV(parse_announcement_options(options));
  BridgeOptions out;
  for (const auto& [key, value] : options) {
    if (key == "com.docker.network.bridge.name") {
      if (value.find('/') != std::string::npos) return fail(Code::kInvalid, "invalid bridge name " + value);
      if (value.size() > 15)
        return fail(Code::kInvalid, "bridge name " + value + " is longer than 15 characters");
      out.name = value;
    } else if (key == "com.docker.network.driver.mtu") {
      const auto mtu = parse_int(value);
      if (!mtu || *mtu < 0 || *mtu > 65535)
        return fail(Code::kInvalid, "failed to parse " + key + " value: " + value);
      // An MTU of 0 selects the default.
      if (*mtu > 0) out.mtu = static_cast<int>(*mtu);
    } else if (key == "com.docker.network.bridge.enable_icc") {
      TRYV(read_bool(key, value, out.icc));
    } else if (key == "com.docker.network.bridge.enable_ip_masquerade") {
      TRYV(read_bool(key, value, out.masquerade));
    } else if (key == "com.docker.network.bridge.inhibit_ipv4") {
      TRYV(read_bool(key, value, out.inhibit_ipv4));
    } else if (key == "com.docker.network.bridge.host_binding_ipv4") {
      // Despite its name, the option may have an IPv6 address.
      TRYV(read_address(key, value, is_ipv6_address(value), out.host_binding));
    } else if (key == "com.docker.network.bridge.trusted_host_interfaces") {
      TRYV(read_trusted_interfaces(key, value, out.trusted_interfaces));
    } else if (key == "com.docker.network.host_ipv4") {
      TRYV(read_address(key, value, /*ipv6=*/false, out.snat4));
    } else if (key == "com.docker.network.host_ipv6") {
      TRYV(read_address(key, value, /*ipv6=*/true, out.snat6));
    } else if (key == "com.docker.network.container_iface_prefix") {
      // An interface name has at most 15 characters, and a number follows the prefix.
      if (value.size() > 11 || value.find_first_of("/: ") != std::string::npos)
        return fail(Code::kInvalid, "invalid interface prefix: " + value);
      if (!value.empty()) out.interface_prefix = value;
    } else if (key == "com.docker.network.bridge.gateway_mode_ipv4") {
      TRYV(read_mode(value, out.mode4));
    } else if (key == "com.docker.network.bridge.gateway_mode_ipv6") {
      TRYV(read_mode(value, out.mode6));
    } else if (key == "com.docker.network.enable_ipv4" || key == "com.docker.network.enable_ipv6") {
      TRYV(parse_ip_version_option(options, key));  // The API handler applies the value.
    } else if (key != "com.docker.network.bridge.default_bridge" && !is_announcement_option(key) &&
               key.starts_with("com.docker.network.")) {
      // "default_bridge" is accepted, because it only marks the engine's own default network.
      return fail(Code::kUnsupported, "network option " + key + " is not supported yet");
    }
  }
  return out;
}

}  // namespace panal
