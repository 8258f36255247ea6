// This node's WireGuard keys. They are stored in one file that the vault encrypts, and belong to one node
// certificate: a new certificate leads to a new key. A renewal has two steps, so that the other nodes can
// learn the next key before this node uses it. Each change is durable before it takes effect.
#pragma once
#include "io/durable_files.h"
#include "io/tunnel.h"
#include "io/vault.h"

namespace panal {

class TunnelKeyring {
 public:
  TunnelKeyring(DurableFiles& files, Vault& vault, std::string dir)
      : files_(files), vault_(vault), dir_(std::move(dir)) {}

  // Loads or generates the current key, and generates the next one if the certificate has changed.
  // `certificate_issued` identifies the node's certificate. The vault must be unlocked.
  Result<> reconcile(Tunnel& tunnel, WallTime certificate_issued);
  // Replaces the current key with the next one.
  Result<> finish_renewal();
  // Encrypts the file again if the vault has a newer key.
  void reseal();
  Result<> erase();

  // Both are empty if there is no such key.
  const TunnelKeys& current() const { return keys_.current; }
  const TunnelKeys& next() const { return keys_.next; }
  bool has_file() const;

 private:
  struct Keys {
    TunnelKeys current, next;
    WallTime certificate_issued;  // Of the certificate that the newest key belongs to.
  };

  std::string path() const { return dir_ + "/tunnel.key"; }
  Result<Keys> decode(Tunnel& tunnel, const std::string& sealed) const;
  Result<> store(Keys keys);

  DurableFiles& files_;
  Vault& vault_;
  const std::string dir_;
  Keys keys_;
  std::string sealed_;  // The content of the file.
};

}  // namespace panal
