#include "ca/acme/order_runner.h"

#include <algorithm>

#include "base/log.h"
#include "ca/acme/http_challenge.h"
#include "ca/acme/rate_limits.h"
#include "ca/acme/schedule.h"

namespace panal::acme {

static constexpr Duration kMinPollInterval = 1s, kMaxPollInterval = 10s;
// An order that the CA keeps waiting for longer gives way to the other hosts, and resumes after the backoff.
static constexpr Duration kMaxPollTime = 3min;
static constexpr int kMaxTransientRetries = 2;
// After this many, the CA has lost the order.
static constexpr int kMaxUnknownResourceRetries = 15;
static constexpr Duration kTransientRetryDelay = 2s;
static constexpr Duration kProxyStartTimeout = 30s, kProxyAnswerTimeout = 1min;
static constexpr Duration kProxySettleTime = 2s;  // A proxy reloads at most once a second.
static constexpr Duration kNameServerPollInterval = 2s, kNameServerTimeout = 5min;

Task<Result<>> edit_hosts(CertificateStore& store, std::vector<std::string> hosts, StateEdit edit) {
  const auto build = [&]() -> Result<CertificateChanges> {
    if (!store.is_active() || !store.issuer()) return fail(Code::kCancelled, "this node has stopped issuing");
    // The edit works on copies, and only those that it has changed are committed.
    CertificateChanges changes{.issuer = *store.issuer()};
    for (const std::string& name : hosts) {
      const HostCertificate* stored = store.find_host(name);
      if (!stored) continue;
      HostCertificate host = *stored;
      edit(host, changes.issuer->account);
      if (host.acme != stored->acme) changes.hosts.push_back(std::move(host));
    }
    if (changes.issuer->account == store.issuer()->account) changes.issuer.reset();
    return changes;
  };
  const auto committed = co_await commit_with_retry(store, build);
  if (!committed) co_return fail(with_reason(kInterrupted, committed.error()));
  co_return committed;
}

Task<Result<>> change_dns_record(const Deps& deps, DnsStep step, DnsRecord record) {
  const std::string& job = deps.store.settings().acme.dns_job;
  if (job.empty()) return deps.dns_provider.run(step, std::move(record));
  return deps.dns_job.run(job, step, std::move(record));
}

// ---- The state

Result<const HostCertificate*> OrderRunner::current_host() const {
  const CertificateStore& store = deps_.store;
  const HostCertificate* host = store.is_active() ? store.find_host(host_) : nullptr;
  if (!host || store.settings().acme != settings_ || !is_wanted(settings_, *host) ||
      (host->acme.order && host->acme.order->is_over))
    return fail(Code::kCancelled, kInterrupted, "the order is no longer this node's to complete");
  return host;
}

// Returns an order without a URL if there is none.
Result<AcmeOrder> OrderRunner::current_order() const {
  TRY(const HostCertificate* host, current_host());
  return host->acme.order.value_or(AcmeOrder{});
}

// Commits a change to the host's state, and fails with kInterrupted if this daemon should no longer work on
// the order. `edit` may rely on the host having an order.
Task<Result<>> OrderRunner::edit(StateEdit edit) {
  CO_TRYV(current_host());
  const StateEdit with_order = [&edit](HostCertificate& host, AcmeAccount& account) {
    if (!host.acme.order) host.acme.order.emplace();
    edit(host, account);
  };
  const std::vector<std::string> hosts = {host_};
  co_return co_await edit_hosts(deps_.store, hosts, with_order);
}

// Sleeps, and fails with kInterrupted within a second once this daemon should no longer work on the order.
Task<Result<>> OrderRunner::pause(Duration duration) {
  for (; duration > 0s; duration -= 1s) {
    co_await deps_.loop.sleep(std::min<Duration>(duration, 1s));
    CO_TRYV(current_host());
  }
  co_return Result<>{};
}

// ---- The steps

Task<Result<>> OrderRunner::run() {
  if (settings_.dns_provider.empty() || co_await deps_.dns_provider.has_credentials())
    co_return co_await run_steps();
  if (host_.starts_with("*.")) co_return fail(Code::kNotFound, kDnsChallengeFailed, kNoDnsCredentials);
  // A worker's standalone containers keep using HTTP-01 when the swarm gets a DNS provider.
  uses_dns_ = false;
  auto result = co_await run_steps();
  if (!result && (result.error().is(kHttpChallengeFailed) || result.error().is(kHostNotResolved)))
    result.error().message += std::string("; ") + kNoDnsCredentials;
  co_return result;
}

Task<Result<>> OrderRunner::run_steps() {
  Duration waited{}, interval = kMinPollInterval;
  for (int retries = 0, unknown_retries = 0;;) {
    const auto progress = co_await step();
    if (progress == Progress::kDone) co_return Result<>{};
    if (progress == Progress::kAdvanced) continue;
    if (!progress) {
      const Error& error = progress.error();
      // A Retry-After is left to the caller, which stores it.
      const bool is_transient =
          error.is(kTransient) && !client_.retry_after() && ++retries <= kMaxTransientRetries;
      // Without a URL, each retry would create another order.
      const bool may_lag = error.is(kUnknownResource) && !current_order().value_or(AcmeOrder{}).url.empty() &&
                           ++unknown_retries <= kMaxUnknownResourceRetries;
      if (!is_transient && !may_lag) co_return fail(error);
      CO_TRYV(co_await pause(kTransientRetryDelay));
      continue;
    }

    const Duration delay = std::max(client_.retry_after().value_or(interval), kMinPollInterval);
    waited += delay;
    if (waited > kMaxPollTime)
      co_return fail(Code::kTimeout, kTransient, "the CA is still processing the order");
    CO_TRYV(co_await pause(delay));
    interval = std::min(interval * 3 / 2, kMaxPollInterval);
  }
}

// Reads the order's status from the CA and does what that status requires, or creates the order if there is
// none. Returns kWaiting if the caller must poll again later.
Task<Result<OrderRunner::Progress>> OrderRunner::step() {
  CO_TRY(const AcmeOrder stored, current_order());
  if (stored.url.empty()) {
    CO_TRYV(co_await create_order());
    co_return Progress::kAdvanced;
  }
  CO_TRY(const Order order, co_await client_.get_order(stored.url));
  switch (order.status) {
    case Status::kPending:
      co_return co_await authorize(order.authorization);
    case Status::kReady:
      if (has_finalized_) co_return Progress::kWaiting;
      CO_TRYV(co_await finalize(order.finalize));
      co_return Progress::kAdvanced;
    case Status::kProcessing:
      co_return Progress::kWaiting;
    case Status::kValid:
      CO_TRYV(co_await store_certificate(order.certificate));
      co_return Progress::kDone;
    case Status::kInvalid:
      break;
  }
  CO_TRYV(co_await refund());
  co_return fail(co_await explain_failure(order));
}

// Creates the order at the CA, and stores its private key and its URL. It charges the account's limit for
// every attempt, because the CA may have created an order whose response was lost.
Task<Result<>> OrderRunner::create_order() {
  CO_TRY(const HostCertificate* current, current_host());
  const AcmeAccount& current_account = deps_.store.issuer()->account;
  const WallTime now = deps_.loop.wall_now();
  if (const auto delay = order_delay(current_account, *current, now))
    co_return fail(Code::kUnavailable, delay->reason);
  const std::string replaced = is_renewal(current_account, *current) ? current->acme.certificate.chain : "";
  CO_TRY(const std::string key, deps_.crypto.create_key());
  CO_TRYV(co_await edit([&](HostCertificate& host, AcmeAccount& account) {
    charge_order(account, host, now);
    host.acme.order = AcmeOrder{.key = key, .started = now};
  }));

  const auto url = co_await client_.create_order(host_, replaced);
  if (!url && (url.error().is(kTransient) || url.error().is(kRateLimited)))
    CO_TRYV(co_await edit(
        [now](HostCertificate& host, AcmeAccount& account) { refund_host_order(account, host, now); }));
  if (!url) co_return fail(url.error());
  log::info("ordered a certificate", {{"host", host_}});
  co_return co_await edit([&url](HostCertificate& host, AcmeAccount&) { host.acme.order->url = *url; });
}

// Prepares the host's challenge and asks the CA to validate it, unless the validation has already begun.
Task<Result<OrderRunner::Progress>> OrderRunner::authorize(std::string url) {
  CO_TRY(const Authorization authorization, co_await client_.get_authorization(std::move(url)));
  const auto is_started = [](const Challenge& challenge) { return challenge.status != Status::kPending; };
  // The CA is validating already, possibly at the request of an earlier leader.
  if (has_accepted_ || authorization.status != Status::kPending ||
      std::ranges::any_of(authorization.challenges, is_started))
    co_return Progress::kWaiting;

  const std::string_view type = uses_dns_ ? kDnsChallenge : kHttpChallenge;
  const auto challenge = std::ranges::find(authorization.challenges, type, &Challenge::type);
  if (challenge == authorization.challenges.end())
    co_return fail(Code::kUnsupported, "the CA does not offer the challenge " + std::string(type));
  if (type == kHttpChallenge) {
    CO_TRYV(co_await prepare_http_challenge(challenge->token));
  } else {
    CO_TRYV(co_await prepare_dns_challenge(challenge->token));
  }
  CO_TRYV(co_await client_.accept_challenge(challenge->url));
  has_accepted_ = true;
  co_return Progress::kWaiting;
}

// Waits until the proxies answer an HTTP-01 challenge, whose route may be only moments old. After the
// timeouts the CA tries anyway, because the host may not resolve to the node that lags behind.
Task<Result<>> OrderRunner::prepare_http_challenge(std::string token) {
  const MonoTime start_deadline = deps_.loop.now() + kProxyStartTimeout;
  while (deps_.store.proxies().is_starting && deps_.loop.now() < start_deadline)
    CO_TRYV(co_await pause(kMinPollInterval));
  CO_TRYV(current_host());

  const ChallengeProbe probe{host_, std::move(token), deps_.store.issuer()->account.thumbprint};
  for (const MonoTime deadline = deps_.loop.now() + kProxyAnswerTimeout; deps_.loop.now() < deadline;) {
    std::vector<std::string> addresses = deps_.store.proxies().addresses;
    if (addresses.empty()) co_return fail(Code::kUnavailable, kInterrupted, "no proxy serves port 80");
    const ProbeOutcome outcome = co_await probe_proxies(deps_.loop, deps_.http, probe, std::move(addresses));
    CO_TRYV(current_host());
    if (outcome == ProbeOutcome::kCorrect) co_return Result<>{};
    if (outcome == ProbeOutcome::kUnknown) co_return co_await pause(kProxySettleTime);
    CO_TRYV(co_await pause(kMinPollInterval));
  }
  log::warn("a proxy does not answer the challenge correctly", {{"host", host_}});
  co_return Result<>{};
}

// Creates the TXT record of a DNS-01 challenge, and waits until the name servers return it. After the timeout
// the CA tries anyway, because a private network may have its own view of the zone.
Task<Result<>> OrderRunner::prepare_dns_challenge(std::string token) {
  CO_TRY(const AcmeOrder stored, current_order());
  const std::string key_authorization = token + "." + deps_.store.issuer()->account.thumbprint;
  const DnsRecord record{.name = challenge_record_name(host_),
                         .value = base64url(deps_.crypto.sha256(key_authorization))};
  // A record is stored before it is created, so a stored one may not exist yet.
  if (stored.dns_value != record.value || !co_await deps_.name_servers.have_record(record))
    CO_TRYV(co_await create_dns_record(record));

  const MonoTime deadline = deps_.loop.now() + kNameServerTimeout;
  while (!co_await deps_.name_servers.have_record(record)) {
    if (deps_.loop.now() >= deadline) {
      log::warn("the name servers do not return the challenge's record", {{"name", record.name}});
      break;
    }
    CO_TRYV(co_await pause(kNameServerPollInterval));
  }
  co_return Result<>{};
}

// The record is stored first, so that it is removed even if the order is abandoned during its creation.
Task<Result<>> OrderRunner::create_dns_record(DnsRecord record) {
  const StateEdit store_record = [&record](HostCertificate& host, AcmeAccount&) {
    host.acme.order->dns_name = record.name;
    host.acme.order->dns_value = record.value;
  };
  CO_TRYV(co_await edit(store_record));
  const auto created = co_await change_dns_record(deps_, DnsStep::kPresent, record);
  if (created || created.error().is(kInterrupted)) co_return created;
  // A failed job gets no cleanup step, which would replace its logs.
  if (!settings_.dns_job.empty()) {
    record = {};
    CO_TRYV(co_await edit(store_record));
  }
  co_return fail(with_reason(kDnsChallengeFailed, created.error()));
}

// Sends the CSR, which makes the CA issue the certificate. The rate limits are charged first.
Task<Result<>> OrderRunner::finalize(std::string url) {
  CO_TRY(const AcmeOrder stored, current_order());
  CO_TRY(std::string csr, deps_.crypto.create_csr(stored.key, host_));
  const WallTime now = deps_.loop.wall_now();
  CO_TRYV(co_await edit(
      [now](HostCertificate& host, AcmeAccount& account) { charge_certificate(account, host, now); }));
  const auto finalized = co_await client_.finalize(std::move(url), std::move(csr));
  has_finalized_ = finalized.has_value();
  // After a transient error, the CA may have issued the certificate anyway.
  if (!finalized && !finalized.error().is(kTransient)) CO_TRYV(co_await refund());
  co_return finalized;
}

// Takes back the order's charge against the rate limits on certificates, if it has one.
Task<Result<>> OrderRunner::refund() {
  const WallTime now = deps_.loop.wall_now();
  co_return co_await edit(
      [now](HostCertificate& host, AcmeAccount& account) { refund_certificate(account, host, now); });
}

Task<Result<>> OrderRunner::store_certificate(std::string url) {
  const auto chain = co_await client_.download_certificate(std::move(url));
  // The CA has just reported the certificate as issued, and another one would count against its limits.
  if (!chain && chain.error().is(kUnknownResource)) co_return fail(with_reason(kTransient, chain.error()));
  if (!chain) co_return fail(chain.error());
  CO_TRY(const AcmeOrder stored, current_order());
  const auto certificate = deps_.crypto.parse_bundle(*chain + "\n" + stored.key, host_);
  if (!certificate) co_return fail(wrap("the CA sent an unusable certificate", certificate.error()));
  CO_TRYV(co_await edit([&](HostCertificate& host, AcmeAccount&) {
    record_success(host.acme, *certificate, settings_.directory);
    host.imported = {};
  }));
  log::info("obtained a certificate", {{"host", host_}, {"expires", rfc3339(certificate->not_after)}});
  co_return Result<>{};
}

// Returns null if a CAA record forbids the certificate, which the CA's message explains.
static const ErrorReason* reason_of_challenge(const Challenge& challenge) {
  const std::string& type = challenge.error->type;
  if (type == "serverInternal") return &kValidatorFailed;
  if (type == "caa") return nullptr;
  if (challenge.type == kDnsChallenge) return &kDnsChallengeFailed;
  return type == "dns" ? &kHostNotResolved : &kHttpChallengeFailed;
}

// The order itself rarely says why it is invalid; its challenge does.
Task<Error> OrderRunner::explain_failure(Order order) {
  if (!order.authorization.empty())
    if (const auto authorization = co_await client_.get_authorization(order.authorization))
      for (const Challenge& challenge : authorization->challenges)
        if (challenge.error)
          co_return Error{Code::kForbidden, "the CA could not validate the host: " + challenge.error->text(),
                          reason_of_challenge(challenge)};
  co_return Error{Code::kForbidden,
                  "the CA has rejected the order" + (order.error ? ": " + order.error->text() : "")};
}

}  // namespace panal::acme
