// Implements the `swarm` commands.
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/host_port.h"
#include "base/terminal_text.h"
#include "cli/command/tables.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/options/runtime.h"
#include "cli/swarm/paths.h"
#include "cli/swarm/private_swarm.h"
#include "cli/terminal/terminal.h"
#include "client/diagnostics.h"
#include "client/swarm.h"
#include "client/system.h"
#include "model/private_swarm.h"

namespace panal::cli {

namespace {

constexpr Flag kSpecFlags[] = {
    {"autolock", 0, FlagType::kBool, "Require an unlock key whenever a manager restarts"},
    {"cert-expiry", 0, FlagType::kDuration, "How long node certificates are valid", "2160h0m0s"},
    {"dispatcher-heartbeat", 0, FlagType::kDuration,
     "Time between the heartbeats that each node sends to the managers", "5s"},
    {"external-ca", 0, FlagType::kStringList,
     "Use an external CA to sign node certificates (protocol=cfssl,url=URL)"},
    {"max-snapshots", 0, FlagType::kUint,
     "Number of old Raft snapshots to keep; accepted for compatibility, but has no effect"},
    {"snapshot-interval", 0, FlagType::kUint, "Minimum number of Raft log entries between snapshots",
     "10000"},
    {"task-history-limit", 0, FlagType::kInt, "Number of tasks to keep in the history of each replica", "5"},
    {"transport", 0, FlagType::kString,
     "How traffic travels between nodes: plain, or wireguard, which encrypts all of it and crosses NAT on "
     "7946/udp"},
};
constexpr Flag kNodeFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP, INTERFACE or HOSTNAME, with an optional :PORT)"},
    {"availability", 0, FlagType::kString,
     "Scheduling state of this node: active, pause (no new tasks) or drain (no tasks)", "active"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)",
     "0.0.0.0:2377"},
};
constexpr Flag kAddressFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "New address at which other nodes reach this node (IP, INTERFACE or HOSTNAME, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString, "New IP address or interface for this node's overlay traffic"},
    {"listen-addr", 0, FlagType::kString,
     "New address on which this node listens for swarm traffic (IP or INTERFACE, with an optional :PORT)"},
    {"manager-addr", 0, FlagType::kString,
     "Another address at which this node looks for a manager (IP or HOSTNAME, with an optional :PORT)"},
};
constexpr Flag kInitFlags[] = {
    {"data-path-port", 0, FlagType::kUint, "UDP port for overlay network traffic (default 4789)"},
    {"default-addr-pool", 0, FlagType::kCommaList,
     "Address range from which overlay networks get their subnets (default 10.0.0.0/8)"},
    {"default-addr-pool-mask-length", 0, FlagType::kUint,
     "Prefix length of each subnet taken from --default-addr-pool", "24"},
    {"force-new-cluster", 0, FlagType::kBool,
     "Recover from a lost quorum by making this node the only manager, keeping the swarm's state"},
};
constexpr Flag kJoinFlags[] = {
    {"token", 0, FlagType::kString,
     "Join token, which \"swarm join-token\" prints on a manager, or - to read it from stdin"}};
constexpr Flag kLeaveFlags[] = {
    {"force", 'f', FlagType::kBool, "Leave the swarm even if this node is a manager"}};
