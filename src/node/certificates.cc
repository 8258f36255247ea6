// A node's certificate: how it gets one, and a new one in time.
#include <algorithm>
#include <set>

#include "base/log.h"
#include "node/join_messages.h"

namespace panal {

static constexpr Duration kFirstLook = 5s, kLookAgain = 1h;  // wall clocks step: the time is looked at again
static constexpr Duration kShortestRetry = 10s, kLongestRetry = 1min;
static constexpr Duration kRenewal = 15s;  // an external authority may have a part in it

WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random) {
  const Duration tenth = (expires - issued) / 10;
  return issued + tenth * 5 + tenth * 3 / 1000 * static_cast<int64_t>(random % 1000);
}

// The sooner the certificate ends, the sooner the next try: without one the node is cut off.
static Duration retry_pause(Crypto& crypto, const std::string& certificate, WallTime now) {
  const auto subject = crypto.subject(certificate);
  return subject ? std::clamp<Duration>((subject->expires - now) / 10, kShortestRetry, kLongestRetry)
                 : kLongestRetry;
}

Result<> SwarmNode::use_certificate(const std::string& certificate, const std::string& key,
                                    const std::string& ca) {
  TRY(const auto subject, parts_.crypto.subject(certificate));
  TRYV(parts_.transport.set_identity(certificate, key, ca));
  certificate_ = certificate;
  certified_role_ = subject.role;
  key_ = key;
  ca_ = ca;
  renew_at_ = renewal_time(subject.issued, subject.expires, parts_.entropy.number());
  watch_certificate(kFirstLook);
  return {};
}

// The managers count on what a node says of its certificate: it is only said of one that a restart still
// knows.
Result<> SwarmNode::take_certificate(std::string certificate, std::string key, std::string ca) {
  const std::string old_certificate = certificate_, old_key = key_, old_ca = ca_;
  TRY(const auto old, parts_.crypto.subject(old_certificate));
  TRYV(use_certificate(certificate, key, ca));
  auto saved = save_identity();
  if (!saved && old.expires > parts_.loop.wall_now()) (void)use_certificate(old_certificate, old_key, old_ca);
  return saved;
}

void SwarmNode::forget_identity() {
  if (renewal_timer_) parts_.loop.cancel(*std::exchange(renewal_timer_, std::nullopt));
  if (authority_timer_) parts_.loop.cancel(*std::exchange(authority_timer_, std::nullopt));
  parts_.transport.clear_identity();
  identity_ = {};
  wanted_role_.reset();
  listening_as_.reset();
  roster_->forget();
  told_authorities_.clear();
  certificate_.clear();
  key_.clear();
  ca_.clear();
  parts_.vault->forget();
  on_part();
}

void SwarmNode::watch_certificate(Duration pause) {
  if (stopping_) return;
  if (renewal_timer_) parts_.loop.cancel(*renewal_timer_);
  renewal_timer_ = parts_.loop.call_after(pause, [this] {
    renewal_timer_.reset();
    const Duration left = renew_at_ - parts_.loop.wall_now();
    if (left > 0s) return watch_certificate(std::min(left, kLookAgain));
    if (busy_ || changing_role_)
      return watch_certificate(retry_pause(parts_.crypto, certificate_, parts_.loop.wall_now()));
    changing_role_ = true;
    scope_.spawn(renew_in_time());
  });
}

Task<void> SwarmNode::renew_in_time() {
  auto renewed = co_await renew_certificate(identity_.role);
  changing_role_ = false;
  if (renewed) {
    log::info("msg=\"certificate renewed\" node={}", identity_.node_id);
  } else {
    log::warn("msg=\"failed to renew the node certificate; retrying\" error=\"{}\"", renewed.error().message);
    watch_certificate(retry_pause(parts_.crypto, certificate_, parts_.loop.wall_now()));
  }
  follow_wanted_role();
}

JoinReply reply_for(const Store& store, const std::string& node_id, NodeRole role, std::string certificate) {
  JoinReply reply;
  reply.node_id = node_id;
  reply.cluster_id = store.cluster.meta.id;
  reply.certificate = std::move(certificate);
  reply.ca = authorities(store.cluster);
  reply.role = role;
  std::set<std::string> managers;  // in the order of their ids
  for (const auto& [raft_id, nodes] : store.by.raft_nodes.all()) managers.insert(nodes.begin(), nodes.end());
  for (const auto& id : managers)
    if (const std::string& address = store.node(id)->manager_address; !address.empty())
      reply.managers.emplace_back(id, address);
  return reply;
}

Task<Result<std::string>> SwarmNode::certify(ClusterSettings cluster, std::string request,
                                             std::string node_id, NodeRole role) {
  const std::string part(name_of(role));
  const auto urls = urls_for(cluster.external_cas, cluster.ca_certificate, cluster);
  if (!urls.empty())
    co_return co_await certify_outside(cluster, urls, request, {node_id, part, cluster.meta.id, {}, {}});
  if (cluster.ca_key.empty())
    co_return fail(Code::kTimeout,
                   "the swarm requires an external CA to issue certificates, but none is configured: set one "
                   "with \"docker swarm update --external-ca\"");
  co_return parts_.crypto.sign(request, {cluster.ca_certificate, cluster.ca_key}, node_id, part,
                               cluster.meta.id, parts_.loop.wall_now(), Duration(cluster.cert_expiry_ns));
}

