// Why a host lacks a current certificate from the source that its route requests.
#pragma once
#include "model/enum_names.h"

namespace panal {

enum class CertificateFailure {
  kUnknown,        // Only the message has the cause, as in all releases before 0.13.0.
  kSettings,       // The ACME settings cannot provide this certificate.
  kNoProxy,        // No proxy serves port 80, so no order has started.
  kHttpChallenge,  // The CA has resolved the host name, but has not received the right HTTP-01 response.
  kHostName,       // The CA could not resolve the host name.
  kDnsChallenge,   // The DNS provider or job has failed, or the CA has not found the DNS-01 record.
  kRateLimit,      // of the CA, or of Panal's client
  kCaUnavailable,  // The CA is unreachable or has failed.
  kSecret,         // The route's secret is missing, unusable or expired.
};

inline constexpr std::array<std::string_view, 9> kCertificateFailureNames = {
    "",           "settings",       "no-proxy", "http-challenge", "host-name", "dns-challenge",
    "rate-limit", "ca-unavailable", "secret"};
inline std::string_view name_of(CertificateFailure failure) {
  return kCertificateFailureNames[static_cast<size_t>(failure)];
}
inline bool from_name(std::string_view name, CertificateFailure& failure) {
  if (!find_enum(kCertificateFailureNames, name, failure)) failure = CertificateFailure::kUnknown;
  return true;
}

}  // namespace panal