constexpr Flag kJoinTokenFlags[] = {
    {"quiet", 'q', FlagType::kBool, "Print only the token"},
    {"rotate", 0, FlagType::kBool, "Generate a new token and invalidate the old one"},
};
constexpr Flag kUnlockKeyFlags[] = {
    {"quiet", 'q', FlagType::kBool, "Print only the unlock key"},
    {"rotate", 0, FlagType::kBool, "Generate a new unlock key to replace the current one"},
};
constexpr Flag kCaFlags[] = {
    {"ca-cert", 0, FlagType::kString, "PEM file with the certificate of the new root CA; requires --rotate"},
    {"ca-key", 0, FlagType::kString, "PEM file with the private key of the new root CA; requires --rotate"},
    {"cert-expiry", 0, FlagType::kDuration, "How long node certificates are valid", "2160h0m0s"},
    {"detach", 'd', FlagType::kBool,
     "Return immediately instead of waiting for all nodes to get new certificates"},
    {"external-ca", 0, FlagType::kStringList,
     "Use an external CA to sign node certificates (protocol=cfssl,url=URL)"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
    {"rotate", 0, FlagType::kBool, "Replace the root CA and reissue all node certificates"},
};

// Parses a value such as "protocol=cfssl,url=URL,cacert=FILE". Other keys become options of the CA.
Result<Json> parse_external_ca(const std::string& text) {
  JsonObject out, options;
  TRY(const auto fields, split_csv_fields(text));
  for (const auto& field : fields) {
    TRY(const auto pair, split_key_value_field(field));
    const auto& [key, value] = pair;
    if (key == "protocol") {
      if (lower(value) != "cfssl") return fail(Code::kInvalid, "unrecognized external CA protocol " + value);
      out["Protocol"] = "cfssl";
    } else if (key == "url") {
      out["URL"] = value;
    } else if (key == "cacert") {
      TRY(const std::string pem, read_file(value));
      out["CACert"] = pem;
    } else {
      options[key] = value;
    }
  }
  if (!out.contains("Protocol"))
    return fail(Code::kInvalid, "the external-ca option needs a protocol= parameter");
  if (!out.contains("URL")) return fail(Code::kInvalid, "the external-ca option needs a url= parameter");
  out["Options"] = options;
  return Json(out);
}

// Changes only the settings whose flags are given.
Result<> apply_spec_flags(const Args& args, JsonObject& spec) {
  const auto set = [&](const char* flag, const char* group, const char* key, int64_t value) {
    if (args.has(flag)) ensure_object(spec, group)[key] = value;
  };
  set("task-history-limit", "Orchestration", "TaskHistoryRetentionLimit", args.get_int("task-history-limit"));
  set("snapshot-interval", "Raft", "SnapshotInterval", args.get_int("snapshot-interval"));
  set("max-snapshots", "Raft", "KeepOldSnapshots", args.get_int("max-snapshots"));
  set("dispatcher-heartbeat", "Dispatcher", "HeartbeatPeriod",
      flag_nanoseconds(args.get("dispatcher-heartbeat")));
  set("cert-expiry", "CAConfig", "NodeCertExpiry", flag_nanoseconds(args.get("cert-expiry")));
  if (args.has("autolock"))
    ensure_object(spec, "EncryptionConfig")["AutoLockManagers"] = args.get_bool("autolock");
  if (args.has("transport")) spec["Transport"] = args.get("transport");
  JsonArray external_cas;
  for (const auto& text : args.get_list("external-ca")) {
    TRY(Json ca, parse_external_ca(text));
    external_cas.push_back(std::move(ca));
  }
  if (!external_cas.empty()) ensure_object(spec, "CAConfig")["ExternalCAs"] = std::move(external_cas);
  return {};
}

Result<int> print_join_command(Session& session, const std::string& role, bool token_only) {
  TRY(const client::SwarmInfo swarm, session.client.swarm().inspect());
  const std::string& token = role == "manager" ? swarm.manager_token : swarm.worker_token;
  if (token_only) {
    std::puts(token.c_str());
    return 0;
  }
  TRY(const client::LocalNodeInfo local, session.client.swarm().local_node());
  if (is_private_swarm_address(local.address)) {
    std::printf("This swarm is private. To open it and add a %s, run '%s swarm join-token %s'.\n\n",
                role.c_str(), session.program.c_str(), role.c_str());
    return 0;
  }
  // If the manager list lacks this node, the command uses the node's address with the default swarm port.
  const auto manager = local.manager_addresses.find(local.node_id);
  const std::string address =
      manager != local.manager_addresses.end() ? manager->second : HostPort{local.address, 2377}.text();
  std::printf("To add a %s to this swarm, run the following command:\n\n    %s swarm join --token %s %s\n\n",
              role.c_str(), session.program.c_str(), token.c_str(), address.c_str());
  return 0;
}

void print_unlock_key(const Session& session, const std::string& key) {
  std::printf(
      "To unlock a swarm manager after it restarts, run the `%s swarm unlock`\ncommand and provide the "
      "following key:\n\n    %s\n\n"
      "Remember to store this key in a password manager, since without it you\nwill not be able to restart "
      "the manager.\n",
      session.program.c_str(), key.c_str());
}

Result<std::string> fetch_unlock_key(const Session& session) {
  auto key = session.client.swarm().unlock_key();
  if (!key) return fail(wrap("could not fetch unlock key", key.error()));
  return key;
}

// Prints the daemon's warnings about the swarm's transport (see --transport). The swarm has already changed,
// so a failure to read them does not fail the command.
void print_transport_warnings(const Session& session) {
  const auto info = session.client.system().info();
  if (!info) return;
  for (const Json& warning : array_at(*info, {"Swarm", "TransportWarnings"})) print_error(str(warning));
}

// The daemon replaces an IP address that is on one of its own interfaces.
void print_address_warning(const Session& session) {
  const std::string requested =
      parse_host_port(session.args.get("advertise-addr"), /*default_port=*/2377).value_or(HostPort{}).host;
  if (!is_ip(requested)) return;
  if (const auto local = session.client.swarm().local_node(); local && local->address != requested)
    print_error("WARNING: Other hosts cannot reach " + requested +
                ", which is on one of Panal's own interfaces. This node advertises " +
                escape_control_characters(local->address) + " instead.");
}

Result<int> init_swarm(Session& session) {
  const Args& args = session.args;
  JsonObject request{{"ListenAddr", args.get("listen-addr")},
                     {"AdvertiseAddr", args.get("advertise-addr")},
                     {"DataPathAddr", args.get("data-path-addr")},
                     {"Availability", lower(args.get("availability"))},
                     {"ForceNewCluster", args.get_bool("force-new-cluster")},
                     {"AutoLockManagers", args.get_bool("autolock")}};
  if (args.has("data-path-port")) request["DataPathPort"] = args.get_int("data-path-port");
  if (args.has("default-addr-pool"))
    request["DefaultAddrPool"] = to_json_array(args.get_list("default-addr-pool"));
  if (args.has("default-addr-pool-mask-length"))
    request["SubnetSize"] = args.get_int("default-addr-pool-mask-length");
  JsonObject spec;
  TRYV(apply_spec_flags(args, spec));
  request["Spec"] = spec;
  auto node_id = session.client.swarm().init(request);
  if (!node_id) {
    // The daemon leaves this hint to the client.
    Error& error = node_id.error();
    if (error.is(client::kAmbiguousAddress)) error.message += " - specify one with --advertise-addr";
    return fail(std::move(error));
  }
  std::printf("Swarm initialized: current node (%s) is now a manager.\n\n", node_id->c_str());
  TRYV(print_join_command(session, "worker", /*token_only=*/false));
  std::printf(
      "To add a manager to this swarm, run '%s swarm join-token manager' and follow the instructions.\n\n",
      session.program.c_str());
  print_address_warning(session);
  print_transport_warnings(session);
  if (args.get_bool("autolock")) {
    TRY(const std::string key, fetch_unlock_key(session));
    print_unlock_key(session, key);
  }
  return 0;
}

Result<int> join_swarm(Session& session) {
  const Args& args = session.args;
  std::string token = args.get("token");
  if (token == "-") token = prompt_line(::isatty(0) ? "Enter join token: " : "", /*hide_input=*/true);
  TRYV(session.client.swarm().join(JsonObject{{"ListenAddr", args.get("listen-addr")},
                                              {"AdvertiseAddr", args.get("advertise-addr")},
                                              {"DataPathAddr", args.get("data-path-addr")},
                                              {"RemoteAddrs", to_json_array({args.positional[0]})},
                                              {"JoinToken", token},
                                              {"Availability", lower(args.get("availability"))}}));
  TRY(const client::LocalNodeInfo local, session.client.swarm().local_node());
  std::printf("This node joined a swarm as a %s.\n", local.is_manager ? "manager" : "worker");
  // Programs that run `docker swarm join`, such as CapRover, take any text on stderr for a failure.
  if (session.program == "docker") return 0;
  print_address_warning(session);
  // These warnings are about public addresses and NAT.
  print_exposure_warnings(session);
  return 0;
}

// Docker has no list of problems.
void warn_of_stopped_backups(Session& session) {
  const DoctorReport report =
      client::fetch_problems(session.client, client::Probing::kNone).value_or(DoctorReport{});
  for (const Problem& hint : report.hints) {
    if (hint.kind != ProblemKind::kBackupDormant) continue;
    print_error("WARNING: " + hint.message + " " + hint.fix);
    for (const std::string& command : hint.commands) print_error("    " + command);
  }
}

Result<int> leave_swarm(Session& session) {
  TRYV(session.client.swarm().leave(session.args.get_bool("force")));
  std::puts("Node left the swarm.");
  std::fflush(stdout);
  if (session.args.get_bool("force")) warn_of_stopped_backups(session);
  return 0;
}

// Returns the spec as the base of an update that leaves the transport alone. An update that names the
// transport waits for a switch that is in progress, or repeats one that has just failed.
JsonObject spec_without_transport(const client::SwarmInfo& swarm) {
  JsonObject spec = swarm.spec;
  spec.erase("Transport");
  return spec;
}

// Reads the swarm's spec, edits it and writes it back.
Result<> update_swarm_spec(const Session& session, const std::function<Result<>(JsonObject&)>& edit) {
  TRY(const client::SwarmInfo swarm, session.client.swarm().inspect());
  JsonObject spec = spec_without_transport(swarm);
  TRYV(edit(spec));
  return session.client.swarm().update(swarm, spec);
}
// Replaces a join token or the unlock key. The API does this as part of an update, which needs a spec.
Result<> rotate_token_or_unlock_key(const Session& session, client::SwarmRotation rotation) {
  TRY(const client::SwarmInfo swarm, session.client.swarm().inspect());
  return session.client.swarm().update(swarm, spec_without_transport(swarm), rotation);
}

Result<int> show_or_rotate_join_token(Session& session) {
  const std::string role = session.args.positional[0];
  if (role != "worker" && role != "manager") return fail(Code::kInvalid, "unknown role " + role);
  if (session.args.get_bool("rotate")) {
    TRYV(rotate_token_or_unlock_key(session, role == "manager" ? client::SwarmRotation::kManagerToken
                                                               : client::SwarmRotation::kWorkerToken));
    if (!session.args.get_bool("quiet")) std::printf("Successfully rotated %s join token.\n\n", role.c_str());
  } else {
    TRYV(open_private_swarm(session.client));
  }
  return print_join_command(session, role, session.args.get_bool("quiet"));
}

Result<int> update_swarm(Session& session) {
  bool has_spec_flag = false;
  for (const Flag& flag : kSpecFlags) has_spec_flag |= session.args.has(flag.name);
  const client::NodeAddresses addresses{.listen = std::string(session.args.get("listen-addr")),
                                        .advertise = std::string(session.args.get("advertise-addr")),
                                        .data_path = std::string(session.args.get("data-path-addr"))};
  // The addresses belong to the local node, so a worker may change them too.
  const bool has_own_address =
      !addresses.listen.empty() || !addresses.advertise.empty() || !addresses.data_path.empty();
  if (has_own_address) {
    TRYV(session.client.swarm().update_addresses(addresses));
    std::puts("Node addresses updated.");
  }
  const std::string manager(session.args.get("manager-addr"));
  if (!manager.empty()) {
    TRY(const auto warnings, session.client.swarm().add_manager_address(manager));
    std::puts("Manager address saved.");
    for (const std::string& warning : warnings) print_error(escape_control_characters(warning));
  }
  if (!has_spec_flag && (has_own_address || !manager.empty())) return 0;
  if (!has_spec_flag)
    return fail(Code::kInvalid, "no settings to update: specify at least one flag; see '" +
                                    session.command_path + " --help'");
  TRYV(update_swarm_spec(session, [&](JsonObject& spec) { return apply_spec_flags(session.args, spec); }));
  std::puts("Swarm updated.");
  if (session.args.has("transport")) print_transport_warnings(session);
  if (session.args.get_bool("autolock")) {
    TRY(const std::string key, fetch_unlock_key(session));
    print_unlock_key(session, key);
  }
  return 0;
}

Result<int> show_or_rotate_unlock_key(Session& session) {
  if (session.args.get_bool("rotate")) {
    TRYV(rotate_token_or_unlock_key(session, client::SwarmRotation::kUnlockKey));
    if (!session.args.get_bool("quiet")) std::puts("Successfully rotated manager unlock key.\n");
  }
  TRY(const std::string key, fetch_unlock_key(session));
  if (key.empty()) return fail(Code::kInvalid, "no unlock key is set");
  if (session.args.get_bool("quiet"))
    std::puts(key.c_str());
  else
    print_unlock_key(session, key);
  return 0;
}

Result<int> unlock_swarm(Session& session) {
  const std::string key = prompt_line(::isatty(0) ? "Enter unlock key: " : "", /*hide_input=*/true);
  TRYV(session.client.swarm().unlock(trim(key)));
  return 0;
}

void print_rotation_blockers(const std::vector<client::SwarmInfo::BlockingNode>& nodes) {
  constexpr size_t kMaxListedNodes = 20;
  std::string text = "The rotation is waiting for these nodes, and the old CA stays trusted meanwhile:\n";
  for (size_t i = 0; i < std::min(nodes.size(), kMaxListedNodes); ++i)
    text += "  " + nodes[i].id + "  " + nodes[i].hostname + " (" + nodes[i].state + ")\n";
  if (nodes.size() > kMaxListedNodes)
    text += "  and " + std::to_string(nodes.size() - kMaxListedNodes) + " more\n";
  print_error(escape_control_characters(text) +
              "Start a node that is down. If it will not return, run \"panal node rm ID\", after \"panal "
              "node demote ID\" for a manager.");
}

// Polls until the rotation has finished. It names the nodes that block it whenever they have stayed the same
// for a few seconds, even with --quiet, because the command may never end otherwise.
Result<> wait_for_rotation(const Session& session) {
  constexpr int kPollsBeforeNaming = 15;
  std::vector<client::SwarmInfo::BlockingNode> blockers;
  int unchanged_polls = 0;
  for (bool is_notice_printed = session.args.get_bool("quiet");; ::usleep(200'000)) {
    TRY(client::SwarmInfo swarm, session.client.swarm().inspect());
    if (!swarm.is_rotating_root) return {};
    if (!std::exchange(is_notice_printed, true))
      print_error("Waiting for all nodes to receive new certificates...");

    if (swarm.rotation_blockers != blockers) unchanged_polls = 0;
    blockers = std::move(swarm.rotation_blockers);
    if (++unchanged_polls == kPollsBeforeNaming && !blockers.empty()) print_rotation_blockers(blockers);
  }
}

// Implements `swarm ca`, which prints the root CA certificate. With --rotate, it replaces the root CA first.
Result<int> show_or_rotate_ca(Session& session) {
  const Args& args = session.args;
  if (args.get_bool("rotate")) {
    const auto edit = [&](JsonObject& spec) -> Result<> {
      TRYV(apply_spec_flags(args, spec));
      JsonObject& ca = ensure_object(spec, "CAConfig");
      for (const auto& [flag, key] : {std::pair{"ca-cert", "SigningCACert"}, {"ca-key", "SigningCAKey"}}) {
        if (!args.has(flag)) continue;
        TRY(const std::string pem, read_file(args.get(flag)));
        ca[key] = pem;
      }
      // A change of this counter makes the managers rotate the root CA.
      ca["ForceRotate"] = int_at(Json(ca), {"ForceRotate"}) + 1;
      return {};
    };
    TRYV(update_swarm_spec(session, edit));
    print_error(
        "Earlier swarm backups have the old CA, which the nodes will no longer accept. Run \"panal swarm "
        "backup\" when the rotation has finished.");
    if (args.get_bool("detach")) return 0;
  } else {
    for (const char* flag : {"ca-cert", "ca-key", "cert-expiry", "external-ca"})
      if (args.has(flag))
        return fail(Code::kInvalid,
                    "`--" + std::string(flag) + "` flag requires the `--rotate` flag to update the CA");
  }
  if (args.get_bool("rotate")) TRYV(wait_for_rotation(session));
  TRY(const client::SwarmInfo swarm, session.client.swarm().inspect());
  const std::string& root = swarm.trust_root;
  if (root.empty()) return fail(Code::kNotFound, "No CA information available");
  std::printf("%s%s", root.c_str(), root.ends_with('\n') ? "" : "\n");
  return 0;
}

}  // namespace

CommandTable swarm_commands() {
  static const Command kCommands[] = {
      {"swarm init",
       "",
       "",
       "Create a swarm with this node as its first manager",
       {kSpecFlags, kNodeFlags, kInitFlags},
       init_swarm},
      {"swarm join",
       "",
       "HOST:PORT",
       "Add this node to an existing swarm",
       {kNodeFlags, kJoinFlags},
       join_swarm},
      {"swarm leave", "", "", "Remove this node from its swarm", {kLeaveFlags}, leave_swarm},
      {"swarm join-token",
       "",
       "(worker|manager)",
       "Show or rotate the token that new nodes need to join",
       {kJoinTokenFlags},
       show_or_rotate_join_token},
      {"swarm update",
       "",
       "",
       "Change the settings of the swarm, or the addresses of this node",
       {kAddressFlags, kSpecFlags},
       update_swarm},
      {"swarm ca", "", "", "Show or rotate the swarm's root CA certificate", {kCaFlags}, show_or_rotate_ca},
      {"swarm unlock", "", "", "Unlock a manager that has restarted with autolock enabled", {}, unlock_swarm},
      {"swarm unlock-key",
       "",
       "",
       "Show or rotate the key that unlocks managers",
       {kUnlockKeyFlags},
       show_or_rotate_unlock_key},
  };
  return kCommands;
}

}  // namespace panal::cli
