#include "network/dns_message.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/text.h"

namespace panal {

// The header has an ID, the flags and four counts: questions, answers, authorities and additional records.
static constexpr size_t kDnsHeaderBytes = 12;
static constexpr size_t kMaxLabelBytes = 63;

static uint16_t read_u16(std::string_view packet, size_t offset) {
  return static_cast<uint16_t>(static_cast<uint8_t>(packet[offset]) << 8 |
                               static_cast<uint8_t>(packet[offset + 1]));
}
static void append_u16(std::string& out, unsigned v) {
  out += static_cast<char>(v >> 8);
  out += static_cast<char>(v);
}

// Reads the name of the question. Returns the offset after it, or npos if it is malformed.
static size_t read_name(std::string_view packet, size_t offset, std::string& name) {
  while (offset < packet.size()) {
    const auto length = static_cast<uint8_t>(packet[offset]);
    if (length == 0) return offset + 1;
    // A length above 63 marks a compression pointer, which a question cannot use.
    if (length > kMaxLabelBytes || offset + 1 + length > packet.size() || name.size() > 255)
      return std::string_view::npos;
    if (!name.empty()) name += '.';
    name += packet.substr(offset + 1, length);
    offset += 1u + length;
  }
  return std::string_view::npos;
}

std::optional<DnsQuestion> parse_dns_query(std::string_view packet) {
  // Accept only a standard query (the QR bit and the opcode are 0) with exactly one question.
  if (packet.size() < kDnsHeaderBytes || (static_cast<uint8_t>(packet[2]) & 0xf8) != 0 ||
      read_u16(packet, 4) != 1)
    return std::nullopt;
  DnsQuestion q;
  std::string name;
  const size_t end = read_name(packet, kDnsHeaderBytes, name);
  if (end == std::string_view::npos || end + 4 > packet.size()) return std::nullopt;
  q.name = lower(name);
  // The name is followed by a 16-bit type and a 16-bit class.
  q.type = read_u16(packet, end);
  q.klass = read_u16(packet, end + 2);
  return q;
}

// Returns the header of the response to `query`, followed by its question.
static std::string response_header(std::string_view query, int rcode, unsigned answers) {
  std::string out(query.substr(0, 2));
  out += static_cast<char>(0x80 | (static_cast<uint8_t>(query[2]) & 0x01));  // QR, and RD from the query
  out += static_cast<char>(0x80 | rcode);                                    // RA
  // The counts are those of questions, answers, authorities and additional records.
  append_u16(out, 1);
  append_u16(out, answers);
  append_u16(out, 0);
  append_u16(out, 0);
  std::string name;
  const size_t end = read_name(query, kDnsHeaderBytes, name);
  if (end != std::string_view::npos && end + 4 <= query.size())
    out += query.substr(kDnsHeaderBytes, end + 4 - kDnsHeaderBytes);
  else
    out[5] = 0;  // A malformed question is not repeated, so the question count is 0.
  return out;
}

static void append_record(std::string& out, uint16_t type, uint32_t ttl_seconds, std::string_view data) {
  append_u16(out, 0xc000 | kDnsHeaderBytes);  // The name is a pointer to the question's.
  append_u16(out, type);
  append_u16(out, 1);  // The class IN.
  append_u16(out, ttl_seconds >> 16);
  append_u16(out, ttl_seconds & 0xffff);
  append_u16(out, static_cast<unsigned>(data.size()));
  out += data;
}

std::string dns_address_response(std::string_view query, const std::vector<std::string>& addresses,
                                 uint32_t ttl_seconds) {
  std::string out = response_header(query, 0, static_cast<unsigned>(addresses.size()));
  for (const auto& address : addresses) {
    const bool ipv6 = address.find(':') != std::string::npos;
    std::array<char, 16> bytes{};
    ::inet_pton(ipv6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data());
    append_record(out, ipv6 ? kDnsAaaa : kDnsA, ttl_seconds, {bytes.data(), ipv6 ? 16u : 4u});
  }
  return out;
}

std::string dns_ptr_response(std::string_view query, const std::string& name, uint32_t ttl_seconds) {
  std::string out = response_header(query, 0, 1), data;
  for (const auto& label : split(name, '.')) {
    data += static_cast<char>(std::min<size_t>(label.size(), kMaxLabelBytes));
    data += label.substr(0, kMaxLabelBytes);
  }
  data += '\0';
  append_record(out, kDnsPtr, ttl_seconds, data);
  return out;
}

std::string dns_error_response(std::string_view query, int rcode) {
  // A query without a complete header gets no response.
  if (query.size() < kDnsHeaderBytes) return {};
  return response_header(query, rcode, 0);
}

namespace {

// The result of scanning the records of a message.
struct RecordScan {
  size_t answers_end = 0;  // After the last answer that fits, or else after the question.
  unsigned answers = 0;
  std::optional<uint16_t> udp_size;
};

// Returns the offset after a name, or npos if it is malformed. A two-byte compression pointer ends a name.
size_t skip_name(std::string_view packet, size_t offset) {
  while (offset < packet.size()) {
    const auto length = static_cast<uint8_t>(packet[offset]);
    if (length == 0) return offset + 1;
    if (length >= 0xc0) return offset + 2;
    if (length > kMaxLabelBytes) break;
    offset += 1u + length;
  }
  return std::string_view::npos;
}

// Finds the answers that end within `max_size` bytes, and the EDNS size. Returns nullopt if the header or a
// question is malformed. A question has 4 bytes after its name. A record has 10: its type, class, TTL and
// data length. The class of an OPT record is the size of the largest UDP response that the client accepts.
std::optional<RecordScan> scan_records(std::string_view packet, size_t max_size) {
  if (packet.size() < kDnsHeaderBytes) return std::nullopt;
  RecordScan out;
  size_t offset = kDnsHeaderBytes;
  for (unsigned i = 0; i < read_u16(packet, 4); ++i) {
    offset = skip_name(packet, offset);
    if (offset == std::string_view::npos || offset + 4 > packet.size()) return std::nullopt;
    offset += 4;
  }
  out.answers_end = offset;
  const unsigned answers = read_u16(packet, 6);
  const unsigned records = answers + read_u16(packet, 8) + read_u16(packet, 10);
  for (unsigned i = 0; i < records; ++i) {
    offset = skip_name(packet, offset);
    if (offset == std::string_view::npos || offset + 10 > packet.size()) break;
    if (read_u16(packet, offset) == kDnsOpt) out.udp_size = read_u16(packet, offset + 2);
    offset += 10u + read_u16(packet, offset + 8);
    if (offset > packet.size()) break;
    if (i < answers && offset <= max_size) {
      out.answers_end = offset;
      out.answers = i + 1;
    }
  }
  return out;
}

}  // namespace

size_t dns_max_udp_size(std::string_view query) {
  const auto scan = scan_records(query, query.size());
  return scan && scan->udp_size ? std::clamp<size_t>(*scan->udp_size, 512, 4096) : 512;
}

std::string truncate_dns_response(std::string response, size_t max_size) {
  if (response.size() <= max_size) return response;
  const auto scan = scan_records(response, max_size);
  response.resize(scan && scan->answers_end <= max_size ? scan->answers_end : kDnsHeaderBytes);
  response[2] = static_cast<char>(response[2] | 0x02);  // TC
  // Clear the record counts, then restore the answer count (bytes 6 and 7). If only the header is left, clear
  // the question count (bytes 4 and 5) instead.
  for (size_t i = 6; i < kDnsHeaderBytes; ++i) response[i] = 0;
  if (response.size() == kDnsHeaderBytes)
    response[4] = response[5] = 0;
  else {
    response[6] = static_cast<char>(scan->answers >> 8);
    response[7] = static_cast<char>(scan->answers);
  }
  return response;
}

std::optional<std::string> address_of_reverse_name(std::string_view name) {
  static constexpr std::string_view kSuffix = ".in-addr.arpa";
  static constexpr std::string_view kSuffix6 = ".ip6.arpa";
  if (name.ends_with(kSuffix6)) {
    const auto digits = split(name.substr(0, name.size() - kSuffix6.size()), '.');
    // The name has the 32 hex digits of the address in reverse order, one in each label.
    if (digits.size() != 32) return std::nullopt;
    std::string text;
    for (size_t i = 32; i-- > 0;) {
      if (digits[i].size() != 1) return std::nullopt;
      text += digits[i];
      if (i % 4 == 0 && i != 0) text += ':';
    }
    in6_addr a{};
    std::array<char, INET6_ADDRSTRLEN> out{};
    if (::inet_pton(AF_INET6, text.c_str(), &a) != 1) return std::nullopt;
    return ::inet_ntop(AF_INET6, &a, out.data(), out.size());
  }
  if (!name.ends_with(kSuffix)) return std::nullopt;
  auto parts = split(name.substr(0, name.size() - kSuffix.size()), '.');
  if (parts.size() != 4) return std::nullopt;
  return parts[3] + "." + parts[2] + "." + parts[1] + "." + parts[0];
}

}  // namespace panal
