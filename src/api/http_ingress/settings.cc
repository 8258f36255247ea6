// The routes for the settings and certificates of the HTTP ingress. None of them returns a private key.
#include "api/body.h"
#include "model/ingress_settings_json.h"
#include "node/http_ingress/certificates.h"

namespace panal {

static Task<Result<>> handle_get_ingress_settings(IngressCertificates& certificates, Call& call) {
  CO_TRY(const IngressSettings settings, co_await certificates.settings());
  co_return co_await call.reply(200, encode_json(settings));
}

static Task<Result<>> handle_update_ingress_settings(IngressCertificates& certificates, Call& call) {
  CO_TRY(IngressSettingsUpdate update, co_await read_body_as<IngressSettingsUpdate>(call));
  CO_TRY(const UpdatedIngressSettings updated, co_await certificates.update_settings(std::move(update)));
  co_return co_await call.reply(200, encode_json(updated));
}

static Task<Result<>> handle_ingress_ca(IngressCertificates& certificates, Call& call) {
  JsonObject response;
  CO_TRY(response["Certificates"], co_await certificates.internal_roots());
  co_return co_await call.reply_json(200, response);
}

static Task<Result<>> handle_renew_certificate(IngressCertificates& certificates, Call& call) {
  CO_TRY(const CertificateSource source, co_await certificates.renew(call.request().param("host")));
  JsonObject response;
  response["Source"] = name_of(source);
  co_return co_await call.reply_json(200, response);
}

static Task<Result<>> handle_import_certificates(IngressCertificates& certificates, Call& call) {
  CO_TRY(CertificateImport request, co_await read_body_as<CertificateImport>(call));
  CO_TRY(const CertificateImportResult result, co_await certificates.import_certificates(std::move(request)));
  co_return co_await call.reply(200, encode_json(result));
}

void add_ingress_settings_routes(Api& api, IngressCertificates& certificates) {
  const auto route = [&](const char* method, const char* path, auto handle) {
    api.route(method, path, Access::kAdmin,
              [&certificates, handle](ApiDeps&, Call& call) { return handle(certificates, call); });
  };
  route("GET", "/panal/ingress/settings", handle_get_ingress_settings);
  route("POST", "/panal/ingress/settings", handle_update_ingress_settings);
  route("POST", "/panal/ingress/ca", handle_ingress_ca);  // It may create the CA.
  route("POST", "/panal/ingress/renew", handle_renew_certificate);
  route("POST", "/panal/ingress/certificates", handle_import_certificates);
}

}  // namespace panal
