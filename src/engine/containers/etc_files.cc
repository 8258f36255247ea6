#include "engine/containers/etc_files.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "network/endpoint_options.h"
#include "network/hosts_file.h"

namespace panal {

static constexpr const char* kGeneratedSuffix = ".generated";
static constexpr size_t kMaxHostsBytes = 64 << 20;  // blocklists have tens of megabytes

// Returns the first lines of /etc/hosts: the host's own file on the host network, or else Docker's defaults.
static std::string builtin_hosts(HostFiles& files, const Container& c) {
  if (c.host.network_mode == "host")
    if (auto text = files.read_file("/etc/hosts", 1 << 20); text && !text->empty())
      return text->ends_with('\n') ? *text : *text + "\n";
  if (disables_ipv6(c.host.sysctls)) return "127.0.0.1\tlocalhost\n";
  return "127.0.0.1\tlocalhost\n"
         "::1\tlocalhost ip6-localhost ip6-loopback\n"
         "fe00::\tip6-localnet\n"
         "ff00::\tip6-mcastprefix\n"
         "ff02::1\tip6-allnodes\n"
         "ff02::2\tip6-allrouters\n";
}

// Returns the addresses that /etc/hosts lists for the container's own hostname, in interface order. Programs
// advertise the first one, and peers cannot reach those on the ingress network and the egress bridge
// (docker_gwbridge). One of those is listed only if the hostname would otherwise not resolve at all.
static std::vector<std::string> own_addresses(const Container& c, const Networks& networks) {
  std::multimap<int, const Endpoint*> reachable;  // by interface number
  std::multimap<int, const Endpoint*> infrastructure;
  for (const auto& [name, endpoint] : c.networks) {
    const auto network = networks.all().find(endpoint.network_id);
    const bool is_ingress = network != networks.all().end() && network->second.ingress;
    // The primary network stays first even if its interface has a chosen name, and thus a high number.
    const bool is_first = name == c.host.network_mode && endpoint.index >= kFirstChosenNameIndex;
    (is_ingress || is_egress_endpoint(c, name) ? infrastructure : reachable)
        .emplace(is_first ? -1 : endpoint.index, &endpoint);
  }
  if (reachable.empty() && !infrastructure.empty()) reachable.insert(*infrastructure.begin());
  std::vector<std::string> out;
  for (const auto& [index, endpoint] : reachable)
    for (const auto& address : {endpoint->ip_address, endpoint->ip6_address})
      if (!address.empty()) out.push_back(address);
  return out;
}

// Returns the generated /etc/hosts: the built-in lines, those of --add-host, the linked containers, and the
// container's own names.
std::string EtcFiles::hosts_text(const Container& c) const {
  std::string out = builtin_hosts(host_.files, c);
  for (const auto& extra : c.host.extra_hosts) {
    const size_t separator = extra.find_first_of("=:");
    if (separator == std::string::npos) continue;
    std::string ip = extra.substr(separator + 1);
    if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
    for (const auto& address : ip == "host-gateway" ? deps_.networks.host_gateways() : std::vector{ip})
      out += address + "\t" + extra.substr(0, separator) + "\n";
  }
  for (const auto& link : deps_.links.targets(c)) {
    std::string names = link.alias;
    for (const auto& name : {link.live->record.hostname, link.live->record.name})
      if (!name.empty() && name != link.alias) names += " " + name;
    out += link.address + "\t" + names + "\n";
  }
  // The own names are the fully qualified name and the short one, whether the domain comes from --domainname
  // or from a hostname with dots.
  std::string own_names =
      c.hostname + (c.config.domainname.empty() ? "" : "." + c.config.domainname + " " + c.hostname);
  if (const size_t dot = c.hostname.find('.'); dot != std::string::npos && c.config.domainname.empty())
    own_names += " " + c.hostname.substr(0, dot);
  for (const auto& address : own_addresses(c, deps_.networks)) out += address + "\t" + own_names + "\n";
  return out;
}

Result<> EtcFiles::write(const Container& c) {
  if (c.config.network_disabled) return {};
  const auto uses_host_gateway = [](const std::string& extra) { return extra.ends_with("host-gateway"); };
  if (std::ranges::any_of(c.host.extra_hosts, uses_host_gateway) && deps_.networks.host_gateways().empty())
    return fail(Code::kInvalid, "unable to derive the IP value for host-gateway");
  if (!is_up(c.state.phase)) return create(c);

  // Release 0.5.0 and earlier kept no copies of the generated text, so it is derived from the stored record.
  const LivePtr live = deps_.records.get(c.id);
  const Container& stored = live ? live->record : c;
  TRYV(update_hosts(c, stored));
  return update_resolv_conf(c, stored);
}

// Writes the three files from scratch. It also keeps copies of the generated hosts file and resolv.conf, from
// which later updates detect the container's own edits.
Result<> EtcFiles::create(const Container& c) {
  const std::string dir = host_.paths.dir(c);
  for (const auto& [path, text] : {std::pair{dir + "/hosts", hosts_text(c)},
                                   std::pair{dir + "/resolv.conf", deps_.resolver.resolv_conf(c)}}) {
    TRYV(write_in_place(c, path, text));
    TRYV(host_.files.write_file(path + kGeneratedSuffix, text));
  }
  // A container without a recorded hostname gets the host's. The text from /proc ends with a newline.
  const std::string hostname = c.hostname.empty()
                                   ? host_.files.read_file("/proc/sys/kernel/hostname", 256).value_or("")
                                   : c.hostname + "\n";
  return write_in_place(c, dir + "/hostname", hostname);
}

// Applies the difference between the previous and the new generated text to the file, which preserves the
// container's own edits.
Result<> EtcFiles::update_hosts(const Container& c, const Container& stored) {
  HostFiles& files = host_.files;
  const std::string path = host_.paths.dir(c) + "/hosts";
  auto before = files.read_file(path + kGeneratedSuffix);
  // A container from an older release has no copy, so the generated lines are picked out of its file.
  if (!before)
    before = generated_lines(files.read_file(path, kMaxHostsBytes).value_or(""), hosts_text(stored));
  const std::string after = hosts_text(c);
  if (*before == after) return {};
  TRY(const std::string current, files.exists(path) ? files.read_file(path, kMaxHostsBytes) : before);
  TRYV(write_in_place(c, path, merge_hosts(current, *before, after)));
  return files.write_file(path + kGeneratedSuffix, after);
}

// Rewrites resolv.conf if its generated text has changed. A file that the container has edited is left alone.
Result<> EtcFiles::update_resolv_conf(const Container& c, const Container& stored) {
  HostFiles& files = host_.files;
  const std::string path = host_.paths.dir(c) + "/resolv.conf";
  const std::string before =
      files.read_file(path + kGeneratedSuffix).value_or(deps_.resolver.resolv_conf(stored));
  const std::string after = deps_.resolver.resolv_conf(c);
  if (before == after || files.read_file(path).value_or("") != before) return {};
  TRYV(write_in_place(c, path, after));
  return files.write_file(path + kGeneratedSuffix, after);
}

// Overwrites a file without replacing its inode. The file is bind-mounted into the container, which would not
// see a replacement.
Result<> EtcFiles::write_in_place(const Container& c, const std::string& path, const std::string& text) {
  TRYV(host_.files.write_file(path, text, 0644));
  // In a user namespace, the container's root must own the file in order to edit it.
  return c.state.root_uid ? host_.files.chown(path, c.state.root_uid, c.state.root_gid) : Result<>{};
}

void EtcFiles::update_linking_containers(const Container& target) {
  const auto is_target = [&](const ContainerLinks::Target& link) {
    return link.live->record.id == target.id;
  };
  for (const auto& [id, live] : deps_.records.all()) {
    if (!is_up(live->record.state.phase) || id == target.id) continue;
    if (std::ranges::none_of(deps_.links.targets(live->record), is_target)) continue;
    if (auto written = write(live->record); !written)
      log::warn("failed to update the hosts file with a linked container's address",
                {{"container", id}, {"error", written.error().message}});
  }
}

void EtcFiles::remove(const Container& c) {
  for (const char* name : {"/hosts", "/hostname", "/resolv.conf"})
    (void)host_.files.remove_file(host_.paths.dir(c) + name);  // it need not exist
}

bool EtcFiles::lists_embedded_resolver(const Container& c) {
  return host_.files.read_file(host_.paths.dir(c) + "/resolv.conf")
      .value_or("")
      .contains("nameserver 127.0.0.11");
}

}  // namespace panal
