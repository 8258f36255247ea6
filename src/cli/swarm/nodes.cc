// Implements the `node` commands.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/inspect.h"
#include "cli/format/values.h"
#include "cli/service/tasks.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as name=NAME or label=KEY"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kTaskFlags[] = {
    {"no-resolve", 0, FlagType::kBool, "Show IDs instead of service and node names"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs and error messages instead of truncating them"},
};
constexpr Flag kInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"pretty", 0, FlagType::kBool, "Print a human-readable summary instead of JSON"},
};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Remove the node even if its status is not Down"}};
constexpr Flag kUpdateFlags[] = {
    {"availability", 0, FlagType::kString,
     "Scheduling state of the node: active, pause (no new tasks) or drain (move all tasks away)"},
    {"label-add", 0, FlagType::kStringList, "Add or change a node label (KEY=VALUE)"},
    {"label-rm", 0, FlagType::kStringList, "Remove a node label by its key"},
    {"role", 0, FlagType::kString, "New role of the node: worker or manager"},
};

std::string node_path(const std::string& name, std::string_view suffix = {}) {
  return "/nodes/" + url_encode(name) + std::string(suffix);
}

// The name "self" refers to the node that the client is connected to.
Result<Json> find_node(Session& session, const std::string& name) {
  if (name != "self") return session.client.get(node_path(name));
  TRY(const Json info, session.client.get("/info"));
  const std::string id = string_at(info, {"Swarm", "NodeID"});
  if (!id.empty()) return session.client.get(node_path(id));
  TRYV(session.client.get("/nodes"));  // This fails with the daemon's own explanation.
  return fail(Code::kUnavailable,
              "this node is not part of a swarm; run `panal swarm init` or `panal swarm join` first");
}

Result<int> list_nodes(Session& session) {
  const std::string filters = encode_filters(session.args);
  TRY(const Json nodes, session.client.get("/nodes" + (filters.empty() ? "" : "?filters=" + filters)));
  std::string self, cluster_root;
  if (!session.args.get_bool("quiet")) {
    TRY(const Json info, session.client.get("/info"));
    self = string_at(info, {"Swarm", "NodeID"});
    cluster_root = string_at(info, {"Swarm", "Cluster", "TLSInfo", "TrustRoot"});
  }
  std::vector<JsonObject> rows;
  for (const auto& node : array_at(nodes, {})) {
    const std::string id = string_at(node, {"ID"}),
                      node_root = string_at(node, {"Description", "TLSInfo", "TrustRoot"});
    const bool is_leader = string_at(node, {"ManagerStatus", "Leader"}) == "true";
    rows.push_back({{"Availability", capitalize(string_at(node, {"Spec", "Availability"}))},
                    {"EngineVersion", string_at(node, {"Description", "Engine", "EngineVersion"})},
                    {"Hostname", string_at(node, {"Description", "Hostname"})},
                    {"ID", id},
                    {"ManagerStatus",
                     is_leader ? "Leader" : capitalize(string_at(node, {"ManagerStatus", "Reachability"}))},
                    {"Self", id == self},
                    {"Status", capitalize(string_at(node, {"Status", "State"}))},
                    {"TLSStatus", cluster_root.empty() || node_root.empty() ? "Unknown"
                                  : node_root == cluster_root               ? "Ready"
                                                                            : "Needs Rotation"}});
  }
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
      .extra_columns = {{"", "Self"}, {"TLS STATUS", "TLSStatus"}},
      .raw_template =
          "node_id: {{.ID}}\nhostname: {{.Hostname}}\nstatus: {{.Status}}\navailability: "
          "{{.Availability}}\nmanager_status: {{.ManagerStatus}}\n"};
  return print_list(session, list_spec, rows);
}

Result<int> list_node_tasks(Session& session) {
  if (session.args.positional.empty()) session.args.positional.push_back("self");
  std::vector<Json> tasks;
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    const auto node = find_node(session, name);
    if (!node) {
      errors.push_back(node.error().message);
      continue;
    }
    Args args = session.args;
    args.add({"filter", 0, FlagType::kFilter, ""}, "node=" + string_at(*node, {"ID"}));
    TRY(const Json node_tasks, session.client.get("/tasks?filters=" + encode_filters(args)));
    tasks.insert(tasks.end(), array_at(node_tasks, {}).begin(), array_at(node_tasks, {}).end());
  }
  if (errors.empty() || !tasks.empty()) TRYV(print_tasks(session, std::move(tasks), TaskIdFormat::kShort));
  std::fflush(stdout);
  for (const auto& error : errors) print_error(error);
  return errors.empty() ? 0 : 1;
}

