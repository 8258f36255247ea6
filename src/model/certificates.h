// The certificates of the HTTP ingress and the state of their issuers. The leader stores them in the swarm
// for the hosts of services, and each node stores its own for the hosts of standalone containers. They
// contain private keys, so the API never returns them.
#pragma once
#include "model/certificate_failure.h"
#include "model/cluster.h"

namespace panal {

// No route requests kImported, so it is never stored. Releases before 0.9.0 could not read it.
enum class CertificateSource { kInternal, kAcme, kSecret, kImported };
std::string_view name_of(CertificateSource);
bool from_name(std::string_view, CertificateSource&);

struct IssuedCertificate {
  std::string chain = {}, key = {};  // PEM; the chain starts with the host's own certificate
  WallTime not_before{}, not_after{};

  bool empty() const { return chain.empty(); }
  bool operator==(const IssuedCertificate&) const = default;
};

// Returns the wildcard whose certificate covers the host: "*.example.org" for "shop.example.org" and for
// "*.example.org". A host without a dot is returned unchanged.
std::string covering_wildcard(const std::string& host);

// An ACME order in progress. The CA knows its status, so a new leader needs only this to resume it.
struct AcmeOrder {
  std::string url = {};  // empty until the CA has created the order
  std::string key = {};  // the private key of the future certificate, in PEM
  WallTime started{};
  // The TXT record of a DNS-01 challenge. It is stored before it is created, so it may not exist yet.
  std::string dns_name = {}, dns_value = {};
  bool is_over = false;  // the order has succeeded or failed, and only its DNS record is left to remove
  bool operator==(const AcmeOrder&) const = default;
};

// The ACME state of one host.
struct AcmeState {
  IssuedCertificate certificate = {};
  std::string directory = {};  // of the CA that issued `certificate`
  WallTime renew_at{};
  bool is_requested = false;  // a user has asked to replace the imported certificate now
  std::optional<AcmeOrder> order = {};
  uint64_t failures = 0;            // consecutive failed orders
  uint64_t transient_failures = 0;  // attempts since then that met an unreachable or busy CA
  WallTime retry_at{};              // no order starts before this time
  // How many proxies served during the failed attempt. With HTTP-01, the backoff ends once there are more.
  uint64_t proxy_count = 0;
  std::string error = {};
  CertificateFailure error_cause = CertificateFailure::kUnknown;
  bool operator==(const AcmeState&) const = default;
};

// The certificates of one host. `meta.id` is the host name, which may start with "*.".
//
// An import is an object of the same table that keeps an imported certificate for present and future routes.
// It has only `imported` and `imported_names`, and an ID that is no host name.
struct HostCertificate {
  Meta meta = {};
  CertificateSource source = CertificateSource::kInternal;  // what the host's routes request
  // False if no route has the host. The object is then kept only for its ACME state, so that a route that
  // comes back neither orders a new certificate nor resets the backoff.
  bool is_routed = true;
  std::string secret = {};  // the name of the secret, for CertificateSource::kSecret
  IssuedCertificate from_secret = {};
  std::string secret_error = {};
  IssuedCertificate internal = {};  // also the fallback while the requested source has no certificate
  AcmeState acme = {};
  IssuedCertificate imported = {};  // A host has a copy of an import only while it serves it.
  std::vector<std::string> imported_names = {};
  std::string import_error = {};  // set if `imported` expires soon and the route does not request ACME

  bool is_import() const { return !imported_names.empty(); }
};

// Returns the source of the certificate that the proxies serve, which is kImported or kInternal during a
// fallback.
CertificateSource served_source(const HostCertificate& host);
// Returns the certificate that the proxies serve. It is empty if there is none yet.
const IssuedCertificate& served_certificate(const HostCertificate& host);
// Returns why the requested source provides no current certificate, or an empty string.
const std::string& certificate_error(const HostCertificate& host);
// Returns the cause of that error.
CertificateFailure certificate_error_cause(const HostCertificate& host);

// The credentials that bind a new ACME account to a customer of the CA (RFC 8555, section 7.3.4).
struct AccountBinding {
  std::string key_id = {};
  std::string hmac_key = {};  // base64url
  bool operator==(const AccountBinding&) const = default;
};

// The access to a DNS provider's API, with the names that the user has given.
struct DnsCredentials {
  std::string provider = {};
  std::map<std::string, std::string> variables = {};

  bool empty() const { return provider.empty(); }
  bool operator==(const DnsCredentials&) const = default;
};

struct AcmeAccount {
  std::string key = {};         // PEM; it is kept when the directory changes
  std::string thumbprint = {};  // of the key (RFC 7638), with which the proxies answer HTTP-01
  std::string url = {};         // empty until the account is registered
  AcmeSettings settings = {};   // those that were last used; a change registers again and ends all backoffs
  WallTime retry_at{};          // the CA has asked for no requests before this time
  // The client's own rate limits, by name: the time at which each is full again, in Unix nanoseconds.
  std::map<std::string, int64_t> budgets = {};
  AccountBinding binding = {};  // used only while `settings` has the same key ID
  DnsCredentials dns_credentials = {};
  bool operator==(const AcmeAccount&) const = default;
};

// The only object of its table. It is created when the first host needs a certificate.
constexpr const char* kCertificateIssuerId = "ingress";
struct CertificateIssuer {
  Meta meta = {};
  std::string ca_certificate = {}, ca_key = {};  // the internal CA, in PEM
  AcmeAccount account = {};
};

// What a proxy needs to serve HTTPS for one host.
struct ServedCertificate {
  std::string host = {};
  std::string pem = {};  // the chain, followed by the private key; never empty
  // If set, the proxy answers /.well-known/acme-challenge/TOKEN for this host with "TOKEN.THUMBPRINT", on
  // plain HTTP and before redirects, allowlists and authentication. It has only base64url characters.
  std::string acme_thumbprint = {};
  bool operator==(const ServedCertificate&) const = default;
};
// Returns nullopt if the host has no route or no certificate. `issuer` may be null.
std::optional<ServedCertificate> as_served(const HostCertificate& host, const CertificateIssuer* issuer);

}  // namespace panal
