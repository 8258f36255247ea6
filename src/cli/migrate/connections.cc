#include "cli/migrate/connections.h"

#include <signal.h>

#include "base/text.h"
#include "base/version.h"

namespace panal::cli::migrate {

static void exit_on_interrupt(int) {
  constexpr std::string_view kMessage =
      "\nInterrupted. An unfinished migration rolls back by itself, and an unfinished rollback continues. "
      "Repeat the "
      "command to wait for that.\n";
  (void)!::write(STDERR_FILENO, kMessage.data(), kMessage.size());
  ::_exit(130);
}

Result<std::unique_ptr<NodeLink>> connect_locally(const Session& session) {
  const std::string& address = session.client.address().host;
  if (!address.starts_with("unix://"))
    return fail(Code::kInvalid,
                "this command works on the machine on which it runs, but the client is set to " + address +
                    ": run it there, or use --context default and unset DOCKER_HOST");
  ::signal(SIGHUP, SIG_IGN);
  ::signal(SIGINT, exit_on_interrupt);
  return NodeLink::open(session.bin_dir, {});
}

Result<std::unique_ptr<NodeLink>> connect_over_ssh(const Session& session, const std::string& destination,
                                                   bool is_installed) {
  std::vector<std::string> arguments = {destination, is_installed ? "" : kVersion};
  std::ranges::copy(session.args.get_list("release"), std::back_inserter(arguments));
  return NodeLink::open(session.bin_dir, std::move(arguments));
}

Result<SshHosts> apply_ssh_flags(const Args& args, SshHosts hosts) {
  const std::string user = args.has("ssh") ? args.get("ssh") + "@" : "";
  for (auto& [name, host] : hosts)
    if (!user.empty() && !host.starts_with("ssh://")) host = user + host.substr(host.find('@') + 1);
  for (const std::string& value : args.get_list("node")) {
    const size_t equals = value.find('=');
    const auto found = hosts.find(value.substr(0, equals));
    if (equals == std::string::npos || equals + 1 == value.size())
      return invalid_flag_value("--node", value, "expected NAME=HOST");
    if (found == hosts.end()) return invalid_flag_value("--node", value, "no other node has this hostname");
    const std::string host = value.substr(equals + 1);
    found->second = host.contains('@') || host.starts_with("ssh://") ? host : user + host;
  }
  return hosts;
}

Result<std::vector<std::string>> connect_to_migrated_nodes(const Session& session, const Json& status,
                                                           Links& links, const JsonObject& lock_arguments) {
  TRY(const SshHosts hosts, apply_ssh_flags(session.args, string_map_at(status, {"SSHHosts"})));
  links[0]->is_manager = bool_at(status, {"IsManager"});
  if (!hosts.empty()) links[0]->name = string_at(status, {"Hostname"});
  std::vector<std::string> errors;
  for (const auto& [name, host] : hosts) {
    TRY(auto link, connect_over_ssh(session, host, /*is_installed=*/true));
    link->name = name;
    const auto own_status = link->call(Step::kLock, lock_arguments);
    if (!own_status) {
      errors.push_back(own_status.error().message);
      continue;
    }
    link->is_manager = bool_at(*own_status, {"IsManager"});
    link->is_finished = state_of(*own_status) == MigrationState::kFinished;
    links.push_back(std::move(link));
  }
  return errors;
}

}  // namespace panal::cli::migrate
