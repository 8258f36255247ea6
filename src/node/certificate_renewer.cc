#include "node/certificate_renewer.h"

#include <algorithm>

#include "base/log.h"
#include "ca/join_messages.h"

namespace panal {

static constexpr Duration kFirstRenewalCheck = 5s;
static constexpr Duration kMaxRenewalCheckInterval = 1h;  // The wall clock can step.
static constexpr Duration kMinRenewalRetry = 10s;
static constexpr Duration kMaxRenewalRetry = 1min;
// A failing role change pauses for only two seconds between its attempts. It may fail because the certificate
// has expired, so the renewal must not miss that pause.
static constexpr Duration kBusyPollInterval = 1s;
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

// Starts the renewal once it is due and no other operation is in progress.
void CertificateRenewer::check_after(Duration delay) {
  timer_.start(delay, [this] {
    const Duration remaining = renew_at_ - deps_.loop.wall_now();
    if (remaining > 0s)
      check_after(std::min(remaining, kMaxRenewalCheckInterval));
    else if (deps_.identity.state().phase != membership::Phase::kActive)
      check_after(kBusyPollInterval);
    else
      deps_.background.spawn(renew_now());
  });
}

// Retries get more frequent as the expiry approaches, because an expired certificate disconnects the node.
Duration CertificateRenewer::retry_delay() const {
  const auto& subject = deps_.identity.certificate();
  if (!subject) return kMaxRenewalRetry;
  const Duration remaining = subject->expires - deps_.loop.wall_now();
  return std::clamp<Duration>(remaining / 10, kMinRenewalRetry, kMaxRenewalRetry);
}

// ---- Renewing

Task<void> CertificateRenewer::renew_now() {
  NodeIdentity& identity = deps_.identity;
  if (!identity.request(membership::Request::kRenew)) co_return;
  const auto renewed = co_await renew(identity.membership().role);
  identity.observe(membership::Finished{});

  if (renewed) {
    log::info("certificate renewed", {{"node", identity.membership().node_id}});
  } else {
    log::warn("failed to renew the node certificate; retrying", {{"error", renewed.error().message}});
    check_after(retry_delay());
  }
  renewal_ended.emit();
}

Task<Result<>> CertificateRenewer::renew(NodeRole role) {
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(/*key=*/""));
  Result<Issued> issued =
      co_await (can_issue_locally(role) ? issue_locally(csr, role) : request_renewal(csr, role));
  // An expired certificate is renewed even if the managers know the node in another role.
  if (!issued)
    if (auto recovered = co_await renew_expired()) issued = std::move(recovered);
  if (!issued) co_return fail(issued.error());

  const NodeRole previous_role = deps_.membership().role;
  // renew_expired() may return a certificate for another role. It is kept, but the node's role stays.
  if (issued->role == role) deps_.identity.observe(membership::RoleChanged{role});
  if (auto saved = deps_.identity.replace_credentials(issued->credentials, deps_.loop.wall_now()); !saved) {
    deps_.identity.observe(membership::RoleChanged{previous_role});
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
  const Store* store = deps_.host.manager() ? &deps_.host.manager()->store() : nullptr;
  const Node* self = store ? store->node(deps_.identity.membership().node_id) : nullptr;
  if (!self) return false;
  const bool has_role =
      self->spec.role == role || (role == NodeRole::kManager && deps_.host.is_raft_member());
  return has_role && deps_.identity.credentials().ca_bundle.starts_with(store->cluster.ca_certificate);
}

Task<Result<CertificateRenewer::Issued>> CertificateRenewer::issue_locally(KeyPair csr, NodeRole role) {
  const NodeIdentity& identity = deps_.identity;
  CO_TRY(const std::string certificate,
         co_await deps_.ca.issue(deps_.host.manager()->store().cluster, csr.certificate,
                                 identity.membership().node_id, role));
  co_return Issued{role, {certificate, csr.key, identity.credentials().ca_bundle}};
}

// Asks the managers in turn for a certificate, until one issues it for `role`.
Task<Result<CertificateRenewer::Issued>> CertificateRenewer::request_renewal(KeyPair csr, NodeRole role) {
  const std::string request = encode_json(JoinRequest{.csr = csr.certificate});
  Error last_error{Code::kUnavailable, "no manager responded"};
  for (const auto& address : deps_.client.manager_addresses()) {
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

// A node whose certificate has expired may be unable to enter the tunnel, so the addresses outside it come
// first. On either transport, it cannot ask a join host whether a manager is there.
std::vector<std::string> CertificateRenewer::recovery_addresses() const {
  const bool uses_tunnel = deps_.swarm_transport.settings().uses_tunnel();
  const std::vector<std::string> managers = deps_.client.manager_addresses();
  std::vector<std::string> addresses =
      uses_tunnel ? deps_.swarm_transport.outer_manager_addresses() : managers;
  for (const std::string& address : uses_tunnel ? managers : deps_.membership().join_hosts)
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  return addresses;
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
    for (const auto& address : recovery_addresses()) {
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
