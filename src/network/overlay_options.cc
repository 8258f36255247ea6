#include "network/overlay_options.h"

#include "base/text.h"

namespace panal {

static constexpr int kMinMtu = 68;  // The minimum for IPv4 (RFC 791).

Result<OverlayOptions> parse_overlay_options(const std::map<std::string, std::string>& options) {
  OverlayOptions out;
  for (const auto& [key, value] : options) {
    if (key == "com.docker.network.driver.mtu") {
      const auto mtu = parse_int(value);
      if (!mtu) return fail(Code::kInvalid, "failed to parse " + key + " value: " + value);
      // An MTU of 0 selects the default.
      if (*mtu == 0) continue;
      // The option is the MTU of the underlay. It must leave room for IPv4 even if the network is encrypted.
      if (*mtu < kMinMtu + kVxlanOverhead + kEspOverhead || *mtu > 65535)
        return fail(Code::kInvalid, "invalid MTU value: " + value);
      out.mtu = static_cast<int>(*mtu) - kVxlanOverhead;
      out.has_mtu = true;
    } else if (key == "encrypted") {
      // `--opt encrypted` has no value.
      const auto encrypted = value.empty() ? true : parse_bool(value);
      if (!encrypted) return fail(Code::kInvalid, "failed to parse encrypted value: " + value);
      out.encrypted = *encrypted;
    } else if (key.starts_with("com.docker.network.bridge.")) {
      return fail(Code::kUnsupported,
                  "network option " + key + " applies only to bridge networks: remove it");
    } else if (key.starts_with("com.docker.network.") && key != "com.docker.network.enable_ipv4" &&
               key != "com.docker.network.enable_ipv6") {  // The API handler applies these.
      return fail(Code::kUnsupported, "network option " + key + " is not supported yet: remove it");
    }
  }
  if (out.encrypted) out.mtu -= kEspOverhead;
  return out;
}

}  // namespace panal
