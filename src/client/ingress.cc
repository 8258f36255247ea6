#include "client/ingress.h"

#include "client/query.h"
#include "model/ingress_settings_json.h"

namespace panal::client {

Result<IngressReport> fetch_ingress_report(const Client& client) {
  TRY(const Json response, client.get("/panal/ingress"));
  return from_json<IngressReport>(response);
}

Result<IngressReport> preview_ingress(const Client& client, const IngressSettings& settings) {
  TRY(const Json response, client.post("/panal/ingress/preview", to_json(settings)));
  return from_json<IngressReport>(response);
}

static constexpr const char* kIngressSettingsPath = "/panal/ingress/settings";
// Keeps a request well below the daemon's limit for a JSON body.
static constexpr size_t kImportRequestBytes = 1 << 20;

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
  return update_and_test(update);
}

Result<UpdatedIngressSettings> IngressSettingsApi::update_and_test(
    const IngressSettingsUpdate& update) const {
  TRY(const Json response, client_.post(kIngressSettingsPath, to_json(update)));
  return from_json<UpdatedIngressSettings>(response);
}

Result<std::string> IngressSettingsApi::internal_roots() const {
  return string_member(client_.post("/panal/ingress/ca"), "Certificates");
}

Result<std::string> IngressSettingsApi::renew(const std::string& host) const {
  return string_member(client_.post(Query("/panal/ingress/renew").add("host", host).target()), "Source");
}

Result<std::vector<std::string>> IngressSettingsApi::import_certificates(
    const std::vector<ImportedCertificate>& certificates, ImportMode mode) const {
  if (certificates.size() > kMaxImportedCertificates) return fail(Code::kInvalid, kTooManyImports);
  std::set<std::string> names;
  for (auto next = certificates.begin(); next != certificates.end();) {
    CertificateImport request{.is_dry_run = mode == ImportMode::kDryRun};
    for (size_t bytes = 0; next != certificates.end() && bytes < kImportRequestBytes; ++next) {
      // JSON cannot carry arbitrary bytes, such as those of a file in DER format.
      request.certificates.push_back({to_utf8(next->chain), to_utf8(next->key)});
      bytes += next->chain.size() + next->key.size();
    }
    TRY(const Json response, client_.post("/panal/ingress/certificates", to_json(request)));
    TRY(const auto result, from_json<CertificateImportResult>(response));
    names.insert(result.names.begin(), result.names.end());
  }
  return std::vector(names.begin(), names.end());
}

}  // namespace panal::client
