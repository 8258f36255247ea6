// A node asks to join: until a manager answers, or somebody gives it up.
#include "base/log.h"
#include "base/version.h"
#include "ca/join_token.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kPatience = 20s, kPause = 2s;  // Docker's

struct SwarmNode::Joining {
  SwarmJoin wish;
  JoinToken token;
  std::string key;  // of the last request
  std::optional<Result<>> result;
  bool alone = false;  // nobody waits for the result any more
  Event ended;
};

// As Docker: who says that nobody listens there is believed, unless it has been tried for long.
static bool may_answer_later(const Error& error, bool tried_for_long) {
  if (error.code == Code::kTimeout || error.message.find("no route to host") != std::string::npos)
    return true;
  return tried_for_long && error.code == Code::kUnavailable;
}

// The address that leads to the manager, if it is one of the machine's. Behind a translation of addresses it
// is not, and the machine's only one is the better guess.
Result<HostPort> SwarmNode::own_address(const SwarmJoin& wish, const std::string& seen) const {
  TRY(const HostAddresses host, parts_.host_addresses());
  TRY(const HostPort listen, listen_address(host, wish.listen));
  for (const auto& [interface, address] : host)
    if (wish.advertise.empty() && address == seen) return HostPort{seen, listen.port};
  auto own = advertised_address(host, wish.advertise, listen.port, wish.bridges);
  if (own || !wish.advertise.empty()) return own;
  if (!seen.empty()) return HostPort{seen, listen.port};
  // The stock client adds this to a failed init, not to a failed join.
  return fail(own.error().code, own.error().message + " - specify one with --advertise-addr");
}

Task<Result<JoinReply>> SwarmNode::ask_to_join(std::shared_ptr<Joining> attempt) {
  CO_TRY(const KeyPair request, parts_.crypto.make_request(""));
  attempt->key = request.key;
  const JoinRequest ask{attempt->token.secret, request.certificate,
                        std::string(name_of(attempt->wish.availability)), "", std::string(kVersion)};
  Result<std::string> reply = fail(Code::kUnavailable, "no manager address was given");
  for (const auto& remote : attempt->wish.remotes) {
    reply = co_await parts_.transport.call_pinned(remote, "/panal.Join/Certificate", to_text(ask),
                                                  attempt->token.fingerprint, 15s);
    if (reply || joining_ != attempt) break;
  }
  const bool unreachable = !reply && may_answer_later(reply.error(), true);
  if (attempt->wish.token.empty() && !unreachable) CO_TRYV(parse_join_token(""));
  if (!reply) co_return std::unexpected(reply.error());
  CO_TRY(auto joined, from_text<JoinReply>(*reply));
  CO_TRY(const std::string fingerprint, parts_.crypto.fingerprint(joined.ca));
  if (fingerprint != attempt->token.fingerprint)
    co_return fail(Code::kForbidden,
                   "the manager's root CA does not match the join token: check that the token belongs to "
                   "this swarm and is current");
  co_return joined;
}

Task<void> SwarmNode::keep_joining(std::shared_ptr<Joining> attempt) {
  Result<JoinReply> joined = co_await ask_to_join(attempt);
  while (!joined && joining_ == attempt && may_answer_later(joined.error(), attempt->alone)) {
    log::info("msg=\"no manager has responded to the join request; retrying\" error=\"{}\"",
              joined.error().message);
    co_await parts_.loop.sleep(kPause);
    if (joining_ == attempt) joined = co_await ask_to_join(attempt);
  }
  Result<> done = fail(Code::kCancelled, "the attempt to join the swarm was canceled");
  if (joining_ == attempt) {
    joining_.reset();
    const auto own = joined ? own_address(attempt->wish, joined->address) : std::unexpected(joined.error());
    done = own ? co_await take_part(attempt->wish, *own, attempt->key, std::move(*joined))
               : std::unexpected(own.error());
    if (!done && attempt->alone) joining_error_ = done.error().message;
  }
  attempt->result = std::move(done);
  attempt->ended.notify(parts_.loop);
}

Task<Result<>> SwarmNode::join(SwarmJoin wish) {
  if (busy_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (active() || joining_)
    co_return fail(Code::kUnavailable,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and "
                   "join another one.");
  if (wish.remotes.empty()) co_return fail(Code::kInvalid, "at least 1 RemoteAddr is required to join");
  for (auto& remote : wish.remotes) {
    const auto address = parse_host_port(remote, kManagementPort);
    if (!address || address->host.empty())
      co_return fail(Code::kInvalid, "invalid remoteAddr \"" + remote + "\"");
    remote = address->text();
  }
  // Docker reports a missing token only after it has reached a manager.
  JoinToken token;
  if (!wish.token.empty()) {
    CO_TRY(token, parse_join_token(wish.token));
  }
  CO_TRY(const HostAddresses host, parts_.host_addresses());
  CO_TRY(const HostPort listen, listen_address(host, wish.listen));
  wish.listen = listen.text();
  CO_TRY(wish.data_path, data_path_address(host, wish.data_path));
  if (!wish.advertise.empty()) CO_TRYV(advertised_address(host, wish.advertise, listen.port, wish.bridges));
  joining_error_.clear();
  const auto attempt = std::make_shared<Joining>();
  attempt->wish = std::move(wish);
  attempt->token = token;
  joining_ = attempt;
  scope_.spawn(keep_joining(attempt));
  const MonoTime deadline = parts_.loop.now() + kPatience;
  while (!attempt->result && (parts_.loop.now() < deadline || joining_ != attempt))
    (void)co_await attempt->ended.wait(parts_.loop, 1s);
  if (attempt->result) co_return *attempt->result;
  attempt->alone = true;
  co_return fail(Code::kUnavailable,
                 "Timeout was reached before node joined. The attempt to join the swarm will continue in the "
                 "background. Use the \"docker info\" command to see the current swarm status of your node.");
}

}  // namespace panal
