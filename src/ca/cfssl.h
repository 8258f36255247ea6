// Encodes requests for cfssl's /api/v1/cfssl/sign endpoint and parses its responses. This is the protocol of
// Docker's external CAs.
#pragma once
#include "io/crypto.h"
#include "io/http_client.h"

namespace panal {

// `csr` is in PEM format. As in Docker, the subject is sent next to it.
std::string make_cfssl_request(const std::string& csr, const Crypto::Subject& subject);
// Returns the certificate, or the server's error.
Result<std::string> parse_cfssl_response(const HttpResponse& response);

}  // namespace panal
