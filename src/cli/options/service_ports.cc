#include "cli/options/service_ports.h"

#include <algorithm>
#include <map>

#include "base/port_range.h"
#include "cli/options/key_values.h"
#include "cli/options/ports.h"
#include "client/client.h"

namespace panal::cli {

// Parses a value such as "published=80,target=80,mode=host", which allows no ranges.
static Result<PortConfig> parse_long_syntax(const std::string& text) {
  PortConfig port;
  TRY(const auto fields, split_csv_fields(text));
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos) return fail(Code::kInvalid, "invalid field: " + field);
    const std::string key = lower(field.substr(0, equals)), value = lower(field.substr(equals + 1));
    if (key == "protocol") {
      if (value != "tcp" && value != "udp" && value != "sctp")
        return fail(Code::kInvalid, "invalid protocol value '" + value + "'");
      port.protocol = value;
    } else if (key == "mode") {
      port.mode = OpenEnum<PublishMode>::parse(value);
      if (value != "ingress" && value != "host")
        return fail(Code::kInvalid,
                    "invalid publish mode value (" + value + "): must be either 'ingress' or 'host'");
    } else if (key == "target" || key == "published") {
      const auto range = PortRange::parse(value);
      if (!range || range->size() > 1)
        return fail(Code::kInvalid, "invalid " + key + " port (" + value + "): value must be an integer");
      (key == "target" ? port.target : port.published) = range->first;
    } else {
      return fail(Code::kInvalid, "invalid field key: " + key);
    }
  }
  if (port.target == 0) return fail(Code::kInvalid, "missing mandatory field 'target'");
  return port;
}

Result<std::vector<PortConfig>> parse_service_port(const std::string& text) {
  if (text.contains('=')) {
    TRY(const PortConfig port, parse_long_syntax(text));
    return std::vector{port};
  }
  // The short syntax is that of containers. A range of host ports for one target publishes each of them.
  JsonObject bindings, exposed;
  TRYV(add_published_port(text, bindings, exposed));
  std::vector<PortConfig> out;
  for (const auto& [key, port_bindings] : bindings)
    for (const auto& binding : port_bindings.get_array()) {
      const std::string port(key), host_port = string_at(binding, {"HostPort"});
      // A service's PortConfig has no field for a host address.
      if (!string_at(binding, {"HostIp"}).empty()) return fail(Code::kInvalid, "hostip is not supported");
      const size_t slash = port.find('/');
      // Without a host port, the range contains only 0, and the swarm assigns a free port.
      const auto range = host_port.empty() ? std::optional(PortRange{}) : PortRange::parse(host_port);
      const auto target = static_cast<uint32_t>(*parse_int(port.substr(0, slash)));
      for (int published = range->first; published <= range->last; ++published)
        out.push_back({.protocol = port.substr(slash + 1),
                       .target = target,
                       .published = static_cast<uint32_t>(published)});
    }
  return out;
}

std::string format_service_ports(std::vector<client::PublishedPort> ports) {
  using Port = client::PublishedPort;
  std::erase_if(ports, [](const Port& port) { return port.is_host_mode; });
  std::ranges::sort(ports, {},
                    [](const Port& port) { return std::tie(port.protocol, port.target, port.published); });
  const auto follows = [](const Port& port, const Port& previous) {
    return port.protocol == previous.protocol && port.target == previous.target + 1 &&
           port.published == previous.published + 1;
  };
  const auto format_range = [](int64_t first, int64_t last) {
    return first == last ? std::to_string(first) : std::to_string(first) + "-" + std::to_string(last);
  };

  std::vector<std::string> out;
  for (auto first = ports.begin(); first != ports.end();) {
    auto last = first;
    while (last + 1 != ports.end() && follows(last[1], *last)) ++last;
    out.push_back("*:" + format_range(first->published, last->published) + "->" +
                  format_range(first->target, last->target) + "/" + first->protocol);
    first = last + 1;
  }
  return join(out, ", ");
}

}  // namespace panal::cli
