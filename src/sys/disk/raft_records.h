// Records of Raft's files: length (u32), crc32 (u32), then as many bytes. None is empty: zeros are what some
// file systems leave at the end of a file after a crash. In a sealed file the first record is the seal's
// name, and the others' bodies are sealed.
#pragma once
#include <optional>

#include "io/durable_files.h"
#include "io/vault.h"

namespace panal {

constexpr size_t kRecordHeaderBytes = 8, kMaxRaftFileBytes = size_t{1} << 30;

std::string encode_record(std::string_view body);
/// The body of the record at `at`, which then stands behind it; nothing where no sound one stands.
std::optional<std::string> decode_record(std::string_view data, size_t& offset);
/// How long the body is, by the record's first bytes.
uint32_t record_body_size(std::string_view header);

/// The record at a file's place `at`, with the seal's name before the first. Places are those of plain
/// records, whatever the seal adds to each. Without a seal it is plain.
std::string seal_record(const Seal* seal, uint64_t position, std::string_view body);
/// The seal that the file begins with, and `at` behind its name. Null: the file is plain.
Result<SealPtr> find_seal(Vault* vault, std::string_view data, size_t& offset);

/// After a crash the old or the new content stands there.
Result<> replace_durably(DurableFiles& files, const std::string& path, std::string_view data);

}  // namespace panal
