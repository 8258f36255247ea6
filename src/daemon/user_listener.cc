#include "daemon/user_listener.h"

#include <fmt/core.h>

#include "api/access/user_directory.h"
#include "api/cluster/common.h"
#include "base/log.h"
#include "base/text.h"
#include "io/user_certificates.h"
#include "model/private_swarm.h"
#include "sys/loop/all_addresses.h"
#include "sys/network/host_addresses.h"

namespace panal {

static constexpr Duration kServerCertificateRenewal = 30 * 24h;
static constexpr Duration kExpiryWarning = 14 * 24h;

UserListener::UserListener(AsioLoop& loop, const DaemonOptions& options, Api& api)
    : loop_(loop),
      deps_(api.deps()),
      address_(parse_listen_address("users-addr", options.users_addr).value_or(HostPort{})),
      server_(loop, [&api](HttpExchange& http) {
        const HttpRequest& request = http.request();
        return api.handle_user(http, {request.certificate_name, request.certificate_organization});
      }) {}

std::vector<std::string> own_addresses(const ApiDeps& deps) {
  std::vector<std::string> addresses;
  if (deps.swarm.is_member() && !is_private_swarm_address(deps.swarm.membership().address))
    addresses.push_back(deps.swarm.membership().address);
  const std::set<std::string> bridges = managed_bridges(deps.networks);
  for (const InterfaceAddress& found : list_interface_addresses().value_or(std::vector<InterfaceAddress>{}))
    if (!bridges.contains(found.interface) && found.interface != "lo" && !found.is_temporary)
      addresses.push_back(found.address);
  return addresses;
}

std::set<std::string> UserListener::server_names(const UserDocument& users) const {
  std::set<std::string> names = {"localhost", "127.0.0.1", "::1", lower(deps_.system_info.node_name)};
  for (std::string& address : own_addresses(deps_)) names.insert(std::move(address));
  for (const auto& [name, user] : users.users)
    names.insert(user.server_names.begin(), user.server_names.end());
  const ManagerPtr manager = deps_.swarm.manager();
  if (const Node* node = manager ? manager->store().node(deps_.swarm.node_id()) : nullptr)
    names.insert(node->public_addresses.begin(), node->public_addresses.end());
  return names;
}

Result<> UserListener::serve(const UserDocument& users) {
  const WallTime now = loop_.wall_now();
  std::set<std::string> names = server_names(users);
  if (is_listening_ && names == names_ && users.ca_certificate == ca_certificate_ &&
      !has_elapsed(now, issued_, kServerCertificateRenewal))
    return {};

  Result<Fd> socket;
  if (!is_listening_)
    socket = address_.host.empty() ? listen_on_all_addresses(address_.port)
                                   : listen_tcp(address_.host, address_.port);
  if (!socket) return fail(socket.error());
  TRY(const KeyPair pair,
      deps_.user_certificates->issue_server({users.ca_certificate, users.ca_key}, names, now));
  TRY(const TlsContext tls, make_user_context(pair.certificate, pair.key, users.ca_certificate));
  if (std::exchange(is_listening_, true)) {
    server_.replace_tls(tls);
  } else {
    server_.listen(std::move(*socket), HttpServer::Origin::kRemote, tls);
    log::info("serving the API to users", {{"port", address_.port}});
  }
  ca_certificate_ = users.ca_certificate;
  names_ = std::move(names);
  issued_ = now;
  return {};
}

UserEndpoint UserListener::reconcile() {
  const UserDocument& users = deps_.users->current();
  const auto has_certificate = [](const auto& entry) { return !entry.second.certificate_id.empty(); };
  if (is_stopped_ || std::ranges::none_of(users.users, has_certificate)) {
    // A request that has just removed the last user still gets its response.
    if (std::exchange(is_listening_, false)) server_.stop_listening();
    error_.clear();
    return {};
  }

  const Result<> served = serve(users);
  const std::string error = served ? "" : "users cannot connect to this node: " + served.error().message;
  if (std::exchange(error_, error) != error && !served)
    log::warn("failed to serve the API to users", {{"error", served.error().message}});
  const std::vector<std::string> addresses = own_addresses(deps_);
  const bool is_specific = !address_.host.empty() && address_.host != "0.0.0.0" && address_.host != "::";
  return {is_specific         ? address_.host
          : addresses.empty() ? "localhost"
                              : addresses.front(),
          address_.port, error_};
}

void UserListener::stop() {
  is_stopped_ = true;
  server_.stop();
}

void UserListener::add_problems(DoctorReport& report) const {
  const std::string& node = deps_.system_info.node_name;
  if (!error_.empty())
    report.problems.push_back(
        {.kind = ProblemKind::kUserPortUnavailable,
         .message = fmt::format("On {}, {}.", node, error_),
         .fix = "Free the port, or set users-addr to another one in the daemon's settings and restart it.",
         .commands = {fmt::format("ss -ltnp sport = :{}", address_.port)},
         .node = node,
         .object = "node/" + node,
         .run_on = node});

  const WallTime now = loop_.wall_now();
  for (const auto& [name, user] : deps_.users->current().users) {
    // A certificate for a few days is meant to expire.
    if (user.certificate_id.empty() || user.expires - now > kExpiryWarning ||
        user.expires - user.created < 2 * kExpiryWarning)
      continue;
    report.problems.push_back(
        {.kind = ProblemKind::kUserCertificateExpiring,
         .message =
             fmt::format("The certificate of the user {} {} on {}.", name,
                         user.expires < now ? "has expired" : "expires", rfc3339(user.expires).substr(0, 10)),
         .fix = "Renew it and import the new context where it is used, or remove the user.",
         .commands = {fmt::format("panal user renew {0} -o {0}.dockercontext", name)},
         .object = "user/" + name});
  }
}

}  // namespace panal
