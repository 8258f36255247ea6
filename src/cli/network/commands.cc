// Networks.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/go_record.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/addresses.h"
#include "cli/options/key_values.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as driver=overlay or name=web"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs instead of truncating them"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kCreate[] = {
    {"attachable", 0, Kind::kSwitch,
     "Allow standalone containers, not only services, to use this overlay network"},
    {"aux-address", 0, Kind::kList, "Reserve an IP address so that no container gets it (NAME=IP)"},
    {"config-from", 0, Kind::kText,
     "Take the settings from this network, which was created with --config-only"},
    {"config-only", 0, Kind::kSwitch, "Create a template for --config-from instead of a usable network"},
    {"driver", 'd', Kind::kText, "Network driver: bridge, overlay, macvlan or ipvlan", "bridge"},
    {"gateway", 0, Kind::kWords, "Gateway IP address of a subnet (default: the first address)"},
    {"ingress", 0, Kind::kSwitch,
     "Create the swarm's ingress network, which routes published ports to services"},
    {"internal", 0, Kind::kSwitch, "Block traffic between this network and the outside"},
    {"ip-range", 0, Kind::kWords,
     "Assign container addresses only from this part of a subnet, such as 10.1.5.0/24"},
    {"ipam-driver", 0, Kind::kText, "Driver that assigns IP addresses; only \"default\" is supported",
     "default"},
    {"ipam-opt", 0, Kind::kList, "Set an option of the IP address management driver (KEY=VALUE)"},
    {"ipv4", 0, Kind::kSwitch, "Assign IPv4 addresses to containers", "true"},
    {"ipv6", 0, Kind::kSwitch, "Assign IPv6 addresses to containers"},
    {"label", 0, Kind::kList, "Add a label to the network (KEY=VALUE)"},
    {"opt", 'o', Kind::kList, "Set a network driver option (KEY=VALUE)"},
    {"scope", 0, Kind::kText,
     "Where the network is available: local or swarm (default: swarm for overlay, otherwise local)"},
    {"subnet", 0, Kind::kWords, "Subnet in CIDR notation, such as 10.1.0.0/16 (default: a free subnet)"},
};
constexpr Flag kConnect[] = {
    {"alias", 0, Kind::kWords, "Add a DNS name for the container on this network"},
    {"driver-opt", 0, Kind::kWords, "Set a network driver option (KEY=VALUE)"},
    {"gw-priority", 0, Kind::kInteger,
     "Priority of this network's gateway; the highest provides the default route (default 0)"},
    {"ip", 0, Kind::kText, "Static IPv4 address of the container on this network"},
    {"ip6", 0, Kind::kText, "Static IPv6 address of the container on this network"},
    {"link", 0, Kind::kList, "Make another container reachable by its name or an alias (NAME[:ALIAS])"},
    {"link-local-ip", 0, Kind::kWords, "Add a link-local IPv4 or IPv6 address to the container"},
};
constexpr Flag kRemove[] = {{"force", 'f', Kind::kSwitch, "Do not fail if a network does not exist"}};
constexpr Flag kDisconnect[] = {
    {"force", 'f', Kind::kSwitch, "Disconnect the container even if the network no longer exists"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"verbose", 'v', Kind::kSwitch, "Include the services and tasks on an overlay network"},
};

std::string network_path(const std::string& name) { return "/networks/" + url_encode(name); }

