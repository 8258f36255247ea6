#include "manager/leader_redirect.h"

namespace panal {

static constexpr std::string_view kNotLeaderText = "not the leader";
static constexpr std::string_view kRedirectPrefix = "not the leader: ";

std::unexpected<Error> not_leader() { return fail(Code::kUnavailable, std::string(kNotLeaderText)); }

std::unexpected<Error> redirect_to_leader(const std::string& leader_address) {
  return fail(Code::kUnavailable, std::string(kRedirectPrefix) + leader_address);
}

// The Raft core reports the same condition as "raft: not the leader".
bool is_not_leader(const Error& error) {
  return error.code == Code::kUnavailable && error.message.contains(kNotLeaderText);
}

std::optional<std::string> parse_leader_redirect(const Error& error) {
  if (!error.message.starts_with(kRedirectPrefix)) return std::nullopt;
  return error.message.substr(kRedirectPrefix.size());
}

}  // namespace panal
