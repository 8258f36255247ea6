// Implements the `network` commands.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/format/go_record.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/options/key_values.h"
#include "cli/options/network.h"
#include "cli/system/prune.h"
#include "client/networks.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as driver=overlay or name=web"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs instead of truncating them"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kCreateFlags[] = {
    {"attachable", 0, FlagType::kBool,
     "Allow standalone containers, not only services, to use this overlay network"},
    {"aux-address", 0, FlagType::kStringList, "Reserve an IP address so that no container gets it (NAME=IP)"},
    {"config-from", 0, FlagType::kString,
     "Take the settings from this network, which was created with --config-only"},
    {"config-only", 0, FlagType::kBool, "Create a template for --config-from instead of a usable network"},
    {"driver", 'd', FlagType::kString, "Network driver: bridge, overlay, macvlan or ipvlan", "bridge"},
    {"gateway", 0, FlagType::kCommaList, "Gateway IP address of a subnet (default: the first address)"},
    {"ingress", 0, FlagType::kBool,
     "Create the swarm's ingress network, which routes published ports to services"},
    {"internal", 0, FlagType::kBool, "Block traffic between this network and the outside"},
    {"ip-range", 0, FlagType::kCommaList,
     "Assign container addresses only from this part of a subnet, such as 10.1.5.0/24"},
    {"ipam-driver", 0, FlagType::kString, "Driver that assigns IP addresses; only \"default\" is supported",
     "default"},
    {"ipam-opt", 0, FlagType::kStringList, "Set an option of the IP address management driver (KEY=VALUE)"},
    {"ipv4", 0, FlagType::kBool, "Assign IPv4 addresses to containers", "true"},
    {"ipv6", 0, FlagType::kBool, "Assign IPv6 addresses to containers"},
    {"label", 0, FlagType::kStringList, "Add a label to the network (KEY=VALUE)"},
    {"opt", 'o', FlagType::kStringList, "Set a network driver option (KEY=VALUE)"},
    {"scope", 0, FlagType::kString,
     "Where the network is available: local or swarm (default: swarm for overlay, otherwise local)"},
    {"subnet", 0, FlagType::kCommaList,
     "Subnet in CIDR notation, such as 10.1.0.0/16 (default: a free subnet)"},
};
constexpr Flag kConnectFlags[] = {
    {"alias", 0, FlagType::kCommaList, "Add a DNS name for the container on this network"},
    {"driver-opt", 0, FlagType::kCommaList, "Set a network driver option (KEY=VALUE)"},
    {"gw-priority", 0, FlagType::kInt,
     "Priority of this network's gateway; the highest provides the default route (default 0)"},
    {"ip", 0, FlagType::kString, "Static IPv4 address of the container on this network"},
    {"ip6", 0, FlagType::kString, "Static IPv6 address of the container on this network"},
    {"link", 0, FlagType::kStringList,
     "Make another container reachable by its name or an alias (NAME[:ALIAS])"},
    {"link-local-ip", 0, FlagType::kCommaList, "Add a link-local IPv4 or IPv6 address to the container"},
};
constexpr Flag kRemoveFlags[] = {{"force", 'f', FlagType::kBool, "Do not fail if a network does not exist"}};
constexpr Flag kDisconnectFlags[] = {
    {"force", 'f', FlagType::kBool, "Disconnect the container even if the network no longer exists"}};
constexpr Flag kInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"verbose", 'v', FlagType::kBool, "Include the services and tasks on an overlay network"},
};

