#include "network/dns_client.h"

#include <arpa/inet.h>

#include <array>

#include "base/text.h"
#include "network/dns_message.h"

namespace panal {
namespace {

constexpr uint16_t kRecursionDesired = 0x0100, kClassInternet = 1, kUdpPayloadBytes = 1232;
constexpr uint16_t kResponseCodeMask = 0x000f, kNameError = 3;
constexpr size_t kMaxNameBytes = 255, kMaxNameLabelBytes = 63;
constexpr int kRecordSections = 3;  // The answers, the authorities and the additional records.

// Reads a packet from front to back. A read beyond the end marks it as damaged and returns zeros.
class PacketReader {
 public:
  PacketReader(std::string_view packet, size_t offset) : packet_(packet), offset_(offset) {}

  bool is_damaged() const { return is_damaged_; }
  size_t offset() const { return offset_; }

  std::string_view bytes(size_t count) {
    is_damaged_ |= offset_ + count > packet_.size();
    if (is_damaged_) return {};
    return packet_.substr(std::exchange(offset_, offset_ + count), count);
  }
  uint16_t number(size_t size_bytes) {
    unsigned value = 0;
    for (const char c : bytes(size_bytes)) value = value << 8 | static_cast<uint8_t>(c);
    return static_cast<uint16_t>(value);
  }

  // Reads a domain name, and returns it in lower case with dots. A label whose two top bits are set points to
  // the rest of the name. Limiting the jumps ends any loop.
  std::string name() {
    constexpr int kPointerBits = 0xc0, kMaxJumps = 32;
    std::string out;
    std::optional<size_t> end;
    int jumps = 0;
    for (uint16_t length = number(1); length != 0; length = number(1)) {
      if ((length & kPointerBits) == kPointerBits) {
        const size_t target = static_cast<size_t>(length & ~kPointerBits) << 8 | number(1);
        end = end.value_or(offset_);
        offset_ = target;
        is_damaged_ |= ++jumps > kMaxJumps;
        continue;
      }
      out += (out.empty() ? "" : ".") + lower(bytes(length));
      is_damaged_ |= length > kMaxNameLabelBytes || out.size() > kMaxNameBytes;
    }
    // After a jump, reading continues behind the first pointer, which is where the name ends in the packet.
    offset_ = end.value_or(offset_);
    return out;
  }

 private:
  std::string_view packet_;
  size_t offset_;
  bool is_damaged_ = false;
};

std::string address_text(int family, std::string_view data) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (data.size() != (family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr))) return "";
  ::inet_ntop(family, data.data(), text.data(), text.size());
  return text.data();
}

// Concatenates the strings of a TXT record, each of which starts with its length.
std::string joined_strings(std::string_view data) {
  std::string out;
  for (PacketReader reader(data, 0); !reader.is_damaged() && reader.offset() < data.size();)
    out += reader.bytes(reader.number(1));
  return out;
}

}  // namespace

std::string dns_query(uint16_t id, std::string_view name, uint16_t type) {
  std::string out;
  const auto append = [&out](std::initializer_list<uint16_t> numbers) {
    for (const uint16_t number : numbers) out += {static_cast<char>(number >> 8), static_cast<char>(number)};
  };
  // The counts are those of questions, answers, authorities and additional records.
  append({id, kRecursionDesired, 1, 0, 0, 1});
  for (const std::string& label : split(name, '.'))
    out +=
        static_cast<char>(std::min(label.size(), kMaxNameLabelBytes)) + label.substr(0, kMaxNameLabelBytes);
  out += '\0';
  append({type, kClassInternet});
  // The EDNS record has the root as its name, and no flags or data (RFC 6891).
  out += '\0';
  append({kDnsOpt, kUdpPayloadBytes, 0, 0, 0});
  return out;
}

static Result<std::vector<DnsAnswer>> parse_dns_sections(std::string_view response, int section_count) {
  PacketReader reader(response, 2);  // The header starts with the ID.
  const uint16_t code = reader.number(2) & kResponseCodeMask;
  if (code != 0 && code != kNameError)
    return fail(Code::kUnavailable, "the DNS server responded with error " + std::to_string(code));
  const uint16_t question_count = reader.number(2);
  size_t record_count = 0;
  for (int section = 0; section < kRecordSections; ++section)
    if (const uint16_t count = reader.number(2); section < section_count) record_count += count;
  for (uint16_t i = 0; i < question_count && !reader.is_damaged(); ++i) {
    reader.name();
    reader.bytes(4);  // The type and the class.
  }

  std::vector<DnsAnswer> answers;
  for (size_t i = 0; i < record_count && !reader.is_damaged(); ++i) {
    DnsAnswer answer{.name = reader.name(), .type = reader.number(2)};
    reader.bytes(6);  // The class and the TTL.
    const uint16_t size = reader.number(2);
    // A name in the record's data may point to any part of the response, so it needs a reader of its own.
    PacketReader target(response, reader.offset());
    const std::string_view data = reader.bytes(size);
    if (answer.type == kDnsA) answer.value = address_text(AF_INET, data);
    if (answer.type == kDnsAaaa) answer.value = address_text(AF_INET6, data);
    if (answer.type == kDnsNs || answer.type == kDnsCname) answer.value = target.name();
    if (answer.type == kDnsTxt) answer.value = joined_strings(data);
    if (!target.is_damaged()) answers.push_back(std::move(answer));
  }
  if (reader.is_damaged()) return fail(Code::kInvalid, "the DNS server sent an invalid response");
  return answers;
}

Result<std::vector<DnsAnswer>> parse_dns_answers(std::string_view response) {
  return parse_dns_sections(response, 1);
}

Result<std::vector<DnsAnswer>> parse_dns_records(std::string_view response) {
  return parse_dns_sections(response, kRecordSections);
}

}  // namespace panal
