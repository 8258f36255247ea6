#include "node/transport/tunnel_keyring.h"

#include "base/json.h"
#include "base/log.h"
#include "ca/sealed_key.h"

namespace panal {

static constexpr size_t kMaxTunnelKeyFileBytes = 64 << 10;

struct StoredTunnelKeys {
  std::string current, next;
  int64_t certificate_issued_ns = 0;
};
template <class A>
void fields(A& a, StoredTunnelKeys& k) {
  a("PrivateKey", k.current);
  a.opt("NextPrivateKey", k.next);
  a("CertificateIssued", k.certificate_issued_ns);
}

Result<> TunnelKeyring::reconcile(Tunnel& tunnel, WallTime certificate_issued) {
  if (current().private_key.empty() && has_file()) {
    TRY(sealed_, files_.read(path(), kMaxTunnelKeyFileBytes));
    // An unreadable key is replaced. That only interrupts the open tunnels, because the managers accept a new
    // key from a node that has a valid certificate.
    if (auto loaded = decode(tunnel, sealed_))
      keys_ = std::move(*loaded);
    else
      log::warn("failed to read the WireGuard key; generating a new one",
                {{"error", loaded.error().message}});
    reseal();
  }

  const bool has_key = !current().private_key.empty();
  // A renewal in progress finishes first, even if the certificate has changed again.
  if (has_key && (keys_.certificate_issued == certificate_issued || !next().private_key.empty())) return {};
  Keys keys = keys_;
  TRY((has_key ? keys.next : keys.current), tunnel.generate_keys());
  keys.certificate_issued = certificate_issued;
  return store(std::move(keys));
}

Result<> TunnelKeyring::finish_renewal() {
  return store({.current = keys_.next, .next = {}, .certificate_issued = keys_.certificate_issued});
}

void TunnelKeyring::reseal() {
  if (current().private_key.empty() || vault_.locked() || is_sealed_with_current_key(vault_, sealed_)) return;
  if (const auto stored = store(keys_); !stored)
    log::warn("failed to re-encrypt the WireGuard key", {{"error", stored.error().message}});
}

Result<> TunnelKeyring::erase() {
  keys_ = {};
  sealed_.clear();
  return has_file() ? files_.remove(path()) : Result<>{};
}

bool TunnelKeyring::has_file() const {
  const auto file = files_.open_to_read(path());
  return file || file.error().code != Code::kNotFound;
}

// Decrypts the content of the key file, and derives the public keys, which are not stored.
Result<TunnelKeyring::Keys> TunnelKeyring::decode(Tunnel& tunnel, const std::string& sealed) const {
  TRY(const KeyPair pair, decode_certificate_file(vault_, sealed));
  TRY(const auto stored, decode_json<StoredTunnelKeys>(pair.key));
  Keys keys{.current = {.private_key = stored.current},
            .next = {.private_key = stored.next},
            .certificate_issued = WallTime(Duration(stored.certificate_issued_ns))};
  TRY(keys.current.public_key, tunnel.public_key_of(stored.current));
  if (stored.next.empty()) return keys;
  TRY(keys.next.public_key, tunnel.public_key_of(stored.next));
  return keys;
}

// Writes the keys to disk, and only then makes them the ones in use. The file has the format of
// certificate.pem, with the keys as JSON in place of the private key, and without a certificate.
Result<> TunnelKeyring::store(Keys keys) {
  const StoredTunnelKeys stored{keys.current.private_key, keys.next.private_key,
                                keys.certificate_issued.time_since_epoch().count()};
  TRY(std::string sealed, encode_certificate_file(vault_, {.certificate = "", .key = encode_json(stored)}));
  TRYV(replace_file(files_, path(), sealed));
  TRYV(files_.sync_dir(dir_));
  keys_ = std::move(keys);
  sealed_ = std::move(sealed);
  return {};
}

}  // namespace panal
