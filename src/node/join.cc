// Implements `docker swarm join`. The node retries until a manager responds or the user cancels the attempt.
#include "base/log.h"
#include "base/version.h"
#include "ca/join_token.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kJoinTimeout = 20s, kJoinRetryInterval = 2s;  // As in Docker.

struct SwarmNode::JoinAttempt {
  JoinOptions options;
  JoinToken token;
  std::string key;  // The private key of the last CSR.
  std::optional<Result<>> result;
  bool detached = false;  // The attempt continues in the background.
  Event ended;
};

// As in Docker, a refused connection fails the join at once, unless the attempt already runs in the
// background.
static bool is_retryable_join_error(const Error& error, bool in_background) {
  if (error.code == Code::kTimeout || error.message.find("no route to host") != std::string::npos)
    return true;
  return in_background && error.code == Code::kUnavailable;
}

// Prefers the address that the manager observed, if it belongs to this host. Behind NAT it does not, and the
// host's only address is the better guess.
Result<HostPort> SwarmNode::choose_advertise_address(const JoinOptions& options,
                                                     const std::string& observed) const {
  TRY(const HostAddresses host, deps_.host_addresses());
  TRY(const HostPort listen, listen_address(host, options.listen));
  for (const auto& [interface, address] : host)
    if (options.advertise.empty() && address == observed) return HostPort{observed, listen.port};
  auto advertised = advertised_address(host, options.advertise, listen.port, options.bridges);
  if (advertised || !options.advertise.empty()) return advertised;
  if (!observed.empty()) return HostPort{observed, listen.port};
  // The docker CLI appends this hint to a failed init, but not to a failed join.
  return fail(advertised.error().code, advertised.error().message + " - specify one with --advertise-addr");
}

Task<Result<JoinResponse>> SwarmNode::request_join(std::shared_ptr<JoinAttempt> attempt) {
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(""));
  attempt->key = csr.key;
  const JoinRequest join_request{attempt->token.secret, csr.certificate,
                                 std::string(name_of(attempt->options.availability)), "",
                                 std::string(kVersion)};
  Result<std::string> response = fail(Code::kUnavailable, "no manager address was given");
  for (const auto& remote : attempt->options.remotes) {
    response = co_await deps_.transport.call_pinned(
        remote, "/panal.Join/Certificate", encode_json(join_request), attempt->token.fingerprint, 15s);
    if (response || join_attempt_ != attempt) break;
  }
  const bool unreachable = !response && is_retryable_join_error(response.error(), true);
  if (attempt->options.token.empty() && !unreachable) CO_TRYV(parse_join_token(""));
  if (!response) co_return std::unexpected(response.error());
  CO_TRY(auto joined, decode_json<JoinResponse>(*response));
  CO_TRY(const std::string fingerprint, deps_.crypto.fingerprint(joined.ca));
  if (fingerprint != attempt->token.fingerprint)
    co_return fail(Code::kForbidden,
                   "the manager's root CA does not match the join token: check that the token belongs to "
                   "this swarm and is current");
  co_return joined;
}

Task<void> SwarmNode::run_join_attempt(std::shared_ptr<JoinAttempt> attempt) {
  Result<JoinResponse> joined = co_await request_join(attempt);
  while (!joined && join_attempt_ == attempt && is_retryable_join_error(joined.error(), attempt->detached)) {
    log::info("msg=\"no manager has responded to the join request; retrying\" error=\"{}\"",
              joined.error().message);
    co_await deps_.loop.sleep(kJoinRetryInterval);
    if (join_attempt_ == attempt) joined = co_await request_join(attempt);
  }
  Result<> done = fail(Code::kCancelled, "the attempt to join the swarm was canceled");
  if (join_attempt_ == attempt) {
    join_attempt_.reset();
    const auto advertised = joined ? choose_advertise_address(attempt->options, joined->address)
                                   : std::unexpected(joined.error());
    done = advertised
               ? co_await complete_join(attempt->options, *advertised, attempt->key, std::move(*joined))
               : std::unexpected(advertised.error());
    if (!done && attempt->detached) joining_error_ = done.error().message;
  }
  attempt->result = std::move(done);
  attempt->ended.notify(deps_.loop);
}

Task<Result<>> SwarmNode::join(JoinOptions options) {
  if (busy_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (is_active() || join_attempt_)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and "
                   "join another one.");
  if (options.remotes.empty()) co_return fail(Code::kInvalid, "at least 1 RemoteAddr is required to join");
  for (auto& remote : options.remotes) {
    const auto address = parse_host_port(remote, kManagementPort);
    if (!address || address->host.empty())
      co_return fail(Code::kInvalid, "invalid remoteAddr \"" + remote + "\"");
    remote = address->text();
  }
  // Docker reports a missing token only after it has reached a manager.
  JoinToken token;
  if (!options.token.empty()) {
    CO_TRY(token, parse_join_token(options.token));
  }
  CO_TRY(const HostAddresses host, deps_.host_addresses());
  CO_TRY(const HostPort listen, listen_address(host, options.listen));
  options.listen = listen.text();
  CO_TRY(options.data_path, data_path_address(host, options.data_path));
  if (!options.advertise.empty())
    CO_TRYV(advertised_address(host, options.advertise, listen.port, options.bridges));
  joining_error_.clear();
  const auto attempt = std::make_shared<JoinAttempt>();
  attempt->options = std::move(options);
  attempt->token = token;
  join_attempt_ = attempt;
  scope_.spawn(run_join_attempt(attempt));
  const MonoTime deadline = deps_.loop.now() + kJoinTimeout;
  while (!attempt->result && (deps_.loop.now() < deadline || join_attempt_ != attempt))
    (void)co_await attempt->ended.wait(deps_.loop, 1s);
  if (attempt->result) co_return *attempt->result;
  attempt->detached = true;
  co_return fail(Code::kUnavailable,
                 "Timeout was reached before node joined. The attempt to join the swarm will continue in the "
                 "background. Use the \"docker info\" command to see the current swarm status of your node.");
}

}  // namespace panal
