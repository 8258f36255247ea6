#include "cli/ui/http/authenticator.h"

#include <doctest/doctest.h>

#include "base/text.h"

namespace panal::cli {

TEST_CASE("web UI login: a code works once, in any letter case and with dashes") {
  Authenticator authenticator;
  const std::string code = authenticator.new_code();
  const auto token = authenticator.log_in_with_code(lower(code.substr(0, 4) + "-" + code.substr(4)));
  REQUIRE(token);
  CHECK(authenticator.is_valid_token(*token));
  CHECK(!authenticator.log_in_with_code(code));
  CHECK(!authenticator.log_in_with_code(""));
  CHECK(!authenticator.is_valid_token(""));
}

TEST_CASE("web UI login: wrong codes invalidate the code, but wrong keys do not") {
  Authenticator authenticator;
  const std::string code = authenticator.new_code();
  for (int i = 0; i < Authenticator::kMaxAttempts; ++i) CHECK(!authenticator.log_in_with_key("wrong"));
  CHECK(authenticator.has_code());
  for (int i = 0; i < Authenticator::kMaxAttempts; ++i) CHECK(!authenticator.log_in_with_code("wrong"));
  CHECK(!authenticator.log_in_with_code(code));
}

TEST_CASE("web UI login: a login beyond the session limit evicts the oldest session") {
  Authenticator authenticator;
  const auto log_in = [&] { return authenticator.log_in_with_key(authenticator.new_key()).value(); };
  const std::string oldest = log_in();
  for (size_t i = 1; i < Authenticator::kMaxSessions; ++i) log_in();
  CHECK(authenticator.is_valid_token(oldest));
  log_in();
  CHECK(!authenticator.is_valid_token(oldest));
}

}  // namespace panal::cli
