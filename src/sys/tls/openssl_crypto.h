// Implements Crypto with OpenSSL 3.
#pragma once
#include <memory>

#include "io/crypto.h"

namespace panal {
std::unique_ptr<Crypto> make_openssl_crypto();
}
