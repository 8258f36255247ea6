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
#include <functional>

#include "io/crypto.h"
#include "io/durable_files.h"
#include "io/rpc/transport.h"
#include "io/vault.h"
#include "model/address_source.h"
#include "model/cluster.h"
#include "model/swarm_ports.h"

namespace panal {

struct Membership {
  std::string node_id;  // Empty outside a swarm.
  std::string cluster_id;
  NodeRole role = NodeRole::kWorker;
  uint64_t raft_id = 0;  // 0 on a worker.
  std::string listen = "0.0.0.0:2377";
  std::string address;              // Advertised to other nodes.
  uint16_t port = kManagementPort;  // The advertised management port.
  std::string data_address;         // For overlay traffic. Defaults to `address`.
  uint16_t data_port = kDataPort;
  std::vector<std::pair<std::string, std::string>> managers;  // Node IDs and addresses.
  // How each address was chosen, so that the node can find it again after the host's addresses change.
  AddressSources sources = {};
  bool has_moved = false;  // `address` has changed, so a node that was off may know only an earlier one.
  // The hosts and ports through which the node joined, and those from `swarm update --manager-addr`. They may
  // lead to a manager that has moved or is behind NAT.
  std::vector<std::string> join_hosts = {};

  std::string manager_address() const;
};

// All in PEM.
struct NodeCredentials {
  std::string certificate;
  std::string key;
  std::string ca_bundle;
};

// Operations that change the identity suspend in between their steps, so they must not overlap. Requests from
// users fail while the lock is held, and background work is postponed.
struct IdentityLock {
  bool changing_membership = false;   // During an init, join, leave, restore or unlock.
  bool changing_certificate = false;  // During a renewal or a role change.

  bool is_held() const { return changing_membership || changing_certificate; }
};

class NodeIdentity {
 public:
  struct Deps {
    Crypto& crypto;
    Transport& transport;
    DurableFiles& files;
    Vault& vault;
    std::string dir;
    // Called whenever a certificate comes into use, also at startup. The node then schedules its renewal.
    std::function<void(const Crypto::Subject&)> on_certificate_changed;
    std::function<void()> on_membership_changed;  // Called by save() and clear().
  };
  explicit NodeIdentity(Deps deps) : deps_(std::move(deps)) {}

  // Changes take effect on disk with the next save().
  Membership& membership() { return membership_; }
  const Membership& membership() const { return membership_; }
  const NodeCredentials& credentials() const { return credentials_; }
  IdentityLock& lock() { return lock_; }
  bool is_member() const { return !membership_.node_id.empty(); }
  // Returns true while the files cannot be decrypted, because autolock waits for the unlock key.
  bool is_locked() const { return is_member() && deps_.vault.locked(); }
  // The role in the certificate differs from that in the membership after an interrupted role change.
  bool is_certified_as(NodeRole role) const { return certified_role_ == name_of(role); }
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

  // Forgets the identity and the vault's keys, and closes all connections. The files remain.
  void clear();
  // Removes the whole swarm directory.
  Result<> remove_files();

 private:
  Deps deps_;
  Membership membership_;
  NodeCredentials credentials_;
  std::string certified_role_;
  IdentityLock lock_;
};

}  // namespace panal
