// Owning pointers to OpenSSL's keys and certificates, and the conversions that the swarm's CA and the
// certificates of the HTTP ingress share. Include this header only in .cc files of this directory.
#pragma once
#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal::openssl {

template <class T, void (*F)(T*)>
struct Free {
  void operator()(T* p) const { F(p); }
};
using Bio = std::unique_ptr<BIO, Free<BIO, BIO_free_all>>;
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY, EVP_PKEY_free>>;
using Cert = std::unique_ptr<X509, Free<X509, X509_free>>;
using Request = std::unique_ptr<X509_REQ, Free<X509_REQ, X509_REQ_free>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX, EVP_MD_CTX_free>>;

// Returns OpenSSL's oldest pending error, and clears all of them.
std::unexpected<Error> openssl_error(const char* what);

std::string text_of(BIO* bio);
const unsigned char* bytes_of(const std::string& text);
// The result refers to `text`.
Bio memory_bio(const std::string& text);
// PEM is ASCII, so this removes byte order marks, the zero bytes of UTF-16 and anything else that an editor
// may have added.
std::string sanitize_pem(const std::string& text);

// Generates a P-256 key.
Key new_key();
Key read_private_key(const std::string& text);
std::string pem(EVP_PKEY* key);
// Returns null for key types such as Ed25519, which define their own digest.
const EVP_MD* digest_for(EVP_PKEY* key);
// Returns the signature in the key type's usual encoding. Fails if `key` is null.
Result<std::string> sign_with(EVP_PKEY* key, const std::string& message);

std::string pem(X509* certificate);
Cert read_certificate(const std::string& text);
// Returns a version 3 certificate that still needs its names, extensions and signature, or null. The times
// are in seconds, because the longest validity would overflow a WallTime.
Cert new_certificate(EVP_PKEY* key, time_t not_before, time_t not_after);
// Returns one field of the subject, such as NID_commonName.
std::string name_part(X509* certificate, int nid);
// Returns the SHA-256 digest in hex.
std::string fingerprint_of(X509* certificate);
void add_name(X509_NAME* name, const char* field, const std::string& value);
// `value` has the syntax of OpenSSL's configuration files.
void add_extension(X509* certificate, X509* issuer, int nid, const char* value);
inline time_t seconds_of(WallTime time) { return time.time_since_epoch() / 1s; }
WallTime time_of(const ASN1_TIME* time);

}  // namespace panal::openssl
