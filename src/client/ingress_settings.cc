#include "client/ingress_settings.h"

#include "client/query.h"
#include "model/ingress_settings_json.h"

namespace panal::client {

static constexpr const char* kIngressSettingsPath = "/panal/ingress/settings";

static Result<std::string> string_member(const Result<Json>& response, std::string_view key) {
  if (!response) return fail(response.error());
  const Json* value = response->is_object() ? find_field(response->get_object(), key) : nullptr;
  if (!value) return fail(Code::kInternal, "the daemon's response has no " + std::string(key));
  return str(*value);
}

Result<IngressSettings> IngressSettingsApi::get() const {
  TRY(const Json response, client_.get(kIngressSettingsPath));
  return from_json<IngressSettings>(response);
}

Result<IngressSettings> IngressSettingsApi::update(const IngressSettingsUpdate& update) const {
  TRY(const Json response, client_.post(kIngressSettingsPath, to_json(update)));
  return from_json<IngressSettings>(response);
}

Result<std::string> IngressSettingsApi::internal_roots() const {
  return string_member(client_.post("/panal/ingress/ca"), "Certificates");
}

Result<std::string> IngressSettingsApi::renew(const std::string& host) const {
  return string_member(client_.post(Query("/panal/ingress/renew").add("host", host).target()), "Source");
}

}  // namespace panal::client
