// The swarm's nodes.
#include <algorithm>
#include <cstdio>

#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/inspect.h"
#include "cli/format/values.h"
#include "cli/service/tasks.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as name=NAME or label=KEY"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kTasks[] = {
    {"no-resolve", 0, Kind::kSwitch, "Show IDs instead of service and node names"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs and error messages instead of truncating them"},
};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"pretty", 0, Kind::kSwitch, "Print a human-readable summary instead of JSON"},
};
constexpr Flag kForce[] = {{"force", 'f', Kind::kSwitch, "Remove the node even if its status is not Down"}};
constexpr Flag kUpdate[] = {
    {"availability", 0, Kind::kText,
     "Scheduling state of the node: active, pause (no new tasks) or drain (move all tasks away)"},
    {"label-add", 0, Kind::kList, "Add or change a node label (KEY=VALUE)"},
    {"label-rm", 0, Kind::kList, "Remove a node label by its key"},
    {"role", 0, Kind::kText, "New role of the node: worker or manager"},
};

std::string node_path(const std::string& name, std::string_view rest = {}) {
  return "/nodes/" + url_encode(name) + std::string(rest);
}

/// "self" is the node that is asked.
Result<Json> find_node(Session& s, const std::string& name) {
  if (name != "self") return s.engine.get(node_path(name));
  TRY(const Json info, s.engine.get("/info"));
  const std::string id = text_at(info, {"Swarm", "NodeID"});
  if (!id.empty()) return s.engine.get(node_path(id));
  TRYV(s.engine.get("/nodes"));  // says why not, in the engine's words
  return fail(Code::kUnavailable,
              "this node is not part of a swarm; run `panal swarm init` or `panal swarm join` first");
}

Result<int> list_nodes(Session& s) {
  const std::string filters = filters_of(s.args);
  TRY(const Json nodes, s.engine.get("/nodes" + (filters.empty() ? "" : "?filters=" + filters)));
  std::string self, root;
  if (!s.args.on("quiet")) {
    TRY(const Json info, s.engine.get("/info"));
    self = text_at(info, {"Swarm", "NodeID"});
    root = text_at(info, {"Swarm", "Cluster", "TLSInfo", "TrustRoot"});
  }
  std::vector<JsonObject> rows;
  for (const auto& node : array_at(nodes, {})) {
    const std::string id = text_at(node, {"ID"}),
                      trust = text_at(node, {"Description", "TLSInfo", "TrustRoot"});
    const bool leads = text_at(node, {"ManagerStatus", "Leader"}) == "true";
    rows.push_back(
        {{"Availability", capital(text_at(node, {"Spec", "Availability"}))},
         {"EngineVersion", text_at(node, {"Description", "Engine", "EngineVersion"})},
         {"Hostname", text_at(node, {"Description", "Hostname"})},
         {"ID", id},
         {"ManagerStatus", leads ? "Leader" : capital(text_at(node, {"ManagerStatus", "Reachability"}))},
         {"Self", id == self},
         {"Status", capital(text_at(node, {"Status", "State"}))},
         {"TLSStatus", root.empty() || trust.empty() ? "Unknown"
                       : trust == root               ? "Ready"
                                                     : "Needs Rotation"}});
  }
  sort_rows(rows, "Hostname");
  const ListForm form{.setting = "nodesFormat",
                      .type = "*node.nodeContext",
                      .columns = {{"ID", "{{.ID}} {{if .Self}}*{{else}} {{end}}"},
                                  {"HOSTNAME", "Hostname"},
                                  {"STATUS", "Status"},
                                  {"AVAILABILITY", "Availability"},
                                  {"MANAGER STATUS", "ManagerStatus"},
                                  {"ENGINE VERSION", "EngineVersion"}},
                      .more = {{"", "Self"}, {"TLS STATUS", "TLSStatus"}},
                      .raw =
                          "node_id: {{.ID}}\nhostname: {{.Hostname}}\nstatus: {{.Status}}\navailability: "
                          "{{.Availability}}\nmanager_status: {{.ManagerStatus}}\n"};
  return print_list(s, form, rows);
}

