#include "ca/acme/messages.h"

#include <algorithm>

#include "base/json.h"
#include "image/url.h"

namespace panal::acme {

static constexpr size_t kMaxUrlBytes = 2048;
static constexpr size_t kMaxTokenBytes = 1024;
static constexpr size_t kMaxDetailBytes = 500;

// ---- Text

bool is_https_url(std::string_view url) {
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (!url.starts_with("https://") || url.size() > kMaxUrlBytes || !std::ranges::all_of(url, is_visible))
    return false;
  // authority_of() drops credentials, so a URL that has them does not start with the result.
  const auto endpoint = endpoint_of(url);
  return endpoint && !endpoint->host.empty() && url.starts_with("https://" + authority_of(url));
}

bool is_base64url(std::string_view text) {
  const auto is_in_alphabet = [](char c) {
    return std::isalnum(static_cast<uint8_t>(c)) || c == '-' || c == '_';
  };
  return !text.empty() && text.size() <= kMaxTokenBytes && std::ranges::all_of(text, is_in_alphabet);
}

std::string base64url(std::string_view bytes) {
  std::string text = base64_encode(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

// The detail of a failed challenge quotes what some web server has responded, so only ASCII is kept.
static std::string printable_detail(std::string_view text) {
  std::string out(text.substr(0, kMaxDetailBytes));
  std::ranges::replace_if(out, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return std::string(trim(out));
}

// ---- JSON

// Returns null if `object` is not an object or lacks the member.
static const Json& member(const Json& object, std::string_view name) {
  static const Json kNull;
  const Json* value = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return value ? *value : kNull;
}

static const JsonArray& elements(const Json& array) {
  static const JsonArray kEmpty;
  return array.is_array() ? array.get_array() : kEmpty;
}

static std::unexpected<Error> invalid_response(const std::string& reason) {
  return fail(Code::kInvalid, "the CA sent an invalid response: " + reason);
}

static Result<Json> parse_document(std::string_view body) {
  auto json = parse_json(body);
  if (!json || !json->is_object()) return invalid_response("it is not a JSON object");
  return json;
}

static Result<std::string> read_url(const Json& value, const std::string& name) {
  std::string url = str(value);
  if (!is_https_url(url)) return invalid_response(name + " is not an HTTPS URL");
  return url;
}

static Result<Status> read_status(const Json& object) {
  const std::string status = str(member(object, "status"));
  if (status.empty()) return invalid_response("it has no status");
  if (status == "pending") return Status::kPending;
  if (status == "ready") return Status::kReady;
  if (status == "processing") return Status::kProcessing;
  return status == "valid" ? Status::kValid : Status::kInvalid;
}

// ---- Problems

// Reads a problem document, and appends the details of its subproblems unless they are already included.
// Returns nullopt if `object` has neither a type nor a detail.
static std::optional<Problem> read_problem(const Json& object) {
  constexpr std::string_view kPrefix = "urn:ietf:params:acme:error:";
  std::string type = str(member(object, "type")), detail = str(member(object, "detail"));
  if (type.empty() && detail.empty()) return std::nullopt;
  if (type.starts_with(kPrefix)) type.erase(0, kPrefix.size());
  for (const Json& subproblem : elements(member(object, "subproblems")))
    if (const std::string cause = str(member(subproblem, "detail"));
        detail.size() < kMaxDetailBytes && !detail.contains(cause))
      detail += ": " + cause;
  return Problem{printable_detail(type), printable_detail(detail)};
}

std::string Problem::text() const {
  if (type.empty() || detail.empty()) return type + detail;
  return detail + " (" + type + ")";
}

Problem parse_problem(int http_status, std::string_view body) {
  return read_problem(parse_json(body).value_or(Json()))
      .value_or(Problem{"", "HTTP status " + std::to_string(http_status)});
}

// ---- Resources

Result<Directory> parse_directory(std::string_view body) {
  TRY(const Json json, parse_document(body));
  Directory directory;
  TRY(directory.new_nonce, read_url(member(json, "newNonce"), "newNonce"));
  TRY(directory.new_account, read_url(member(json, "newAccount"), "newAccount"));
  TRY(directory.new_order, read_url(member(json, "newOrder"), "newOrder"));
  directory.renewal_info = read_url(member(json, "renewalInfo"), "renewalInfo").value_or("");
  return directory;
}

Result<Order> parse_order(std::string_view body) {
  TRY(const Json json, parse_document(body));
  Order order{.error = read_problem(member(json, "error"))};
  TRY(order.status, read_status(json));
  // Each URL is required only in the status in which the client needs it.
  const JsonArray& authorizations = elements(member(json, "authorizations"));
  if (authorizations.size() == 1) {
    TRY(order.authorization, read_url(authorizations.front(), "the authorization"));
  } else if (order.status == Status::kPending) {
    return invalid_response("an order for one host must have one authorization");
  }
  if (order.status == Status::kReady) {
    TRY(order.finalize, read_url(member(json, "finalize"), "finalize"));
  }
  if (order.status == Status::kValid) {
    TRY(order.certificate, read_url(member(json, "certificate"), "certificate"));
  }
  return order;
}

Result<Authorization> parse_authorization(std::string_view body) {
  TRY(const Json json, parse_document(body));
  Authorization authorization;
  TRY(authorization.status, read_status(json));
  for (const Json& item : elements(member(json, "challenges"))) {
    Challenge challenge{.type = str(member(item, "type")),
                        .token = str(member(item, "token")),
                        .error = read_problem(member(item, "error"))};
    if (challenge.type != kHttpChallenge && challenge.type != kDnsChallenge) continue;
    TRY(challenge.url, read_url(member(item, "url"), "the challenge"));
    TRY(challenge.status, read_status(item));
    if (!is_base64url(challenge.token)) return invalid_response("the challenge's token is not base64url");
    authorization.challenges.push_back(std::move(challenge));
  }
  return authorization;
}

Result<RenewalWindow> parse_renewal_window(std::string_view body) {
  TRY(const Json json, parse_document(body));
  const Json& window = member(json, "suggestedWindow");
  const auto start = parse_rfc3339(str(member(window, "start")));
  const auto end = parse_rfc3339(str(member(window, "end")));
  if (!start || !end || *start < WallTime{} || *start >= *end)
    return invalid_response("the suggested renewal window is not a period of time");
  return RenewalWindow{*start, *end};
}

}  // namespace panal::acme
