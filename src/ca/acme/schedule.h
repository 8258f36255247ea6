// Decides which host the ACME client works on next, and how an outcome changes the host's stored state. This
// code does no I/O.
#pragma once
#include "ca/acme/messages.h"
#include "model/certificates.h"

namespace panal::acme {

// Returns whether a route wants an ACME certificate for the host, and the settings can provide it.
bool is_wanted(const AcmeSettings& settings, const HostCertificate& host);
// Returns why the settings cannot provide a certificate for the host, or an empty string.
std::string settings_error(const AcmeSettings& settings, const std::string& host);

struct HostError {
  std::string text = {};  // empty: the host has no error
  CertificateFailure cause = CertificateFailure::kUnknown;
};

struct Agenda {
  std::vector<std::string> finished;  // hosts whose order is over or no longer wanted, and must be cleaned up
  std::vector<std::string> due;       // hosts whose order may start or resume now, the most urgent first
  // The hosts whose error must change: to the reason why they cannot proceed, or to none.
  std::map<std::string, HostError> explanations;
  std::optional<WallTime> next_due;  // when the first of the other hosts becomes due
};
// `proxy_count` is the number of proxies that serve port 80.
Agenda make_agenda(const AcmeAccount& account, const std::map<std::string, HostCertificate>& hosts,
                   size_t proxy_count, WallTime now, bool lacks_dns_credentials = false);

// Returns the time after two thirds of the certificate's lifetime.
WallTime default_renewal_time(const IssuedCertificate& certificate);
// Returns a time in the CA's window that depends only on the certificate, so that every leader picks the
// same. To leave time for retries, the result is never in the last tenth of the certificate's lifetime or
// later, even if it then precedes the window.
WallTime renewal_time(const IssuedCertificate& certificate, const RenewalWindow& window);

// Stores the certificate, and ends the order and the backoff.
void record_success(AcmeState& state, IssuedCertificate certificate, const std::string& directory);

struct FailedAttempt {
  Error error;
  std::optional<Duration> retry_after = {};  // from the CA's last response
  size_t proxy_count = 0;                    // at the start of the attempt
};
// Starts or extends the backoff, which ends before the host's certificate expires. The order is kept if the
// error leaves it usable.
void record_failure(HostCertificate& host, const FailedAttempt& attempt, WallTime now);

}  // namespace panal::acme
