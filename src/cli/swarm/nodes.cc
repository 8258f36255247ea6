// Implements the `node` commands.
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/options/key_values.h"
#include "cli/service/list.h"
#include "cli/swarm/paths.h"
#include "cli/system/setup_scripts.h"
#include "cli/volume/failover_loss.h"
#include "model/battery_warning.h"

namespace panal::cli {

namespace {

constexpr Flag kAddFlags[] = {
    {"name", 0, FlagType::kString, "Name of the new node, if there is only one (default: its hostname)"},
    {"release", 0, FlagType::kStringList,
     "Archive to install, or a directory of archives (default: this installation, for its architecture)"},
    {"role", 0, FlagType::kString, "Role of the new nodes: worker or manager", "worker"},
};
constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as name=NAME or label=KEY"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kPathFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"}};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Remove the node even if its status is not Down"}};
constexpr Flag kUpdateFlags[] = {
    {"availability", 0, FlagType::kString,
     "Scheduling state of the node: active, pause (no new tasks) or drain (move all tasks away)"},
    {"label-add", 0, FlagType::kStringList, "Add or change a node label (KEY=VALUE)"},
    {"label-rm", 0, FlagType::kStringList, "Remove a node label by its key"},
    {"role", 0, FlagType::kString, "New role of the node: worker or manager"},
};

// Replaces "self" with the ID of the node that the client is connected to.
Result<std::string> resolve_self(const Session& session, const std::string& name) {
  if (name != "self") return name;
  TRY(const client::LocalNodeInfo local, session.client.swarm().local_node());
  if (!local.node_id.empty()) return local.node_id;
  TRYV(session.client.nodes().list());  // This fails with the daemon's own explanation.
  return fail(Code::kUnavailable,
              "this node is not part of a swarm; run `panal swarm init` or `panal swarm join` first");
}

Result<client::NodeInfo> find_node(const Session& session, const std::string& name) {
  TRY(const std::string resolved, resolve_self(session, name));
  return session.client.nodes().inspect(resolved);
}

// A node needs rotation while it trusts another root CA certificate than the swarm's current one.
const char* format_tls_status(const client::NodeInfo& node, const std::string& cluster_root) {
  if (cluster_root.empty() || node.trust_root.empty()) return "Unknown";
  return node.trust_root == cluster_root ? "Ready" : "Needs Rotation";
}

Result<int> list_nodes(Session& session) {
  TRY(const auto nodes, session.client.nodes().list(parse_filter_flags(session.args)));
  client::LocalNodeInfo local;
  // Only the Self and TLSStatus fields need the local node, and --quiet prints neither.
  if (!session.args.get_bool("quiet")) {
    TRY(local, session.client.swarm().local_node());
  }
  std::vector<JsonObject> rows;
  for (const client::NodeInfo& node : nodes)
    rows.push_back({{"Availability", capitalize(node.availability)},
                    {"EngineVersion", node.engine_version},
                    {"Hostname", node.hostname},
                    {"ID", node.id},
                    {"ManagerStatus", node.is_leader ? "Leader" : capitalize(node.reachability)},
                    {"Self", node.id == local.node_id},
                    {"Status", capitalize(node.state)},
                    {"TLSStatus", format_tls_status(node, local.trust_root)}});
  sort_rows(rows, "Hostname");
  const ListSpec list_spec{
      .config_key = "nodesFormat",
      .go_type = "*node.nodeContext",
      .columns = {{"ID", "{{.ID}} {{if .Self}}*{{else}} {{end}}"},
                  {"HOSTNAME", "Hostname"},
                  {"STATUS", "Status"},
                  {"AVAILABILITY", "Availability"},
                  {"MANAGER STATUS", "ManagerStatus"},
                  {"ENGINE VERSION", "EngineVersion"}},
      // The header line runs the ID template too, and an empty heading keeps the asterisk out of it.
      .extra_columns = {{"", "Self"}, {"TLS STATUS", "TLSStatus"}},
      .raw_template =
          "node_id: {{.ID}}\nhostname: {{.Hostname}}\nstatus: {{.Status}}\navailability: "
          "{{.Availability}}\nmanager_status: {{.ManagerStatus}}\n"};
  return print_list(session, list_spec, rows);
}

