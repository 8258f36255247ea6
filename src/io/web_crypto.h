// The cryptography for the certificates of the HTTP ingress: an internal CA, certificates from users and
// public CAs, and the signatures of an ACME account. Keys and certificates are PEM text, generated keys use
// the curve P-256, and a host is a lowercase DNS name that may start with "*.".
#pragma once
#include "io/crypto.h"
#include "model/certificates.h"

namespace panal {

class WebCrypto {
 public:
  virtual ~WebCrypto() = default;
  virtual Result<std::string> create_key() = 0;
  // Creates a root that browsers can trust. Its name has a random part, so that they can trust several.
  virtual Result<KeyPair> create_ca(WallTime now) = 0;
  // Issues a server certificate with a new key. It is valid from `not_before` to `not_after`.
  virtual Result<IssuedCertificate> issue(const KeyPair& ca, const std::string& host, WallTime not_before,
                                          WallTime not_after) = 0;
  // Returns a certificate request in DER.
  virtual Result<std::string> create_csr(const std::string& key, const std::string& host) = 0;

  // Reads a private key and its certificate chain, in any order and with any line endings. The error tells
  // the user why a TLS server could not use them for `host`. It does not check the validity period.
  virtual Result<IssuedCertificate> parse_bundle(const std::string& text, const std::string& host) = 0;
  // Like parse_bundle(), for any host. `names` are the certificate's DNS names in lowercase, and untrusted.
  struct NamedBundle {
    IssuedCertificate certificate;
    std::vector<std::string> names;
  };
  virtual Result<NamedBundle> parse_named_bundle(const std::string& text) = 0;
  // Returns only the certificates in the text. Fails if there are none.
  virtual Result<std::string> parse_certificates(const std::string& text) = 0;

  // The raw bytes that identify a certificate to its CA (RFC 9773, section 4.1).
  struct CertificateId {
    std::string authority_key_id, serial_number;
  };
  // The ACME client derives the identifier for renewal information from the result.
  virtual Result<CertificateId> certificate_id(const std::string& certificate) = 0;

  // The coordinates of a P-256 public key, as 32 bytes each.
  struct PublicPoint {
    std::string x, y;
  };
  virtual Result<PublicPoint> public_point(const std::string& key) = 0;
  // Returns the 64 bytes of an ES256 signature (RFC 7518, section 3.4).
  virtual Result<std::string> sign_es256(const std::string& key, const std::string& message) = 0;
  // Returns the raw digest.
  virtual std::string sha256(const std::string& data) = 0;
  virtual Result<std::string> hmac_sha256(const std::string& key, const std::string& message) = 0;
};

}  // namespace panal
