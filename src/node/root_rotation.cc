// Rotates the root CA without downtime, in three phases: every node trusts the new root, every node gets a
// certificate from it, and every node drops the old root. The leader starts the next phase when all nodes
// have reported that they finished the current one. As in SwarmKit, a node that is down blocks the rotation.
#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "node/swarm_node.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr Duration kRotationPollInterval = 200ms, kRotationBackoffStep = 500ms,
                          kMaxRotationBackoff = 30s;

NodeDescription SwarmNode::describe() const {
  NodeDescription description = deps_.executor.describe();
  std::vector<std::string> trusted;
  for (const auto& root : split_certificates(ca_))
    if (auto fingerprint = deps_.crypto.fingerprint(root)) trusted.push_back(*fingerprint);
  description.trusted_fingerprints = panal::join(trusted, " ");
  if (auto issuer = deps_.crypto.find_issuer(certificate_, ca_))
    description.issuer_fingerprint = deps_.crypto.fingerprint(*issuer).value_or("");
  return description;
}

Task<Result<CaConfig>> SwarmNode::validate_ca_config(CaConfig requested, ClusterSettings settings) {
  CO_TRY(CaConfig config, normalize_ca_config(deps_.crypto, std::move(requested), deps_.loop.wall_now()));
  for (const ExternalRoot& root : required_external_roots(settings, config)) {
    Result<HttpResponse> response = fail(Code::kInvalid, "no external CA is configured for it");
    for (const auto& url : external_ca_urls(config.external, root.certificate, settings)) {
      response = co_await call_external_ca({.method = "GET", .url = url, .ca_bundle = root.certificate});
      if (response) break;
    }
    if (!response)
      co_return fail(Code::kInvalid,
                     "rpc error: code = InvalidArgument desc = there must be at least one valid, reachable "
                     "external CA corresponding to the " +
                         root.name + " CA certificate: " + response.error().message);
  }
  co_return config;
}

Result<> SwarmNode::apply_ca_config(ClusterSettings& settings, const CaConfig& config) const {
  const Store& store = manager_->store();
  if (!config.external.empty()) TRYV(check_managers_support(store, "external CAs", kRelease5));
  const bool has_custom_root = !config.root.certificate.empty();
  if (has_custom_root) TRYV(check_nodes_support(store, "custom root CAs", kRelease5));
  // This also rejects an upgraded node while the leader runs an older release, because that leader does not
  // store the reported trust bundle.
  if (has_custom_root || config.generate_root)
    for (const auto& [id, node] : store.nodes)
      if (const auto& d = node.description; d.trusted_fingerprints.empty() && !d.engine_version.empty())
        return fail(
            Code::kUnsupported,
            "node " + d.hostname + " has not reported support for CA rotation: upgrade all nodes first");
  return update_ca_settings(deps_.crypto, config, deps_.entropy.swarm_id(), settings);
}

// ---- On every node

void SwarmNode::set_desired_trust_bundle(const std::string& bundle) {
  desired_trust_bundle_ = bundle;
  schedule_ca_reconcile();
}

void SwarmNode::schedule_ca_reconcile() {
  const bool bundle_changed = !desired_trust_bundle_.empty() && desired_trust_bundle_ != ca_;
  if (stopping_ || ca_timer_ || (!bundle_changed && split_certificates(ca_).size() < 2)) return;
  ca_timer_ = deps_.loop.call_after((bundle_changed ? 50ms : kRotationPollInterval) + ca_backoff_, [this] {
    ca_timer_.reset();
    scope_.spawn(reconcile_cas());
  });
}

Result<> SwarmNode::update_trust_bundle(const std::string& bundle) {
  TRYV(deps_.crypto.find_issuer(certificate_,
                                bundle));  // The bundle must still cover the current certificate.
  TRYV(store_certificate(certificate_, key_, bundle));
  if (agent_) agent_->restart_session();
  return {};
}

// Backs off after a failure, so that the nodes do not retry twice a second against a full disk or an
// unreachable external CA.
void SwarmNode::update_ca_backoff(bool succeeded) {
  ca_backoff_ =
      succeeded ? 0s : std::min<Duration>(ca_backoff_ * 2 + kRotationBackoffStep, kMaxRotationBackoff);
}

Task<void> SwarmNode::reconcile_cas() {
  const bool is_idle = !busy_ && !changing_role_;
  if (is_idle && !desired_trust_bundle_.empty() && desired_trust_bundle_ != ca_) {
    const auto updated = update_trust_bundle(desired_trust_bundle_);
    if (!updated) log::warn("msg=\"failed to update trusted CAs\" error=\"{}\"", updated.error().message);
    update_ca_backoff(updated.has_value());
  }
  if (const auto issuer = deps_.crypto.find_issuer(certificate_, ca_);
      is_idle && issuer && !ca_.starts_with(*issuer)) {
    changing_role_ = true;
    const std::string before = certificate_;
    co_await renew_current_certificate();
    update_ca_backoff(certificate_ != before);
    if (agent_) agent_->restart_session();
  }
  if (const ManagerPtr manager = manager_; manager && manager->is_leader())
    if (auto advanced = co_await advance_root_rotation(manager); !advanced)
      log::warn("msg=\"failed to advance the root CA rotation\" error=\"{}\"", advanced.error().message);
  schedule_ca_reconcile();
}

// ---- On the leader

Task<Result<>> SwarmNode::advance_root_rotation(ManagerPtr manager) {
  ClusterSettings next = manager->store().cluster;
  const bool is_distributing = !next.next_ca_certificate.empty();
  if (!is_distributing && next.previous_ca_certificate.empty()) co_return Result<>{};
  CO_TRY(const std::string target,
         deps_.crypto.fingerprint(is_distributing ? next.next_ca_certificate : next.ca_certificate));
  // A node lists the root that it believes to be the signer first. A report from the time of another signer
  // does not count: if the swarm rotates back to that signer, the old report would look current although the
  // node may have renewed since.
  CO_TRY(const std::string signer, deps_.crypto.fingerprint(next.ca_certificate));
  const bool all_nodes_ready = std::ranges::all_of(manager->store().nodes, [&](const auto& entry) {
    const NodeDescription& d = entry.second.description;
    return d.trusted_fingerprints.starts_with(signer) &&
           (is_distributing ? d.trusted_fingerprints.contains(target) : d.issuer_fingerprint == target);
  });
  if (!all_nodes_ready) co_return Result<>{};
  if (is_distributing)
    promote_next_root(next);
  else
    next.previous_ca_certificate.clear();
  Command command;
  command.time = deps_.loop.wall_now();
  const uint64_t version = next.meta.version;
  command.put(Kind::kCluster, std::move(next), version);
  CO_TRYV(co_await manager->propose(std::move(command)));
  log::info("msg=\"{}\"", is_distributing ? "root CA rotation: the new CA now signs certificates"
                                          : "root CA rotation complete: the old CA is no longer trusted");
  co_return Result<>{};
}

}  // namespace panal
