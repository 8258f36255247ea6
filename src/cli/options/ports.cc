#include "cli/options/ports.h"

#include <algorithm>
#include <map>

#include "base/host_port.h"
#include "base/port_range.h"
#include "cli/options/key_values.h"
#include "client/client.h"
#include "model/loopback_ports.h"

namespace panal::cli {

// Removes the "/PROTOCOL" suffix from `text` and returns the protocol, which is tcp by default.
static Result<std::string> take_protocol(std::string& text) {
  const size_t slash = text.find('/');
  if (slash == text.npos) return "tcp";
  if (slash + 1 == text.size()) text += "tcp";
  std::string protocol = lower(text.substr(slash + 1));
  text.resize(slash);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return fail(Code::kInvalid, "invalid proto: " + protocol);
  return protocol;
}

// Converts "published=7,target=8,protocol=udp" to "7:8/udp". Other keys do not apply to containers.
static std::string to_short_syntax(const std::string& text) {
  std::string target, published, protocol = "tcp";
  for (const auto& field : split(text, ',')) {
    const size_t equals = std::min(field.find('='), field.size());
    const std::string key = field.substr(0, equals), value = field.substr(std::min(equals + 1, field.size()));
    if (key == "target") target = value;
    if (key == "published") published = value;
    if (key == "protocol") protocol = value;
  }
  return (published.empty() ? "" : published + ":") + target + "/" + protocol;
}

Result<> add_published_port(const std::string& spec, JsonObject& bindings, JsonObject& exposed) {
  std::string text = spec.contains('=') ? to_short_syntax(spec) : spec;
  TRY(const std::string protocol, take_protocol(text));
  const size_t last_colon = text.rfind(':');
  const std::string container_ports = last_colon == text.npos ? text : text.substr(last_colon + 1);
  std::string host_ports = last_colon == text.npos ? "" : text.substr(0, last_colon), ip;
  if (const size_t colon = host_ports.rfind(':'); colon != host_ports.npos) {
    ip = host_ports.substr(0, colon);
    host_ports.erase(0, colon + 1);
    if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
    if (!ip.empty() && !is_ip(ip)) return fail(Code::kInvalid, "invalid IP address: " + ip);
  }
  if (container_ports.empty()) return fail(Code::kInvalid, "no port specified: " + spec + "<empty>");
  const auto container_range = PortRange::parse(container_ports);
  if (!container_range) return fail(Code::kInvalid, "Invalid containerPort: " + container_ports);
  const auto host_range = host_ports.empty() ? std::optional(PortRange{}) : PortRange::parse(host_ports);
  if (!host_range) return fail(Code::kInvalid, "Invalid hostPort: " + host_ports);
  // With one container port and a range of host ports, the daemon picks one port of that range. Other ranges
  // are mapped one to one, so they must have the same size.
  const bool is_dynamic_range = container_range->size() == 1 && host_range->size() > 1;
  if (!host_ports.empty() && !is_dynamic_range && host_range->size() != container_range->size())
    return fail(Code::kInvalid, "invalid ranges specified for container and host Ports: " + container_ports +
                                    " and " + host_ports);
  for (int64_t port = container_range->first; port <= container_range->last; ++port) {
    const std::string key = std::to_string(port) + "/" + protocol;
    std::string host;
    if (!host_ports.empty()) host = std::to_string(host_range->first + port - container_range->first);
    if (is_dynamic_range) host += "-" + std::to_string(host_range->last);
    exposed[key] = JsonObject{};
    if (!bindings.contains(key)) bindings[key] = JsonArray{};
    bindings[key].get_array().push_back(JsonObject{{"HostIp", ip}, {"HostPort", host}});
  }
  return {};
}

Result<> add_exposed_port(const std::string& spec, JsonObject& exposed) {
  std::string text = spec;
  if (text.contains(':')) return fail(Code::kInvalid, "invalid port format for --expose: " + spec);
  TRY(const std::string protocol, take_protocol(text));
  const auto range = PortRange::parse(text);
  if (!range) return fail(Code::kInvalid, "invalid range format for --expose: " + spec);
  for (int64_t port = range->first; port <= range->last; ++port)
    exposed[std::to_string(port) + "/" + protocol] = JsonObject{};
  return {};
}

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
      const std::string address = string_at(binding, {"HostIp"});
      if (!address.empty() && !is_service_host_ip(address))
        return fail(Code::kInvalid, "hostip is not supported for " + address + ": " + kHostIpRule);
      const size_t slash = port.find('/');
      // Without a host port, the range contains only 0, and the swarm assigns a free port.
      const auto range = host_port.empty() ? std::optional(PortRange{}) : PortRange::parse(host_port);
      const auto target = static_cast<uint32_t>(*parse_int(port.substr(0, slash)));
      for (int published = range->first; published <= range->last; ++published)
        out.push_back({.name = address.empty() ? "" : loopback_port_name(address),
                       .protocol = port.substr(slash + 1),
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
           port.published == previous.published + 1 && host_ips_of(port.name) == host_ips_of(previous.name);
  };
  const auto format_range = [](int64_t first, int64_t last) {
    return first == last ? std::to_string(first) : std::to_string(first) + "-" + std::to_string(last);
  };

  std::vector<std::string> out;
  for (auto first = ports.begin(); first != ports.end();) {
    auto last = first;
    while (last + 1 != ports.end() && follows(last[1], *last)) ++last;
    for (const std::string& address : host_ip_prefixes(first->name, "*:"))
      out.push_back(address + format_range(first->published, last->published) + "->" +
                    format_range(first->target, last->target) + "/" + first->protocol);
    first = last + 1;
  }
  return join(out, ", ");
}

}  // namespace panal::cli
