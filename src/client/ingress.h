// The call that lists the routes of the HTTP ingress. It is a Panal extension, so Docker and releases before
// 0.8.0 fail it with kNotFound.
#pragma once
#include "client/client.h"
#include "model/ingress_report.h"
#include "model/ingress_settings.h"

namespace panal::client {

Result<IngressReport> fetch_ingress_report(const Client& client);
// Returns the routes that the daemon would have with these settings.
Result<IngressReport> preview_ingress(const Client& client, const IngressSettings& settings);

}  // namespace panal::client
