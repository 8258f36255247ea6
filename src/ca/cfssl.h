// A request to sign, and its answer, as cfssl's /api/v1/cfssl/sign takes and gives them. Pure.
#pragma once
#include "io/crypto.h"
#include "io/http_client.h"

namespace panal {

/// `request`: PEM. Whom the certificate is for stands beside it, as Docker asks.
std::string make_cfssl_request(const std::string& csr, const Crypto::Subject& subject);
/// The certificate, or what the server has against it.
Result<std::string> parse_cfssl_response(const HttpResponse& response);

}  // namespace panal
