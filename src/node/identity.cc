// Stores a node's swarm membership on disk: identity.json, the certificate with its private key, and the
// trusted CAs.
#include "base/log.h"
#include "ca/sealed_key.h"
#include "model/cluster_json.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr size_t kMaxIdentityFileBytes = 16 << 20;

template <class A>
void fields(A& a, SwarmNode::Identity& i) {
  a("NodeID", i.node_id);
  a("ClusterID", i.cluster_id);
  a("Address", i.address);
  a("Listen", i.listen);
  a("RaftID", i.raft_id);
  a("Role", i.role);
  manager_list(a, "Managers", i.managers);
  a.opt("Port", i.port);
  a.opt("DataAddress", i.data_address);
  a.opt("DataPort", i.data_port);
}

// Writes identity.json last, because the node counts as a member as soon as that file exists.
Result<> SwarmNode::save_identity() {
  DurableFiles& files = *deps_.files;
  TRYV(files.make_dirs(deps_.dir));
  TRY(const std::string pair, encode_certificate_file(*deps_.vault, {certificate_, key_}));
  // One file, so both change atomically.
  TRYV(replace_file(files, deps_.dir + "/certificate.pem", pair));
  TRYV(replace_file(files, deps_.dir + "/ca.pem", ca_));
  TRYV(replace_file(files, deps_.dir + "/identity.json", encode_json(identity_)));
  on_membership_changed();
  return files.sync_dir(deps_.dir);
}

Result<> SwarmNode::load_identity() {
  const auto text = deps_.files->read(deps_.dir + "/identity.json", kMaxIdentityFileBytes);
  if (!text) return {};
  TRY(identity_, decode_json<Identity>(*text));
  return deps_.vault->open();
}

// The vault must be unlocked.
Result<> SwarmNode::load_certificate() {
  DurableFiles& files = *deps_.files;
  TRY(const std::string stored, files.read(deps_.dir + "/certificate.pem", kMaxIdentityFileBytes));
  TRY(const std::string ca, files.read(deps_.dir + "/ca.pem", kMaxIdentityFileBytes));
  TRY(const KeyPair pair, decode_certificate_file(*deps_.vault, stored));
  TRYV(use_certificate(pair.certificate, pair.key, ca));
  // The certificate decides the role. If a crash interrupted a role change, the node repeats the change
  // later.
  TRY(const auto subject, deps_.crypto.subject(pair.certificate));
  const bool is_manager = subject.role == name_of(NodeRole::kManager) && identity_.raft_id != 0;
  identity_.role = is_manager ? NodeRole::kManager : NodeRole::kWorker;
  if (!is_manager) identity_.raft_id = 0;
  if (is_sealed_with_current_key(*deps_.vault, stored)) return {};
  if (auto saved = save_identity(); !saved)
    log::warn("msg=\"failed to encrypt the node's private key\" error=\"{}\"", saved.error().message);
  return {};
}

// Removes identity.json first, so that a crash cannot leave a membership with missing files.
Result<> SwarmNode::remove_state_files() {
  DurableFiles& files = *deps_.files;
  TRYV(files.remove(deps_.dir + "/identity.json"));
  (void)files.sync_dir(deps_.dir);
  return files.remove_tree(deps_.dir);
}

}  // namespace panal
