// Generates a container's /etc/hosts, /etc/hostname and /etc/resolv.conf. Each start writes them from
// scratch. Updates to a running container preserve its own edits, which are found by comparing with a copy of
// the last generated text.
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "network/endpoint_options.h"
#include "network/hosts_file.h"

namespace panal {

static constexpr const char* kGeneratedSuffix = ".generated";
static constexpr size_t kMaxHostsBytes = 64 << 20;  // blocklists have tens of megabytes

static std::string builtin_hosts(const Container& c) {
  if (c.host.network_mode == "host")
    if (auto text = read_file("/etc/hosts", 1 << 20); text && !text->empty())
      return text->ends_with('\n') ? *text : *text + "\n";
  if (disables_ipv6(c.host.sysctls)) return "127.0.0.1\tlocalhost\n";
  return "127.0.0.1\tlocalhost\n"
         "::1\tlocalhost ip6-localhost ip6-loopback\n"
         "fe00::\tip6-localnet\n"
         "ff00::\tip6-mcastprefix\n"
         "ff02::1\tip6-allnodes\n"
         "ff02::2\tip6-allrouters\n";
}

// Programs advertise the first of these addresses, and peers cannot reach the ones on the swarm's
// infrastructure networks. Those are listed only if the hostname would otherwise not resolve at all.
static std::vector<std::string> own_addresses(const Container& c, const Networks& networks) {
  std::multimap<int, const Endpoint*> reachable;  // by interface number
  std::multimap<int, const Endpoint*> infrastructure;
  for (const auto& [name, e] : c.networks) {
    const auto network = networks.all().find(e.network_id);
    const bool is_ingress = network != networks.all().end() && network->second.ingress;
    (is_ingress || is_egress_endpoint(c, name) ? infrastructure : reachable).emplace(e.index, &e);
  }
  if (reachable.empty() && !infrastructure.empty()) reachable.insert(*infrastructure.begin());
  std::vector<std::string> out;
  for (const auto& [index, e] : reachable)
    for (const auto& address : {e->ip_address, e->ip6_address})
      if (!address.empty()) out.push_back(address);
  return out;
}

std::string Containers::hosts_text(const Container& c) const {
  std::string out = builtin_hosts(c);
  for (const auto& extra : c.host.extra_hosts) {
    const size_t separator = extra.find_first_of("=:");
    if (separator == std::string::npos) continue;
    std::string ip = extra.substr(separator + 1);
    if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
    for (const auto& address : ip == "host-gateway" ? networks_.host_gateways() : std::vector{ip})
      out += address + "\t" + extra.substr(0, separator) + "\n";
  }
  for (const auto& link : linked_containers(c)) {
    std::string names = link.alias;
    for (const auto& name : {link.live->record.hostname, link.live->record.name})
      if (!name.empty() && name != link.alias) names += " " + name;
    out += link.address + "\t" + names + "\n";
  }
  std::string own_names =
      c.hostname + (c.config.domainname.empty() ? "" : "." + c.config.domainname + " " + c.hostname);
  if (const size_t dot = c.hostname.find('.'); dot != std::string::npos && c.config.domainname.empty())
    own_names += " " + c.hostname.substr(0, dot);
  for (const auto& address : own_addresses(c, networks_)) out += address + "\t" + own_names + "\n";
  return out;
}

// The file is bind-mounted into the container, so it is written in place.
static Result<> write_etc_file(const Container& c, const std::string& path, const std::string& text) {
  TRYV(write_file(path, text, 0644));
  if (c.state.root_uid && ::chown(path.c_str(), c.state.root_uid, c.state.root_gid) != 0)
    return fail(sys_error(errno, "chown", path));
  return {};
}

static Result<> update_hosts(const Container& c, const std::string& path, const std::string& before,
                             const std::string& after) {
  if (before == after) return {};
  const auto current = exists(path) ? read_file(path, kMaxHostsBytes) : before;
  if (!current) return std::unexpected(current.error());
  TRYV(write_etc_file(c, path, merge_hosts(*current, before, after)));
  return write_file(path + kGeneratedSuffix, after);
}

static Result<> update_resolv_conf(const Container& c, const std::string& path, const std::string& before,
                                   const std::string& after) {
  if (before == after || read_file(path).value_or("") != before) return {};
  TRYV(write_etc_file(c, path, after));
  return write_file(path + kGeneratedSuffix, after);
}

Result<> Containers::write_etc_files(const Container& c) {
  if (c.config.network_disabled) return {};
  const auto uses_host_gateway = [](const std::string& extra) { return extra.ends_with("host-gateway"); };
  if (std::ranges::any_of(c.host.extra_hosts, uses_host_gateway) && networks_.host_gateways().empty())
    return fail(Code::kInvalid, "unable to derive the IP value for host-gateway");
  const auto resolv_text = [this](const Container& container) {
    return networks_.resolver().resolv_conf(container, resolver_of(container, networks_));
  };
  const std::string hosts = dir(c) + "/hosts";
  const std::string resolv = dir(c) + "/resolv.conf";

  if (is_up(c.state.phase)) {
    // Release 0.5.0 and earlier kept no copies. Their text follows from the record, which `c` is to replace.
    const auto stored = containers_.find(c.id);
    const Container& record = stored == containers_.end() ? c : stored->second->record;
    auto before = read_file(hosts + kGeneratedSuffix);
    if (!before) before = generated_lines(read_file(hosts, kMaxHostsBytes).value_or(""), hosts_text(record));
    TRYV(update_hosts(c, hosts, *before, hosts_text(c)));
    return update_resolv_conf(c, resolv, read_file(resolv + kGeneratedSuffix).value_or(resolv_text(record)),
                              resolv_text(c));
  }
  for (const auto& [path, text] : {std::pair{hosts, hosts_text(c)}, std::pair{resolv, resolv_text(c)}}) {
    TRYV(write_etc_file(c, path, text));
    TRYV(write_file(path + kGeneratedSuffix, text));
  }
  return write_etc_file(
      c, dir(c) + "/hostname",
      c.hostname.empty() ? read_file("/proc/sys/kernel/hostname", 256).value_or("") : c.hostname + "\n");
}

}  // namespace panal
