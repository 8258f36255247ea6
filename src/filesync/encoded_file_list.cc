#include "filesync/encoded_file_list.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <optional>

namespace panal {

// A STAT packet is also an element of a stored list, because both have the entry in the same field.
static_assert(int{buildkit::Packet::kStatFieldNumber} == int{buildkit::ContextList::kEntriesFieldNumber});
static constexpr uint32_t kLengthDelimitedWireType = 2;
static constexpr uint32_t kEntryTag =
    uint32_t{buildkit::Packet::kStatFieldNumber} << 3 | kLengthDelimitedWireType;

// Removes the first field from `data` and returns its value. Returns nullopt if that field is not an entry.
static std::optional<std::string_view> take_entry(std::string_view& data) {
  constexpr size_t kMaxPrefixBytes = 16;  // the tag and the length
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(data.data()),
                                               static_cast<int>(std::min(data.size(), kMaxPrefixBytes)));
  uint64_t length = 0;
  if (input.ReadTag() != kEntryTag || !input.ReadVarint64(&length)) return std::nullopt;
  const auto start = static_cast<size_t>(input.CurrentPosition());
  if (length > data.size() - start) return std::nullopt;
  const std::string_view value = data.substr(start, length);
  data.remove_prefix(start + length);
  return value;
}

static Result<> decode_next_entry(std::string_view& data, buildkit::Stat& entry) {
  const auto value = take_entry(data);
  if (!value || !entry.ParseFromArray(value->data(), static_cast<int>(value->size())))
    return fail(Code::kInvalid, "the file list contains a malformed entry");
  return {};
}

Result<EncodedFileList> EncodedFileList::load(std::string_view encoded,
                                              const std::function<bool(buildkit::Stat&)>& edit) {
  EncodedFileList list;
  list.encoded_.reserve(encoded.size());
  buildkit::Stat entry;
  while (!encoded.empty()) {
    const std::string_view start = encoded;
    TRYV(decode_next_entry(encoded, entry));
    if (edit(entry)) {
      list.append(entry);
    } else {
      // An unchanged entry is copied as the bytes that decoding it has consumed.
      list.encoded_ += start.substr(0, start.size() - encoded.size());
      ++list.size_;
    }
  }
  return list;
}

void EncodedFileList::append(const buildkit::Stat& entry) {
  buildkit::ContextList element;
  *element.add_entries() = entry;
  encoded_ += element.SerializeAsString();
  ++size_;
}

bool EncodedFileList::append_packet(std::string_view packet) {
  std::string_view rest = packet;
  if (!take_entry(rest) || !rest.empty()) return false;
  encoded_ += packet;
  ++size_;
  return true;
}

Result<std::vector<buildkit::Stat>> EncodedFileList::decode() const {
  std::vector<buildkit::Stat> entries(size_);
  std::string_view rest = encoded_;
  for (auto& entry : entries) TRYV(decode_next_entry(rest, entry));
  return entries;
}

}  // namespace panal
