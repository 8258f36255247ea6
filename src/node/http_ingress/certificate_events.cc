#include "node/http_ingress/certificate_events.h"

namespace panal {

std::vector<EngineEvent> certificate_events(const HostCertificate* before, const HostCertificate& after) {
  static const HostCertificate kNone;
  const HostCertificate& old = before ? *before : kNone;
  std::vector<EngineEvent> events;
  const auto add = [&](const char* action, CertificateSource source, const char* key, std::string value) {
    EngineEvent event{.type = "certificate", .action = action, .id = after.meta.id};
    event.attributes = {
        {"name", after.meta.id}, {"source", std::string(name_of(source))}, {key, std::move(value)}};
    events.push_back(std::move(event));
  };

  const IssuedCertificate& served = served_certificate(after);
  if (after.is_routed && !served.empty() && served != served_certificate(old))
    add("issue", served_source(after), "expires", rfc3339(served.not_after));
  if (after.acme.failures > old.acme.failures || after.acme.transient_failures > old.acme.transient_failures)
    add("fail", CertificateSource::kAcme, "error", after.acme.error);
  if (!after.secret_error.empty() && after.secret_error != old.secret_error)
    add("fail", CertificateSource::kSecret, "error", after.secret_error);
  if (!after.import_error.empty() && old.import_error.empty())
    add("fail", CertificateSource::kImported, "error", after.import_error);
  return events;
}

}  // namespace panal
