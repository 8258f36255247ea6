// Reads certificates and keys as users save them: in any order, with any line endings, with a byte order
// mark, and with text between the PEM blocks. Each error says what is wrong and how to correct it.
#pragma once
#include "io/web_crypto.h"

namespace panal {

// See WebCrypto::parse_bundle(), parse_named_bundle() and parse_certificates().
Result<IssuedCertificate> parse_pem_bundle(const std::string& text, const std::string& host);
Result<WebCrypto::NamedBundle> parse_named_pem_bundle(const std::string& text);
Result<std::string> parse_pem_certificates(const std::string& text);

}  // namespace panal