Result<int> list_node_tasks(Session& session) {
  if (session.args.positional.empty()) session.args.positional.push_back("self");
  std::vector<client::TaskInfo> tasks;
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    const auto node = find_node(session, name);
    if (!node) {
      errors.push_back(node.error().message);
      continue;
    }
    TRY(const auto node_tasks,
        session.client.tasks().list(parse_filter_flags(session.args).add("node", node->id)));
    tasks.insert(tasks.end(), node_tasks.begin(), node_tasks.end());
  }
  // The table is left out only if there are errors and no tasks to show.
  if (errors.empty() || !tasks.empty()) TRYV(print_tasks(session, std::move(tasks), TaskIdFormat::kShort));
  return print_errors(errors);
}

// Applies the flags of `node update` to the node's spec.
Result<> apply_node_flags(const Args& args, JsonObject& spec) {
  if (args.has("role")) spec["Role"] = lower(args.get("role"));
  if (args.has("availability")) spec["Availability"] = lower(args.get("availability"));
  JsonObject& labels = ensure_object(spec, "Labels");
  TRY(const JsonObject added, collect_key_values(args, "label-add"));
  for (const auto& [key, value] : added) labels[key] = value;
  for (const auto& key : args.get_list("label-rm"))
    if (labels.erase(key) == 0)
      return fail(Code::kNotFound, "key " + key + " doesn't exist in node's labels");
  return {};
}

// Warns if a new manager has a battery: a laptop that sleeps or leaves can cost the swarm its quorum.
void warn_about_battery(const Session& session, const client::NodeInfo& node) {
  const auto json = session.client.nodes().inspect_raw(node.id);
  if (json && bool_at(*json, {"Description", "HasBattery"})) print_error(battery_warning(node.hostname));
}

// `action` is "Drain" or "Remove". Docker has no such warnings, and a failed request must not prevent the
// action.
std::vector<std::string> find_volume_warnings(const Session& session, const std::string& node,
                                              std::string_view action) {
  const auto response = session.client.nodes().volume_warnings(node);
  std::vector<std::string> warnings = response ? strings_at(*response, {action}) : std::vector<std::string>{};
  for (std::string& warning : warnings) warning.insert(0, "WARNING: ");
  return warnings;
}

Result<int> update_node(Session& session) {
  const std::string& name = session.args.positional[0];
  TRY(const client::NodeInfo node, find_node(session, name));
  JsonObject spec = node.spec;
  TRYV(apply_node_flags(session.args, spec));
  if (lower(session.args.get("availability")) == "drain")
    for (const std::string& warning : find_volume_warnings(session, node.id, "Drain")) print_error(warning);
  TRYV(session.client.nodes().update(node, spec));
  std::puts(name.c_str());
  if (node.role != "manager" && lower(session.args.get("role")) == "manager")
    warn_about_battery(session, node);
  return 0;
}

Result<int> set_role(Session& session, const std::string& role) {
  for (const auto& name : session.args.positional) {
    TRY(const client::NodeInfo node, find_node(session, name));
    if (node.role == role) {
      std::printf("Node %s is already a %s.\n", node.id.c_str(), role.c_str());
      continue;
    }
    JsonObject spec = node.spec;
    spec["Role"] = role;
    TRYV(session.client.nodes().update(node, spec));
    if (role == "manager")
      std::printf("Node %s promoted to a manager in the swarm.\n", name.c_str());
    else
      std::printf("Manager %s demoted in the swarm.\n", name.c_str());
    if (role == "manager") warn_about_battery(session, node);
  }
  return 0;
}

Result<int> promote_nodes(Session& session) { return set_role(session, "manager"); }
Result<int> demote_nodes(Session& session) { return set_role(session, "worker"); }

Result<int> remove_nodes(Session& session) {
  return for_each_argument(session, [&](const std::string& name) -> Result<> {
    const bool force = session.args.get_bool("force");
    auto warnings = force ? describe_node_removal(session.client, name) : std::vector<std::string>{};
    for (const std::string& warning : find_volume_warnings(session, name, "Remove"))
      warnings.push_back(warning);
    TRYV(session.client.nodes().remove(name, force));
    for (const std::string& warning : warnings) print_error(warning);
    return {};
  });
}

std::string format_plugins(const Json& node) {
  std::map<std::string, std::vector<std::string>> by_type;
  for (const auto& plugin : array_at(node, {"Description", "Engine", "Plugins"}))
    by_type[string_at(plugin, {"Type"})].push_back(string_at(plugin, {"Name"}));
  std::string out;
  for (const auto& [type, names] : by_type) out += " " + type + ":\t\t" + join(names, ", ") + "\n";
  return out.empty() ? "" : "Plugins:\n" + out;
}

