#include "node/root_rotation.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static constexpr Duration kBundleUpdateDelay = 50ms;
static constexpr Duration kRotationPollInterval = 200ms;

std::optional<ClusterSettings> next_rotation_phase(const Store& store, Crypto& crypto) {
  const RotationStatus status = rotation_status(store, crypto);
  if (!status.is_in_progress || !status.blocking_nodes.empty()) return std::nullopt;

  ClusterSettings next = store.cluster;
  if (!next.next_ca_certificate.empty())
    promote_next_root(next);
  else
    next.previous_ca_certificate.clear();
  return next;
}

RootRotation::RootRotation(Deps deps) : deps_(deps), timer_(deps_.loop, deps_.stop) {
  deps_.agent.assignments_received.subscribe_permanently([this](const Assignments& assignments) {
    desired_bundle_ = assignments.ca_bundle;
    schedule();
  });
}

void RootRotation::schedule() {
  if (timer_.is_pending()) return;
  const bool is_outdated = is_bundle_outdated();
  // A current bundle with a single root means that no rotation is in progress.
  if (!is_outdated && split_certificates(deps_.identity.credentials().ca_bundle).size() < 2) return;
  timer_.start((is_outdated ? kBundleUpdateDelay : kRotationPollInterval) + retry_delay_,
               [this] { deps_.background.spawn(reconcile()); });
}

bool RootRotation::is_bundle_outdated() const {
  return !desired_bundle_.empty() && desired_bundle_ != deps_.identity.credentials().ca_bundle;
}

// Runs this node's next steps of a rotation: it adopts the leader's bundle, renews a certificate from an old
// root, and on the leader starts the next phase.
Task<void> RootRotation::reconcile() {
  // During another operation on the membership, these steps wait for the next poll.
  const bool can_change_identity = deps_.identity.state().phase == membership::Phase::kActive;
  if (can_change_identity && is_bundle_outdated()) {
    const auto updated = update_bundle();
    if (!updated) log::warn("failed to update trusted CAs", {{"error", updated.error().message}});
    update_backoff(updated.has_value());
  }

  if (can_change_identity && needs_new_certificate()) {
    const std::string previous = deps_.identity.credentials().certificate;
    co_await deps_.renewer.renew_now();
    update_backoff(deps_.identity.credentials().certificate != previous);
    deps_.agent.restart_session();  // A new session reports the fingerprints.
  }

  if (deps_.host.manager() && deps_.host.manager()->is_leader())
    if (const auto advanced = co_await advance(); !advanced)
      log::warn("failed to advance the root CA rotation", {{"error", advanced.error().message}});
  schedule();
}

Result<> RootRotation::update_bundle() {
  NodeCredentials credentials = deps_.identity.credentials();
  // A bundle that does not cover the current certificate has to wait for the next renewal.
  TRYV(deps_.crypto.find_issuer(credentials.certificate, desired_bundle_));
  credentials.ca_bundle = desired_bundle_;
  TRYV(deps_.identity.replace_credentials(std::move(credentials), deps_.loop.wall_now()));
  deps_.agent.restart_session();
  return {};
}

// Returns true if a trusted root other than the one that signs has issued this node's certificate. The first
// root of the bundle is the one that signs.
bool RootRotation::needs_new_certificate() const {
  const NodeCredentials& credentials = deps_.identity.credentials();
  const auto issuer = deps_.crypto.find_issuer(credentials.certificate, credentials.ca_bundle);
  return issuer && !credentials.ca_bundle.starts_with(*issuer);
}

// Commits the next phase of the rotation if all nodes are ready for it. This node must be the leader.
Task<Result<>> RootRotation::advance() {
  const ManagerPtr manager = deps_.host.manager();
  auto next = next_rotation_phase(manager->store(), deps_.crypto);
  if (!next) co_return Result<>{};
  const bool promotes_root = next->ca_certificate != manager->store().cluster.ca_certificate;

  Command command;
  command.time = deps_.loop.wall_now();
  const uint64_t version = next->meta.version;
  command.put(Kind::kCluster, std::move(*next), version);
  CO_TRYV(co_await manager->propose(std::move(command)));
  log::info(promotes_root ? "root CA rotation: the new CA now signs certificates"
                          : "root CA rotation complete: the old CA is no longer trusted");
  co_return Result<>{};
}

// Without a backoff, every node would retry several times a second against a full disk or an unreachable
// external CA.
void RootRotation::update_backoff(bool succeeded) {
  if (succeeded) backoff_.reset();
  retry_delay_ = succeeded ? 0s : backoff_.next_delay();
}

}  // namespace panal
