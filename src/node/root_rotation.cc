// How the swarm gets another certificate authority while everything goes on: first every node learns to trust
// the new one, then every node gets a certificate from it, then nobody trusts the old one any more. The
// leader takes the next step when all nodes say that they are there. A node that is away holds it up, as in
// Swarm.
#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "node/swarm_node.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr Duration kPoll = 200ms, kStep = 500ms, kLongestPause = 30s;

NodeDescription SwarmNode::describe() const {
  NodeDescription description = parts_.executor.describe();
  std::vector<std::string> trusted;
  for (const auto& authority : single_certificates(ca_))
    if (auto print = parts_.crypto.fingerprint(authority)) trusted.push_back(*print);
  description.trusts = panal::join(trusted, " ");
  if (auto issuer = parts_.crypto.issuer(certificate_, ca_))
    description.issuer = parts_.crypto.fingerprint(*issuer).value_or("");
  return description;
}

Task<Result<AuthorityWish>> SwarmNode::check_authority(AuthorityWish given, ClusterSettings settings) {
  CO_TRY(AuthorityWish wish, check_wish(parts_.crypto, std::move(given), parts_.loop.wall_now()));
  for (const KeyElsewhere& needed : must_answer(settings, wish)) {
    Result<HttpAnswer> answer = fail(Code::kInvalid, "no external CA is configured for it");
    for (const auto& url : urls_for(wish.external, needed.certificate, settings)) {
      answer = co_await ask_outside({.method = "GET", .url = url, .authorities = needed.certificate});
      if (answer) break;
    }
    if (!answer)
      co_return fail(Code::kInvalid,
                     "rpc error: code = InvalidArgument desc = there must be at least one valid, reachable "
                     "external CA corresponding to the " +
                         needed.name + " CA certificate: " + answer.error().message);
  }
  co_return wish;
}

Result<> SwarmNode::change_authority(ClusterSettings& settings, const AuthorityWish& wish) const {
  const Store& store = manager_->store();
  if (!wish.external.empty()) TRYV(check_managers_know(store, "external CAs", kRelease5));
  const bool own = !wish.own.certificate.empty();
  if (own) TRYV(check_nodes_know(store, "custom root CAs", kRelease5));
  // Also of a newer node while an older one leads, which does not write down what it says.
  if (own || wish.fresh)
    for (const auto& [id, node] : store.nodes)
      if (const auto& d = node.description; d.trusts.empty() && !d.engine_version.empty())
        return fail(
            Code::kUnsupported,
            "node " + d.hostname + " has not reported support for CA rotation: upgrade all nodes first");
  return take_wish(parts_.crypto, wish, parts_.entropy.swarm_id(), settings);
}

// ---- every node

void SwarmNode::follow_authorities(const std::string& told) {
  told_authorities_ = told;
  watch_authorities();
}

void SwarmNode::watch_authorities() {
  const bool news = !told_authorities_.empty() && told_authorities_ != ca_;
  if (stopping_ || authority_timer_ || (!news && single_certificates(ca_).size() < 2)) return;
  authority_timer_ = parts_.loop.call_after((news ? 50ms : kPoll) + authority_pause_, [this] {
    authority_timer_.reset();
    scope_.spawn(tend_authorities());
  });
}

Result<> SwarmNode::trust_authorities(const std::string& told) {
  TRYV(parts_.crypto.issuer(certificate_, told));  // else it waits for a new certificate
  TRYV(take_certificate(certificate_, key_, told));
  if (worker_) worker_->greet_again();
  return {};
}

// A full disk, or an external authority that does not answer, is not asked twice a second by every node.
void SwarmNode::pace_authorities(bool done) {
  authority_pause_ = done ? 0s : std::min<Duration>(authority_pause_ * 2 + kStep, kLongestPause);
}

Task<void> SwarmNode::tend_authorities() {
  const bool free = !busy_ && !changing_role_;
  if (free && !told_authorities_.empty() && told_authorities_ != ca_) {
    const auto taken = trust_authorities(told_authorities_);
    if (!taken) log::warn("msg=\"failed to update trusted CAs\" error=\"{}\"", taken.error().message);
    pace_authorities(taken.has_value());
  }
  if (const auto issuer = parts_.crypto.issuer(certificate_, ca_);
      free && issuer && !ca_.starts_with(*issuer)) {
    changing_role_ = true;
    const std::string before = certificate_;
    co_await renew_in_time();
    pace_authorities(certificate_ != before);
    if (worker_) worker_->greet_again();
  }
  if (const ManagerPtr manager = manager_; manager && manager->leads())
    if (auto moved = co_await move_authority(manager); !moved)
      log::warn("msg=\"failed to advance the root CA rotation\" error=\"{}\"", moved.error().message);
  watch_authorities();
}

// ---- the leader

Task<Result<>> SwarmNode::move_authority(ManagerPtr manager) {
  ClusterSettings next = manager->store().cluster;
  const bool begins = !next.next_ca_certificate.empty();
  if (!begins && next.last_ca_certificate.empty()) co_return Result<>{};
  CO_TRY(const std::string wanted,
         parts_.crypto.fingerprint(begins ? next.next_ca_certificate : next.ca_certificate));
  // A node names first whom it takes for the one that signs. What it said while another one signed does not
  // count: on the way back to that one it would pass for news, though the node may have renewed since.
  CO_TRY(const std::string signs, parts_.crypto.fingerprint(next.ca_certificate));
  const bool all = std::ranges::all_of(manager->store().nodes, [&](const auto& entry) {
    const NodeDescription& d = entry.second.description;
    return d.trusts.starts_with(signs) && (begins ? d.trusts.contains(wanted) : d.issuer == wanted);
  });
  if (!all) co_return Result<>{};
  if (begins)
    let_next_sign(next);
  else
    next.last_ca_certificate.clear();
  Command command;
  command.time = parts_.loop.wall_now();
  const uint64_t version = next.meta.version;
  command.put(Kind::kCluster, std::move(next), version);
  CO_TRYV(co_await manager->propose(std::move(command)));
  log::info("msg=\"{}\"", begins ? "root CA rotation: the new CA now signs certificates"
                                 : "root CA rotation complete: the old CA is no longer trusted");
  co_return Result<>{};
}

}  // namespace panal
