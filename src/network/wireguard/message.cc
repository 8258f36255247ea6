#include "network/wireguard/message.h"

#include <algorithm>
#include <span>

#include "base/host_port.h"
#include "network/tunnel_address.h"

namespace panal::wireguard {

namespace {

constexpr uint8_t kMessageVersion = 1;
constexpr unsigned kFlagRequestsAck = 1, kFlagLinkUp = 2, kFlagWanted = 4, kFlagObserved = 8;
constexpr uint8_t kIpv4Bytes = 4, kIpv6Bytes = 16;

// Appends the lowest `size` bytes of `value` in network byte order.
void append_number(std::string& out, unsigned __int128 value, int size) {
  for (int shift = (size - 1) * 8; shift >= 0; shift -= 8) out += static_cast<char>(value >> shift);
}

void append_address(std::string& out, const IpAddress& address) {
  const uint8_t size = address.ipv6 ? kIpv6Bytes : kIpv4Bytes;
  append_number(out, size, 1);
  append_number(out, address.value, size);
}

template <class T>
std::span<const T> at_most(const std::vector<T>& items, size_t limit) {
  return std::span(items).first(std::min(items.size(), limit));
}

// Reads fields in network byte order. After an error, all reads return zero.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}
  bool has_failed() const { return has_failed_; }

  template <class T>
  T number(size_t size = sizeof(T)) {
    if (rest_.size() < size) has_failed_ = true;
    if (has_failed_) return 0;
    unsigned __int128 value = 0;
    for (const char byte : rest_.substr(0, size)) value = value << 8 | static_cast<uint8_t>(byte);
    rest_.remove_prefix(size);
    return static_cast<T>(value);
  }

  // Reads the one-byte length of a list. A length above `limit` is an error.
  size_t count(size_t limit) {
    const size_t value = number<uint8_t>();
    if (value > limit) has_failed_ = true;
    return has_failed_ ? 0 : value;
  }

  NodeIndex node() {
    const NodeIndex index = number<uint16_t>();
    if (index == kNoNode) has_failed_ = true;
    return index;
  }

  MessageId id() { return {.session = number<uint32_t>(), .sequence = number<uint32_t>()}; }

  // Reads an address, which is preceded by its length in bytes.
  IpAddress address() {
    const auto size = number<uint8_t>();
    if (size != kIpv4Bytes && size != kIpv6Bytes) has_failed_ = true;
    return {.ipv6 = size == kIpv6Bytes, .value = number<unsigned __int128>(size)};
  }

 private:
  std::string_view rest_;
  bool has_failed_ = false;
};

}  // namespace

std::string Endpoint::text() const { return HostPort{format_ip(address), port}.text(); }

std::optional<Endpoint> parse_endpoint(std::string_view text) {
  const auto parts = parse_host_port(text, kTunnelPort);
  const auto address = parts ? parse_ip(parts->host) : std::nullopt;
  if (!address) return std::nullopt;
  return Endpoint{*address, parts->port};
}

std::string encode_message(const PathMessage& message) {
  const Offer& offer = message.offer;
  const unsigned flags = (message.requests_ack ? kFlagRequestsAck : 0) |
                         (offer.is_link_up ? kFlagLinkUp : 0) | (offer.is_wanted ? kFlagWanted : 0) |
                         (message.observed ? kFlagObserved : 0);
  std::string out;
  append_number(out, kMessageVersion, 1);
  append_number(out, flags, 1);
  append_number(out, message.from, 2);
  append_number(out, message.to, 2);
  for (const MessageId& id : {message.id, message.ack}) {
    append_number(out, id.session, 4);
    append_number(out, id.sequence, 4);
  }

  const auto relays = at_most(offer.relays, kMaxOfferedRelays);
  append_number(out, relays.size(), 1);
  for (const NodeIndex relay : relays) append_number(out, relay, 2);
  const auto addresses = at_most(offer.addresses, kMaxOfferedAddresses);
  append_number(out, addresses.size(), 1);
  for (const IpAddress& address : addresses) append_address(out, address);

  if (message.observed) {
    append_address(out, message.observed->address);
    append_number(out, message.observed->port, 2);
  }
  return out;
}

std::optional<PathMessage> decode_message(std::string_view bytes) {
  FieldReader reader(bytes);
  if (reader.number<uint8_t>() != kMessageVersion) return std::nullopt;
  const unsigned flags = reader.number<uint8_t>();

  PathMessage message;
  message.requests_ack = (flags & kFlagRequestsAck) != 0;
  message.from = reader.node();
  message.to = reader.node();
  message.id = reader.id();
  message.ack = reader.id();

  Offer& offer = message.offer;
  offer.is_link_up = (flags & kFlagLinkUp) != 0;
  offer.is_wanted = (flags & kFlagWanted) != 0;
  offer.relays.resize(reader.count(kMaxOfferedRelays));
  for (NodeIndex& relay : offer.relays) relay = reader.node();
  offer.addresses.resize(reader.count(kMaxOfferedAddresses));
  for (IpAddress& address : offer.addresses) address = reader.address();

  if ((flags & kFlagObserved) != 0)
    message.observed = Endpoint{.address = reader.address(), .port = reader.number<uint16_t>()};
  if (reader.has_failed() || message.from == message.to) return std::nullopt;
  return message;
}

}  // namespace panal::wireguard
