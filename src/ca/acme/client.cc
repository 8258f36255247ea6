#include "ca/acme/client.h"

#include "image/registry_responses.h"

namespace panal::acme {

// Each rejection brings a fresh nonce and counts against no limit, so only a broken CA reaches this number.
static constexpr int kMaxNonceAttempts = 20;
static constexpr int64_t kMaxResponseBytes = 64 << 10;
static constexpr std::chrono::seconds kResponseTimeout = 30s;
static constexpr int kStatusOk = 200, kStatusNotFound = 404, kStatusConflict = 409,
                     kStatusTooManyRequests = 429;
static constexpr ErrorReason kConflictResponse{"ACME conflict"};

// The members are sorted, as the thumbprint requires.
static Result<Json> json_web_key(WebCrypto& crypto, const std::string& key) {
  TRY(const auto point, crypto.public_point(key));
  return JsonObject{{"crv", "P-256"}, {"kty", "EC"}, {"x", base64url(point.x)}, {"y", base64url(point.y)}};
}

Result<std::string> account_thumbprint(WebCrypto& crypto, const std::string& key) {
  TRY(const Json jwk, json_web_key(crypto, key));
  return base64url(crypto.sha256(dump(jwk)));
}

// Returns the account's public key, signed with the key of its binding (RFC 8555, section 7.3.4).
static Result<Json> sign_binding(WebCrypto& crypto, const AcmeAccount& account, const std::string& url) {
  TRY(const Json jwk, json_web_key(crypto, account.key));
  const JsonObject header{{"alg", "HS256"}, {"kid", account.binding.key_id}, {"url", url}};
  const std::string encoded_header = base64url(dump(header)), payload = base64url(dump(jwk));
  const std::string key = base64_decode(account.binding.hmac_key).value_or("");
  TRY(const std::string signature, crypto.hmac_sha256(key, encoded_header + "." + payload));
  return JsonObject{{"protected", encoded_header}, {"payload", payload}, {"signature", base64url(signature)}};
}

static std::string header_of(const HttpResponse& response, const std::string& name) {
  const auto it = response.headers.find(name);
  return it == response.headers.end() ? "" : it->second;
}

static Result<std::string> location_of(const HttpResponse& response) {
  std::string url = header_of(response, "location");
  if (!is_https_url(url))
    return fail(Code::kInvalid, "the CA sent an invalid response: its Location is not an HTTPS URL");
  return url;
}

static bool is_success(const HttpResponse& response) { return response.status / 100 == 2; }

// Converts a failed response to an error. A rate limit, a transient failure and an unknown account each have
// their own reason, and any other rejection has the code kForbidden.
static std::unexpected<Error> error_of(const HttpResponse& response) {
  const Problem problem = parse_problem(response.status, response.body);
  std::string message = "the CA responded: " + problem.text();
  if (problem.type == "externalAccountRequired")
    message += ": run panal ingress acme with --eab-key-id and --eab-hmac-key-file";
  if (response.status == kStatusTooManyRequests || problem.type == "rateLimited")
    return fail(Code::kUnavailable, kRateLimited, std::move(message));
  if (response.status / 100 == 5 || problem.type == "badNonce")
    return fail(Code::kUnavailable, kTransient, std::move(message));
  if (problem.type == "accountDoesNotExist")
    return fail(Code::kNotFound, kUnknownAccount, std::move(message));
  if (response.status == kStatusNotFound) return fail(Code::kForbidden, kUnknownResource, std::move(message));
  if (response.status == kStatusConflict)
    return fail(Code::kForbidden, kConflictResponse, std::move(message));
  return fail(Code::kForbidden, std::move(message));
}

// ---- Requests

// Returns the response whatever its HTTP status, and records its nonce and its Retry-After.
Task<Result<HttpResponse>> Client::send(std::string method, std::string url, std::string body) {
  HttpClientRequest request;
  request.method = std::move(method);
  request.url = std::move(url);
  request.body = std::move(body);
  if (!request.body.empty()) request.headers["Content-Type"] = "application/jose+json";
  request.limit_bytes = kMaxResponseBytes;
  request.response_timeout = kResponseTimeout;
  request.ca_bundle = account_.settings.ca_bundle;
  request.cancel = deps_.cancel;

  retry_after_.reset();
  auto response = co_await deps_.http.round_trip(std::move(request));
  if (!response) co_return fail(with_reason(kTransient, wrap("cannot reach the CA", response.error())));
  if (const auto delay = parse_retry_after(header_of(*response, "retry-after"), deps_.loop.wall_now()))
    retry_after_ = std::min<Duration>(*delay, kMaxRetryAfter);
  if (std::string nonce = header_of(*response, "replay-nonce"); is_base64url(nonce))
    nonce_ = std::move(nonce);
  co_return response;
}

Task<Result<HttpResponse>> Client::get(std::string url) {
  CO_TRY(HttpResponse response, co_await send("GET", std::move(url), ""));
  if (!is_success(response)) co_return error_of(response);
  co_return response;
}

// Sends a signed request, and repeats it with a fresh nonce if the CA rejects the nonce. An empty payload
// makes it a POST-as-GET request (RFC 8555, section 6.3).
Task<Result<HttpResponse>> Client::post(std::string url, std::string payload) {
  for (int attempt = 1;; ++attempt) {
    if (nonce_.empty()) {
      CO_TRY(const HttpResponse head, co_await send("HEAD", directory_.new_nonce, ""));
      if (!is_success(head)) co_return error_of(head);
      if (nonce_.empty()) co_return fail(Code::kUnavailable, kTransient, "the CA sent no nonce");
    }
    CO_TRY(std::string body, sign(url, payload));
    CO_TRY(HttpResponse response, co_await send("POST", url, std::move(body)));
    if (is_success(response)) co_return response;
    if (attempt == kMaxNonceAttempts || parse_problem(response.status, response.body).type != "badNonce")
      co_return error_of(response);
  }
}

// Returns a flattened JWS, and uses up the nonce. Only the request for a new account carries the public key.
Result<std::string> Client::sign(const std::string& url, const std::string& payload) {
  JsonObject header{{"alg", "ES256"}, {"nonce", std::exchange(nonce_, "")}, {"url", url}};
  if (url == directory_.new_account) {
    TRY(header["jwk"], json_web_key(deps_.crypto, account_.key));
  } else {
    header["kid"] = account_.url;
  }
  const std::string encoded_header = base64url(dump(header)), encoded_payload = base64url(payload);
  TRY(const std::string signature,
      deps_.crypto.sign_es256(account_.key, encoded_header + "." + encoded_payload));
  return dump(JsonObject{
      {"protected", encoded_header}, {"payload", encoded_payload}, {"signature", base64url(signature)}});
}

// ---- The account

Task<Result<>> Client::load_directory() {
  CO_TRY(const HttpResponse response, co_await get(account_.settings.directory));
  CO_TRY(directory_, parse_directory(response.body));
  co_return Result<>{};
}

// The request always agrees to the terms of service, because the settings name a CA only after the user has
// accepted them.
Task<Result<std::string>> Client::register_account() {
  JsonArray contact;
  if (!account_.settings.email.empty()) contact.emplace_back("mailto:" + account_.settings.email);
  JsonObject request{{"termsOfServiceAgreed", true}, {"contact", contact}};
  if (const std::string& id = account_.binding.key_id; !id.empty() && id == account_.settings.eab_key_id) {
    CO_TRY(request["externalAccountBinding"], sign_binding(deps_.crypto, account_, directory_.new_account));
  }
  CO_TRY(const HttpResponse response, co_await post(directory_.new_account, dump(request)));
  CO_TRY(account_.url, location_of(response));
  // The status 200, instead of 201, means that the account existed. The CA has then ignored the request's
  // fields (RFC 8555, section 7.3.1), so a second request sets the contact.
  if (response.status == kStatusOk) {
    JsonObject update;
    update["contact"] = contact;
    CO_TRYV(co_await post(account_.url, dump(update)));
  }
  co_return account_.url;
}

// ---- Orders

Task<Result<std::string>> Client::create_order(std::string host, std::string replaced) {
  JsonArray identifiers;
  identifiers.emplace_back(JsonObject{{"type", "dns"}, {"value", host}});
  JsonObject request;
  request["identifiers"] = std::move(identifiers);
  if (suggests_renewals() && !replaced.empty())
    if (const auto id = renewal_id(replaced)) request["replaces"] = *id;

  auto response = co_await post(directory_.new_order, dump(request));
  // The CA rejects "replaces" if another order has replaced the certificate, or if it is another account's.
  if (!response && response.error().code == Code::kForbidden && request.erase("replaces") > 0)
    response = co_await post(directory_.new_order, dump(request));
  if (!response) co_return fail(response.error());
  co_return location_of(*response);
}

Task<Result<Order>> Client::get_order(std::string url) {
  CO_TRY(const HttpResponse response, co_await post(std::move(url), ""));
  co_return parse_order(response.body);
}

Task<Result<Authorization>> Client::get_authorization(std::string url) {
  CO_TRY(const HttpResponse response, co_await post(std::move(url), ""));
  co_return parse_authorization(response.body);
}

// The payload is an empty object (RFC 8555, section 7.5.1). An empty string would only read the challenge.
Task<Result<>> Client::accept_challenge(std::string url) {
  const auto response = co_await post(std::move(url), "{}");
  // Let's Encrypt reports a challenge as pending while it validates it, and rejects a second request.
  if (!response && !response.error().is(kConflictResponse)) co_return fail(response.error());
  co_return Result<>{};
}

Task<Result<>> Client::finalize(std::string url, std::string csr) {
  JsonObject request;
  request["csr"] = base64url(csr);
  CO_TRYV(co_await post(std::move(url), dump(request)));
  co_return Result<>{};
}

Task<Result<std::string>> Client::download_certificate(std::string url) {
  CO_TRY(HttpResponse response, co_await post(std::move(url), ""));
  co_return std::move(response.body);
}

// ---- Renewal information

// Returns the certificate's identifier in the format of RFC 9773, section 4.1.
Result<std::string> Client::renewal_id(const std::string& certificate) const {
  TRY(const auto id, deps_.crypto.certificate_id(certificate));
  return base64url(id.authority_key_id) + "." + base64url(id.serial_number);
}

Task<Result<RenewalWindow>> Client::get_renewal_window(std::string certificate) {
  CO_TRY(const std::string id, renewal_id(certificate));
  const std::string& base = directory_.renewal_info;
  CO_TRY(const HttpResponse response, co_await get(base + (base.ends_with('/') ? "" : "/") + id));
  co_return parse_renewal_window(response.body);
}

}  // namespace panal::acme
