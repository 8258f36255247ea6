// Decodes the responses of an ACME server (RFC 8555 and RFC 9773). They are untrusted: every URL that is
// returned uses HTTPS, and every text for the user is short and has no control characters. This code does no
// I/O.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal::acme {

struct Directory {
  std::string new_nonce, new_account, new_order;
  std::string renewal_info;  // empty if the CA does not suggest renewal times
};

// An error of the CA (RFC 8555, section 6.7).
struct Problem {
  std::string type;  // without the prefix "urn:ietf:params:acme:error:", such as "badNonce"
  std::string detail;

  std::string text() const;
};

// The states of orders, authorizations and challenges. kInvalid stands for all final states other than
// kValid, such as "expired".
enum class Status { kPending, kReady, kProcessing, kValid, kInvalid };

struct Order {
  Status status = Status::kInvalid;
  std::string authorization;  // an order for one host has exactly one
  std::string finalize, certificate;
  std::optional<Problem> error;
};

struct Challenge {
  std::string type, url;
  std::string token;  // base64url
  Status status = Status::kInvalid;
  std::optional<Problem> error;
};
constexpr std::string_view kHttpChallenge = "http-01", kDnsChallenge = "dns-01";

struct Authorization {
  Status status = Status::kInvalid;
  std::vector<Challenge> challenges;  // only those of the two types above
};

struct RenewalWindow {
  WallTime start, end;  // `start` is before `end`
};

Result<Directory> parse_directory(std::string_view body);
Result<Order> parse_order(std::string_view body);
Result<Authorization> parse_authorization(std::string_view body);
Result<RenewalWindow> parse_renewal_window(std::string_view body);
// Falls back to the HTTP status if the body is not a problem document.
Problem parse_problem(int http_status, std::string_view body);

// A longer Retry-After is cut to this. No limit of Let's Encrypt takes longer to recover.
constexpr Duration kMaxRetryAfter = 8 * 24h;

// Returns true for an HTTPS URL with a host and without credentials.
bool is_https_url(std::string_view url);
// Returns true if the text has 1 to 1024 characters, all from the base64url alphabet without padding.
bool is_base64url(std::string_view text);
std::string base64url(std::string_view bytes);

}  // namespace panal::acme
