// Implements Panal's swarm extensions: backup, restore, the manager count, and versions of secrets and
// configs.
//
// The first line of a backup file identifies its format. With autolock, the rest is encrypted with the unlock
// key: one line with the name of the seal, followed by the ciphertext.
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/files/output_file.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"
#include "sys/disk/aes_seal.h"

namespace panal::cli {

namespace {

constexpr std::string_view kPlainHeader = "panal swarm backup\n",
                           kSealedHeader = "panal swarm backup, sealed\n";
constexpr size_t kMaxBackupBytes = 1 << 30;

constexpr Flag kRestoreFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)",
     "0.0.0.0:2377"},
};

// The backup itself shows whether autolock is on: it is a header line followed by the cluster's tables, which
// contain the unlock key. A separate request could fail, or see another key than the one in the backup.
Result<std::string> find_unlock_key(std::string_view backup) {
  const size_t header_end = std::min(backup.find('\n'), backup.size());
  const auto tables = parse_json(backup.substr(header_end));
  if (!tables || object_at(*tables, {"cluster"}).empty())
    return fail(Code::kInternal,
                "cannot determine whether the backup must be encrypted; nothing was written");
  return string_at(*tables, {"cluster", "UnlockKey"});
}

Result<int> back_up_swarm(Session& session) {
  const std::string& file = session.args.positional[0];
  if (file == "-" && ::isatty(1))
    return fail(Code::kInvalid, "cannot write a backup to a terminal: name a file or redirect the output");
  std::string text;
  TRYV(session.client.stream("GET", "/swarm/backup", [&](std::string_view data) {
    text += data;
    return text.size() <= kMaxBackupBytes;
  }));
  if (text.size() > kMaxBackupBytes) return fail(Code::kTooLarge, "the backup is larger than 1 GiB");
  TRY(const std::string unlock_key, find_unlock_key(text));
  if (unlock_key.empty()) {
    text.insert(0, kPlainHeader);
  } else {
    const SealPtr seal = create_seal(derive_vault_key(unlock_key));
    text = std::string(kSealedHeader) + base64_encode(seal->name()) + "\n" + seal->encrypt(0, text);
  }
  if (file == "-") {
    write_or_exit(1, text);
    return 0;
  }
  TRYV(write_output_file(file, 0600, [&](int fd) { return write_all(fd, text); }));
  if (unlock_key.empty())
    std::fprintf(stderr, "%s contains the swarm's secrets and its CA key, unencrypted. Store it securely.\n",
                 file.c_str());
  return 0;
}

Result<std::string> decode_backup(const std::string& text) {
  if (text.starts_with(kPlainHeader)) return text.substr(kPlainHeader.size());
  const size_t name_end =
      text.starts_with(kSealedHeader) ? text.find('\n', kSealedHeader.size()) : std::string::npos;
  if (name_end == std::string::npos) return fail(Code::kInvalid, "the file is not a swarm backup");
  const std::string name =
      base64_decode(text.substr(kSealedHeader.size(), name_end - kSealedHeader.size())).value_or("");
  const std::string key(trim(prompt_line(::isatty(0) ? "Enter unlock key: " : "", true)));
  const VaultKey vault_key = derive_vault_key(key);
  if (key_id_of_seal(name) != vault_key.id) return fail(Code::kInvalid, "the file is not a swarm backup");
  auto out = open_seal(vault_key, name)->decrypt(0, std::string_view(text).substr(name_end + 1));
  if (!out)
    return fail(Code::kInvalid,
                "this unlock key does not open the backup: the key is wrong or the file was modified");
  return out;
}

Result<int> restore_swarm(Session& session) {
  const std::string& file = session.args.positional[0];
  TRY(const std::string text, file == "-" ? read_all(0, kMaxBackupBytes) : read_file(file, kMaxBackupBytes));
  TRY(const std::string backup, decode_backup(text));
  const std::string query = "?listen=" + url_encode(session.args.get("listen-addr")) +
                            "&advertise=" + url_encode(session.args.get("advertise-addr")) +
                            "&datapath=" + url_encode(session.args.get("data-path-addr"));
  TRYV(session.client.call("POST", "/swarm/restore" + query, backup));
  std::puts(
      "The swarm is restored, with this node as its only manager. Other nodes reconnect automatically\n"
      "if this node has its old address. Otherwise, they must leave the swarm and join it again.");
  return 0;
}

Result<int> set_managers(Session& session) {
  TRY(const Json swarm, session.client.get("/swarm"));
  JsonObject spec = object_at(swarm, {"Spec"});
  JsonObject labels = object_at(swarm, {"Spec", "Labels"});
  if (session.args.positional.empty()) {
    const std::string desired_count = string_at(swarm, {"Spec", "Labels", "panal.managers"});
    std::puts(desired_count.empty() ? "as many as are promoted" : desired_count.c_str());
    return 0;
  }
  if (session.args.positional[0] == "0")
    labels.erase("panal.managers");
  else
    labels["panal.managers"] = session.args.positional[0];
  spec["Labels"] = std::move(labels);
  TRYV(session.client.post("/swarm/update?version=" + string_at(swarm, {"Version", "Index"}), spec));
  return 0;
}

std::string versioned_object_path(const Session& session) {
  return (session.command.name.starts_with("secret") ? "/secrets/" : "/configs/") +
         url_encode(session.args.positional[0]);
}

Result<int> update_content(Session& session) {
  const std::string& file = session.args.positional[1];
  TRY(const std::string data, file == "-" ? read_all(0) : read_file(file));
  TRY(const Json object, session.client.get(versioned_object_path(session)));
  JsonObject spec = object_at(object, {"Spec"});
  JsonObject labels = object_at(object, {"Spec", "Labels"});
  if (!labels.contains("panal.versions")) labels["panal.versions"] = "5";
  spec["Labels"] = std::move(labels);
  spec["Data"] = base64_encode(data);
  TRYV(session.client.post(
      versioned_object_path(session) + "/update?version=" + string_at(object, {"Version", "Index"}), spec));
  return 0;
}

Result<int> roll_back_content(Session& session) {
  TRY(const Json object, session.client.get(versioned_object_path(session)));
  TRYV(session.client.post(versioned_object_path(session) +
                               "/update?rollback=previous&version=" + string_at(object, {"Version", "Index"}),
                           object_at(object, {"Spec"})));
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
       set_managers},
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