Result<int> list_networks(Session& s) {
  const std::string filters = filters_of(s.args);
  TRY(const Json answer, s.engine.get("/networks" + (filters.empty() ? "" : "?filters=" + filters)));
  std::vector<JsonObject> rows;
  for (const auto& n : array_at(answer, {})) {
    const std::string id = text_at(n, {"Id"});
    rows.push_back({{"CreatedAt", go_time_text(text_at(n, {"Created"}))},
                    {"Driver", text_at(n, {"Driver"})},
                    {"ID", s.args.on("no-trunc") ? id : short_id(id)},
                    {"IPv4", text_at(n, {"EnableIPv4"}) == "false" ? "false" : "true"},
                    {"IPv6", text_at(n, {"EnableIPv6"}) == "true" ? "true" : "false"},
                    {"Internal", text_at(n, {"Internal"})},
                    {"Labels", labels_column(object_at(n, {"Labels"}))},
                    {"Name", text_at(n, {"Name"})},
                    {"Scope", text_at(n, {"Scope"})}});
  }
  sort_rows(rows);
  const ListForm form{
      .setting = "networksFormat",
      .type = "*network.networkContext",
      .columns = {{"NETWORK ID", "ID"}, {"NAME", "Name"}, {"DRIVER", "Driver"}, {"SCOPE", "Scope"}},
      .more = {{"IPV4", "IPv4"}, {"IPV6", "IPv6"}, {"INTERNAL", "Internal"}, {"CREATED AT", "CreatedAt"}},
      .raw = "network_id: {{.ID}}\nname: {{.Name}}\ndriver: {{.Driver}}\nscope: {{.Scope}}\n"};
  return print_list(s, form, rows);
}

Result<JsonObject*> subnet_for(JsonArray& all, const std::string& kind, const std::string& address) {
  for (Json& config : all)
    if (subnet_contains(text_at(config, {"Subnet"}), address)) return &config.get_object();
  return fail(Code::kInvalid, "no matching subnet for " + kind + " " + address);
}

/// A gateway, range or auxiliary address belongs to the subnet that contains it, in any order of the flags.
Result<JsonArray> subnets(const Args& args) {
  const auto& nets = args.all("subnet");
  if (nets.size() < args.all("ip-range").size() || nets.size() < args.all("gateway").size())
    return fail(Code::kInvalid, "every ip-range or gateway must have a corresponding subnet");
  JsonArray out;
  for (const std::string& subnet : nets) {
    if (!is_subnet(subnet)) return fail(Code::kInvalid, "invalid subnet: invalid CIDR address: " + subnet);
    for (const Json& config : out)
      if (const std::string other = text_at(config, {"Subnet"});
          subnet_contains(subnet, other) || subnet_contains(other, subnet))
        return fail(Code::kInvalid, "multiple overlapping subnet configuration is not supported");
    out.push_back(JsonObject{{"Subnet", subnet}});
  }
  for (const auto& [flag, kind, key] :
       {std::tuple{"ip-range", "range", "IPRange"}, {"gateway", "gateway", "Gateway"}}) {
    for (const std::string& address : args.all(flag)) {
      TRY(JsonObject * config, subnet_for(out, kind, address));
      if (!config->emplace(key, address).second)
        return fail(Code::kInvalid, "cannot configure multiple " + std::string(kind) +
                                        "s on the same subnet (" + str(config->at("Subnet")) + ")");
    }
  }
  TRY(const JsonObject reserved, pairs(args, "aux-address"));
  for (const auto& [name, address] : reserved) {
    TRY(JsonObject * config, subnet_for(out, "aux-address", str(address)));
    config->emplace("AuxiliaryAddresses", JsonObject{}).first->value().get_object()[name] = address;
  }
  return out;
}

