#include "model/certificates.h"

#include <array>

namespace panal {

static constexpr std::array<std::string_view, 4> kCertificateSources = {"internal", "acme", "secret",
                                                                        "imported"};

std::string_view name_of(CertificateSource source) {
  return kCertificateSources[static_cast<size_t>(source)];
}

bool from_name(std::string_view name, CertificateSource& out) {
  for (size_t i = 0; i < kCertificateSources.size(); ++i)
    if (kCertificateSources[i] == name) {
      out = static_cast<CertificateSource>(i);
      return true;
    }
  return false;
}

std::string covering_wildcard(const std::string& host) {
  const size_t dot = host.find('.');
  return dot == std::string::npos ? host : "*" + host.substr(dot);
}

static const IssuedCertificate& certificate_from(const HostCertificate& host, CertificateSource source) {
  if (source == CertificateSource::kAcme) return host.acme.certificate;
  if (source == CertificateSource::kImported) return host.imported;
  return source == CertificateSource::kSecret ? host.from_secret : host.internal;
}

CertificateSource served_source(const HostCertificate& host) {
  if (!host.imported.empty()) return CertificateSource::kImported;
  return certificate_from(host, host.source).empty() ? CertificateSource::kInternal : host.source;
}

const IssuedCertificate& served_certificate(const HostCertificate& host) {
  return certificate_from(host, served_source(host));
}

const std::string& certificate_error(const HostCertificate& host) {
  if (host.source == CertificateSource::kAcme) return host.acme.error;
  return host.source == CertificateSource::kSecret ? host.secret_error : host.import_error;
}

CertificateFailure certificate_error_cause(const HostCertificate& host) {
  if (host.source == CertificateSource::kAcme) return host.acme.error_cause;
  return host.source == CertificateSource::kSecret ? CertificateFailure::kSecret
                                                   : CertificateFailure::kUnknown;
}

std::optional<ServedCertificate> as_served(const HostCertificate& host, const CertificateIssuer* issuer) {
  const IssuedCertificate& certificate = served_certificate(host);
  if (!host.is_routed || certificate.empty()) return std::nullopt;
  ServedCertificate served{.host = host.meta.id, .pem = certificate.chain + certificate.key};
  if (issuer && host.source == CertificateSource::kAcme) served.acme_thumbprint = issuer->account.thumbprint;
  return served;
}

}  // namespace panal
