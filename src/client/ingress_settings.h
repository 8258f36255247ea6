// The calls on the settings and certificates of the HTTP ingress. They are a Panal extension, so Docker and
// releases before 0.8.0 fail them with kNotFound.
#pragma once
#include "client/client.h"
#include "model/ingress_settings.h"
#include "model/ingress_settings_update.h"

namespace panal::client {

class IngressSettingsApi {
 public:
  explicit IngressSettingsApi(const Client& client) : client_(client) {}

  Result<IngressSettings> get() const;
  // Returns the new settings.
  Result<IngressSettings> update(const IngressSettingsUpdate& update) const;
  // Returns the roots of the internal CA in PEM.
  Result<std::string> internal_roots() const;
  // Returns the source of the host's certificate, "internal" or "acme". An ACME order continues afterwards.
  Result<std::string> renew(const std::string& host) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
