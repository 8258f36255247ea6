// The routes for the settings and certificates of the HTTP ingress. None of them returns a private key.
#pragma once

namespace panal {

class Api;
class IngressCertificates;

void add_ingress_settings_routes(Api& api, IngressCertificates& certificates);

}  // namespace panal