Result<> update_node_spec(Session& session, const std::string& name,
                          const std::function<Result<>(JsonObject&)>& edit) {
  TRY(const Json node, find_node(session, name));
  JsonObject spec = object_at(node, {"Spec"});
  TRYV(edit(spec));
  TRYV(session.client.post(
      node_path(string_at(node, {"ID"}), "/update?version=" + string_at(node, {"Version", "Index"})), spec));
  return {};
}

Result<int> update_node(Session& session) {
  const std::string name = session.args.positional[0];
  TRYV(update_node_spec(session, name, [&](JsonObject& spec) -> Result<> {
    for (const auto& [flag, key] : {std::pair{"role", "Role"}, {"availability", "Availability"}})
      if (session.args.has(flag)) spec[key] = lower(session.args.get(flag));
    JsonObject labels = object_at(Json(spec), {"Labels"});
    for (const auto& text : session.args.get_list("label-add"))
      labels[text.substr(0, text.find('='))] = text.contains('=') ? text.substr(text.find('=') + 1) : "";
    for (const auto& key : session.args.get_list("label-rm"))
      if (labels.erase(key) == 0)
        return fail(Code::kNotFound, "key " + key + " doesn't exist in node's labels");
    spec["Labels"] = labels;
    return {};
  }));
  std::puts(name.c_str());
  return 0;
}

Result<int> set_role(Session& session, const char* role, const char* unchanged_message, const char* noun,
                     const char* changed_message) {
  for (const auto& name : session.args.positional) {
    TRY(const Json node, find_node(session, name));
    if (string_at(node, {"Spec", "Role"}) == role) {
      std::printf("Node %s %s\n", string_at(node, {"ID"}).c_str(), unchanged_message);
      continue;
    }
    TRYV(update_node_spec(session, name, [&](JsonObject& spec) -> Result<> {
      spec["Role"] = role;
      return {};
    }));
    std::printf("%s %s %s\n", noun, name.c_str(), changed_message);
  }
  return 0;
}

Result<int> promote_nodes(Session& session) {
  return set_role(session, "manager", "is already a manager.", "Node", "promoted to a manager in the swarm.");
}
Result<int> demote_nodes(Session& session) {
  return set_role(session, "worker", "is already a worker.", "Manager", "demoted in the swarm.");
}

Result<int> remove_nodes(Session& session) {
  return for_each_argument(session, [&](const std::string& name) {
    return session.client.remove(node_path(name, session.args.get_bool("force") ? "?force=1" : ""));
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

std::string format_node_summary(const Json& node) {
  const auto get = [&](std::initializer_list<std::string_view> path) { return string_at(node, path); };
  std::string out = "ID:\t\t\t" + get({"ID"}) + "\n";
  if (const std::string name = get({"Spec", "Name"}); !name.empty()) out += "Name:\t\t\t" + name + "\n";
  if (const auto& labels = object_at(node, {"Spec", "Labels"}); !labels.empty()) {
    out += "Labels:\n";
    for (const auto& label : split(format_labels(labels), ',')) out += " - " + label + "\n";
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
    for (const auto& label : split(format_labels(labels), ',')) out += " - " + label + "\n";
  }
  if (const std::string root = get({"Description", "TLSInfo", "TrustRoot"}); !root.empty())
    out += "TLS Info:\n TrustRoot:\n" + root + "\n Issuer Subject:\t" +
           get({"Description", "TLSInfo", "CertIssuerSubject"}) + "\n Issuer Public Key:\t" +
           get({"Description", "TLSInfo", "CertIssuerPublicKey"}) + "\n";
  return out;
}

Result<int> inspect_nodes(Session& session) {
  if (!session.args.get_bool("pretty"))
    return run_inspect(
        session, [&](const std::string& name) { return find_node(session, name); }, RawFallback::kNo);
  if (session.args.has("format"))
    return fail(Code::kInvalid, "--format is incompatible with human friendly format");
  for (const auto& name : session.args.positional) {
    TRY(const Json node, find_node(session, name));
    std::fputs(escape_control_characters(format_node_summary(node)).c_str(), stdout);
  }
  return 0;
}

}  // namespace

CommandTable node_commands() {
  static const Command kCommands[] = {
      {"node ls", "node list", "", "List nodes", {kListFlags}, list_nodes},
      {"node ps",
       "",
       "[NODE...]",
       "List the tasks on nodes (default: this node)",
       {kListFlags, kTaskFlags},
       list_node_tasks},
      {"node inspect",
       "",
       "self|NODE [NODE...]",
       "Show the configuration and status of nodes",
       {kInspectFlags},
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
