#include "ca/acme/rate_limits.h"

#include "base/text.h"
#include "ca/acme/messages.h"
#include "image/url.h"

namespace panal::acme {
namespace {

struct Limit {
  const char* name;  // part of the stored key
  int64_t burst;
  Duration refill;  // the time that one token takes to come back
  const char* description;
};

// The figures in the comments are from https://letsencrypt.org/docs/rate-limits/.
// Let's Encrypt allows 300 orders, and one more every 36 seconds.
constexpr Limit kAccountOrders = {"orders", 100, 72s, "orders for all hosts"};
// It allows 5 failed validations for a host, and one more every 12 minutes. An order validates only once.
constexpr Limit kHostOrders = {"host", 4, 20min, "orders for one host"};
// It allows 5 certificates for the same names, and one more every 34 hours.
constexpr Limit kHostCertificates = {"certificate", 4, 48h, "certificates for one host"};
// It allows 50 new certificates for a registered domain, and one more every 202 minutes. Renewals are free.
constexpr Limit kDomainCertificates = {"domain", 40, 252min, "new certificates for one domain"};
// This bucket has a single token, which comes back at the time that the CA has named.
constexpr Limit kHostRetryAfter = {"retry-after", 1, 0s, ""};
// This bucket is empty while the host's current order has been charged for its certificate.
constexpr Limit kChargedOrder = {"charged", 1, kMaxRetryAfter, ""};

// Only this CA gets the limits on certificates, which would hold up a private CA for days.
constexpr std::string_view kLetsEncryptHost = "acme-v02.api.letsencrypt.org";

struct Bucket {
  const Limit& limit;
  std::string subject;
};

Bucket host_order_bucket(const HostCertificate& host) {
  // The CA validates example.org for *.example.org, too.
  const std::string& name = host.meta.id;
  return {kHostOrders, name.starts_with("*.") ? name.substr(2) : name};
}

std::vector<Bucket> order_buckets(const HostCertificate& host) {
  return {{kAccountOrders, ""}, host_order_bucket(host)};
}

// Returns the buckets that a certificate for the host is charged to. Only Let's Encrypt has any.
std::vector<Bucket> certificate_buckets(const AcmeAccount& account, const HostCertificate& host) {
  const auto ca = endpoint_of(account.settings.directory);
  if (!ca || ca->host != kLetsEncryptHost) return {};
  std::vector<Bucket> buckets = {{kHostCertificates, host.meta.id}};
  if (!is_renewal(account, host)) buckets.push_back({kDomainCertificates, registered_domain(host.meta.id)});
  return buckets;
}

// Each CA has its own buckets, so that trials with a staging server cost nothing in production.
std::string key_of(const AcmeAccount& account, const Bucket& bucket) {
  return authority_of(account.settings.directory) + "/" + bucket.limit.name + "/" + bucket.subject;
}

// Returns the time at which the bucket is full again, which is `now` for a full one.
WallTime full_at(const AcmeAccount& account, const Bucket& bucket, WallTime now) {
  const auto stored = account.budgets.find(key_of(account, bucket));
  const WallTime time = stored == account.budgets.end() ? now : WallTime(Duration(stored->second));
  return is_plausible_future_time(time, now) ? time : now;
}

// Takes one token from each bucket. A bucket is stored as the time at which it is full again, so this also
// drops the entries of full ones.
void charge(AcmeAccount& account, const std::vector<Bucket>& buckets, WallTime now) {
  std::erase_if(account.budgets, [now](const auto& entry) {
    return !is_plausible_future_time(WallTime(Duration(entry.second)), now);
  });
  for (const Bucket& bucket : buckets) {
    const WallTime full = full_at(account, bucket, now) + bucket.limit.refill;
    account.budgets[key_of(account, bucket)] = full.time_since_epoch().count();
  }
}

void return_token(AcmeAccount& account, const Bucket& bucket, WallTime now) {
  const WallTime full = full_at(account, bucket, now) - bucket.limit.refill;
  account.budgets[key_of(account, bucket)] = full.time_since_epoch().count();
}

// Returns whether charge_certificate() has already been applied to the host's current order.
bool is_charged(const AcmeAccount& account, const HostCertificate& host, WallTime now) {
  return full_at(account, {kChargedOrder, host.meta.id}, now) > now;
}

// Returns the delay from a Retry-After that the CA has sent for the host or for the whole account, if one
// still applies.
std::optional<Delay> requested_delay(const AcmeAccount& account, const HostCertificate& host, WallTime now) {
  WallTime until = full_at(account, {kHostRetryAfter, host.meta.id}, now);
  if (is_plausible_future_time(account.retry_at, now)) until = std::max(until, account.retry_at);
  if (until <= now) return std::nullopt;
  return Delay{until, "waiting because the CA has asked to retry later"};
}

// Returns the delay until each of the buckets has a token, or `longest` if that is longer.
std::optional<Delay> longest_delay(std::optional<Delay> longest, const AcmeAccount& account,
                                   const std::vector<Bucket>& buckets, WallTime now) {
  for (const Bucket& bucket : buckets) {
    // The first token is back `burst - 1` refill periods before the bucket is full.
    const WallTime until = full_at(account, bucket, now) - (bucket.limit.burst - 1) * bucket.limit.refill;
    if (until > (longest ? longest->until : now))
      longest = {until, std::string("waiting to stay within the rate limit on ") + bucket.limit.description};
  }
  return longest;
}

}  // namespace

std::string registered_domain(const std::string& host) {
  const std::vector<std::string> labels = split(host, '.');
  if (labels.size() <= 2) return host;
  const std::string& second = labels[labels.size() - 2];
  const bool is_country = labels.back().size() == 2;
  const bool has_public_second_level = is_country && (second == "co" || second == "com" || second == "org");
  return join(std::span(labels).last(has_public_second_level ? 3 : 2), ".");
}

bool is_renewal(const AcmeAccount& account, const HostCertificate& host) {
  return !host.acme.certificate.empty() && host.acme.directory == account.settings.directory;
}

bool is_plausible_future_time(WallTime retry_at, WallTime now) {
  return retry_at > now && retry_at <= now + kMaxRetryAfter + 24h;
}

std::optional<Delay> order_delay(const AcmeAccount& account, const HostCertificate& host, WallTime now) {
  auto delay = longest_delay(requested_delay(account, host, now), account, order_buckets(host), now);
  return longest_delay(std::move(delay), account, certificate_buckets(account, host), now);
}

std::optional<Delay> resume_delay(const AcmeAccount& account, const HostCertificate& host, WallTime now) {
  auto delay = requested_delay(account, host, now);
  // An order that has been charged already holds its tokens for the certificate.
  if (is_charged(account, host, now)) return delay;
  return longest_delay(std::move(delay), account, certificate_buckets(account, host), now);
}

void charge_order(AcmeAccount& account, const HostCertificate& host, WallTime now) {
  // The new order has not been charged for a certificate yet.
  account.budgets.erase(key_of(account, {kChargedOrder, host.meta.id}));
  charge(account, order_buckets(host), now);
}

void refund_host_order(AcmeAccount& account, const HostCertificate& host, WallTime now) {
  return_token(account, host_order_bucket(host), now);
}

void charge_certificate(AcmeAccount& account, const HostCertificate& host, WallTime now) {
  std::vector<Bucket> buckets = certificate_buckets(account, host);
  if (buckets.empty() || is_charged(account, host, now)) return;
  buckets.push_back({kChargedOrder, host.meta.id});
  charge(account, buckets, now);
}

void refund_certificate(AcmeAccount& account, const HostCertificate& host, WallTime now) {
  if (!is_charged(account, host, now)) return;
  account.budgets.erase(key_of(account, {kChargedOrder, host.meta.id}));
  for (const Bucket& bucket : certificate_buckets(account, host)) return_token(account, bucket, now);
}

void defer_host(AcmeAccount& account, const HostCertificate& host, WallTime until) {
  account.budgets[key_of(account, {kHostRetryAfter, host.meta.id})] = until.time_since_epoch().count();
}

}  // namespace panal::acme
