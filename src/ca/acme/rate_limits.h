// The client's own rate limits, which stay below those that Let's Encrypt documents. Each is a token bucket
// that is stored with the account and charged before the request, so no restart, change of leader or change
// of routes resets it. This code does no I/O.
//
// A bucket is stored in AcmeAccount::budgets as the time at which it is full again. Taking a token moves that
// time forward by the limit's refill period, and a refund moves it back.
#pragma once
#include "model/certificates.h"

namespace panal::acme {

struct Delay {
  WallTime until;
  std::string reason;  // for the user; it does not change while the same limit applies
};
// Returns the limit that forbids a new order for the host the longest, if there is one.
std::optional<Delay> order_delay(const AcmeAccount& account, const HostCertificate& host, WallTime now);
// Like order_delay(), for resuming an order that the CA has already created. Only a Retry-After and the
// limits on certificates apply, which other orders may have reached since.
std::optional<Delay> resume_delay(const AcmeAccount& account, const HostCertificate& host, WallTime now);

// Call this before an order is created.
void charge_order(AcmeAccount& account, const HostCertificate& host, WallTime now);
// Refunds the host's own limit after a request for an order has failed. That limit protects validations, and
// an order whose URL is unknown is never validated.
void refund_host_order(AcmeAccount& account, const HostCertificate& host, WallTime now);
// Call this before an order is finalized. It charges an order only once, however often that is tried.
void charge_certificate(AcmeAccount& account, const HostCertificate& host, WallTime now);
// Refunds the charge for the host's order, if there is one, once the CA has refused the certificate.
void refund_certificate(AcmeAccount& account, const HostCertificate& host, WallTime now);
// Records the Retry-After of a response that concerns only this host.
void defer_host(AcmeAccount& account, const HostCertificate& host, WallTime until);

// Returns whether the host has a certificate from the account's current CA. Its next order then waits for the
// renewal time, and does not count against the limit of its registered domain.
bool is_renewal(const AcmeAccount& account, const HostCertificate& host);
// Returns true if a stored retry time still lies ahead. One that is further ahead than any delay was written
// while the clock was wrong, and does not count.
bool is_plausible_future_time(WallTime retry_at, WallTime now);

// Approximates the registered domain without the Public Suffix List. It is exact for example.org and
// example.co.uk, and too strict for a domain such as duckdns.org that its users share.
std::string registered_domain(const std::string& host);

}  // namespace panal::acme
