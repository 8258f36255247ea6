// A node's identity in a swarm: its IDs, role and addresses, its certificate, and the CAs that it trusts.
// NodeIdentity keeps the transport's TLS configuration and these files in the swarm directory consistent:
//
//   identity.json    The Membership. The node belongs to a swarm exactly if this file exists.
//   certificate.pem  The certificate and its private key, which the vault encrypts.
//   ca.pem           The trusted roots, with the one that signs first.
//
// The vault holds the keys that encrypt the files in the swarm directory. Autolock protects those keys with
// the unlock key.
#pragma once
#include "base/signal.h"
#include "ca/credentials.h"
#include "io/crypto.h"
#include "io/durable_files.h"
#include "io/rpc/transport.h"
#include "io/vault.h"
#include "node/membership/state_machine.h"

namespace panal {

class NodeIdentity {
 public:
  struct Deps {
    Crypto& crypto;
    Transport& transport;
    DurableFiles& files;
    Vault& vault;
    std::string dir;
  };
  explicit NodeIdentity(Deps deps) : deps_(std::move(deps)) {}

  const membership::State& state() const { return state_; }
  const Membership& membership() const { return state_.membership; }
  // These pass an input to the state machine. A change takes effect on disk with the next save().
  Result<> request(membership::Request request);
  void observe(const membership::Observation& observation) { state_ = next(std::move(state_), observation); }
  bool has_unsaved_changes() const { return membership() != saved_; }

  const NodeCredentials& credentials() const { return credentials_; }
  // Returns nullopt while no certificate is in use.
  const std::optional<Crypto::Subject>& certificate() const { return certificate_; }
  // Returns true while the files cannot be decrypted, because autolock waits for the unlock key.
  bool is_locked() const { return state_.is_member() && deps_.vault.locked(); }
  // The role in the certificate differs from that in the membership after an interrupted role change.
  bool is_certified_as(NodeRole role) const { return certificate_ && certificate_->role == name_of(role); }
  // Adds the fingerprints by which the leader follows a root rotation.
  void describe_trust(NodeDescription& description) const;

  // Loads identity.json, if it exists, and opens the vault.
  Result<> load_membership();
  // Loads and uses the certificate and the trusted roots, and corrects the membership's role from the
  // certificate. The vault must be unlocked.
  Result<> load_credentials();
  // Uses the credentials for new connections, without saving them.
  Result<> use_credentials(NodeCredentials credentials);
  // Uses and saves the credentials. If they cannot be saved, the previous ones stay in use until they expire,
  // because the leader relies on what a node reports surviving a restart.
  Result<> replace_credentials(NodeCredentials credentials, WallTime now);
  Result<> save();

  // Forgets the identity, and closes all connections. The files remain.
  void clear();
  // Removes the whole swarm directory, and forgets the vault's keys.
  Result<> remove_files();

  Signal<> certificate_changed;  // Whenever a certificate comes into use, also at startup.
  Signal<> membership_changed;   // Emitted by save() and clear().

 private:
  Deps deps_;
  membership::State state_;
  Membership saved_;
  NodeCredentials credentials_;
  std::optional<Crypto::Subject> certificate_;
};

}  // namespace panal
