// The swarm as a whole.
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "cli/command/tables.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/resources.h"
#include "cli/service/spec.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

namespace {

constexpr Flag kSettings[] = {
    {"autolock", 0, Kind::kSwitch, "Require an unlock key whenever a manager restarts"},
    {"cert-expiry", 0, Kind::kDuration, "How long node certificates are valid", "2160h0m0s"},
    {"dispatcher-heartbeat", 0, Kind::kDuration,
     "Time between the heartbeats that each node sends to the managers", "5s"},
    {"external-ca", 0, Kind::kList, "Use an external CA to sign node certificates (protocol=cfssl,url=URL)"},
    {"max-snapshots", 0, Kind::kCount,
     "Number of old Raft snapshots to keep; accepted for compatibility, but has no effect"},
    {"snapshot-interval", 0, Kind::kCount, "Minimum number of Raft log entries between snapshots", "10000"},
    {"task-history-limit", 0, Kind::kInteger, "Number of tasks to keep in the history of each replica", "5"},
};
constexpr Flag kPlace[] = {
    {"advertise-addr", 0, Kind::kText,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"availability", 0, Kind::kText,
     "Scheduling state of this node: active, pause (no new tasks) or drain (no tasks)", "active"},
    {"data-path-addr", 0, Kind::kText,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, Kind::kText,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)",
     "0.0.0.0:2377"},
};
constexpr Flag kInit[] = {
    {"data-path-port", 0, Kind::kCount, "UDP port for overlay network traffic (default 4789)"},
    {"default-addr-pool", 0, Kind::kWords,
     "Address range from which overlay networks get their subnets (default 10.0.0.0/8)"},
    {"default-addr-pool-mask-length", 0, Kind::kCount,
     "Prefix length of each subnet taken from --default-addr-pool", "24"},
    {"force-new-cluster", 0, Kind::kSwitch,
     "Recover from a lost quorum by making this node the only manager, keeping the swarm's state"},
};
constexpr Flag kJoin[] = {
    {"token", 0, Kind::kText, "Join token, which \"swarm join-token\" prints on a manager"}};
constexpr Flag kLeave[] = {{"force", 'f', Kind::kSwitch, "Leave the swarm even if this node is a manager"}};
constexpr Flag kToken[] = {
    {"quiet", 'q', Kind::kSwitch, "Print only the token"},
    {"rotate", 0, Kind::kSwitch, "Generate a new token and invalidate the old one"},
};
constexpr Flag kUnlockKey[] = {
    {"quiet", 'q', Kind::kSwitch, "Print only the unlock key"},
    {"rotate", 0, Kind::kSwitch, "Generate a new unlock key to replace the current one"},
};
constexpr Flag kAuthority[] = {
    {"ca-cert", 0, Kind::kText, "PEM file with the certificate of the new root CA; requires --rotate"},
    {"ca-key", 0, Kind::kText, "PEM file with the private key of the new root CA; requires --rotate"},
    {"cert-expiry", 0, Kind::kDuration, "How long node certificates are valid", "2160h0m0s"},
    {"detach", 'd', Kind::kSwitch,
     "Return immediately instead of waiting for all nodes to get new certificates"},
    {"external-ca", 0, Kind::kList, "Use an external CA to sign node certificates (protocol=cfssl,url=URL)"},
    {"quiet", 'q', Kind::kSwitch, "Hide the progress output"},
    {"rotate", 0, Kind::kSwitch, "Replace the root CA and reissue all node certificates"},
};

Result<Json> external_authority(const std::string& text) {
  JsonObject out, options;
  TRY(const auto fields, comma_fields(text));
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos)
      return fail(Code::kInvalid, "invalid field '" + field + "' must be a key=value pair");
    const std::string key = lower(field.substr(0, equals)), value = field.substr(equals + 1);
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

/// Only what is given.
Result<> set_settings(const Args& args, JsonObject& spec) {
  const auto set = [&](const char* flag, const char* group, const char* key, int64_t value) {
    if (args.has(flag)) inner_object(spec, group)[key] = value;
  };
  set("task-history-limit", "Orchestration", "TaskHistoryRetentionLimit", args.number("task-history-limit"));
  set("snapshot-interval", "Raft", "SnapshotInterval", args.number("snapshot-interval"));
  set("max-snapshots", "Raft", "KeepOldSnapshots", args.number("max-snapshots"));
  set("dispatcher-heartbeat", "Dispatcher", "HeartbeatPeriod",
      nanoseconds_of(args.get("dispatcher-heartbeat")));
  set("cert-expiry", "CAConfig", "NodeCertExpiry", nanoseconds_of(args.get("cert-expiry")));
  if (args.has("autolock")) inner_object(spec, "EncryptionConfig")["AutoLockManagers"] = args.on("autolock");
  for (const auto& text : args.all("external-ca")) {
    TRY(Json authority, external_authority(text));
    inner_array(inner_object(spec, "CAConfig"), "ExternalCAs").push_back(std::move(authority));
  }
  return {};
}

