// The cryptography of the web UI's login. Digests are raw bytes, and certificates are PEM text.
#pragma once
#include <set>

#include "io/crypto.h"

namespace panal {

// The parameters N, r and p of RFC 7914. The defaults need 32 MiB.
struct ScryptCost {
  uint64_t n = 1 << 15, r = 8, p = 3;
  bool operator==(const ScryptCost&) const = default;
};

class LoginCrypto {
 public:
  virtual ~LoginCrypto() = default;
  // Blocks, and may run on any thread. Fails if the cost is far above the default.
  virtual Result<std::string> scrypt(const std::string& password, const std::string& salt,
                                     ScryptCost cost) const = 0;
  virtual std::string sha256(const std::string& data) const = 0;
  virtual std::string hmac_sha1(const std::string& key, const std::string& message) const = 0;

  // Returns a self-signed certificate for a server, which cannot sign others.
  virtual Result<KeyPair> create_certificate(const std::set<std::string>& addresses, WallTime now,
                                             WallTime expires) const = 0;
  // Returns the SHA-256 fingerprint as browsers show it: "AB:CD:...".
  virtual std::string fingerprint(const std::string& certificate) const = 0;
};

}  // namespace panal
