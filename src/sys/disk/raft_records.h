// The record format of Raft's files: a 32-bit length, a CRC-32 and the body. A body is never empty, because
// some filesystems leave zeros at the end of a file after a crash. In an encrypted file, the first record is
// the seal's name and all other bodies are encrypted. A seal encrypts the records of one file, and the vault
// holds the keys.
#pragma once
#include <optional>

#include "io/durable_files.h"
#include "io/vault.h"

namespace panal {

constexpr size_t kRecordHeaderBytes = 8, kMaxRaftFileBytes = size_t{1} << 30;

// Returns the body with the header that holds its length and checksum.
std::string encode_record(std::string_view body);
// Returns the body of the record at `offset` and advances `offset` past it. Returns nullopt if the record is
// incomplete or corrupt.
std::optional<std::string> decode_record(std::string_view data, size_t& offset);
// Returns the body size that a record's header declares.
uint32_t record_body_size(std::string_view header);

// Encodes the record at `position` of a file, preceded by the seal's name if it is the first. In a log
// segment, the position is the offset without the encryption overhead. In a snapshot, it is the record's
// number. Without a seal, the record is plain.
std::string seal_record(const Seal* seal, uint64_t position, std::string_view body);
// Returns the seal that the file begins with and moves `offset` past its name. Returns null for a plain file.
Result<SealPtr> find_seal(Vault* vault, std::string_view data, size_t& offset);
// Creates the seal for a new file. The vault must be open. Without a vault, it returns null.
SealPtr create_seal(Vault* vault);
// Returns false if a file with this seal must be re-encrypted.
bool uses_newest_key(const Vault* vault, const SealPtr& seal);

// Replaces a file atomically and syncs its directory.
Result<> replace_durably(DurableFiles& files, const std::string& path, std::string_view data);

}  // namespace panal
