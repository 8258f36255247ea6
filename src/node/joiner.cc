#include "node/joiner.h"

#include "base/log.h"
#include "base/version.h"
#include "ca/join_messages.h"
#include "io/dial_error.h"

namespace panal {

// The first two are Docker's.
static constexpr Duration kJoinTimeout = 20s;
static constexpr Duration kJoinRetryInterval = 2s;
static constexpr Duration kJoinCallTimeout = 15s;

struct Joiner::Attempt {
  JoinOptions options;
  JoinToken token;
  NetworkFacts network;
  std::string key;     // The private key of the last CSR.
  std::string remote;  // The last manager that was called.
  std::string last_error;
  bool detached = false;  // The user's request has timed out.
  std::optional<Result<>> result;
  Event finished;
  CancelToken cancel;
};

// As in Docker, a refused connection fails the join at once, unless the attempt already runs in the
// background.
static bool is_retryable_join_error(const Error& error, bool in_background) {
  if (error.code == Code::kTimeout || error.is(kNoRouteToHost)) return true;
  return in_background && error.code == Code::kUnavailable;
}

Task<Result<>> Joiner::join(JoinOptions options) {
  CO_TRYV(
      next(deps_.identity.state(), membership::Request::kJoin));  // This error precedes those of the options.
  CO_TRY(const AttemptPtr attempt, make_attempt(std::move(options)));
  CO_TRYV(deps_.identity.request(membership::Request::kJoin));
  pending_ = attempt;
  deps_.background.spawn(run(attempt));

  // The timeout applies only until the node is admitted; the remaining steps have their own.
  const auto has_result = [&attempt] { return attempt->result.has_value(); };
  (void)co_await attempt->finished.wait_until(deps_.loop, has_result, kJoinTimeout);
  if (pending_ != attempt) (void)co_await attempt->finished.wait_until(deps_.loop, has_result);
  if (attempt->result) co_return *attempt->result;

  attempt->detached = true;
  co_return fail(Code::kUnavailable,
                 "Timeout was reached before node joined. The attempt to join the swarm will continue in the "
                 "background. Use the \"docker info\" command to see the current swarm status of your node.");
}

void Joiner::cancel() {
  if (const AttemptPtr attempt = std::exchange(pending_, nullptr)) attempt->cancel.cancel();
}

std::optional<PendingJoin> Joiner::pending_join() const {
  if (!pending_ || !pending_->detached) return std::nullopt;
  return PendingJoin{pending_->remote.empty() ? pending_->options.remotes.front() : pending_->remote,
                     pending_->last_error};
}

// Validates the options, except for the addresses, whose check may need a name lookup.
Result<Joiner::AttemptPtr> Joiner::make_attempt(JoinOptions options) const {
  if (options.remotes.empty()) return fail(Code::kInvalid, "at least 1 RemoteAddr is required to join");
  for (auto& remote : options.remotes) {
    const auto address = parse_host_port(remote, kManagementPort);
    if (!address || address->host.empty())
      return fail(Code::kInvalid, "invalid remoteAddr \"" + remote + "\"");
    remote = address->text();
  }

  auto attempt = std::make_shared<Attempt>();
  if (!options.token.empty()) {  // Docker reports a missing token only after it has reached a manager.
    TRY(attempt->token, parse_join_token(options.token));
  }

  attempt->options = std::move(options);
  return attempt;
}

// Repeats the join request until it succeeds, fails permanently or is cancelled. It then completes the join,
// and stores the result in the attempt.
Task<void> Joiner::run(AttemptPtr attempt) {
  Result<JoinResponse> response = co_await request_admission(attempt);
  while (!response && pending_ == attempt && is_retryable_join_error(response.error(), attempt->detached)) {
    attempt->last_error = response.error().message;
    log::info("no manager has responded to the join request; retrying",
              {{"error", response.error().message}});
    if (co_await sleep_unless_cancelled(deps_.loop, kJoinRetryInterval, attempt->cancel))
      response = co_await request_admission(attempt);
  }

  Result<> result = fail(Code::kCancelled, "the attempt to join the swarm was canceled");
  if (pending_ == attempt) {
    pending_.reset();
    if (auto admission = response ? make_admission(*attempt, *response) : fail(response.error()))
      result = co_await deps_.on_admitted(std::move(*admission));
    else
      result = fail(admission.error());
    if (!result)
      deps_.identity.observe(membership::JoinFailed{attempt->detached ? result.error().message : ""});
  }
  attempt->result = std::move(result);
  attempt->finished.notify(deps_.loop);
}

// Sends a CSR and the token's secret to each remote in turn, and checks that the responding manager's root CA
// matches the token.
Task<Result<JoinResponse>> Joiner::request_admission(AttemptPtr attempt) {
  CO_TRY(attempt->network, co_await gather_network_facts(deps_.network, attempt->options.advertise));
  CO_TRYV(check_address_options(address_options(attempt->options), attempt->network));
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(/*key=*/""));
  attempt->key = csr.key;
  const std::string request =
      encode_json(JoinRequest{.secret = attempt->token.secret,
                              .csr = csr.certificate,
                              .availability = std::string(name_of(attempt->options.availability)),
                              .version = kVersion,
                              .node_id = attempt->options.node_id});

  Result<std::string> body = fail(Code::kUnavailable, "no manager address was given");
  for (const auto& remote : attempt->options.remotes) {
    attempt->remote = remote;
    body = co_await deps_.transport.call_pinned(remote, kJoinMethod, request, attempt->token.fingerprint,
                                                kJoinCallTimeout);
    if (body || attempt->cancel.is_cancelled()) break;
  }
  const bool is_unreachable = !body && is_retryable_join_error(body.error(), /*in_background=*/true);
  // Once a manager is reachable, a missing token is the error to report.
  if (attempt->options.token.empty() && !is_unreachable) co_return fail(join_token_required_error());
  if (!body) co_return fail(body.error());

  CO_TRY(auto response, decode_json<JoinResponse>(*body));
  CO_TRY(const std::string fingerprint, deps_.crypto.fingerprint(response.ca));
  if (fingerprint != attempt->token.fingerprint)
    co_return fail(Code::kForbidden,
                   "the manager's root CA does not match the join token: check that the token belongs to "
                   "this swarm and is current");
  co_return response;
}

Result<Admission> Joiner::make_admission(const Attempt& attempt, const JoinResponse& response) const {
  const auto addresses =
      choose_addresses(address_options(attempt.options), attempt.network, response.address);
  // The options have been validated, so only the detection of an address to advertise can still fail. The
  // docker CLI appends this hint to a failed init, but not to a join.
  if (!addresses)
    return fail(addresses.error().code, addresses.error().message + " - specify one with --advertise-addr");

  Admission admission{{*addresses}, {response.certificate, attempt.key, response.ca}};
  admission.membership.node_id = response.node_id;
  admission.membership.cluster_id = response.cluster_id;
  admission.membership.role = response.role;
  admission.membership.data_port = response.data_port;
  admission.membership.managers = response.managers;
  admission.membership.join_hosts = attempt.options.remotes;
  if (response.has_tunnel) admission.tunnel_remote = attempt.remote;
  return admission;
}

}  // namespace panal
