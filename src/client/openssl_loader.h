// Loads OpenSSL functions on first use, because loading its two libraries takes longer than most commands
// run. Write LATE(SSL_new)(context) instead of SSL_new(context).
#pragma once
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace panal::client {

// Returns the address of a function in libssl or libcrypto. It exits the process if the library or the
// function is missing. The Panal package depends on the library.
void* load_openssl_function(const char* name);

}  // namespace panal::client

#define LATE(function)                                                                              \
  ([] {                                                                                             \
    static const auto kFunction =                                                                   \
        reinterpret_cast<decltype(&::function)>(::panal::client::load_openssl_function(#function)); \
    return kFunction;                                                                               \
  }())
