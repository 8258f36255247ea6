#include "container/links.h"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "base/text.h"

namespace panal {

Result<Link> parse_link(const std::string& text) {
  if (text.empty()) return fail(Code::kInvalid, "empty string specified for links");
  const auto parts = split(text, ':');
  if (parts.size() > 2) return fail(Code::kInvalid, "bad format for links: " + text.substr(0, 256));
  Link link;
  link.target = parts[0].starts_with('/') ? parts[0].substr(1) : parts[0];
  link.alias = parts.size() == 2 ? parts[1].substr(parts[1].rfind('/') + 1) : link.target;
  if (link.target.empty() || link.alias.empty() || link.alias.size() > 255 ||
      link.alias.find('/') != std::string::npos)
    return fail(Code::kInvalid, "bad format for links: " + text.substr(0, 256));
  return link;
}

std::vector<std::string> link_variables(const std::string& name, const std::string& alias,
                                        const std::string& address, const ContainerConfig& target) {
  // The variables start with the alias in upper case and with underscores for dashes, as in "MY_DB_PORT".
  std::string env_prefix = upper(alias);
  std::ranges::replace(env_prefix, '-', '_');
  struct Port {
    bool not_tcp;
    std::string protocol;
    int number;
    auto operator<=>(const Port&) const = default;
  };
  std::set<Port> ports;  // TCP first
  for (const auto& [port, nothing] : target.exposed_ports) {
    const size_t slash = port.find('/');
    const std::string protocol = slash == std::string::npos ? "tcp" : port.substr(slash + 1);
    if (const auto n = parse_int(port.substr(0, slash)))
      ports.insert({protocol != "tcp", protocol, static_cast<int>(*n)});
  }
  std::vector<std::string> out;
  const auto url = [&](const Port& p) {
    return p.protocol + "://" + address + ":" + std::to_string(p.number);
  };
  const auto prefix = [&](const Port& p) {
    return env_prefix + "_PORT_" + std::to_string(p.number) + "_" + upper(p.protocol);
  };
  // ALIAS_PORT has the lowest port, preferably a TCP one.
  if (!ports.empty()) out.push_back(env_prefix + "_PORT=" + url(*ports.begin()));
  for (const auto& p : ports) {
    out.push_back(prefix(p) + "=" + url(p));
    out.push_back(prefix(p) + "_ADDR=" + address);
    out.push_back(prefix(p) + "_PORT=" + std::to_string(p.number));
    out.push_back(prefix(p) + "_PROTO=" + p.protocol);
  }
  out.push_back(env_prefix + "_NAME=/" + name + "/" + alias);
  for (const auto& e : target.env) {
    const size_t equals = e.find('=');
    // As in Docker, the target's PATH and HOME are not passed on. An entry without "=" has no value.
    if (equals == std::string::npos || e.starts_with("PATH=") || e.starts_with("HOME=")) continue;
    out.push_back(env_prefix + "_ENV_" + e);
  }
  return out;
}

static bool links_to(const std::string& endpoint_link, const std::string& name) {
  return endpoint_link == name || endpoint_link.starts_with(name + ":");
}

template <class C>  // Container or const Container
static auto namespace_modes(C& c) {
  return std::array{&c.host.network_mode, &c.host.pid_mode, &c.host.ipc_mode, &c.host.uts_mode};
}

bool refers_to(const Container& c, const std::string& name) {
  const auto is_legacy_link = [&](const std::string& text) { return text.starts_with("/" + name + ":"); };
  const auto has_network_link = [&](const auto& network) {
    return std::ranges::any_of(network.second.links, [&](const std::string& t) { return links_to(t, name); });
  };
  const auto shares_namespace = [&](const std::string* mode) { return *mode == "container:" + name; };
  return std::ranges::any_of(c.host.links, is_legacy_link) ||
         std::ranges::any_of(c.networks, has_network_link) ||
         std::ranges::any_of(namespace_modes(c), shares_namespace);
}

void rename_references(Container& c, const std::string& id, const std::string& old_name,
                       const std::string& new_name) {
  for (auto& text : c.host.links) {
    if (text.starts_with("/" + old_name + ":")) text = "/" + new_name + text.substr(old_name.size() + 1);
    // A link has the form "/TARGET:/OWNER/ALIAS". The line above renames the target, and this one the owner.
    // A link whose target did not exist keeps the form that the user gave it, without an owner.
    if (c.id == id && text.contains(":/"))
      text = text.substr(0, text.find(':')) + ":/" + new_name + text.substr(text.rfind('/'));
  }
  for (auto& [network, e] : c.networks)
    for (auto& text : e.links)
      // An endpoint's link is "NAME" or "NAME:ALIAS". Without an alias, the old name becomes the alias.
      if (links_to(text, old_name))
        text = new_name + ":" + (text == old_name ? old_name : text.substr(old_name.size() + 1));
  for (std::string* mode : namespace_modes(c))
    if (*mode == "container:" + old_name) *mode = "container:" + new_name;
}

}  // namespace panal
