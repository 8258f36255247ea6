#include "ca/renewer.h"

#include <algorithm>

#include "base/log.h"
#include "ca/join_messages.h"

namespace panal {

static constexpr Duration kFirstRenewalCheck = 5s;
static constexpr Duration kMaxRenewalCheckInterval = 1h;  // The wall clock can step.
static constexpr Duration kMinRenewalRetry = 10s;
static constexpr Duration kMaxRenewalRetry = 1min;
// A failing role change releases the identity lock for only two seconds between its attempts. It may fail
// because the certificate has expired, so the renewal must not miss that pause.
static constexpr Duration kIdentityLockPollInterval = 1s;
static constexpr Duration kRenewalTimeout = 15s;  // Includes a call to an external CA.

WallTime renewal_time(WallTime issued, WallTime expires, uint64_t random) {
  const Duration tenth = (expires - issued) / 10;
  return issued + tenth * 5 + tenth * 3 / 1000 * static_cast<int64_t>(random % 1000);
}

// ---- Scheduling

void CertificateRenewer::schedule(const Crypto::Subject& subject) {
  renew_at_ = renewal_time(subject.issued, subject.expires, deps_.entropy.number());
  check_after(kFirstRenewalCheck);
}

void CertificateRenewer::schedule_soon() {
  renew_at_ = deps_.loop.wall_now();
  check_after(kFirstRenewalCheck);
}

void CertificateRenewer::cancel() {
  if (timer_) deps_.loop.cancel(*std::exchange(timer_, std::nullopt));
}

void CertificateRenewer::stop() {
  stopping_ = true;
  cancel();
}

// Sets a timer that starts the renewal if it is due and the identity lock is free, and that otherwise sets
// itself again.
void CertificateRenewer::check_after(Duration delay) {
  if (stopping_) return;
  cancel();
  timer_ = deps_.loop.call_after(delay, [this] {
    timer_.reset();
    const Duration remaining = renew_at_ - deps_.loop.wall_now();
    if (remaining > 0s)
      check_after(std::min(remaining, kMaxRenewalCheckInterval));
    else if (deps_.identity.lock().is_held())
      check_after(kIdentityLockPollInterval);
    else
      deps_.background.spawn(renew_now());
  });
}

// Retries get more frequent as the expiry approaches, because an expired certificate disconnects the node.
Duration CertificateRenewer::retry_delay() const {
  const auto subject = deps_.crypto.subject(deps_.identity.credentials().certificate);
  if (!subject) return kMaxRenewalRetry;
  const Duration remaining = subject->expires - deps_.loop.wall_now();
  return std::clamp<Duration>(remaining / 10, kMinRenewalRetry, kMaxRenewalRetry);
}

// ---- Renewing

Task<void> CertificateRenewer::renew_now() {
  NodeIdentity& identity = deps_.identity;
  identity.lock().changing_certificate = true;
  const auto renewed = co_await renew(identity.membership().role);
  identity.lock().changing_certificate = false;

  if (renewed) {
    log::info("certificate renewed", {{"node", identity.membership().node_id}});
  } else {
    log::warn("failed to renew the node certificate; retrying", {{"error", renewed.error().message}});
    check_after(retry_delay());
  }
  deps_.on_identity_lock_released();
}

Task<Result<>> CertificateRenewer::renew(NodeRole role) {
  // The empty argument generates a new private key. `csr.certificate` holds the CSR.
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(""));
  Result<Issued> issued =
      co_await (can_issue_locally(role) ? issue_locally(csr, role) : request_renewal(csr, role));
  // An expired certificate is renewed even if the managers know the node in another role.
  if (!issued)
    if (auto recovered = co_await renew_expired()) issued = std::move(recovered);
  if (!issued) co_return fail(issued.error());

  Membership& membership = deps_.identity.membership();
  const NodeRole previous_role = membership.role;
  // renew_expired() may return a certificate for another role. It is kept, but the node's role stays.
  if (issued->role == role) membership.role = role;
  if (auto saved = deps_.identity.replace_credentials(issued->credentials, deps_.loop.wall_now()); !saved) {
    membership.role = previous_role;
    co_return saved;
  }

