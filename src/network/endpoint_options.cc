#include "network/endpoint_options.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static bool is_sysctl_word(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  });
}

// Parses "net.X.Y.IFNAME.Z=V" into the path "net/X/Y/IFNAME/Z" and the value V. IFNAME is a literal
// placeholder for the interface's name.
static Result<std::pair<std::string, std::string>> parse_sysctl(const std::string& text) {
  const size_t equals = text.find('=');
  const auto parts = split(text.substr(0, equals), '.');
  const bool is_valid = equals != std::string::npos && parts.size() == 5 && parts[0] == "net" &&
                        (parts[1] == "ipv4" || parts[1] == "ipv6" || parts[1] == "mpls") &&
                        is_sysctl_word(parts[2]) && lower(parts[3]) == "ifname" && is_sysctl_word(parts[4]);
  if (!is_valid)
    return fail(Code::kInvalid,
                "invalid endpoint settings:\nunrecognised network interface sysctl '" + text.substr(0, 256) +
                    "'; represent 'net.X.Y.ethN.Z=V' as 'net.X.Y.IFNAME.Z=V', 'X' must be 'ipv4', "
                    "'ipv6' or 'mpls'");
  return std::pair("net/" + parts[1] + "/" + parts[2] + "/IFNAME/" + parts[4], text.substr(equals + 1));
}

Result<EndpointOptions> parse_endpoint_options(const std::map<std::string, std::string>& options) {
  EndpointOptions out;
  for (const auto& [key, value] : options) {
    if (key == "com.docker.network.endpoint.sysctls") {
      for (const auto& text : split(value, ',')) {
        TRY(auto sysctl, parse_sysctl(text));
        out.sysctls.push_back(std::move(sysctl));
      }
    } else if (key == "com.docker.network.endpoint.ifname") {
      // The name must be valid for the kernel, and must not be that of the loopback interface.
      if (value.empty() || value.size() > 15 || value == "." || value == ".." || value == "lo" ||
          std::ranges::any_of(value, [](char c) { return c <= ' ' || c == '/' || c == ':' || c == 127; }))
        return fail(Code::kInvalid, "invalid endpoint settings:\n'" + value.substr(0, 64) +
                                        "' is not a valid interface name");
      out.interface = value;
    } else if (key.starts_with("com.docker.network.")) {  // Other keys are ignored.
      return fail(Code::kUnsupported, "endpoint option " + key.substr(0, 256) + " is not supported yet");
    }
  }
  return out;
}

bool disables_ipv6(const std::map<std::string, std::string>& sysctls) {
  return std::ranges::any_of(sysctls, [](const auto& sysctl) {
    std::string key = sysctl.first;
    std::ranges::replace(key, '/', '.');
    return key == kDisableIpv6Sysctl && parse_int(trim(sysctl.second)).value_or(0) != 0;
  });
}

}  // namespace panal
