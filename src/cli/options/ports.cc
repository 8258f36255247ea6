#include "cli/options/ports.h"

#include "base/host_port.h"

namespace panal::cli {

std::optional<PortRange> parse_range(std::string_view text) {
  const size_t dash = text.find('-');
  const auto first = parse_int(text.substr(0, dash));
  const auto last = dash == text.npos ? first : parse_int(text.substr(dash + 1));
  if (!first || !last || *first < 0 || *last > 65535 || *last < *first) return std::nullopt;
  return PortRange{*first, *last};
}

static Result<std::string> take_protocol(std::string& text) {
  const size_t slash = text.find('/');
  if (slash == text.npos) return "tcp";
  if (slash + 1 == text.size()) text += "tcp";
  const std::string protocol = lower(text.substr(slash + 1));
  text.resize(slash);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return fail(Code::kInvalid, "invalid proto: " + protocol);
  return protocol;
}

// "published=7,target=8,protocol=udp" is the same as "7:8/udp"; its other keys have no meaning here.
static std::string short_form(const std::string& text) {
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

Result<> publish(const std::string& given, JsonObject& bindings, JsonObject& exposed) {
  std::string text = given.contains('=') ? short_form(given) : given;
  TRY(const std::string protocol, take_protocol(text));
  const size_t last = text.rfind(':');
  const std::string inside = last == text.npos ? text : text.substr(last + 1);
  std::string outside = last == text.npos ? "" : text.substr(0, last), ip;
  if (const size_t colon = outside.rfind(':'); colon != outside.npos) {
    ip = outside.substr(0, colon);
    outside.erase(0, colon + 1);
    if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
    if (!ip.empty() && !is_ip(ip)) return fail(Code::kInvalid, "invalid IP address: " + ip);
  }
  if (inside.empty()) return fail(Code::kInvalid, "no port specified: " + given + "<empty>");
  const auto to = parse_range(inside);
  if (!to) return fail(Code::kInvalid, "Invalid containerPort: " + inside);
  const auto from = outside.empty() ? std::optional(PortRange{}) : parse_range(outside);
  if (!from) return fail(Code::kInvalid, "Invalid hostPort: " + outside);
  const bool is_choice = to->size() == 1 && from->size() > 1;  // one of these
  if (!outside.empty() && !is_choice && from->size() != to->size())
    return fail(Code::kInvalid,
                "invalid ranges specified for container and host Ports: " + inside + " and " + outside);
  for (int64_t port = to->first; port <= to->last; ++port) {
    const std::string key = std::to_string(port) + "/" + protocol;
    std::string host = outside;
    if (!outside.empty() && !is_choice) host = std::to_string(from->first + port - to->first);
    exposed[key] = JsonObject{};
    if (!bindings.contains(key)) bindings[key] = JsonArray{};
    bindings[key].get_array().push_back(JsonObject{{"HostIp", ip}, {"HostPort", host}});
  }
  return {};
}

Result<> expose(const std::string& given, JsonObject& exposed) {
  std::string text = given;
  if (text.contains(':')) return fail(Code::kInvalid, "invalid port format for --expose: " + given);
  TRY(const std::string protocol, take_protocol(text));
  const auto range = parse_range(text);
  if (!range) return fail(Code::kInvalid, "invalid range format for --expose: " + given);
  for (int64_t port = range->first; port <= range->last; ++port)
    exposed[std::to_string(port) + "/" + protocol] = JsonObject{};
  return {};
}

}  // namespace panal::cli
