#include "network/wireguard/message.h"

#include <doctest/doctest.h>

#include "base/text.h"

namespace panal::wireguard {

static PathMessage sample_message() {
  return {.from = 3,
          .to = 258,
          .id = {0xa1a2a3a4, 7},
          .ack = {0xb1b2b3b4, 9},
          .requests_ack = true,
          .offer = {.is_wanted = true,
                    .relays = {1, 2},
                    .addresses = {*parse_ip("192.168.1.2"), *parse_ip("2001:db8::1")}},
          .observed = parse_endpoint("192.0.2.1:20000")};
}

TEST_CASE("path message: the encoding is fixed, because nodes of different releases exchange it") {
  const std::string bytes = encode_message(sample_message());
  CHECK(hex(bytes) ==
        "010d00030102a1a2a3a400000007b1b2b3b400000009"
        "0200010002"
        "0204c0a801021020010db8000000000000000000000001"
        "04c00002014e20");
  CHECK(decode_message(bytes) == sample_message());
}

TEST_CASE("path message: a truncated message is rejected, and an extended one is accepted") {
  std::string bytes = encode_message(sample_message());
  for (size_t size = 0; size < bytes.size(); ++size) CHECK(!decode_message(bytes.substr(0, size)));
  bytes[1] = static_cast<char>(bytes[1] | 0x80);
  CHECK(decode_message(bytes + "later fields") == sample_message());
}

TEST_CASE("path message: invalid fields are rejected") {
  const auto with_byte = [](size_t offset, char value) {
    std::string bytes = encode_message(sample_message()) + std::string(600, '\4');
    bytes[offset] = value;
    return decode_message(bytes);
  };
  CHECK(!with_byte(0, 2));    // The version.
  CHECK(!with_byte(3, 0));    // The sender.
  CHECK(!with_byte(22, 17));  // The number of relays.
  CHECK(!with_byte(27, 9));   // The number of addresses.
  CHECK(!with_byte(28, 5));   // The size of an address.
}

TEST_CASE("path message: a host with many addresses sends the first ones") {
  PathMessage message = sample_message();
  message.offer.addresses.resize(300, *parse_ip("10.0.0.1"));
  const auto decoded = decode_message(encode_message(message));
  REQUIRE(decoded);
  CHECK(decoded->offer.addresses.size() == kMaxOfferedAddresses);
}

}  // namespace panal::wireguard
