// An ACME server for unit tests, with Let's Encrypt's documented rate limits, and the cryptography to go with
// it. Keys and certificates are plain words, so that months of renewals run in milliseconds.
#pragma once
#include <set>

#include "base/json.h"
#include "ca/acme/messages.h"
#include "io/http_client.h"
#include "io/loop.h"
#include "io/web_crypto.h"

namespace panal::test {

inline std::string fake_chain(const std::string& issuer, WallTime not_before, WallTime not_after) {
  return issuer + " " + std::to_string(not_before.time_since_epoch() / 1s) + " " +
         std::to_string(not_after.time_since_epoch() / 1s);
}

class FakeWebCrypto final : public WebCrypto {
 public:
  Result<std::string> create_key() override { return "key" + std::to_string(++count_); }
  Result<KeyPair> create_ca(WallTime) override { return KeyPair{"root", *create_key()}; }
  Result<IssuedCertificate> issue(const KeyPair&, const std::string& host, WallTime from,
                                  WallTime to) override {
    return parse_bundle(fake_chain("internal", from, to) + "\n" + *create_key(), host);
  }
  Result<std::string> create_csr(const std::string& key, const std::string&) override { return key; }
  // A bundle is a chain and a key, each on a line.
  Result<IssuedCertificate> parse_bundle(const std::string& text, const std::string&) override {
    const auto lines = split(text, '\n');
    if (lines.size() != 2) return fail(Code::kInvalid, "it is not in PEM format");
    const auto time = [&](size_t word) { return WallTime(1s * *parse_int(split(lines[0], ' ').at(word))); };
    return IssuedCertificate{lines[0], lines[1], time(1), time(2)};
  }
  // The first word of the chain lists the names, with commas between them.
  Result<NamedBundle> parse_named_bundle(const std::string& text) override {
    TRY(IssuedCertificate certificate, parse_bundle(text, ""));
    return NamedBundle{std::move(certificate), split(split(text, ' ').front(), ',')};
  }
  Result<std::string> parse_certificates(const std::string& text) override { return text; }
  Result<CertificateId> certificate_id(const std::string& chain) override {
    return CertificateId{"ca", chain};
  }
  Result<PublicPoint> public_point(const std::string& key) override { return PublicPoint{key, key}; }
  Result<std::string> sign_es256(const std::string& key, const std::string&) override { return key; }
  std::string sha256(const std::string& data) override {
    return std::to_string(std::hash<std::string>()(data));
  }
  Result<std::string> hmac_sha256(const std::string& key, const std::string&) override { return key; }

 private:
  int count_ = 0;
};

class FakeCa final : public HttpClient {
 public:
  static constexpr const char* kUrl = "https://acme-v02.api.letsencrypt.org";
  explicit FakeCa(Loop& loop) : loop_(loop) {}

  Duration lifetime = 90 * 24h;
  bool is_down = false;
  int reject_nonce_every = 0;
  std::set<std::string> invalid_hosts;
  std::optional<AccountBinding> required_binding;
  // If set, the CA issues nothing, and this is its response to a request to finalize. A response that is no
  // error leaves the order invalid.
  std::optional<HttpResponse> refusal;
  std::optional<acme::RenewalWindow> window;  // If set, the CA implements RFC 9773.
  // Sees each request's path once it has been handled, and may replace the response.
  std::function<void(const std::string& path, HttpResponse& response)> on_response;
  // Answers the requests with plain HTTP, which are those for the proxies.
  std::function<Result<HttpResponse>(const HttpClientRequest& request)> proxy;

  int requests = 0, violations = 0, validations = 0, replacements = 0;
  std::vector<std::string> certified;  // the host of each certificate
  std::set<std::string> accounts;
  struct Order {
    std::string host, status = "pending", chain = {};
  };
  std::vector<Order> orders;

  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>{}; }
  Task<Result<HttpResponse>> round_trip(HttpClientRequest request) override {
    co_await loop_.sleep(100ms);
    if (request.url.starts_with("http://")) co_return proxy(request);
    ++requests;
    if (is_down) co_return fail(Code::kUnavailable, "connection refused");
    const std::string path = request.url.substr(std::string_view(kUrl).size());
    HttpResponse response = request.method == "POST" ? post(path, *parse_json(request.body)) : get(path);
    if (request.method != "GET")
      response.headers["replay-nonce"] = *nonces_.insert("n" + std::to_string(requests)).first;
    if (on_response) on_response(path, response);
    co_return response;
  }

  static HttpResponse problem(int status, const std::string& type) {
    return reply(status, {{"type", "urn:ietf:params:acme:error:" + type}, {"detail", "because"}});
  }

