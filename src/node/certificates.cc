// Issues node certificates and renews them before they expire.
#include <algorithm>
#include <set>

#include "base/log.h"
#include "node/join_messages.h"

namespace panal {

// The wall clock can step, so the renewal time is checked at least hourly.
static constexpr Duration kFirstRenewalCheck = 5s, kMaxRenewalCheckInterval = 1h;
static constexpr Duration kMinRenewalRetry = 10s, kMaxRenewalRetry = 1min;
static constexpr Duration kRenewalTimeout = 15s;  // Includes a call to an external CA.

WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random) {
  const Duration tenth = (expires - issued) / 10;
  return issued + tenth * 5 + tenth * 3 / 1000 * static_cast<int64_t>(random % 1000);
}

// Retries get more frequent as the expiry approaches, because an expired certificate disconnects the node.
static Duration renewal_retry_delay(Crypto& crypto, const std::string& certificate, WallTime now) {
  const auto subject = crypto.subject(certificate);
  return subject ? std::clamp<Duration>((subject->expires - now) / 10, kMinRenewalRetry, kMaxRenewalRetry)
                 : kMaxRenewalRetry;
}

Result<> SwarmNode::use_certificate(const std::string& certificate, const std::string& key,
                                    const std::string& ca) {
  TRY(const auto subject, deps_.crypto.subject(certificate));
  TRYV(deps_.transport.set_identity(certificate, key, ca));
  certificate_ = certificate;
  certified_role_ = subject.role;
  key_ = key;
  ca_ = ca;
  renew_at_ = renewal_time(subject.issued, subject.expires, deps_.entropy.number());
  schedule_renewal_check(kFirstRenewalCheck);
  return {};
}

// The leader relies on the certificate that a node reports, so the node keeps a new certificate only if it
// could save it.
Result<> SwarmNode::store_certificate(std::string certificate, std::string key, std::string ca) {
  const std::string old_certificate = certificate_, old_key = key_, old_ca = ca_;
  TRY(const auto old, deps_.crypto.subject(old_certificate));
  TRYV(use_certificate(certificate, key, ca));
  auto saved = save_identity();
  if (!saved && old.expires > deps_.loop.wall_now()) (void)use_certificate(old_certificate, old_key, old_ca);
  return saved;
}

void SwarmNode::clear_identity() {
  if (renewal_timer_) deps_.loop.cancel(*std::exchange(renewal_timer_, std::nullopt));
  if (ca_timer_) deps_.loop.cancel(*std::exchange(ca_timer_, std::nullopt));
  deps_.transport.clear_identity();
  identity_ = {};
  desired_role_.reset();
  listening_as_.reset();
  roster_->clear();
  desired_trust_bundle_.clear();
  certificate_.clear();
  key_.clear();
  ca_.clear();
  deps_.vault->reset();
  on_membership_changed();
}

void SwarmNode::schedule_renewal_check(Duration delay) {
  if (stopping_) return;
  if (renewal_timer_) deps_.loop.cancel(*renewal_timer_);
  renewal_timer_ = deps_.loop.call_after(delay, [this] {
    renewal_timer_.reset();
    const Duration remaining = renew_at_ - deps_.loop.wall_now();
    if (remaining > 0s) return schedule_renewal_check(std::min(remaining, kMaxRenewalCheckInterval));
    if (busy_ || changing_role_)
      return schedule_renewal_check(renewal_retry_delay(deps_.crypto, certificate_, deps_.loop.wall_now()));
    changing_role_ = true;
    scope_.spawn(renew_current_certificate());
  });
}

Task<void> SwarmNode::renew_current_certificate() {
  auto renewed = co_await renew_certificate(identity_.role);
  changing_role_ = false;
  if (renewed) {
    log::info("msg=\"certificate renewed\" node={}", identity_.node_id);
  } else {
    log::warn("msg=\"failed to renew the node certificate; retrying\" error=\"{}\"", renewed.error().message);
    schedule_renewal_check(renewal_retry_delay(deps_.crypto, certificate_, deps_.loop.wall_now()));
  }
  reconcile_role();
}

JoinResponse make_join_response(const Store& store, const std::string& node_id, NodeRole role,
                                std::string certificate) {
  JoinResponse response;
  response.node_id = node_id;
  response.cluster_id = store.cluster.meta.id;
  response.certificate = std::move(certificate);
  response.ca = ca_bundle(store.cluster);
  response.role = role;
  std::set<std::string> managers;  // Sorted by node ID.
  for (const auto& [raft_id, nodes] : store.indexes.nodes_by_raft_id.all())
    managers.insert(nodes.begin(), nodes.end());
  for (const auto& id : managers)
    if (const std::string& address = store.node(id)->manager_address; !address.empty())
      response.managers.emplace_back(id, address);
  return response;
}

Task<Result<std::string>> SwarmNode::issue_certificate(ClusterSettings cluster, std::string csr,
                                                       std::string node_id, NodeRole role) {
  const std::string role_name(name_of(role));
  const auto urls = external_ca_urls(cluster.external_cas, cluster.ca_certificate, cluster);
  if (!urls.empty())
    co_return co_await issue_with_external_ca(cluster, urls, csr,
                                              {node_id, role_name, cluster.meta.id, {}, {}});
  if (cluster.ca_key.empty())
    co_return fail(Code::kTimeout,
                   "the swarm requires an external CA to issue certificates, but none is configured: set one "
                   "with \"docker swarm update --external-ca\"");
  co_return deps_.crypto.sign(csr, {cluster.ca_certificate, cluster.ca_key}, node_id, role_name,
                              cluster.meta.id, deps_.loop.wall_now(), Duration(cluster.cert_expiry_ns));
}

