#include "agent/http_ingress/haproxy_client.h"

#include <fmt/format.h>

#include "base/text.h"

namespace panal {

static constexpr Duration kProxyCommandTimeout = 10s;
// A small machine needs several seconds to load thousands of certificates.
static constexpr Duration kProxyReloadTimeout = 60s;
static constexpr Duration kMasterPollInterval = 10ms;

Task<Result<ProxyProcesses>> HaproxyClient::processes() {
  const MonoTime deadline = loop_.now() + kProxyCommandTimeout;
  for (;;) {
    const auto response = co_await host_.exchange(socket_path_, "show proc\n", kProxyReloadTimeout);
    auto processes = response ? parse_proxy_processes(*response) : fail(response.error());
    if (processes || !is_running_() || loop_.now() >= deadline) co_return processes;
    co_await loop_.sleep(kMasterPollInterval);
  }
}

Task<Result<>> HaproxyClient::reload() {
  CO_TRY(const ProxyProcesses before, co_await processes());
  // HAProxy 2.6 closes the connection without a result, so the result comes from the master's counters.
  (void)co_await host_.exchange(socket_path_, "reload\n", kProxyReloadTimeout);
  const MonoTime deadline = loop_.now() + kProxyReloadTimeout;
  while (loop_.now() < deadline) {
    const auto after = co_await processes();
    if (!after && !is_running_()) co_return fail(after.error());
    if (after && after->reloads > before.reloads) {
      // HAProxy counts only the failures since the last successful reload.
      if (after->failed_reloads == 0) co_return Result<>{};
      co_return fail(Code::kInvalid, kProxyConfigRejected, "haproxy rejected the configuration");
    }
    co_await loop_.sleep(kMasterPollInterval);
  }
  co_return fail(Code::kTimeout, "haproxy did not finish its reload");
}

// The prefix "@1" selects the current worker.
Task<Result<std::string>> HaproxyClient::send_to_worker(const std::string& command) {
  return host_.exchange(socket_path_, "@1 " + command + "\n", kProxyCommandTimeout);
}

Task<Result<>> HaproxyClient::run(std::string command, std::string confirmation) {
  CO_TRY(const std::string response, co_await send_to_worker(command));
  if (confirmation.empty() ? trim(response).empty() : response.contains(confirmation)) co_return Result<>{};
  // Further lines of a command hold a private key.
  co_return fail(Code::kInternal,
                 "haproxy: " + command.substr(0, command.find('\n')) + ": " + first_proxy_alert(response));
}

Task<Result<std::vector<ProxyStat>>> HaproxyClient::stats(std::string selection) {
  CO_TRY(const std::string response, co_await send_to_worker("show stat " + selection));
  co_return parse_proxy_stats(response);
}

Task<Result<>> HaproxyClient::change_map(const std::string& path, const MapChange& change) {
  if (change.kind == MapChange::Kind::kDelete) return run(fmt::format("del map {} {}", path, change.key), "");
  const std::string_view verb = change.kind == MapChange::Kind::kAdd ? "add" : "set";
  return run(fmt::format("{} map {} {} {}", verb, path, change.key, change.value), "");
}

Task<Result<>> HaproxyClient::add_certificate(std::string list, std::string entry, std::string path,
                                              std::string pem) {
  CO_TRYV(co_await run("new ssl cert " + path, "New empty certificate store"));
  CO_TRYV(co_await replace_certificate(std::move(path), std::move(pem)));
  co_return co_await run(fmt::format("add ssl crt-list {} <<\n{}\n", list, trim(entry)), "Success!");
}

Task<Result<>> HaproxyClient::delete_certificate(std::string list, std::string path) {
  CO_TRYV(co_await run("del ssl crt-list " + list + " " + path, "deleted"));
  co_return co_await run("del ssl cert " + path, "deleted!");
}

Task<Result<>> HaproxyClient::replace_certificate(std::string path, std::string pem) {
  // An empty line ends the payload, and HAProxy would run whatever follows it as a command.
  std::string payload;
  for (const std::string& line : split(pem, '\n'))
    if (!trim(line).empty()) payload += std::string(trim(line)) + "\n";

  auto replaced = co_await run("set ssl cert " + path + " <<\n" + payload, "Transaction ");
  if (replaced) replaced = co_await run("commit ssl cert " + path, "Success!");
  // Only one transaction can be open. This fails harmlessly if there is none.
  if (!replaced) (void)co_await send_to_worker("abort ssl cert " + path);
  co_return replaced;
}

}  // namespace panal
