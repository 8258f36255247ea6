#include "ca/acme/issuer.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/log.h"
#include "ca/acme/rate_limits.h"

namespace panal::acme {

static constexpr size_t kMaxHostsPerEdit = 100;
static constexpr Duration kInterruptedDelay = 2s, kMaxInterruptedDelay = 5min;
// Timers run on the monotonic clock, which misses a suspend and a corrected date.
static constexpr Duration kMaxIssuerSleep = 1h;
// RFC 9773, section 4.3, suggests these intervals and bounds.
static constexpr Duration kRenewalCheckInterval = 6h, kMinRenewalCheckInterval = 1min,
                          kMaxRenewalCheckInterval = 24h;
static constexpr Duration kRenewalCheckSpacing = 1s;  // between two hosts

void Issuer::wake() {
  if (scope_.size() == 0 && !cancel_->is_cancelled()) scope_.spawn(run());
}

// Works until nothing is due, and then sets the timer for the earliest wake_at(). The last do_next() has not
// suspended, so no change of the store is missed.
Task<void> Issuer::run() {
  timer_.cancel();
  Backoff backoff(kInterruptedDelay, kMaxInterruptedDelay);
  const auto is_inactive = [this] { return !deps_.store.is_active(); };
  while (!is_inactive()) {
    wake_at_.reset();
    const auto has_worked = co_await do_next();
    // The result is false if there was nothing to do, true after a step, and an error after an interruption.
    if (has_worked == false) break;
    if (has_worked) {
      backoff.reset();
      continue;
    }
    // If the store accepts no writes, this delay is all that limits the requests to the CA.
    log::debug("an ACME step was interrupted", {{"error", has_worked.error().message}});
    (void)co_await poll_until(deps_.loop, 1s, is_inactive, backoff.next_delay());
  }
  if (!wake_at_ || is_inactive()) co_return;
  timer_.start(std::min(*wake_at_ - deps_.loop.wall_now(), kMaxIssuerSleep), [this] { wake(); });
}

// Asks run() to start again at `time` at the latest. It does not set the timer itself.
void Issuer::wake_at(WallTime time) { wake_at_ = std::min(wake_at_.value_or(time), time); }

Task<Result<bool>> Issuer::do_next() {
  // After a change of the settings, HostReconciler updates the account first.
  const CertificateIssuer* issuer = deps_.store.issuer();
  if (!issuer || issuer->account.settings != deps_.store.settings().acme) co_return false;
  if (deps_.store.is_rehearsal()) co_return false;

  // The agenda lists the hosts that cannot proceed and must be given the reason (`explanations`), those whose
  // order is over (`finished`), and those whose order may start or resume (`due`).
  const size_t proxy_count = deps_.store.proxies().addresses.size();
  Agenda agenda = make_agenda(issuer->account, deps_.store.hosts(), proxy_count, deps_.loop.wall_now(),
                              deps_.dns_provider.is_known_to_lack_credentials());
  if (agenda.next_due) wake_at(*agenda.next_due);
  if (!agenda.explanations.empty()) {
    std::vector<std::string> hosts;
    for (const auto& [host, error] : agenda.explanations)
      if (hosts.size() < kMaxHostsPerEdit) hosts.push_back(host);
    CO_TRYV(co_await edit_hosts(deps_.store, hosts, [&agenda](HostCertificate& host, AcmeAccount&) {
      const HostError& error = agenda.explanations.at(host.meta.id);
      host.acme.error = error.text;
      host.acme.error_cause = error.cause;
    }));
  } else if (!agenda.finished.empty()) {
    CO_TRYV(co_await clean_up(agenda.finished.front()));
  } else if (!agenda.due.empty()) {
    CO_TRYV(co_await order(std::move(agenda.due), proxy_count));
  } else if (const auto host = next_renewal_check()) {
    CO_TRYV(co_await check_renewal(*host));
  } else {
    co_return false;
  }
  co_return true;
}

Client Issuer::make_client() const {
  return {{deps_.loop, deps_.http, deps_.crypto, cancel_}, deps_.store.issuer()->account};
}

// ---- Orders

// Removes the DNS record of the host's order, if any, and then the order. A record that stays
// behind is harmless, so there is no second attempt.
Task<Result<>> Issuer::clean_up(std::string host) {
  const AcmeOrder order = deps_.store.find_host(host)->acme.order.value_or(AcmeOrder{});
  if (!order.dns_value.empty() && deps_.store.settings().acme.uses_dns()) {
    const DnsRecord record{order.dns_name, order.dns_value};
    if (const auto removed = co_await change_dns_record(deps_, DnsStep::kCleanup, record); !removed)
      log::warn("failed to remove a challenge's DNS record",
                {{"name", record.name}, {"error", removed.error().message}});
  }
  const std::vector<std::string> hosts = {host};
  co_return co_await edit_hosts(deps_.store, hosts,
                                [](HostCertificate& h, AcmeAccount&) { h.acme.order.reset(); });
}

// Runs the order of the first host in `due`. If connect() fails, the failure is recorded for up to
// kMaxHostsPerEdit of the hosts at once.
Task<Result<>> Issuer::order(std::vector<std::string> due, size_t proxy_count) {
  const AcmeSettings settings = deps_.store.settings().acme;
  Client client = make_client();
  auto result = co_await connect(client);
  due.resize(result ? 1 : std::min(due.size(), kMaxHostsPerEdit));
  if (result) {
    OrderRunner runner(deps_, client, settings, due.front());
    result = co_await runner.run();
    renewal_checks_.erase(due.front());
  }
  // An interruption has a local cause, such as a lost leadership, so it causes no backoff for the host.
  if (result || result.error().is(kInterrupted)) co_return result;
  // A failure under settings that the user has replaced must not delay the attempt with the new ones.
  if (!deps_.store.is_active() || deps_.store.settings().acme != settings) co_return result;
  log::warn("failed to obtain a certificate", {{"host", due.front()}, {"error", result.error().message}});
  co_return co_await store_failure(std::move(due), {result.error(), client.retry_after(), proxy_count});
}

// Loads the CA's directory and registers the account if it has no URL yet. Registering is idempotent, because
// the key is stored before its first use.
Task<Result<>> Issuer::connect(Client& client) {
  const AcmeAccount account = deps_.store.issuer()->account;
  // Whatever keeps the directory from loading, such as a maintenance page, says nothing about the hosts.
  if (const auto loaded = co_await client.load_directory(); !loaded)
    co_return fail(loaded.error().is(kRateLimited) ? loaded.error()
                                                   : with_reason(kTransient, loaded.error()));
  // An account with a URL is already registered.
  if (!account.url.empty()) co_return Result<>{};
  CO_TRY(const std::string url, co_await client.register_account());
  const auto stored = co_await commit_with_retry(deps_.store, [&]() -> Result<CertificateChanges> {
    // This node may lead another swarm by now, which has no issuer or another key.
    const CertificateIssuer* issuer = deps_.store.is_active() ? deps_.store.issuer() : nullptr;
    if (!issuer || issuer->account.key != account.key || issuer->account.settings != account.settings)
      return fail(Code::kCancelled, "the account has changed");
    CertificateChanges changes{.issuer = *issuer};
    changes.issuer->account.url = url;
    return changes;
  });
  if (!stored) co_return fail(with_reason(kInterrupted, stored.error()));
  co_return stored;
}

// Stores the error and the backoff of each host. If the CA is overloaded, its Retry-After delays the whole
// account. It delays only these hosts if the order is still being processed, or after a rate limit, which may
// concern one domain and last for days.
Task<Result<>> Issuer::store_failure(std::vector<std::string> hosts, FailedAttempt attempt) {
  const Error& error = attempt.error;
  const std::optional<Duration>& retry_after = attempt.retry_after;
  const WallTime now = deps_.loop.wall_now();
  const bool is_overloaded = error.is(kTransient) && error.code == Code::kUnavailable;
  const StateEdit record = [&](HostCertificate& host, AcmeAccount& account) {
    record_failure(host, attempt, now);
    if (error.is(kUnknownAccount)) {
      account.url.clear();
      if (host.acme.failures == 1) host.acme.retry_at = now;  // Registering again usually helps.
    }
    if (retry_after && is_overloaded)
      account.retry_at = now + *retry_after;
    else if (retry_after && (error.is(kRateLimited) || error.is(kTransient)))
      defer_host(account, host, now + *retry_after);
  };
  co_return co_await edit_hosts(deps_.store, std::move(hosts), record);
}

// ---- Renewal times that the CA suggests

// Returns a host for which the CA should now be asked for a renewal time, and calls wake_at() for the checks
// that are not due. The times of the checks are not stored, so that an idle swarm writes nothing. A new
// leader checks each certificate once.
std::optional<std::string> Issuer::next_renewal_check() {
  const WallTime now = deps_.loop.wall_now();
  const AcmeAccount& account = deps_.store.issuer()->account;
  std::erase_if(renewal_checks_,
                [now](const auto& check) { return !is_plausible_future_time(check.second, now); });
  WallTime earliest = now;
  for (const WallTime time : {no_renewal_checks_before_, account.retry_at})
    if (is_plausible_future_time(time, now)) earliest = std::max(earliest, time);

  for (const auto& [name, host] : deps_.store.hosts()) {
    // A check is needed only for a certificate from the current CA that a route still wants, and whose
    // renewal is not due already.
    if (!is_wanted(account.settings, host) || !is_renewal(account, host) || host.acme.renew_at <= now)
      continue;
    const auto check = renewal_checks_.find(name);
    const WallTime time = check == renewal_checks_.end() ? earliest : std::max(earliest, check->second);
    if (time <= now) return name;
    wake_at(time);
  }
  return std::nullopt;
}

// Asks the CA when to renew the host's certificate, and stores a time in that window. A check that fails
// changes nothing: the stored renewal time remains a good one.
Task<Result<>> Issuer::check_renewal(std::string host) {
  const IssuedCertificate certificate = deps_.store.find_host(host)->acme.certificate;
  Client client = make_client();
  const auto loaded = co_await client.load_directory();
  // An unreachable CA, or one that suggests no renewal times, postpones the checks of all hosts.
  if (!loaded || !client.suggests_renewals()) {
    no_renewal_checks_before_ =
        deps_.loop.wall_now() + (loaded ? kMaxRenewalCheckInterval : kRenewalCheckInterval);
    co_return Result<>{};
  }

  const auto window = co_await client.get_renewal_window(certificate.chain);
  const WallTime now = deps_.loop.wall_now();
  no_renewal_checks_before_ = now + kRenewalCheckSpacing;
  renewal_checks_[host] = now + std::clamp(client.retry_after().value_or(kRenewalCheckInterval),
                                           kMinRenewalCheckInterval, kMaxRenewalCheckInterval);
  if (!window) {
    log::debug("failed to get a renewal window", {{"host", host}, {"error", window.error().message}});
    co_return Result<>{};
  }
  const std::vector<std::string> hosts = {host};
  co_return co_await edit_hosts(deps_.store, hosts, [&](HostCertificate& stored, AcmeAccount&) {
    // A user may have requested a renewal in the meantime.
    if (stored.acme.certificate == certificate && stored.acme.renew_at > now)
      stored.acme.renew_at = renewal_time(certificate, *window);
  });
}

}  // namespace panal::acme
