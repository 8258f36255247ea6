// Parses what a user types for a backup target: its address, its credentials and the recovery key. It does no
// I/O, and no error repeats a secret.
#pragma once
#include <string>

#include "base/result.h"
#include "io/entropy.h"
#include "model/backup_settings.h"

namespace panal {

inline constexpr size_t kMaxCredentialsBytes = 64 << 10;

Result<std::string> parse_target_url(std::string_view text);
// `credentials` is the content of a file: an SSH private key, or lines such as AWS_ACCESS_KEY_ID=VALUE.
Result<BackupTarget> parse_target(std::string_view url, std::string_view credentials);
// Returns the address of one repository, with the password if restic takes it only there.
std::string repository_url(const BackupTarget& target, const std::string& repository);

std::string generate_recovery_key(Entropy& entropy);
// Returns the key as it was generated, whatever its letter case, spaces and dashes are.
Result<std::string> parse_recovery_key(std::string_view text);

}  // namespace panal
