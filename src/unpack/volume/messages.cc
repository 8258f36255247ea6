#include "unpack/volume/messages.h"

#include <algorithm>

#include "filetree/block_checksums.h"

namespace panal::replication {
namespace {

constexpr size_t kMaxVersionIdBytes = 64;

// MessageEncoder and MessageDecoder have the same methods, so that transcode() defines both directions.
struct MessageEncoder {
  FieldWriter& fields;
  void number(uint64_t value) { fields.number(value); }
  void text(const std::string& value, size_t) { fields.bytes(value); }
  void path(const std::string& value) { fields.bytes(value); }
  void hash(const Sha256Value& value) { fields.bytes({value.data(), value.size()}); }
  void position(int64_t value) { fields.number(static_cast<uint64_t>(value)); }
  void entry(const FileEntry& value) { write_entry(fields, value); }
  void digest(const ChunkDigest& value) { write_digest(fields, value); }
  void checksums(const std::vector<uint32_t>& values) {
    fields.number(values.size());
    for (const uint32_t value : values) fields.number(value);
  }
  void require(bool) {}
};

struct MessageDecoder {
  FieldReader& fields;
  void number(uint64_t& value) { value = fields.number(); }
  void text(std::string& value, size_t max_size) { value = fields.bytes(max_size); }
  void path(std::string& value) {
    value = fields.bytes();
    require(is_valid_entry_path(value));
  }
  void hash(Sha256Value& value) {
    const std::string_view bytes = fields.bytes(value.size());
    require(bytes.size() == value.size());
    std::ranges::copy(bytes, value.begin());
  }
  void position(int64_t& value) { value = static_cast<int64_t>(fields.number(INT64_MAX)); }
  void entry(FileEntry& value) { value = read_entry(fields); }
  void digest(ChunkDigest& value) { value = read_digest(fields); }
  void checksums(std::vector<uint32_t>& values) {
    values.resize(fields.number(kVolumeChunkBytes / kChecksumBlockBytes));
    for (uint32_t& value : values) value = static_cast<uint32_t>(fields.number(UINT32_MAX));
  }
  void require(bool condition) {
    if (!condition) fields.reject();
  }
};

// Encodes or decodes the fields of one message, in their order on the wire. require() validates only when
// decoding. An empty path is the root of the volume, which cannot be removed, created or linked.
template <class Codec, class Body>
void transcode(Codec codec, Body& body) {
  using T = std::remove_const_t<Body>;
  if constexpr (std::is_same_v<T, Hello>) {
    codec.number(body.protocol_version);
    codec.text(body.version_id, kMaxVersionIdBytes);
  } else if constexpr (std::is_same_v<T, StagedChunk>) {
    codec.hash(body.hash);
  } else if constexpr (std::is_same_v<T, FileEntry>) {
    codec.entry(body);
  } else if constexpr (std::is_same_v<T, ChunkDigest>) {
    codec.digest(body);
  } else if constexpr (std::is_same_v<T, Remove> || std::is_same_v<T, MakeDirectory>) {
    codec.path(body.path);
    codec.require(!body.path.empty());
  } else if constexpr (std::is_same_v<T, FinishDirectory>) {
    codec.entry(body.entry);
    codec.require(body.entry.is_directory());
  } else if constexpr (std::is_same_v<T, PutFile>) {
    codec.entry(body.entry);
    codec.path(body.source);
    codec.require(!body.entry.is_directory() && (body.source.empty() || body.entry.is_regular()));
  } else if constexpr (std::is_same_v<T, Data>) {
    codec.position(body.offset);
    codec.text(body.bytes, kVolumeChunkBytes);
    codec.require(std::ssize(body.bytes) <= INT64_MAX - body.offset);
  } else if constexpr (std::is_same_v<T, Staged> || std::is_same_v<T, Hole>) {
    codec.position(body.offset);
    codec.position(body.length);
    codec.require(body.length > 0 && body.length <= INT64_MAX - body.offset);
  } else if constexpr (std::is_same_v<T, HardLink>) {
    codec.path(body.path);
    codec.path(body.target);
    codec.require(!body.path.empty() && !body.target.empty());
  } else if constexpr (std::is_same_v<T, Commit>) {
    codec.text(body.version_id, kMaxVersionIdBytes);
    codec.text(body.label, kMaxLabelBytes);
  } else if constexpr (std::is_same_v<T, ChunkRequest>) {
    codec.path(body.path);
    codec.position(body.offset);
    codec.require(!body.path.empty() && body.offset % kVolumeChunkBytes == 0);
  } else if constexpr (std::is_same_v<T, ChunkResponse>) {
    codec.text(body.bytes, kVolumeChunkBytes);
    codec.checksums(body.checksums);
  } else {
    static_assert(std::is_empty_v<T>);
  }
}

// Decodes the alternative of Message whose position is `type`.
template <size_t kIndex = 0>
Message decode_alternative(size_t type, FieldReader& fields) {
  if constexpr (kIndex == std::variant_size_v<Message>) {
    fields.reject();
    return {};
  } else {
    if (type != kIndex) return decode_alternative<kIndex + 1>(type, fields);
    std::variant_alternative_t<kIndex, Message> body;
    transcode(MessageDecoder{fields}, body);
    return body;
  }
}

}  // namespace

Record encode_message(const Message& message, FieldWriter& fields) {
  std::visit([&](const auto& body) { transcode(MessageEncoder{fields}, body); }, message);
  return {static_cast<char>(message.index()), fields.payload()};
}

Result<Message> decode_message(Record record) {
  FieldReader fields(record.payload);
  Message message = decode_alternative(static_cast<unsigned char>(record.type), fields);
  if (!fields.is_complete()) return fail(Code::kInvalid, "the replication stream has a malformed message");
  return message;
}

std::unexpected<Error> unexpected_message() {
  return fail(Code::kInvalid, "the replication stream has an unexpected message");
}

}  // namespace panal::replication
