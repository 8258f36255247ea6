// The swarm saved to a file and begun anew from it, and how many managers it should have.
//
// The file's first line says what it is. Where managers need a key after a restart, the rest is sealed with
// that key: the seal's name on a line of its own, then the sealed text.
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

constexpr std::string_view kOpen = "panal swarm backup\n", kSealed = "panal swarm backup, sealed\n";
constexpr size_t kMostBytes = 1 << 30;

constexpr Flag kPlace[] = {
    {"advertise-addr", 0, Kind::kText,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, Kind::kText,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"listen-addr", 0, Kind::kText,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)",
     "0.0.0.0:2377"},
};

// The backup itself shows whether autolock is on: it is a header line followed by the cluster's tables, which
// contain the unlock key. A separate request could fail, or see another key than the one in the backup.
Result<std::string> unlock_key_in(std::string_view backup) {
  const size_t header_end = std::min(backup.find('\n'), backup.size());
  const auto tables = parse_json(backup.substr(header_end));
  if (!tables || object_at(*tables, {"cluster"}).empty())
    return fail(Code::kInternal,
                "cannot determine whether the backup must be encrypted; nothing was written");
  return text_at(*tables, {"cluster", "UnlockKey"});
}

Result<int> save(Session& s) {
  const std::string& file = s.args.words[0];
  if (file == "-" && ::isatty(1))
    return fail(Code::kInvalid, "cannot write a backup to a terminal: name a file or redirect the output");
  std::string text;
  TRYV(s.engine.stream("GET", "/swarm/backup", [&](std::string_view data) {
    text += data;
    return text.size() <= kMostBytes;
  }));
  if (text.size() > kMostBytes) return fail(Code::kTooLarge, "the backup is larger than 1 GiB");
  TRY(const std::string unlock_key, unlock_key_in(text));
  if (unlock_key.empty()) {
    text.insert(0, kOpen);
  } else {
    const SealPtr seal = make_seal(key_of_text(unlock_key));
    text = std::string(kSealed) + base64(seal->name()) + "\n" + seal->close(0, text);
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

Result<std::string> opened(const std::string& text) {
  if (text.starts_with(kOpen)) return text.substr(kOpen.size());
  const size_t line = text.starts_with(kSealed) ? text.find('\n', kSealed.size()) : std::string::npos;
  if (line == std::string::npos) return fail(Code::kInvalid, "the file is not a swarm backup");
  const std::string name = unbase64(text.substr(kSealed.size(), line - kSealed.size())).value_or("");
  const std::string key(trim(ask(::isatty(0) ? "Enter unlock key: " : "", true)));
  const VaultKey vault_key = key_of_text(key);
  if (key_named(name) != vault_key.id) return fail(Code::kInvalid, "the file is not a swarm backup");
  auto out = seal_of_name(vault_key, name)->open(0, std::string_view(text).substr(line + 1));
  if (!out)
    return fail(Code::kInvalid,
                "this unlock key does not open the backup: the key is wrong or the file was modified");
  return out;
}

Result<int> restore(Session& s) {
  const std::string& file = s.args.words[0];
  TRY(const std::string text, file == "-" ? read_all(0, kMostBytes) : read_file(file, kMostBytes));
  TRY(const std::string backup, opened(text));
  const std::string query = "?listen=" + url_encode(s.args.get("listen-addr")) +
                            "&advertise=" + url_encode(s.args.get("advertise-addr")) +
                            "&datapath=" + url_encode(s.args.get("data-path-addr"));
  TRYV(s.engine.call("POST", "/swarm/restore" + query, backup));
  std::puts(
      "The swarm is restored, with this node as its only manager. Other nodes reconnect automatically\n"
      "if this node has its old address. Otherwise, they must leave the swarm and join it again.");
  return 0;
}

Result<int> set_managers(Session& s) {
  TRY(const Json swarm, s.engine.get("/swarm"));
  JsonObject spec = object_at(swarm, {"Spec"});
  JsonObject labels = object_at(swarm, {"Spec", "Labels"});
  if (s.args.words.empty()) {
    const std::string wished = text_at(swarm, {"Spec", "Labels", "panal.managers"});
    std::puts(wished.empty() ? "as many as are promoted" : wished.c_str());
    return 0;
  }
  if (s.args.words[0] == "0")
    labels.erase("panal.managers");
  else
    labels["panal.managers"] = s.args.words[0];
  spec["Labels"] = std::move(labels);
  TRYV(s.engine.post("/swarm/update?version=" + text_at(swarm, {"Version", "Index"}), spec));
  return 0;
}

// ---- secrets and configs with versions

std::string path_of(const Session& s) {
  return (s.command.name.starts_with("secret") ? "/secrets/" : "/configs/") + url_encode(s.args.words[0]);
}

Result<int> change_content(Session& s) {
  const std::string& file = s.args.words[1];
  TRY(const std::string data, file == "-" ? read_all(0) : read_file(file));
  TRY(const Json now, s.engine.get(path_of(s)));
  JsonObject spec = object_at(now, {"Spec"});
  JsonObject labels = object_at(now, {"Spec", "Labels"});
  if (!labels.contains("panal.versions")) labels["panal.versions"] = "5";
  spec["Labels"] = std::move(labels);
  spec["Data"] = base64(data);
  TRYV(s.engine.post(path_of(s) + "/update?version=" + text_at(now, {"Version", "Index"}), spec));
  return 0;
}

Result<int> roll_back(Session& s) {
  TRY(const Json now, s.engine.get(path_of(s)));
  TRYV(s.engine.post(path_of(s) + "/update?rollback=previous&version=" + text_at(now, {"Version", "Index"}),
                     object_at(now, {"Spec"})));
  return 0;
}

}  // namespace

Table care_commands() {
  static const Command kAll[] = {
      {"swarm backup", "", "FILE|-", "Save the state of a running swarm to a file", {}, save},
      {"swarm restore",
       "",
       "FILE|-",
       "Restore a swarm from a backup, with this node as its only manager",
       {kPlace},
       restore},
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
       change_content},
      {"secret rollback", "", "SECRET", "Restore the previous content of a secret", {}, roll_back},
      {"config update",
       "",
       "CONFIG FILE|-",
       "Replace the content of a config and update the services that use it",
       {},
       change_content},
      {"config rollback", "", "CONFIG", "Restore the previous content of a config", {}, roll_back},
  };
  return kAll;
}

}  // namespace panal::cli