// Handles the request of a node whose certificate expires soon or whose role has changed.
Task<Result<std::string>> SwarmNode::on_renew(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager_error());
  CO_TRY(const auto renewal, decode_json<JoinRequest>(bytes));
  co_return co_await reissue_certificate(manager, peer.node_id, renewal.csr);
}

Task<Result<std::string>> SwarmNode::reissue_certificate(ManagerPtr manager, std::string node_id,
                                                         std::string csr) {
  CO_TRYV(co_await manager->catch_up());  // The root CA may have changed.
  const Node* n = manager->store().node(node_id);
  if (!n) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
  // A demoted node keeps its manager certificate until it has left the Raft group, which may need its vote.
  const NodeRole role = manager->is_member(n->raft_id) ? NodeRole::kManager : n->spec.role;
  CO_TRY(std::string certificate, co_await issue_certificate(manager->store().cluster, csr, node_id, role));
  co_return encode_json(make_join_response(manager->store(), node_id, role, std::move(certificate)));
}

Task<Result<JoinResponse>> SwarmNode::request_renewal(std::string csr, NodeRole role) {
  const ManagerPtr manager = manager_;
  const Node* self = manager ? manager->store().node(identity_.node_id) : nullptr;
  // A manager signs its own certificate, even after the old one has expired. So does a demoted manager that
  // is still a Raft member, because its removal may need its vote. The store may predate a root rotation, so
  // it must match the trust bundle from the leader.
  const bool is_raft_member =
      role == NodeRole::kManager && manager &&
      std::ranges::any_of(manager->replica().configuration(),
                          [this](const raft::Server& s) { return s.id == identity_.raft_id; });
  if (self && (self->spec.role == role || is_raft_member) &&
      ca_.starts_with(manager->store().cluster.ca_certificate)) {
    CO_TRY(std::string certificate,
           co_await issue_certificate(manager->store().cluster, csr, identity_.node_id, role));
    JoinResponse response =
        make_join_response(manager->store(), identity_.node_id, role, std::move(certificate));
    response.ca = ca_;
    co_return response;
  }
  const JoinRequest renewal{.csr = csr};
  Result<JoinResponse> response = fail(Code::kUnavailable, "no manager responded");
  for (const auto& address : manager_addresses()) {
    auto body =
        co_await deps_.transport.call(address, "/panal.Join/Renew", encode_json(renewal), kRenewalTimeout);
    response = body ? decode_json<JoinResponse>(*body) : std::unexpected(body.error());
    if (response && response->role != role)
      response =
          fail(Code::kConflict, "manager " + address + " has not yet seen this node's role change to " +
                                    std::string(name_of(role)));
    if (response) break;
  }
  co_return response;
}

Task<Result<>> SwarmNode::renew_certificate(NodeRole role) {
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(""));
  std::string key = csr.key;
  Result<JoinResponse> renewed = co_await request_renewal(csr.certificate, role);
  if (!renewed)  // This also covers managers that know the node in another role.
    if (auto recovered = co_await renew_expired_certificate()) {
      renewed = std::move(recovered);
      key = key_;
    }
  if (!renewed) co_return std::unexpected(renewed.error());
  const NodeRole before = identity_.role;
  if (renewed->role == role) identity_.role = role;
  auto stored = store_certificate(renewed->certificate, key, renewed->ca);
  if (!stored) identity_.role = before;
  if (stored && renewed->role != role)
    co_return fail(Code::kConflict, "this node's certificate was renewed, but its role is not " +
                                        std::string(name_of(role)) + " yet");
  co_return stored;
}

// Renews a certificate that expired while the node was down. Managers reject it for TLS, so the node connects
// without a certificate and proves its identity with a CSR for the same key.

Task<Result<JoinResponse>> SwarmNode::renew_expired_certificate() {
  CO_TRY(const Crypto::Subject subject, deps_.crypto.subject(certificate_));
  if (subject.expires > deps_.loop.wall_now())
    co_return fail(Code::kInvalid, "the node certificate has not expired");
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(key_));
  const JoinRequest renewal{.csr = csr.certificate, .certificate = certificate_};
  Result<JoinResponse> response = fail(Code::kUnavailable, "no manager responded");
  for (const auto& root : split_certificates(ca_)) {
    CO_TRY(const std::string pin, deps_.crypto.fingerprint(root));
    for (const auto& address : manager_addresses()) {
      auto body = co_await deps_.transport.call_pinned(address, "/panal.Join/Certificate",
                                                       encode_json(renewal), pin, kRenewalTimeout);
      response = body ? decode_json<JoinResponse>(*body) : std::unexpected(body.error());
      if (response) co_return response;
    }
  }
  co_return response;
}

Task<Result<std::string>> SwarmNode::on_expired_renewal(ManagerPtr manager, std::string certificate,
                                                        std::string csr) {
  const ClusterSettings& cluster = manager->store().cluster;
  CO_TRY(const auto subject, deps_.crypto.subject(certificate));
  if (subject.cluster != cluster.meta.id || !deps_.crypto.find_issuer(certificate, ca_bundle(cluster)) ||
      !deps_.crypto.csr_matches_certificate(csr, certificate))
    co_return fail(Code::kForbidden,
                   "the certificate was not issued by this swarm, or belongs to another node");
  co_return co_await reissue_certificate(manager, subject.node_id, csr);
}

}  // namespace panal
