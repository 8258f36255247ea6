#include "model/certificates.h"

#include <array>

namespace panal {

static constexpr std::array<std::string_view, 3> kCertificateSources = {"internal", "acme", "secret"};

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

static const IssuedCertificate& certificate_from(const HostCertificate& host, CertificateSource source) {
  if (source == CertificateSource::kAcme) return host.acme.certificate;
  return source == CertificateSource::kSecret ? host.from_secret : host.internal;
}

CertificateSource served_source(const HostCertificate& host) {
  return certificate_from(host, host.source).empty() ? CertificateSource::kInternal : host.source;
}

const IssuedCertificate& served_certificate(const HostCertificate& host) {
  return certificate_from(host, served_source(host));
}

const std::string& certificate_error(const HostCertificate& host) {
  return host.source == CertificateSource::kAcme ? host.acme.error : host.secret_error;
}

std::optional<ServedCertificate> as_served(const HostCertificate& host, const CertificateIssuer* issuer) {
  const IssuedCertificate& certificate = served_certificate(host);
  if (!host.is_routed || certificate.empty()) return std::nullopt;
  ServedCertificate served{.host = host.meta.id, .pem = certificate.chain + certificate.key};
  if (issuer && host.source == CertificateSource::kAcme) served.acme_thumbprint = issuer->account.thumbprint;
  return served;
}

}  // namespace panal
