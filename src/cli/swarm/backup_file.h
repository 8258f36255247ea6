// Encodes and decodes the files of `swarm backup`. The first line identifies the format. The rest may be
// encrypted with an unlock key: one line with the name of the seal, followed by the ciphertext.
#pragma once
#include <string>

#include "client/client.h"

namespace panal::cli {

inline constexpr size_t kMaxBackupBytes = 1 << 30;

// Takes a backup, and returns the content of its file.
Result<std::string> fetch_backup_file(const client::Client& client);
// Encrypts the content of an unencrypted file with a new key, and returns that key.
std::string encrypt_backup_file(std::string& text);
bool is_encrypted_backup(std::string_view text);
// Returns the backup in a file. If the file is encrypted, this reads the unlock key from stdin.
Result<std::string> decode_backup(const std::string& text);

}  // namespace panal::cli
