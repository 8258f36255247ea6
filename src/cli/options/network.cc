#include "cli/options/network.h"

#include "base/go_number.h"
#include "cli/options/key_values.h"

namespace panal::cli {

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
