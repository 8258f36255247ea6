// Serializes Raft messages, log records and snapshots with the protobuf schema in model/wire.proto. The
// decoders reject malformed input and unknown types.
#pragma once
#include "raft/core.h"

namespace panal::raft {

std::string encode_batch(const std::vector<Message>& messages);
Result<std::vector<Message>> decode_batch(const std::string& bytes);
// One write to the log file. Two concatenated writes decode as the sequence of both.
using Append = std::pair<Index, std::vector<Entry>>;  // Replaces the entries from the index on.
std::string encode_write(Index from, const std::vector<Entry>& entries);
Result<std::vector<Append>> decode_write(const std::string& bytes);
// The log is stored in several files, called segments. If a segment could not be closed, the first write of
// the next one records how many of its bytes are valid. Decoding any other write returns nullopt.
std::string encode_previous_size(uint64_t bytes);
std::optional<uint64_t> decode_previous_size(const std::string& write);
std::string encode_snapshot(const Snapshot& snapshot);
Result<Snapshot> decode_snapshot(const std::string& bytes);
// One record of a snapshot file. `number` starts at 1, and a record without data marks the end. Decoding
// fails if the record has another number than the expected one.
std::string encode_chunk(uint64_t number, const std::optional<std::string>& data);
Result<std::optional<std::string>> decode_chunk(uint64_t number, const std::string& bytes);

}  // namespace panal::raft
