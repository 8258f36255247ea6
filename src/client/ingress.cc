#include "client/ingress.h"

#include "model/ingress_settings_json.h"

namespace panal::client {

Result<IngressReport> fetch_ingress_report(const Client& client) {
  const auto response = client.get("/panal/ingress");
  if (!response && response.error().code == Code::kNotFound)
    return fail(Code::kNotFound, "the daemon has no HTTP ingress: it needs Panal 0.8.0 or later");
  if (!response) return fail(response.error());
  return from_json<IngressReport>(*response);
}

Result<IngressReport> preview_ingress(const Client& client, const IngressSettings& settings) {
  TRY(const Json response, client.post("/panal/ingress/preview", to_json(settings)));
  return from_json<IngressReport>(response);
}

}  // namespace panal::client
