#include "manager/leader_errors.h"

#include "store/rules.h"

namespace panal {

static constexpr std::string_view kNotLeaderText = "not the leader";
static constexpr std::string_view kRedirectPrefix = "not the leader: ";
static constexpr std::string_view kTunnelRequiredText =
    "this swarm uses the WireGuard transport: upgrade this node if it runs a release before 0.7.0";

std::unexpected<Error> not_leader() {
  return fail(Code::kUnavailable, kNotLeader, std::string(kNotLeaderText));
}

std::unexpected<Error> redirect_to_leader(const std::string& leader_address) {
  return fail(Code::kUnavailable, kNotLeader, std::string(kRedirectPrefix) + leader_address);
}

Error decode_leader_error(Error error) {
  // The Raft core reports the same condition as "raft: not the leader".
  if (error.code == Code::kUnavailable && error.message.contains(kNotLeaderText))
    return with_reason(kNotLeader, std::move(error));
  const Error conflict = out_of_sequence().error();
  return error.message == conflict.message ? conflict : error;
}

std::optional<std::string> parse_leader_redirect(const Error& error) {
  if (!error.message.starts_with(kRedirectPrefix)) return std::nullopt;
  return error.message.substr(kRedirectPrefix.size());
}

std::unexpected<Error> tunnel_required() {
  return fail(Code::kUnavailable, std::string(kTunnelRequiredText));
}

bool is_tunnel_required_error(const Error& error) { return error.message == kTunnelRequiredText; }

bool is_removed_node_error(const Error& error) {
  return error.code == Code::kForbidden && error.message.ends_with(" is not part of this swarm");
}

}  // namespace panal
