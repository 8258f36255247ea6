// What a node remembers of its part in the swarm: identity.json, its certificate with the key, whom it
// trusts.
#include "base/log.h"
#include "ca/sealed_key.h"
#include "model/cluster_json.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr size_t kMaxFile = 16 << 20;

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

// identity.json comes last: without it there is no part in a swarm.
Result<> SwarmNode::save_identity() {
  DurableFiles& files = *parts_.files;
  TRYV(files.make_dirs(parts_.dir));
  TRY(const std::string pair, write_certificate(*parts_.vault, {certificate_, key_}));
  TRYV(replace_file(files, parts_.dir + "/certificate.pem", pair));  // in one: they change together
  TRYV(replace_file(files, parts_.dir + "/ca.pem", ca_));
  TRYV(replace_file(files, parts_.dir + "/identity.json", to_text(identity_)));
  on_part();
  return files.sync_dir(parts_.dir);
}

Result<> SwarmNode::read_identity() {
  const auto text = parts_.files->read(parts_.dir + "/identity.json", kMaxFile);
  if (!text) return {};
  TRY(identity_, from_text<Identity>(*text));
  return parts_.vault->open();
}

// Once the vault is open.
Result<> SwarmNode::read_own_certificate() {
  DurableFiles& files = *parts_.files;
  TRY(const std::string stored, files.read(parts_.dir + "/certificate.pem", kMaxFile));
  TRY(const std::string ca, files.read(parts_.dir + "/ca.pem", kMaxFile));
  TRY(const KeyPair pair, read_certificate(*parts_.vault, stored));
  TRYV(use_certificate(pair.certificate, pair.key, ca));
  // The certificate decides what this node may be; a change of role that a crash cut short is made again.
  TRY(const auto subject, parts_.crypto.subject(pair.certificate));
  const bool manages = subject.role == name_of(NodeRole::kManager) && identity_.raft_id != 0;
  identity_.role = manages ? NodeRole::kManager : NodeRole::kWorker;
  if (!manages) identity_.raft_id = 0;
  if (is_sealed_anew(*parts_.vault, stored)) return {};
  if (auto saved = save_identity(); !saved)
    log::warn("msg=\"failed to encrypt the node's private key\" error=\"{}\"", saved.error().message);
  return {};
}

// identity.json goes first: a crash in the middle leaves no part in a swarm that cannot be taken up.
Result<> SwarmNode::forget_files() {
  DurableFiles& files = *parts_.files;
  TRYV(files.remove(parts_.dir + "/identity.json"));
  (void)files.sync_dir(parts_.dir);
  return files.remove_tree(parts_.dir);
}

}  // namespace panal
