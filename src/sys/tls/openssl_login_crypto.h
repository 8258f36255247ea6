// Implements LoginCrypto with OpenSSL.
#pragma once
#include <memory>

#include "io/login_crypto.h"

namespace panal {

std::unique_ptr<LoginCrypto> make_openssl_login_crypto();

}  // namespace panal
