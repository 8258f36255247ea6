#include "cli/swarm/backup_file.h"

#include <unistd.h>

#include "base/check.h"
#include "base/json.h"
#include "base/text.h"
#include "cli/terminal/terminal.h"
#include "client/swarm.h"
#include "sys/disk/aes_seal.h"

namespace panal::cli {

static constexpr std::string_view kPlainHeader = "panal swarm backup\n",
                                  kSealedHeader = "panal swarm backup, sealed\n";

// Returns the unlock key in a backup from the daemon, or an empty string if autolock is off. That backup is a
// header line followed by the cluster's tables. A separate request for the key could fail, or see another key
// than the one in the backup.
static Result<std::string> find_unlock_key(std::string_view backup) {
  const size_t header_end = std::min(backup.find('\n'), backup.size());
  const auto tables = parse_json(backup.substr(header_end));
  if (!tables || object_at(*tables, {"cluster"}).empty())
    return fail(Code::kInternal,
                "cannot determine whether the backup must be encrypted; nothing was written");
  return string_at(*tables, {"cluster", "UnlockKey"});
}

// A seal is the cipher for one file, and open_seal() needs its name to decrypt. The whole backup is one
// record, at position 0.
static std::string seal_backup(std::string_view backup, const std::string& key) {
  const SealPtr seal = create_seal(derive_vault_key(key));
  return std::string(kSealedHeader) + base64_encode(seal->name()) + "\n" + seal->encrypt(0, backup);
}

Result<std::string> fetch_backup_file(const client::Client& client) {
  std::string text;
  TRYV(client.swarm().back_up([&](std::string_view data) {
    text += data;
    return text.size() <= kMaxBackupBytes;
  }));
  if (text.size() > kMaxBackupBytes) return fail(Code::kTooLarge, "the backup is larger than 1 GiB");
  TRY(const std::string unlock_key, find_unlock_key(text));
  // Only a swarm with autolock has an unlock key, so only its backup is encrypted.
  if (!unlock_key.empty()) return seal_backup(text, unlock_key);
  text.insert(0, kPlainHeader);
  return text;
}

std::string encrypt_backup_file(std::string& text) {
  CHECK(text.starts_with(kPlainHeader));
  std::string key = "BACKUPKEY-1-" + hex(generate_vault_key().secret);
  text = seal_backup(std::string_view(text).substr(kPlainHeader.size()), key);
  return key;
}

bool is_encrypted_backup(std::string_view text) { return text.starts_with(kSealedHeader); }

Result<std::string> decode_backup(const std::string& text) {
  if (text.starts_with(kPlainHeader)) return text.substr(kPlainHeader.size());
  const size_t name_end =
      text.starts_with(kSealedHeader) ? text.find('\n', kSealedHeader.size()) : std::string::npos;
  if (name_end == std::string::npos) return fail(Code::kInvalid, "the file is not a swarm backup");
  const std::string name =
      base64_decode(text.substr(kSealedHeader.size(), name_end - kSealedHeader.size())).value_or("");
  const std::string key(trim(prompt_line(::isatty(0) ? "Enter unlock key: " : "", /*hide_input=*/true)));
  if (key.empty())
    return fail(
        Code::kInvalid,
        "the backup is encrypted: enter the swarm's unlock key, or the key that `swarm upgrade` has printed");
  const VaultKey vault_key = derive_vault_key(key);
  // All derived keys have the same ID, so this validates only the seal's name. Decryption detects a wrong
  // key.
  if (key_id_of_seal(name) != vault_key.id) return fail(Code::kInvalid, "the file is not a swarm backup");
  auto out = open_seal(vault_key, name)->decrypt(0, std::string_view(text).substr(name_end + 1));
  if (!out)
    return fail(Code::kInvalid,
                "this unlock key does not open the backup: the key is wrong or the file was modified");
  return out;
}

}  // namespace panal::cli
