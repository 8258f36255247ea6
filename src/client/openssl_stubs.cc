// Defines lazy stubs for the OpenSSL functions that code shared with the daemon calls: SHA-256, the
// encryption of swarm backups, and the TLS support of HttpServer, which `panal ui` links but does not use. A
// call without a stub makes the linker add the libraries, which then load at every start.
// cli.test_startup.StartupTest detects that.
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "client/openssl_loader.h"

#define CALL(result, function, parameters, arguments) \
  result function parameters { return LATE(function) arguments; }

using Bytes = unsigned char*;
using ConstBytes = const unsigned char*;

#pragma GCC visibility push(hidden)
extern "C" {

CALL(int, RAND_bytes, (Bytes out, int size), (out, size))
CALL(int, SHA256_Init, (SHA256_CTX * context), (context))
CALL(int, SHA256_Update, (SHA256_CTX * context, const void* data, size_t size), (context, data, size))
CALL(int, SHA256_Final, (Bytes out, SHA256_CTX* context), (out, context))
CALL(const EVP_MD*, EVP_sha256, (), ())
CALL(Bytes, HMAC,
     (const EVP_MD* digest, const void* key, int key_size, ConstBytes data, size_t size, Bytes out,
      unsigned* out_size),
     (digest, key, key_size, data, size, out, out_size))

CALL(EVP_CIPHER*, EVP_CIPHER_fetch, (OSSL_LIB_CTX * library, const char* name, const char* properties),
     (library, name, properties))
CALL(EVP_CIPHER_CTX*, EVP_CIPHER_CTX_new, (), ())
CALL(void, EVP_CIPHER_CTX_free, (EVP_CIPHER_CTX * context), (context))
CALL(int, EVP_CIPHER_CTX_ctrl, (EVP_CIPHER_CTX * context, int type, int number, void* data),
     (context, type, number, data))
CALL(int, EVP_EncryptInit_ex2,
     (EVP_CIPHER_CTX * context, const EVP_CIPHER* cipher, ConstBytes key, ConstBytes nonce,
      const OSSL_PARAM* params),
     (context, cipher, key, nonce, params))
CALL(int, EVP_EncryptUpdate, (EVP_CIPHER_CTX * context, Bytes out, int* out_size, ConstBytes data, int size),
     (context, out, out_size, data, size))
CALL(int, EVP_EncryptFinal_ex, (EVP_CIPHER_CTX * context, Bytes out, int* size), (context, out, size))
CALL(int, EVP_DecryptInit_ex2,
     (EVP_CIPHER_CTX * context, const EVP_CIPHER* cipher, ConstBytes key, ConstBytes nonce,
      const OSSL_PARAM* params),
     (context, cipher, key, nonce, params))
CALL(int, EVP_DecryptUpdate, (EVP_CIPHER_CTX * context, Bytes out, int* out_size, ConstBytes data, int size),
     (context, out, out_size, data, size))
CALL(int, EVP_DecryptFinal_ex, (EVP_CIPHER_CTX * context, Bytes out, int* size), (context, out, size))

CALL(void, ERR_clear_error, (), ())
CALL(void, ERR_error_string_n, (unsigned long code, char* text, size_t size), (code, text, size))
CALL(unsigned long, ERR_peek_error, (), ())
CALL(unsigned long, ERR_peek_last_error, (), ())

CALL(SSL*, SSL_new, (SSL_CTX * context), (context))
CALL(void, SSL_free, (SSL * ssl), (ssl))
CALL(int, SSL_set_fd, (SSL * ssl, int fd), (ssl, fd))
CALL(void, SSL_set_accept_state, (SSL * ssl), (ssl))
CALL(void, SSL_set_connect_state, (SSL * ssl), (ssl))
CALL(int, SSL_do_handshake, (SSL * ssl), (ssl))
CALL(int, SSL_is_init_finished, (const SSL* ssl), (ssl))
CALL(int, SSL_get_error, (const SSL* ssl, int result), (ssl, result))
CALL(X509*, SSL_get0_peer_certificate, (const SSL* ssl), (ssl))
CALL(long, SSL_get_verify_result, (const SSL* ssl), (ssl))
CALL(int, SSL_read_ex, (SSL * ssl, void* into, size_t size, size_t* read), (ssl, into, size, read))
CALL(int, SSL_write_ex, (SSL * ssl, const void* data, size_t size, size_t* written),
     (ssl, data, size, written))
CALL(int, SSL_shutdown, (SSL * ssl), (ssl))
CALL(int, SSL_up_ref, (SSL * ssl), (ssl))
CALL(BIO*, SSL_get_rbio, (const SSL* ssl), (ssl))
CALL(BIO*, SSL_get_wbio, (const SSL* ssl), (ssl))
CALL(void, SSL_set0_wbio, (SSL * ssl, BIO* bio), (ssl, bio))

CALL(const BIO_METHOD*, BIO_f_buffer, (), ())
CALL(BIO*, BIO_new, (const BIO_METHOD* method), (method))
CALL(int, BIO_up_ref, (BIO * bio), (bio))
CALL(int, BIO_free, (BIO * bio), (bio))
CALL(BIO*, BIO_push, (BIO * bio, BIO* next), (bio, next))
CALL(BIO*, BIO_pop, (BIO * bio), (bio))
CALL(long, BIO_ctrl, (BIO * bio, int command, long number, void* data), (bio, command, number, data))
CALL(long, BIO_int_ctrl, (BIO * bio, int command, long number, int value), (bio, command, number, value))
CALL(int, BIO_test_flags, (const BIO* bio, int flags), (bio, flags))

CALL(STACK_OF(X509) *, SSL_get_peer_cert_chain, (const SSL* ssl), (ssl))
CALL(long, SSL_ctrl, (SSL * ssl, int command, long number, void* data), (ssl, command, number, data))
CALL(X509*, SSL_get_certificate, (const SSL* ssl), (ssl))
CALL(X509_NAME*, X509_get_subject_name, (const X509* certificate), (certificate))
CALL(int, X509_NAME_get_text_by_NID, (const X509_NAME* name, int nid, char* text, int size),
     (name, nid, text, size))
CALL(const ASN1_TIME*, X509_get0_notBefore, (const X509* certificate), (certificate))
CALL(int, ASN1_TIME_compare, (const ASN1_TIME* first, const ASN1_TIME* second), (first, second))
CALL(void*, OPENSSL_sk_value, (const OPENSSL_STACK* stack, int index), (stack, index))
CALL(int, OPENSSL_sk_num, (const OPENSSL_STACK* stack), (stack))
CALL(void*, OPENSSL_sk_pop, (OPENSSL_STACK * stack), (stack))
CALL(void, X509_free, (X509 * certificate), (certificate))

}  // extern "C"
#pragma GCC visibility pop