Result<int> list_networks(Session& session) {
  TRY(const auto networks, session.client.networks().list(parse_filter_flags(session.args)));
  const auto format_bool = [](bool value) { return value ? "true" : "false"; };
  std::vector<JsonObject> rows;
  for (const client::NetworkSummary& network : networks)
    rows.push_back({{"CreatedAt", rfc3339_to_go_time(network.created)},
                    {"Driver", network.driver},
                    {"ID", session.args.get_bool("no-trunc") ? network.id : short_id(network.id)},
                    {"IPv4", format_bool(network.has_ipv4)},
                    {"IPv6", format_bool(network.has_ipv6)},
                    {"Internal", format_bool(network.is_internal)},
                    {"Labels", labels_column(network.labels)},
                    {"Name", network.name},
                    {"Scope", network.scope}});
  sort_rows(rows);
  const ListSpec list_spec{
      .config_key = "networksFormat",
      .go_type = "*network.networkContext",
      .columns = {{"NETWORK ID", "ID"}, {"NAME", "Name"}, {"DRIVER", "Driver"}, {"SCOPE", "Scope"}},
      .extra_columns = {{"IPV4", "IPv4"},
                        {"IPV6", "IPv6"},
                        {"INTERNAL", "Internal"},
                        {"CREATED AT", "CreatedAt"}},
      .raw_template = "network_id: {{.ID}}\nname: {{.Name}}\ndriver: {{.Driver}}\nscope: {{.Scope}}\n"};
  return print_list(session, list_spec, rows);
}

// Returns the IPAM config whose subnet contains `address`. `kind` names the address in the error.
Result<JsonObject*> find_subnet(JsonArray& configs, const std::string& kind, const std::string& address) {
  for (Json& config : configs)
    if (subnet_contains(string_at(config, {"Subnet"}), address)) return &config.get_object();
  return fail(Code::kInvalid, "no matching subnet for " + kind + " " + address);
}

// Returns one IPAM config for each --subnet. A gateway, range or auxiliary address belongs to the subnet that
// contains it, in any order of the flags.
Result<JsonArray> make_ipam_configs(const Args& args) {
  const auto& subnets = args.get_list("subnet");
  if (subnets.size() < args.get_list("ip-range").size() || subnets.size() < args.get_list("gateway").size())
    return fail(Code::kInvalid, "every ip-range or gateway must have a corresponding subnet");
  JsonArray out;
  for (const std::string& subnet : subnets) {
    if (!is_subnet(subnet)) return fail(Code::kInvalid, "invalid subnet: invalid CIDR address: " + subnet);
    for (const Json& config : out)
      if (const std::string other = string_at(config, {"Subnet"});
          subnet_contains(subnet, other) || subnet_contains(other, subnet))
        return fail(Code::kInvalid, "multiple overlapping subnet configuration is not supported");
    out.push_back(JsonObject{{"Subnet", subnet}});
  }
  for (const auto& [flag, kind, key] :
       {std::tuple{"ip-range", "range", "IPRange"}, {"gateway", "gateway", "Gateway"}}) {
    for (const std::string& address : args.get_list(flag)) {
      TRY(JsonObject * config, find_subnet(out, kind, address));
      if (!config->emplace(key, address).second)
        return fail(Code::kInvalid, "cannot configure multiple " + std::string(kind) +
                                        "s on the same subnet (" + str(config->at("Subnet")) + ")");
    }
  }
  TRY(const JsonObject reserved, collect_key_values(args, "aux-address"));
  for (const auto& [name, address] : reserved) {
    TRY(JsonObject * config, find_subnet(out, "aux-address", str(address)));
    config->emplace("AuxiliaryAddresses", JsonObject{}).first->value().get_object()[name] = address;
  }
  return out;
}