Result<int> create_network(Session& s) {
  const Args& args = s.args;
  JsonObject wish{{"Name", args.words[0]}, {"Driver", args.get("driver")}};
  for (const auto& [flag, key] : {std::pair{"internal", "Internal"},
                                  {"attachable", "Attachable"},
                                  {"ingress", "Ingress"},
                                  {"config-only", "ConfigOnly"}})
    if (args.on(flag)) wish[key] = true;
  if (args.has("ipv4")) wish["EnableIPv4"] = args.on("ipv4");
  if (args.has("ipv6")) wish["EnableIPv6"] = args.on("ipv6");
  if (args.has("scope")) wish["Scope"] = args.get("scope");
  if (args.has("config-from")) wish["ConfigFrom"] = JsonObject{{"Network", args.get("config-from")}};
  TRY(const JsonArray nets, subnets(args));
  TRY(const JsonObject ipam_options, pairs(args, "ipam-opt"));
  wish["IPAM"] = JsonObject{{"Driver", args.get("ipam-driver")}, {"Options", ipam_options}, {"Config", nets}};
  TRY(wish["Options"], pairs(args, "opt"));
  TRY(wish["Labels"], pairs(args, "label"));
  TRY(const Json made, s.engine.post("/networks/create", wish));
  if (const std::string warning = text_at(made, {"Warning"}); !warning.empty())
    complain("WARNING: " + warning);
  std::puts(text_at(made, {"Id"}).c_str());
  return 0;
}

// One that is missing ends in "exit status 1", as Docker's client has it.
Result<int> remove_networks(Session& s) {
  bool failed = false;
  for (const auto& name : s.args.words) {
    const auto done = s.engine.remove(network_path(name));
    if (done) {
      std::puts(name.c_str());
      std::fflush(stdout);
    } else if (!s.args.on("force") || done.error().code != Code::kNotFound) {
      complain(done.error().message);
      failed = true;
    }
  }
  if (failed) complain("exit status 1");
  return failed ? 1 : 0;
}

Result<int> connect_network(Session& s) {
  const Args& args = s.args;
  JsonObject endpoint, ipam;
  for (const auto& [flag, key] : {std::pair{"ip", "IPv4Address"}, {"ip6", "IPv6Address"}})
    if (args.has(flag)) ipam[key] = args.get(flag);
  if (args.has("link-local-ip")) ipam["LinkLocalIPs"] = texts(args.all("link-local-ip"));
  if (!ipam.empty()) endpoint["IPAMConfig"] = ipam;
  if (args.has("alias")) endpoint["Aliases"] = texts(args.all("alias"));
  if (args.has("link")) endpoint["Links"] = texts(args.all("link"));
  if (args.has("gw-priority")) endpoint["GwPriority"] = args.number("gw-priority");
  TRY(const JsonObject options, pairs(args, "driver-opt"));
  if (!options.empty()) endpoint["DriverOpts"] = options;
  TRYV(s.engine.post(network_path(args.words[0]) + "/connect",
                     JsonObject{{"Container", args.words[1]}, {"EndpointConfig", endpoint}}));
  return 0;
}

Result<int> disconnect_network(Session& s) {
  const JsonObject body{{"Container", s.args.words[1]}, {"Force", s.args.on("force")}};
  TRYV(s.engine.post(network_path(s.args.words[0]) + "/disconnect", body));
  return 0;
}

Result<int> inspect_networks(Session& s) {
  const std::string query = s.args.on("verbose") ? "?verbose=true" : "";
  return inspect(s, [&](const std::string& name) { return s.engine.get(network_path(name) + query); });
}

}  // namespace

Table network_commands() {
  static const Command kAll[] = {
      {"network ls", "network list", "", "List networks", {kList}, list_networks},
      {"network create", "", "NETWORK", "Create a network", {kCreate}, create_network},
      {"network rm", "network remove", "NETWORK [NETWORK...]", "Remove networks", {kRemove}, remove_networks},
      {"network connect",
       "",
       "NETWORK CONTAINER",
       "Add a container to a network",
       {kConnect},
       connect_network},
      {"network disconnect",
       "",
       "NETWORK CONTAINER",
       "Remove a container from a network",
       {kDisconnect},
       disconnect_network},
      {"network inspect",
       "",
       "NETWORK [NETWORK...]",
       "Show the configuration and containers of networks",
       {kInspect},
       inspect_networks},
      {"network prune", "", "", "Remove networks that no container uses", {prune_flags()}, prune_networks},
  };
  return kAll;
}

}  // namespace panal::cli
