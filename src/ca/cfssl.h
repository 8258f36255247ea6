// A request to sign, and its answer, as cfssl's /api/v1/cfssl/sign takes and gives them. Pure.
#pragma once
#include "io/crypto.h"
#include "io/http_client.h"

namespace panal {

/// `request`: PEM. Whom the certificate is for stands beside it, as Docker asks.
std::string cfssl_request(const std::string& request, const Crypto::Subject& subject);
/// The certificate, or what the server has against it.
Result<std::string> cfssl_certificate(const HttpAnswer& answer);

}  // namespace panal
