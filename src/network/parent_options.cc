#include "network/parent_options.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "network/announcement_options.h"
#include "network/bridge_options.h"

namespace panal {

static constexpr size_t kMaxInterfaceNameLength = 15;

bool uses_parent_interface(const std::string& driver) { return driver == "macvlan" || driver == "ipvlan"; }

// Stores `text` in `out` if it is one of `choices`. `out` must hold the default, which the error names.
template <size_t N>
static Result<> read_choice(const std::string& driver, std::string_view option, const std::string& text,
                            const std::array<const char*, N>& choices, std::string& out) {
  if (text.empty()) return {};  // Scripts pass unset variables as empty values.
  if (std::ranges::find(choices, text) == choices.end())
    return fail(Code::kInvalid, "requested " + driver + " " + std::string(option) + " '" +
                                    text.substr(0, 64) + "' is not valid, '" + out +
                                    (option == "mode" ? "' mode" : "'") + " is the " + driver +
                                    " driver default");
  out = text;
  return {};
}

static Result<> read_parent(const std::string& driver, const std::string& text, ParentOptions& out) {
  if (text == "lo")
    return fail(Code::kInvalid, "loopback interface is not a valid " + driver + " parent link");
  if (text.size() > kMaxInterfaceNameLength || text.find_first_of("/: \t\n") != std::string::npos)
    return fail(Code::kInvalid, "parent " + text.substr(0, 64) + " is not a valid interface name");
  out.parent = text;
  return {};
}

Result<ParentOptions> parse_parent_options(const std::string& driver,
                                           const std::map<std::string, std::string>& options) {
  static constexpr std::array kMacvlanModes = {"bridge", "private", "vepa", "passthru"};
  static constexpr std::array kIpvlanModes = {"l2", "l3", "l3s"};
  static constexpr std::array kIpvlanFlags = {"bridge", "private", "vepa"};
  const bool macvlan = driver == "macvlan";
  TRYV(parse_announcement_options(options));
  ParentOptions out;
  out.mode = macvlan ? "bridge" : "l2";
  out.flag = macvlan ? "" : "bridge";
  for (const auto& [key, value] : options) {
    if (key == "parent") {
      TRYV(read_parent(driver, value, out));
    } else if (key == "macvlan_mode" && macvlan) {
      TRYV(read_choice(driver, "mode", value, kMacvlanModes, out.mode));
    } else if (key == "ipvlan_mode" && !macvlan) {
      TRYV(read_choice(driver, "mode", value, kIpvlanModes, out.mode));
    } else if (key == "ipvlan_flag" && !macvlan) {
      TRYV(read_choice(driver, "flag", value, kIpvlanFlags, out.flag));
    } else if (key == "com.docker.network.driver.mtu") {
      const auto mtu = parse_int(value);
      if (!mtu || *mtu < 0 || *mtu > 65535)
        return fail(Code::kInvalid, "failed to parse " + key + " value: " + value.substr(0, 64));
      out.mtu = static_cast<int>(*mtu);
    } else if (key == "com.docker.network.enable_ipv4" || key == "com.docker.network.enable_ipv6") {
      TRYV(parse_ip_version_option(options, key));  // The API handler applies the value.
    } else if ((key.starts_with("com.docker.network.") && !is_announcement_option(key)) ||
               key == "macvlan_mode" || key == "ipvlan_mode" || key == "ipvlan_flag") {
      return fail(Code::kUnsupported,
                  "network option " + key.substr(0, 256) + " is not supported by " + driver + " networks");
    }
  }
  return out;
}

Result<VlanName> parse_vlan_name(const std::string& name) {
  const auto parts = split(name, '.');
  if (parts.size() == 1)
    return fail(Code::kInvalid, "invalid subinterface vlan name " + name + ", example formatting is eth0.10");
  if (parts.size() != 2 || parts[0].empty())
    return fail(
        Code::kInvalid,
        "required interface name format is: name.vlan_id, ex. eth0.10 for vlan 10, instead received " + name);
  const auto id = parse_int(parts[1]);
  if (!id)
    return fail(Code::kInvalid,
                "unable to parse a valid vlan id from: " + parts[1] + " (ex. eth0.10 for vlan 10)");
  if (*id < 1 || *id > 4094)
    return fail(Code::kInvalid, "vlan id must be between 1-4094, received: " + parts[1]);
  return VlanName{parts[0], static_cast<int>(*id)};
}

}  // namespace panal
