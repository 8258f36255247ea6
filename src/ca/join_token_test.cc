#include <random>

#include <doctest/doctest.h>
#include "ca/join_token.h"

namespace panal {

TEST_CASE("a join token round-trips any fingerprint") {
  std::mt19937 rng(1);  // NOLINT(cert-msc51-cpp): the test must be reproducible.
  for (int i = 0; i < 300; ++i) {
    std::string fingerprint;
    for (int k = 0; k < 64; ++k)
      fingerprint += "0123456789abcdef"[i == 0 ? 0 : i == 1 ? 15 : k < i % 40 ? 0 : rng() % 16];
    const std::string secret(25, static_cast<char>('a' + i % 26)),
        token = make_join_token(fingerprint, secret);
    CHECK(token.size() == 9 + 50 + 1 + 25);
    const auto parsed = parse_join_token(token);
    REQUIRE(parsed.has_value());
    CHECK(parsed->fingerprint == fingerprint);
    CHECK(parsed->secret == secret);
  }
}

TEST_CASE("malformed join tokens are rejected") {
  const std::string good = make_join_token(std::string(64, 'a'), std::string(25, 'b'));
  for (const auto& text :
       {std::string(), std::string("SWMTKN"), good + "x", good.substr(1), "SWMTKN-2" + good.substr(8),
        "SWMTKN-1-" + std::string(50, 'z') + "-" + std::string(25, 'b'),
        "SWMTKN-1-" + std::string(50, 'A') + "-" + std::string(25, 'b')})
    CHECK_MESSAGE(!parse_join_token(text).has_value(), text);
}

}  // namespace panal