  if (issued->role != role)
    co_return fail(Code::kConflict, "this node's certificate was renewed, but its role is not " +
                                        std::string(name_of(role)) + " yet");
  co_return Result<>{};
}

// Returns true if this node can issue its own certificate for `role` instead of asking another manager. A
// manager signs its own certificate, even after the old one has expired. So does a demoted manager that is
// still a Raft member, because its removal may need its vote. The store may predate a root rotation, so it
// must match the trust bundle from the leader.
bool CertificateRenewer::can_issue_locally(NodeRole role) const {
  const Store* store = deps_.cluster.local_store();
  const Node* self = store ? store->node(deps_.identity.membership().node_id) : nullptr;
  if (!self) return false;
  const bool has_role =
      self->spec.role == role || (role == NodeRole::kManager && deps_.cluster.is_raft_member());
  return has_role && deps_.identity.credentials().ca_bundle.starts_with(store->cluster.ca_certificate);
}

Task<Result<CertificateRenewer::Issued>> CertificateRenewer::issue_locally(KeyPair csr, NodeRole role) {
  const NodeIdentity& identity = deps_.identity;
  CO_TRY(const std::string certificate,
         co_await deps_.ca.issue(deps_.cluster.local_store()->cluster, csr.certificate,
                                 identity.membership().node_id, role));
  co_return Issued{role, {certificate, csr.key, identity.credentials().ca_bundle}};
}

// Asks the managers in turn for a certificate, until one issues it for `role`.
Task<Result<CertificateRenewer::Issued>> CertificateRenewer::request_renewal(KeyPair csr, NodeRole role) {
  const std::string request = encode_json(JoinRequest{.csr = csr.certificate});
  Error last_error{Code::kUnavailable, "no manager responded"};
  for (const auto& address : deps_.cluster.manager_addresses()) {
    const auto body = co_await deps_.transport.call(address, kRenewMethod, request, kRenewalTimeout);
    const auto response = body ? decode_json<JoinResponse>(*body) : fail(body.error());
    if (!response)
      last_error = response.error();
    else if (response->role != role)
      last_error = {Code::kConflict, "manager " + address + " has not yet seen this node's role change to " +
                                         std::string(name_of(role))};
    else
      co_return Issued{role, {response->certificate, csr.key, response->ca}};
  }
  co_return fail(last_error);
}

// Obtains a new certificate for the current key, and fails unless the current certificate has expired.
// Managers reject an expired certificate for TLS, so the node connects without one and proves its identity
// with a CSR for the same key.
Task<Result<CertificateRenewer::Issued>> CertificateRenewer::renew_expired() {
  const NodeCredentials current = deps_.identity.credentials();
  CO_TRY(const Crypto::Subject subject, deps_.crypto.subject(current.certificate));
  if (subject.expires > deps_.loop.wall_now())
    co_return fail(Code::kInvalid, "the node certificate has not expired");

  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(current.key));
  const std::string request =
      encode_json(JoinRequest{.csr = csr.certificate, .certificate = current.certificate});
  Error last_error{Code::kUnavailable, "no manager responded"};
  // A rotation may have changed the root that the managers present, so try to pin each trusted one.
  for (const auto& root : split_certificates(current.ca_bundle)) {
    CO_TRY(const std::string pin, deps_.crypto.fingerprint(root));
    for (const auto& address : deps_.cluster.recovery_addresses()) {
      const auto body =
          co_await deps_.transport.call_pinned(address, kJoinMethod, request, pin, kRenewalTimeout);
      const auto response = body ? decode_json<JoinResponse>(*body) : fail(body.error());
      if (response) co_return Issued{response->role, {response->certificate, current.key, response->ca}};
      last_error = response.error();
    }
  }
  co_return fail(last_error);
}

}  // namespace panal
