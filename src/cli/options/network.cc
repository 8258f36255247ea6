#include "cli/options/network.h"

#include <arpa/inet.h>

#include "base/go_number.h"
#include "base/text.h"
#include "cli/options/key_values.h"

namespace panal::cli {

// The 4 or 16 bytes of the address before any slash; empty if it is invalid.
static std::string address_bytes(const std::string& text) {
  const std::string address = text.substr(0, text.find('/'));
  const bool is_v6 = address.contains(':');
  std::string out(is_v6 ? 16 : 4, '\0');
  return ::inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), out.data()) == 1 ? out : "";
}

// Returns the number after the slash, or -1 if it is missing or invalid.
static int64_t prefix_length(const std::string& subnet) {
  const size_t slash = subnet.find('/');
  return slash == subnet.npos ? -1 : parse_int(subnet.substr(slash + 1)).value_or(-1);
}

bool is_subnet(const std::string& text) {
  const auto bits = static_cast<int64_t>(address_bytes(text).size() * 8);
  return bits > 0 && prefix_length(text) >= 0 && prefix_length(text) <= bits;
}

bool subnet_contains(const std::string& subnet, const std::string& address) {
  const std::string network = address_bytes(subnet);
  const std::string member = address_bytes(address);
  if (!is_subnet(subnet) || network.size() != member.size()) return false;
  const auto length = static_cast<size_t>(prefix_length(subnet));
  for (size_t bit = 0; bit < length; ++bit)
    if ((network[bit / 8] ^ member[bit / 8]) & (0x80 >> bit % 8)) return false;
  return true;
}

Result<ExtraHost> parse_extra_host(const std::string& text) {
  const size_t separator = text.contains('=') ? text.find('=') : text.find(':');
  if (separator == text.npos || separator == 0)
    return fail(Code::kInvalid, "bad format for add-host: \"" + text + "\"");
  ExtraHost out{text.substr(0, separator), text.substr(separator + 1)};
  if (out.address.starts_with('[') && out.address.ends_with(']'))
    out.address = out.address.substr(1, out.address.size() - 2);
  if (out.address != "host-gateway" && (out.address.contains('/') || address_bytes(out.address).empty()))
    return fail(Code::kInvalid, "invalid IP address in add-host: \"" + out.address + "\"");
  return out;
}

static Result<> set_network_option(NetworkAttachmentOptions& attachment, const std::string& key,
                                   const std::string& value) {
  if (key == "name") {
    attachment.name = value;
  } else if (key == "alias") {
    attachment.aliases.push_back(lower(value));
  } else if (key == "ip") {
    attachment.ip = value;
  } else if (key == "ip6") {
    attachment.ip6 = value;
  } else if (key == "mac-address") {
    attachment.mac = value;
  } else if (key == "link-local-ip") {
    attachment.link_local_ips.push_back(value);
  } else if (key == "driver-opt") {
    const size_t equals = value.find('=');
    if (equals == value.npos) return fail(Code::kInvalid, "invalid key value pair format in driver options");
    attachment.driver_options[lower(trim(value.substr(0, equals)))] = lower(trim(value.substr(equals + 1)));
  } else if (key == "gw-priority") {
    const auto number = parse_go_decimal(value);
    if (!number) return fail(Code::kInvalid, "invalid gw-priority: " + value);
    attachment.gateway_priority = *number;
  } else {
    return fail(Code::kInvalid, "invalid field key " + key);
  }
  return {};
}

Result<NetworkAttachmentOptions> parse_network(const std::string& text) {
  NetworkAttachmentOptions out;
  if (!text.contains('=')) {
    out.name = text;
    return out;
  }
  TRY(const auto fields, split_csv_fields(text));
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos) return fail(Code::kInvalid, "invalid field " + field);
    TRYV(set_network_option(out, lower(trim(field.substr(0, equals))),
                            std::string(trim(field.substr(equals + 1)))));
  }
  if (out.name.empty()) return fail(Code::kInvalid, "network name/id is not specified");
  return out;
}

}  // namespace panal::cli