// A node whose certificate ends soon, or whose role has changed, asks for a new one.
Task<Result<std::string>> SwarmNode::on_renew(Peer peer, std::string bytes) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager());
  CO_TRY(const auto wish, from_text<JoinRequest>(bytes));
  co_return co_await give_certificate(manager, peer.node_id, wish.request);
}

Task<Result<std::string>> SwarmNode::give_certificate(ManagerPtr manager, std::string node_id,
                                                      std::string request) {
  CO_TRYV(co_await manager->catch_up());  // the authority may have changed
  const Node* n = manager->store().node(node_id);
  if (!n) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
  // Who was demoted manages until its place is given up: the others may need its vote for that.
  const NodeRole role = manager->is_member(n->raft_id) ? NodeRole::kManager : n->spec.role;
  CO_TRY(std::string certificate, co_await certify(manager->store().cluster, request, node_id, role));
  co_return to_text(reply_for(manager->store(), node_id, role, std::move(certificate)));
}

Task<Result<JoinReply>> SwarmNode::ask_to_renew(std::string request, NodeRole role) {
  const ManagerPtr manager = manager_;
  const Node* self = manager ? manager->store().node(identity_.node_id) : nullptr;
  // A manager needs nobody else, even when its certificate has ended; who was demoted manages until its place
  // is given up, which takes a leader, and so its vote. But its tables may be from before another authority
  // signed, and whom to trust is the leader's word.
  const bool votes = role == NodeRole::kManager && manager &&
                     std::ranges::any_of(manager->replica().configuration(),
                                         [this](const raft::Server& s) { return s.id == identity_.raft_id; });
  if (self && (self->spec.role == role || votes) &&
      ca_.starts_with(manager->store().cluster.ca_certificate)) {
    CO_TRY(std::string certificate,
           co_await certify(manager->store().cluster, request, identity_.node_id, role));
    JoinReply reply = reply_for(manager->store(), identity_.node_id, role, std::move(certificate));
    reply.ca = ca_;
    co_return reply;
  }
  const JoinRequest ask{.request = request};
  Result<JoinReply> reply = fail(Code::kUnavailable, "no manager responded");
  for (const auto& address : manager_addresses()) {
    auto said = co_await parts_.transport.call(address, "/panal.Join/Renew", to_text(ask), kRenewal);
    reply = said ? from_text<JoinReply>(*said) : std::unexpected(said.error());
    if (reply && reply->role != role)
      reply = fail(Code::kConflict, "manager " + address + " has not yet seen this node's role change to " +
                                        std::string(name_of(role)));
    if (reply) break;
  }
  co_return reply;
}

Task<Result<>> SwarmNode::renew_certificate(NodeRole role) {
  CO_TRY(const KeyPair request, parts_.crypto.make_request(""));
  std::string key = request.key;
  Result<JoinReply> renewed = co_await ask_to_renew(request.certificate, role);
  if (!renewed)  // also when the managers that still hear it know it in another role
    if (auto back = co_await come_back()) {
      renewed = std::move(back);
      key = key_;
    }
  if (!renewed) co_return std::unexpected(renewed.error());
  const NodeRole before = identity_.role;
  if (renewed->role == role) identity_.role = role;
  auto taken = take_certificate(renewed->certificate, key, renewed->ca);
  if (!taken) identity_.role = before;
  if (taken && renewed->role != role)
    co_return fail(Code::kConflict, "this node's certificate was renewed, but its role is not " +
                                        std::string(name_of(role)) + " yet");
  co_return taken;
}

// ---- Away for longer than a certificate lasts: no manager lets it in any more, but its key still says who
// the node is. It proves that it has the key by a request for it.

Task<Result<JoinReply>> SwarmNode::come_back() {
  CO_TRY(const Crypto::Subject own, parts_.crypto.subject(certificate_));
  if (own.expires > parts_.loop.wall_now())
    co_return fail(Code::kInvalid, "the node certificate has not expired");
  CO_TRY(const KeyPair request, parts_.crypto.make_request(key_));
  const JoinRequest ask{.request = request.certificate, .certificate = certificate_};
  Result<JoinReply> reply = fail(Code::kUnavailable, "no manager responded");
  for (const auto& authority : single_certificates(ca_)) {
    CO_TRY(const std::string pin, parts_.crypto.fingerprint(authority));
    for (const auto& address : manager_addresses()) {
      auto said = co_await parts_.transport.call_pinned(address, "/panal.Join/Certificate", to_text(ask), pin,
                                                        kRenewal);
      reply = said ? from_text<JoinReply>(*said) : std::unexpected(said.error());
      if (reply) co_return reply;
    }
  }
  co_return reply;
}

Task<Result<std::string>> SwarmNode::on_return(ManagerPtr manager, std::string certificate,
                                               std::string request) {
  const ClusterSettings& cluster = manager->store().cluster;
  CO_TRY(const auto subject, parts_.crypto.subject(certificate));
  if (subject.cluster != cluster.meta.id || !parts_.crypto.issuer(certificate, authorities(cluster)) ||
      !parts_.crypto.proves(request, certificate))
    co_return fail(Code::kForbidden,
                   "the certificate was not issued by this swarm, or belongs to another node");
  co_return co_await give_certificate(manager, subject.node_id, request);
}

}  // namespace panal