 private:
  static std::string url(const std::string& path) { return kUrl + path; }
  static HttpResponse reply(int status, const JsonObject& body, const std::string& location = "") {
    return {.status = status, .headers = {{"location", url(location)}}, .body = dump(body)};
  }
  static Json decode(const Json& jws, const char* part) {
    return parse_json(*base64_decode(str(jws.at(part)))).value_or(Json());
  }

  // Takes a token from a bucket, and counts a violation if it is empty.
  void spend(const std::string& name, int burst, Duration refill) {
    WallTime& full_at = buckets_[name];
    full_at = std::max(full_at, loop_.wall_now()) + refill;
    violations += full_at > loop_.wall_now() + burst * refill;
  }

  HttpResponse get(const std::string& path) const {
    if (path.starts_with("/renewal/"))
      return reply(200,
                   {{"suggestedWindow", {{"start", rfc3339(window->start)}, {"end", rfc3339(window->end)}}}});
    JsonObject directory{
        {"newNonce", url("/nonce")}, {"newAccount", url("/account")}, {"newOrder", url("/new")}};
    if (window) directory["renewalInfo"] = url("/renewal");
    return reply(200, directory);
  }

  bool is_valid_binding(const Json& binding, const Json& outer_header) const {
    const Json expected =
        JsonObject{{"alg", "HS256"}, {"kid", required_binding->key_id}, {"url", url("/account")}};
    return decode(binding, "protected") == expected && decode(binding, "payload") == outer_header.at("jwk") &&
           str(binding.at("signature")) == required_binding->hmac_key;
  }

  HttpResponse post(const std::string& path, const Json& jws) {
    const Json header = decode(jws, "protected"), payload = decode(jws, "payload");
    violations += nonces_.erase(str(header.at("nonce"))) == 0 || str(header.at("url")) != url(path);
    if (reject_nonce_every != 0 && requests % reject_nonce_every != 0) return problem(400, "badNonce");
    const std::string key = str(jws.at("signature"));
    if (path == "/account" && required_binding) {
      const Json* binding = payload.as_object().if_contains("externalAccountBinding");
      if (!binding) return problem(403, "externalAccountRequired");
      if (!is_valid_binding(*binding, header)) return problem(403, "unauthorized");
    }
    if (path == "/account") return reply(accounts.insert(key).second ? 201 : 200, {}, "/me");
    if (!accounts.contains(key)) return problem(400, "accountDoesNotExist");
    if (path == "/me") return reply(200, {});
    if (path == "/new") {
      spend("orders", 300, 36s);
      replacements += payload.as_object().contains("replaces");
      orders.push_back({str(payload.at("identifiers").at(0).at("value"))});
      return reply(201, {}, "/order/" + std::to_string(orders.size() - 1));
    }
    const auto parts = split(path, '/');
    return advance(parts.at(1), "/" + parts.at(2), orders.at(static_cast<size_t>(*parse_int(parts.at(2)))));
  }

  HttpResponse advance(const std::string& resource, const std::string& id, Order& order) {
    if (resource == "challenge") validate(order);
    if (resource == "finalize" && refusal) {
      if (refusal->status == 200) order.status = "invalid";
      return *refusal;
    }
    if (resource == "finalize") finalize(order);
    if (resource == "certificate") return {.status = 200, .body = order.chain};
    if (resource == "authorization") {
      const std::string status =
          order.status == "pending" || order.status == "invalid" ? order.status : "valid";
      JsonArray challenges;
      for (const char* type : {"http-01", "dns-01"}) {
        JsonObject challenge{
            {"type", type}, {"url", url("/challenge" + id)}, {"token", "t"}, {"status", status}};
        if (status == "invalid") challenge["error"] = *parse_json(problem(403, "unauthorized").body);
        challenges.emplace_back(challenge);
      }
      return reply(200, {{"status", status}, {"challenges", challenges}});
    }
    return reply(200, {{"status", order.status},
                       {"authorizations", JsonArray(1, Json(url("/authorization" + id)))},
                       {"finalize", url("/finalize" + id)},
                       {"certificate", url("/certificate" + id)}});
  }

  void validate(Order& order) {
    ++validations;
    violations += order.status != "pending";
    order.status = invalid_hosts.contains(order.host) ? "invalid" : "ready";
    if (order.status == "invalid") spend("failed " + order.host, 5, 12min);
  }

  void finalize(Order& order) {
    violations += order.status != "ready";
    spend("duplicate " + order.host, 5, 34h);
    if (std::ranges::find(certified, order.host) == certified.end())
      spend("domain " + order.host.substr(order.host.find('.')), 50, 202min);
    certified.push_back(order.host);
    order.status = "valid";
    order.chain = fake_chain("public", loop_.wall_now(), loop_.wall_now() + lifetime);
  }

  Loop& loop_;
  std::set<std::string> nonces_;
  std::map<std::string, WallTime> buckets_;
};

}  // namespace panal::test