Result<int> show_join(Session& s, const std::string& role, bool bare) {
  TRY(const Json swarm, s.engine.get("/swarm"));
  const std::string token = text_at(swarm, {"JoinTokens", role == "manager" ? "Manager" : "Worker"});
  if (bare) {
    std::puts(token.c_str());
    return 0;
  }
  TRY(const Json info, s.engine.get("/info"));
  const std::string self = text_at(info, {"Swarm", "NodeID"});
  std::string address = text_at(info, {"Swarm", "NodeAddr"}) + ":2377";
  for (const auto& manager : array_at(info, {"Swarm", "RemoteManagers"}))
    if (text_at(manager, {"NodeID"}) == self) address = text_at(manager, {"Addr"});
  std::printf("To add a %s to this swarm, run the following command:\n\n    %s swarm join --token %s %s\n\n",
              role.c_str(), s.program.c_str(), token.c_str(), address.c_str());
  return 0;
}

void show_unlock_key(const Session& s, const std::string& key) {
  std::printf(
      "To unlock a swarm manager after it restarts, run the `%s swarm unlock`\ncommand and provide the "
      "following key:\n\n    %s\n\n"
      "Remember to store this key in a password manager, since without it you\nwill not be able to restart "
      "the manager.\n",
      s.program.c_str(), key.c_str());
}

Result<std::string> unlock_key(Session& s) {
  auto answer = s.engine.get("/swarm/unlockkey");
  if (!answer) return fail(wrap("could not fetch unlock key", answer.error()));
  return text_at(*answer, {"UnlockKey"});
}

Result<int> found_swarm(Session& s) {
  const Args& args = s.args;
  JsonObject wish{
      {"ListenAddr", args.get("listen-addr")},           {"AdvertiseAddr", args.get("advertise-addr")},
      {"DataPathAddr", args.get("data-path-addr")},      {"Availability", lower(args.get("availability"))},
      {"ForceNewCluster", args.on("force-new-cluster")}, {"AutoLockManagers", args.on("autolock")}};
  if (args.has("data-path-port")) wish["DataPathPort"] = args.number("data-path-port");
  if (args.has("default-addr-pool")) wish["DefaultAddrPool"] = texts(args.all("default-addr-pool"));
  if (args.has("default-addr-pool-mask-length"))
    wish["SubnetSize"] = args.number("default-addr-pool-mask-length");
  JsonObject spec;
  TRYV(set_settings(args, spec));
  wish["Spec"] = spec;
  auto made = s.engine.post("/swarm/init", wish);
  if (!made && made.error().message.contains("could not choose an IP address") &&
      !made.error().message.contains("--advertise-addr"))
    made.error().message += " - specify one with --advertise-addr";
  if (!made) return fail(made.error());
  std::printf("Swarm initialized: current node (%s) is now a manager.\n\n", str(*made).c_str());
  TRYV(show_join(s, "worker", false));
  std::printf(
      "To add a manager to this swarm, run '%s swarm join-token manager' and follow the instructions.\n\n",
      s.program.c_str());
  if (args.on("autolock")) {
    TRY(const std::string key, unlock_key(s));
    show_unlock_key(s, key);
  }
  return 0;
}

Result<int> join_swarm(Session& s) {
  const Args& args = s.args;
  TRYV(s.engine.post("/swarm/join", JsonObject{{"ListenAddr", args.get("listen-addr")},
                                               {"AdvertiseAddr", args.get("advertise-addr")},
                                               {"DataPathAddr", args.get("data-path-addr")},
                                               {"RemoteAddrs", texts({args.words[0]})},
                                               {"JoinToken", args.get("token")},
                                               {"Availability", lower(args.get("availability"))}}));
  TRY(const Json info, s.engine.get("/info"));
  std::printf("This node joined a swarm as a %s.\n",
              text_at(info, {"Swarm", "ControlAvailable"}) == "true" ? "manager" : "worker");
  return 0;
}

Result<int> leave_swarm(Session& s) {
  TRYV(s.engine.call("POST", std::string("/swarm/leave?force=") + (s.args.on("force") ? "1" : "0")));
  std::puts("Node left the swarm.");
  return 0;
}

/// The spec that the swarm has, changed, with parts of the query for what is made anew.
Result<> change_swarm(Session& s, const std::function<Result<>(JsonObject&)>& edit,
                      const std::string& query) {
  TRY(const Json swarm, s.engine.get("/swarm"));
  JsonObject spec = object_at(swarm, {"Spec"});
  TRYV(edit(spec));
  TRYV(s.engine.post("/swarm/update?version=" + text_at(swarm, {"Version", "Index"}) + query, spec));
  return {};
}
Result<> nothing(JsonObject&) { return {}; }

