#include "sys/tls/openssl_objects.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>

#include "base/text.h"

namespace panal::openssl {

std::unexpected<Error> openssl_error(const char* what) {
  char text[256] = "unknown error";
  if (const auto code = ERR_get_error()) ERR_error_string_n(code, text, sizeof text);
  ERR_clear_error();
  return fail(Code::kInvalid, std::string(what) + ": " + text);
}

std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return {data, static_cast<size_t>(size)};
}
const unsigned char* bytes_of(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
Bio memory_bio(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Key new_key() { return Key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")); }
Key read_private_key(const std::string& text) {
  return Key(PEM_read_bio_PrivateKey(memory_bio(text).get(), nullptr, nullptr, nullptr));
}
std::string pem(EVP_PKEY* key) {
  Bio out(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return text_of(out.get());
}
std::string pem(X509* certificate) {
  Bio out(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(out.get(), certificate);
  return text_of(out.get());
}
Cert read_certificate(const std::string& text) {
  return Cert(PEM_read_bio_X509(memory_bio(text).get(), nullptr, nullptr, nullptr));
}

void add_name(X509_NAME* name, const char* field, const std::string& value) {
  X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value.data()),
                             static_cast<int>(value.size()), -1, 0);
}
void add_extension(X509* certificate, X509* issuer, int nid, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  if (X509_EXTENSION* e = X509V3_EXT_conf_nid(nullptr, &context, nid, value)) {
    X509_add_ext(certificate, e, -1);
    X509_EXTENSION_free(e);
  }
}
static void set_serial(X509* certificate) {
  std::array<unsigned char, 16> bytes;
  RAND_bytes(bytes.data(), bytes.size());
  // Clearing the top bit keeps the DER encoding of the positive number within 16 bytes.
  bytes[0] &= 0x7f;
  BIGNUM* number = BN_bin2bn(bytes.data(), bytes.size(), nullptr);
  BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate));
  BN_free(number);
}

Cert new_certificate(EVP_PKEY* key, time_t not_before, time_t not_after) {
  Cert certificate(X509_new());
  if (!certificate || !key) return nullptr;
  X509_set_version(certificate.get(), X509_VERSION_3);
  set_serial(certificate.get());
  ASN1_TIME_set(X509_getm_notBefore(certificate.get()), not_before);
  ASN1_TIME_set(X509_getm_notAfter(certificate.get()), not_after);
  X509_set_pubkey(certificate.get(), key);
  return certificate;
}

std::string name_part(X509* certificate, int nid) {
  char text[256] = "";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), nid, text, sizeof text);
  return text;
}

std::string fingerprint_of(X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
  unsigned size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  return hex({reinterpret_cast<const char*>(digest.data()), size});
}

std::string sanitize_pem(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    // CRLF and a lone CR both become LF.
    if (c == '\r')
      out += i + 1 < text.size() && text[i + 1] == '\n' ? "" : "\n";
    else if (c == '\n' || c == '\t' || (c >= ' ' && c <= '~'))
      out += c;
  }
  return out;
}

const EVP_MD* digest_for(EVP_PKEY* key) {
  int nid = NID_undef;
  // A return value of 2 means that the key type requires this digest.
  const bool has_builtin_digest = EVP_PKEY_get_default_digest_nid(key, &nid) == 2 && nid == NID_undef;
  return has_builtin_digest ? nullptr : EVP_sha256();
}

Result<std::string> sign_with(EVP_PKEY* key, const std::string& message) {
  const DigestContext context(EVP_MD_CTX_new());
  if (!key || !context) return openssl_error("sign message");

  std::string signature(static_cast<size_t>(EVP_PKEY_get_size(key)), '\0');
  size_t size = signature.size();
  if (EVP_DigestSignInit(context.get(), nullptr, digest_for(key), nullptr, key) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     bytes_of(message), message.size()) != 1)
    return openssl_error("sign message");
  signature.resize(size);
  return signature;
}

WallTime time_of(const ASN1_TIME* time) {
  // WallTime counts nanoseconds and would overflow at dates that are further away.
  static constexpr int64_t kMaxUnixSeconds = 9'000'000'000;
  tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return WallTime(std::chrono::seconds(std::clamp<int64_t>(timegm(&parts), 0, kMaxUnixSeconds)));
}

}  // namespace panal::openssl
