// Reads certificates and keys as users save them: in any order, with any line endings, with a byte order
// mark, and with text between the PEM blocks. Each error says what is wrong and how to correct it.
#pragma once
#include "base/result.h"
#include "model/certificates.h"

namespace panal {

// See WebCrypto::parse_bundle() and WebCrypto::parse_certificates().
Result<IssuedCertificate> parse_pem_bundle(const std::string& text, const std::string& host);
Result<std::string> parse_pem_certificates(const std::string& text);

}  // namespace panal