Result<int> show_token(Session& s) {
  const std::string role = s.args.words[0];
  if (role != "worker" && role != "manager") return fail(Code::kInvalid, "unknown role " + role);
  if (s.args.on("rotate")) {
    TRYV(
        change_swarm(s, nothing, role == "manager" ? "&rotateManagerToken=true" : "&rotateWorkerToken=true"));
    if (!s.args.on("quiet")) std::printf("Successfully rotated %s join token.\n\n", role.c_str());
  }
  return show_join(s, role, s.args.on("quiet"));
}

Result<int> update_swarm(Session& s) {
  bool any = false;
  for (const Flag& flag : kSettings) any |= s.args.has(flag.name);
  if (!any)
    return fail(Code::kInvalid,
                "no settings to update: specify at least one flag; see '" + s.typed + " --help'");
  TRYV(change_swarm(s, [&](JsonObject& spec) { return set_settings(s.args, spec); }, ""));
  std::puts("Swarm updated.");
  if (s.args.on("autolock")) {
    TRY(const std::string key, unlock_key(s));
    show_unlock_key(s, key);
  }
  return 0;
}

Result<int> show_key(Session& s) {
  if (s.args.on("rotate")) {
    TRYV(change_swarm(s, nothing, "&rotateManagerUnlockKey=true"));
    if (!s.args.on("quiet")) std::puts("Successfully rotated manager unlock key.\n");
  }
  TRY(const std::string key, unlock_key(s));
  if (key.empty()) return fail(Code::kInvalid, "no unlock key is set");
  if (s.args.on("quiet"))
    std::puts(key.c_str());
  else
    show_unlock_key(s, key);
  return 0;
}

Result<int> unlock_swarm(Session& s) {
  const std::string key = ask(::isatty(0) ? "Enter unlock key: " : "", true);
  TRYV(s.engine.post("/swarm/unlock", JsonObject{{"UnlockKey", trim(key)}}));
  return 0;
}

Result<int> show_authority(Session& s) {
  const Args& args = s.args;
  if (args.on("rotate")) {
    const auto edit = [&](JsonObject& spec) -> Result<> {
      TRYV(set_settings(args, spec));
      JsonObject& authority = inner_object(spec, "CAConfig");
      for (const auto& [flag, key] : {std::pair{"ca-cert", "SigningCACert"}, {"ca-key", "SigningCAKey"}}) {
        if (!args.has(flag)) continue;
        TRY(const std::string pem, read_file(args.get(flag)));
        authority[key] = pem;
      }
      authority["ForceRotate"] = number_at(Json(authority), {"ForceRotate"}) + 1;
      return {};
    };
    TRYV(change_swarm(s, edit, ""));
    if (args.on("detach")) return 0;
  } else {
    for (const char* flag : {"ca-cert", "ca-key", "cert-expiry", "external-ca"})
      if (args.has(flag))
        return fail(Code::kInvalid,
                    "`--" + std::string(flag) + "` flag requires the `--rotate` flag to update the CA");
  }
  for (bool told = args.on("quiet");; ::usleep(200'000)) {
    TRY(const Json swarm, s.engine.get("/swarm"));
    if (!args.on("rotate") || text_at(swarm, {"RootRotationInProgress"}) != "true") {
      const std::string root = text_at(swarm, {"TLSInfo", "TrustRoot"});
      if (root.empty()) return fail(Code::kNotFound, "No CA information available");
      std::printf("%s%s", root.c_str(), root.ends_with('\n') ? "" : "\n");
      return 0;
    }
    if (!told) complain("Waiting for all nodes to receive new certificates...");
    told = true;
  }
}

}  // namespace

Table swarm_commands() {
  static const Command kAll[] = {
      {"swarm init",
       "",
       "",
       "Create a swarm with this node as its first manager",
       {kSettings, kPlace, kInit},
       found_swarm},
      {"swarm join", "", "HOST:PORT", "Add this node to an existing swarm", {kPlace, kJoin}, join_swarm},
      {"swarm leave", "", "", "Remove this node from its swarm", {kLeave}, leave_swarm},
      {"swarm join-token",
       "",
       "(worker|manager)",
       "Show or rotate the token that new nodes need to join",
       {kToken},
       show_token},
      {"swarm update", "", "", "Change the settings of the swarm", {kSettings}, update_swarm},
      {"swarm ca", "", "", "Show or rotate the swarm's root CA certificate", {kAuthority}, show_authority},
      {"swarm unlock", "", "", "Unlock a manager that has restarted with autolock enabled", {}, unlock_swarm},
      {"swarm unlock-key", "", "", "Show or rotate the key that unlocks managers", {kUnlockKey}, show_key},
  };
  return kAll;
}

}  // namespace panal::cli
