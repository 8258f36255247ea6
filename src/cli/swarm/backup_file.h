// Encodes and decodes the files of `swarm backup`. The first line identifies the format. With autolock, the
// rest is encrypted with the unlock key: one line with the name of the seal, followed by the ciphertext.
#pragma once
#include <string>

#include "client/client.h"

namespace panal::cli {

inline constexpr size_t kMaxBackupBytes = 1 << 30;

// Takes a backup, and returns the content of its file.
Result<std::string> fetch_backup_file(const client::Client& client);
bool is_encrypted_backup(std::string_view text);
// Returns the backup in a file. If the file is encrypted, this reads the unlock key from stdin.
Result<std::string> decode_backup(const std::string& text);

}  // namespace panal::cli
