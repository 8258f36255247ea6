// Implements Panal's swarm extensions: backup, restore, the manager count, and versions of secrets and
// configs.
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/files/user_files.h"
#include "cli/options/key_values.h"
#include "cli/swarm/backup_file.h"
#include "cli/swarm/secrets_and_configs.h"
#include "cli/terminal/stdio.h"
#include "model/cluster.h"

namespace panal::cli {

namespace {

constexpr Flag kRestoreFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)",
     "0.0.0.0:2377"},
};

Result<int> back_up_swarm(Session& session) {
  const std::string& file = session.args.positional[0];
  if (file == "-" && ::isatty(1))
    return fail(Code::kInvalid, "cannot write a backup to a terminal: name a file or redirect the output");
  TRY(const std::string text, fetch_backup_file(session.client));
  if (file == "-") {
    write_or_exit(1, text);
    return 0;
  }
  TRYV(write_output_file(file, 0600, [&](int fd) { return write_all(fd, text); }));
  if (!is_encrypted_backup(text))
    std::fprintf(stderr, "%s contains the swarm's secrets and its CA key, unencrypted. Store it securely.\n",
                 file.c_str());
  return 0;
}

// Names the nodes that are down right after a restore: the backup's managers, and the workers that were down.
// The swarm is already restored, so a failure to list them does not fail the command.
void print_down_nodes(const Session& session) {
  std::string rows;
  for (const client::NodeInfo& node : session.client.nodes().list().value_or(std::vector<client::NodeInfo>{}))
    if (node.state == "down") rows += "  " + node.id + "  " + escape_control_characters(node.hostname) + "\n";
  if (rows.empty()) return;
  std::printf(
      "\nThese entries are the former managers and the nodes that were down. Each blocks CA rotations until\n"
      "it reconnects or you remove it with \"panal node rm ID\". Check its labels and volumes first.\n%s",
      rows.c_str());
}

Result<int> restore_swarm(Session& session) {
  const std::string& file = session.args.positional[0];
  TRY(const std::string text, file == "-" ? read_all(0, kMaxBackupBytes) : read_file(file, kMaxBackupBytes));
  if (file == "-" && is_encrypted_backup(text))
    return fail(
        Code::kInvalid,
        "the backup is encrypted: pass it as a file, because the unlock key is read from standard input");
  TRY(const std::string backup, decode_backup(text));
  const client::NodeAddresses addresses{.listen = session.args.get("listen-addr"),
                                        .advertise = session.args.get("advertise-addr"),
                                        .data_path = session.args.get("data-path-addr")};
  TRYV(session.client.swarm().restore(backup, addresses));
  std::puts(
      "The swarm is restored, with this node as its only manager. Check with \"panal node ls\" that the\n"
      "other nodes reconnect. On one that does not, \"panal info\" shows the reason:\n"
      "- If this manager has a new address, run \"panal swarm update --manager-addr HOST\" on the node.\n"
      "- If the node has joined or the CA has been rotated since the backup, the node must leave the swarm\n"
      "  and join it again.");
  print_down_nodes(session);
  return 0;
}

// Prints or sets the swarm label that holds the desired number of managers. The count 0 removes the label.
Result<int> show_or_set_manager_count(Session& session) {
  constexpr const char* kLabel = "panal.managers";
  TRY(const client::SwarmInfo swarm, session.client.swarm().inspect());
  if (session.args.positional.empty()) {
    const auto count = swarm.labels.find(kLabel);
    const bool is_set = count != swarm.labels.end() && !count->second.empty();
    std::puts(is_set ? count->second.c_str() : "as many as are promoted");
    return 0;
  }
  JsonObject spec = swarm.spec;
  JsonObject& labels = ensure_object(spec, "Labels");
  if (session.args.positional[0] == "0")
    labels.erase(kLabel);
  else
    labels[kLabel] = session.args.positional[0];
  TRYV(session.client.swarm().update(swarm, spec));
  return 0;
}

// Implements `secret update` and `config update`. The daemon starts a rolling update of the services that use
// the object.
Result<int> update_content(Session& session) {
  const std::string& file = session.args.positional[1];
  TRY(const std::string data, file == "-" ? read_all(0) : read_file(file));
  const client::SecretApi api = secrets_or_configs(session);
  TRY(const client::SecretInfo object, api.inspect(session.args.positional[0]));
  JsonObject spec = object.spec;
  // The label enables updates and sets the number of versions to keep. An existing value stays.
  ensure_object(spec, "Labels").emplace(kVersionsLabel, "5");
  spec["Data"] = base64_encode(data);
  TRYV(api.update(object, spec));
  return 0;
}

Result<int> roll_back_content(Session& session) {
  const client::SecretApi api = secrets_or_configs(session);
  TRY(const client::SecretInfo object, api.inspect(session.args.positional[0]));
  TRYV(api.roll_back(object));
  return 0;
}

}  // namespace

CommandTable swarm_maintenance_commands() {
  static const Command kCommands[] = {
      {"swarm backup", "", "FILE|-", "Save the state of a running swarm to a file", {}, back_up_swarm},
      {"swarm restore",
       "",
       "FILE|-",
       "Restore a swarm from a backup, with this node as its only manager",
       {kRestoreFlags},
       restore_swarm},
      {"swarm managers",
       "",
       "[COUNT]",
       "Show or set the number of managers that the swarm maintains automatically (0 turns this off)",
       {},
       show_or_set_manager_count},
      {"secret update",
       "",
       "SECRET FILE|-",
       "Replace the content of a secret and update the services that use it",
       {},
       update_content},
      {"secret rollback", "", "SECRET", "Restore the previous content of a secret", {}, roll_back_content},
      {"config update",
       "",
       "CONFIG FILE|-",
       "Replace the content of a config and update the services that use it",
       {},
       update_content},
      {"config rollback", "", "CONFIG", "Restore the previous content of a config", {}, roll_back_content},
  };
  return kCommands;
}

}  // namespace panal::cli
