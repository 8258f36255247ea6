// The calls on the routes, settings and certificates of the HTTP ingress. They are a Panal extension, so
// Docker fails them with kNotFound.
#pragma once
#include "client/client.h"
#include "model/certificate_import.h"
#include "model/ingress_report.h"
#include "model/ingress_settings.h"
#include "model/ingress_settings_update.h"

namespace panal::client {

Result<IngressReport> fetch_ingress_report(const Client& client);
// Returns the routes that the daemon would have with these settings.
Result<IngressReport> preview_ingress(const Client& client, const IngressSettings& settings);

enum class ImportMode { kStore, kDryRun };

class IngressSettingsApi {
 public:
  explicit IngressSettingsApi(const Client& client) : client_(client) {}

  Result<IngressSettings> get() const;
  // Returns the new settings.
  Result<IngressSettings> update(const IngressSettingsUpdate& update) const;
  // Also returns the outcome of the DNS provider's test.
  Result<UpdatedIngressSettings> update_and_test(const IngressSettingsUpdate& update) const;
  // Returns the root certificates of the internal CA in PEM. The request is a POST, because it may create the
  // CA.
  Result<std::string> internal_roots() const;
  // Starts to renew the host's certificate, and returns its source, "internal" or "acme". An ACME order
  // continues after the call has returned.
  Result<std::string> renew(const std::string& host) const;
  // Returns the sorted DNS names that the usable certificates cover, with wildcards as "*.example.org". The
  // daemon skips the other certificates.
  Result<std::vector<std::string>> import_certificates(const std::vector<ImportedCertificate>& certificates,
                                                       ImportMode mode) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