Result<int> list_node_tasks(Session& s) {
  if (s.args.words.empty()) s.args.words.push_back("self");
  std::vector<Json> tasks;
  std::vector<std::string> errors;
  for (const auto& name : s.args.words) {
    const auto node = find_node(s, name);
    if (!node) {
      errors.push_back(node.error().message);
      continue;
    }
    Args args = s.args;
    args.add({"filter", 0, Kind::kFilter, ""}, "node=" + text_at(*node, {"ID"}));
    TRY(const Json some, s.engine.get("/tasks?filters=" + filters_of(args)));
    tasks.insert(tasks.end(), array_at(some, {}).begin(), array_at(some, {}).end());
  }
  if (errors.empty() || !tasks.empty()) TRYV(print_tasks(s, std::move(tasks), TaskIds::kShort));
  std::fflush(stdout);
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

Result<> change_node(Session& s, const std::string& name, const std::function<Result<>(JsonObject&)>& edit) {
  TRY(const Json node, find_node(s, name));
  JsonObject spec = object_at(node, {"Spec"});
  TRYV(edit(spec));
  TRYV(s.engine.post(
      node_path(text_at(node, {"ID"}), "/update?version=" + text_at(node, {"Version", "Index"})), spec));
  return {};
}

Result<int> update_node(Session& s) {
  const std::string name = s.args.words[0];
  TRYV(change_node(s, name, [&](JsonObject& spec) -> Result<> {
    for (const auto& [flag, key] : {std::pair{"role", "Role"}, {"availability", "Availability"}})
      if (s.args.has(flag)) spec[key] = lower(s.args.get(flag));
    JsonObject labels = object_at(Json(spec), {"Labels"});
    for (const auto& text : s.args.all("label-add"))
      labels[text.substr(0, text.find('='))] = text.contains('=') ? text.substr(text.find('=') + 1) : "";
    for (const auto& key : s.args.all("label-rm"))
      if (labels.erase(key) == 0)
        return fail(Code::kNotFound, "key " + key + " doesn't exist in node's labels");
    spec["Labels"] = labels;
    return {};
  }));
  std::puts(name.c_str());
  return 0;
}

Result<int> set_role(Session& s, const char* role, const char* already, const char* noun, const char* done) {
  for (const auto& name : s.args.words) {
    TRY(const Json node, find_node(s, name));
    if (text_at(node, {"Spec", "Role"}) == role) {
      std::printf("Node %s %s\n", text_at(node, {"ID"}).c_str(), already);
      continue;
    }
    TRYV(change_node(s, name, [&](JsonObject& spec) -> Result<> {
      spec["Role"] = role;
      return {};
    }));
    std::printf("%s %s %s\n", noun, name.c_str(), done);
  }
  return 0;
}

Result<int> promote_nodes(Session& s) {
  return set_role(s, "manager", "is already a manager.", "Node", "promoted to a manager in the swarm.");
}
Result<int> demote_nodes(Session& s) {
  return set_role(s, "worker", "is already a worker.", "Manager", "demoted in the swarm.");
}

Result<int> remove_nodes(Session& s) {
  return for_each_word(s, [&](const std::string& name) {
    return s.engine.remove(node_path(name, s.args.on("force") ? "?force=1" : ""));
  });
}

std::string plugins(const Json& node) {
  std::map<std::string, std::vector<std::string>> kinds;
  for (const auto& plugin : array_at(node, {"Description", "Engine", "Plugins"}))
    kinds[text_at(plugin, {"Type"})].push_back(text_at(plugin, {"Name"}));
  std::string out;
  for (const auto& [kind, names] : kinds) out += " " + kind + ":\t\t" + join(names, ", ") + "\n";
  return out.empty() ? "" : "Plugins:\n" + out;
}

std::string node_page(const Json& node) {
  const auto at = [&](std::initializer_list<std::string_view> path) { return text_at(node, path); };
  std::string out = "ID:\t\t\t" + at({"ID"}) + "\n";
  if (const std::string name = at({"Spec", "Name"}); !name.empty()) out += "Name:\t\t\t" + name + "\n";
  if (const auto& labels = object_at(node, {"Spec", "Labels"}); !labels.empty()) {
    out += "Labels:\n";
    for (const auto& label : split(labels_text(labels), ',')) out += " - " + label + "\n";
  }
  out += "Hostname:              \t" + at({"Description", "Hostname"}) + "\nJoined at:             \t" +
         lower(go_time_text(at({"CreatedAt"}))) + "\nStatus:\n State:\t\t\t" +
         capital(at({"Status", "State"})) + "\n";
  if (const std::string message = at({"Status", "Message"}); !message.empty())
    out += " Message:              \t" + capital(message) + "\n";
  out += " Availability:         \t" + capital(at({"Spec", "Availability"})) + "\n";
  if (const std::string address = at({"Status", "Addr"}); !address.empty())
    out += " Address:\t\t" + address + "\n";
  if (find_at(node, {"ManagerStatus", "Addr"}))
    out += "Manager Status:\n Address:\t\t" + at({"ManagerStatus", "Addr"}) + "\n Raft Status:\t\t" +
           capital(at({"ManagerStatus", "Reachability"})) + "\n Leader:\t\t" +
           (at({"ManagerStatus", "Leader"}) == "true" ? "Yes" : "No") + "\n";
  out += "Platform:\n Operating System:\t" + at({"Description", "Platform", "OS"}) + "\n Architecture:\t\t" +
         at({"Description", "Platform", "Architecture"}) + "\nResources:\n CPUs:\t\t\t" +
         std::to_string(number_at(node, {"Description", "Resources", "NanoCPUs"}) / 1'000'000'000) +
         "\n Memory:\t\t" +
         memory_text(static_cast<double>(number_at(node, {"Description", "Resources", "MemoryBytes"}))) +
         "\n" + plugins(node) + "Engine Version:\t\t" + at({"Description", "Engine", "EngineVersion"}) + "\n";
  if (const auto& labels = object_at(node, {"Description", "Engine", "Labels"}); !labels.empty()) {
    out += "Engine Labels:\n";
    for (const auto& label : split(labels_text(labels), ',')) out += " - " + label + "\n";
  }
  if (const std::string root = at({"Description", "TLSInfo", "TrustRoot"}); !root.empty())
    out += "TLS Info:\n TrustRoot:\n" + root + "\n Issuer Subject:\t" +
           at({"Description", "TLSInfo", "CertIssuerSubject"}) + "\n Issuer Public Key:\t" +
           at({"Description", "TLSInfo", "CertIssuerPublicKey"}) + "\n";
  return out;
}

Result<int> inspect_nodes(Session& s) {
  if (!s.args.on("pretty"))
    return inspect(s, [&](const std::string& name) { return find_node(s, name); }, SecondTry::kNo);
  if (s.args.has("format"))
    return fail(Code::kInvalid, "--format is incompatible with human friendly format");
  for (const auto& name : s.args.words) {
    TRY(const Json node, find_node(s, name));
    std::fputs(harmless(node_page(node)).c_str(), stdout);
  }
  return 0;
}

}  // namespace

Table node_commands() {
  static const Command kAll[] = {
      {"node ls", "node list", "", "List nodes", {kList}, list_nodes},
      {"node ps",
       "",
       "[NODE...]",
       "List the tasks on nodes (default: this node)",
       {kList, kTasks},
       list_node_tasks},
      {"node inspect",
       "",
       "self|NODE [NODE...]",
       "Show the configuration and status of nodes",
       {kInspect},
       inspect_nodes},
      {"node update",
       "",
       "NODE",
       "Change the availability, role or labels of a node",
       {kUpdate},
       update_node},
      {"node promote", "", "NODE [NODE...]", "Promote workers to managers", {}, promote_nodes},
      {"node demote", "", "NODE [NODE...]", "Demote managers to workers", {}, demote_nodes},
      {"node rm", "node remove", "NODE [NODE...]", "Remove nodes from the swarm", {kForce}, remove_nodes},
  };
  return kAll;
}

}  // namespace panal::cli
