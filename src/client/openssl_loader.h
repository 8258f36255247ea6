// OpenSSL's functions, found when they are first called: its two libraries take longer to load than most
// commands need. Write LATE(SSL_new)(context) for SSL_new(context).
#pragma once
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace panal::cli {

/// Ends the program when the library is not there: the package asks for it.
void* load_openssl_function(const char* name);

}  // namespace panal::cli

#define LATE(function)                                                                           \
  ([] {                                                                                          \
    static const auto kFunction =                                                                \
        reinterpret_cast<decltype(&::function)>(::panal::cli::load_openssl_function(#function)); \
    return kFunction;                                                                            \
  }())
