// Implements WebCrypto with OpenSSL.
#pragma once
#include <memory>

#include "io/web_crypto.h"

namespace panal {

std::unique_ptr<WebCrypto> make_openssl_web_crypto();

}  // namespace panal