Result<int> create_network(Session& session) {
  const Args& args = session.args;
  JsonObject request{{"Name", args.positional[0]}, {"Driver", args.get("driver")}};
  for (const auto& [flag, key] : {std::pair{"internal", "Internal"},
                                  {"attachable", "Attachable"},
                                  {"ingress", "Ingress"},
                                  {"config-only", "ConfigOnly"}})
    if (args.get_bool(flag)) request[key] = true;
  if (args.has("ipv4")) request["EnableIPv4"] = args.get_bool("ipv4");
  if (args.has("ipv6")) request["EnableIPv6"] = args.get_bool("ipv6");
  if (args.has("scope")) request["Scope"] = args.get("scope");
  if (args.has("config-from")) request["ConfigFrom"] = JsonObject{{"Network", args.get("config-from")}};
  TRY(const JsonArray subnets, make_ipam_configs(args));
  TRY(const JsonObject ipam_options, collect_key_values(args, "ipam-opt"));
  request["IPAM"] =
      JsonObject{{"Driver", args.get("ipam-driver")}, {"Options", ipam_options}, {"Config", subnets}};
  TRY(request["Options"], collect_key_values(args, "opt"));
  TRY(request["Labels"], collect_key_values(args, "label"));
  TRY(const client::WriteResult created, session.client.networks().create(request));
  for (const std::string& warning : created.warnings) print_error("WARNING: " + warning);
  std::puts(created.id.c_str());
  return 0;
}

// As in the Docker CLI, a failure ends with the line "exit status 1".
Result<int> remove_networks(Session& session) {
  bool failed = false;
  for (const auto& name : session.args.positional) {
    const auto result = session.client.networks().remove(name);
    if (result) {
      std::puts(name.c_str());
      std::fflush(stdout);
    } else if (!session.args.get_bool("force") || result.error().code != Code::kNotFound) {
      print_error(result.error().message);
      failed = true;
    }
  }
  if (failed) print_error("exit status 1");
  return failed ? 1 : 0;
}

Result<int> connect_network(Session& session) {
  const Args& args = session.args;
  JsonObject endpoint, ipam;
  for (const auto& [flag, key] : {std::pair{"ip", "IPv4Address"}, {"ip6", "IPv6Address"}})
    if (args.has(flag)) ipam[key] = args.get(flag);
  if (args.has("link-local-ip")) ipam["LinkLocalIPs"] = to_json_array(args.get_list("link-local-ip"));
  if (!ipam.empty()) endpoint["IPAMConfig"] = ipam;
  if (args.has("alias")) endpoint["Aliases"] = to_json_array(args.get_list("alias"));
  if (args.has("link")) endpoint["Links"] = to_json_array(args.get_list("link"));
  if (args.has("gw-priority")) endpoint["GwPriority"] = args.get_int("gw-priority");
  TRY(const JsonObject options, collect_key_values(args, "driver-opt"));
  if (!options.empty()) endpoint["DriverOpts"] = options;
  TRYV(session.client.networks().connect(args.positional[0], args.positional[1], endpoint));
  return 0;
}

Result<int> disconnect_network(Session& session) {
  const Args& args = session.args;
  TRYV(session.client.networks().disconnect(args.positional[0], args.positional[1], args.get_bool("force")));
  return 0;
}

Result<int> inspect_networks(Session& session) {
  return run_inspect(session, [&](const std::string& name) {
    return session.client.networks().inspect_raw(name, {.verbose = session.args.get_bool("verbose")});
  });
}

}  // namespace

CommandTable network_commands() {
  static const Command kCommands[] = {
      {"network ls", "network list", "", "List networks", {kListFlags}, list_networks},
      {"network create", "", "NETWORK", "Create a network", {kCreateFlags}, create_network},
      {"network rm",
       "network remove",
       "NETWORK [NETWORK...]",
       "Remove networks",
       {kRemoveFlags},
       remove_networks},
      {"network connect",
       "",
       "NETWORK CONTAINER",
       "Add a container to a network",
       {kConnectFlags},
       connect_network},
      {"network disconnect",
       "",
       "NETWORK CONTAINER",
       "Remove a container from a network",
       {kDisconnectFlags},
       disconnect_network},
      {"network inspect",
       "",
       "NETWORK [NETWORK...]",
       "Show the configuration and containers of networks",
       {kInspectFlags},
       inspect_networks},
      {"network prune", "", "", "Remove networks that no container uses", {prune_flags()}, prune_networks},
  };
  return kCommands;
}

}  // namespace panal::cli