// Formats a node for `node inspect --pretty`.
std::string format_node_summary(const Json& node) {
  const auto get = [&](std::initializer_list<std::string_view> path) { return string_at(node, path); };
  std::string out = "ID:\t\t\t" + get({"ID"}) + "\n";
  if (const std::string name = get({"Spec", "Name"}); !name.empty()) out += "Name:\t\t\t" + name + "\n";
  if (const auto& labels = object_at(node, {"Spec", "Labels"}); !labels.empty()) {
    out += "Labels:\n";
    for (const auto& label : label_entries(labels)) out += " - " + label + "\n";
  }
  out += "Hostname:              \t" + get({"Description", "Hostname"}) + "\nJoined at:             \t" +
         lower(rfc3339_to_go_time(get({"CreatedAt"}))) + "\nStatus:\n State:\t\t\t" +
         capitalize(get({"Status", "State"})) + "\n";
  if (const std::string message = get({"Status", "Message"}); !message.empty())
    out += " Message:              \t" + capitalize(message) + "\n";
  out += " Availability:         \t" + capitalize(get({"Spec", "Availability"})) + "\n";
  if (const std::string address = get({"Status", "Addr"}); !address.empty())
    out += " Address:\t\t" + address + "\n";
  if (find_at(node, {"ManagerStatus", "Addr"}))
    out += "Manager Status:\n Address:\t\t" + get({"ManagerStatus", "Addr"}) + "\n Raft Status:\t\t" +
           capitalize(get({"ManagerStatus", "Reachability"})) + "\n Leader:\t\t" +
           (get({"ManagerStatus", "Leader"}) == "true" ? "Yes" : "No") + "\n";
  out += "Platform:\n Operating System:\t" + get({"Description", "Platform", "OS"}) + "\n Architecture:\t\t" +
         get({"Description", "Platform", "Architecture"}) + "\nResources:\n CPUs:\t\t\t" +
         std::to_string(int_at(node, {"Description", "Resources", "NanoCPUs"}) / 1'000'000'000) +
         "\n Memory:\t\t" +
         format_binary_size(static_cast<double>(int_at(node, {"Description", "Resources", "MemoryBytes"}))) +
         "\n" + format_plugins(node) + "Engine Version:\t\t" +
         get({"Description", "Engine", "EngineVersion"}) + "\n";
  if (const auto& labels = object_at(node, {"Description", "Engine", "Labels"}); !labels.empty()) {
    out += "Engine Labels:\n";
    for (const auto& label : label_entries(labels)) out += " - " + label + "\n";
  }
  if (const std::string root = get({"Description", "TLSInfo", "TrustRoot"}); !root.empty())
    out += "TLS Info:\n TrustRoot:\n" + root + "\n Issuer Subject:\t" +
           get({"Description", "TLSInfo", "CertIssuerSubject"}) + "\n Issuer Public Key:\t" +
           get({"Description", "TLSInfo", "CertIssuerPublicKey"}) + "\n";
  return out;
}

Result<int> inspect_nodes(Session& session) {
  const auto lookup = [&](const std::string& name) -> Result<Json> {
    TRY(const std::string resolved, resolve_self(session, name));
    return session.client.nodes().inspect_raw(resolved);
  };
  return run_pretty_inspect(session, lookup, format_node_summary, RawFallback::kNo);
}

}  // namespace

CommandTable node_commands() {
  static const Command kCommands[] = {
      {"node add",
       "",
       "[USER@]HOST [HOST...]",
       "Install Panal on machines over SSH, and join them to the swarm",
       {kAddFlags},
       run_setup_script},
      {"node ls", "node list", "", "List nodes", {kListFlags}, list_nodes},
      {"node ps",
       "",
       "[NODE...]",
       "List the tasks on nodes (default: this node)",
       {kListFlags, kTaskListFlags},
       list_node_tasks},
      {"node paths",
       "",
       "[NODE...]",
       "Show the network paths between nodes (default: all nodes)",
       {kPathFlags},
       list_node_paths},
      {"node inspect",
       "",
       "self|NODE [NODE...]",
       "Show the configuration and status of nodes",
       {kPrettyInspectFlags},
       inspect_nodes},
      {"node update",
       "",
       "NODE",
       "Change the availability, role or labels of a node",
       {kUpdateFlags},
       update_node},
      {"node promote", "", "NODE [NODE...]", "Promote workers to managers", {}, promote_nodes},
      {"node demote", "", "NODE [NODE...]", "Demote managers to workers", {}, demote_nodes},
      {"node rm",
       "node remove",
       "NODE [NODE...]",
       "Remove nodes from the swarm",
       {kRemoveFlags},
       remove_nodes},
  };
  return kCommands;
}

}  // namespace panal::cli
