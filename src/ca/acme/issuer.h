// Obtains and renews the ACME certificates of one certificate store, one order at a time. It runs only while
// there is work, and otherwise keeps a single timer. Everything that limits requests to the CA is stored, so
// a new leader's issuer continues where the last one stopped.
#pragma once
#include "ca/acme/order_runner.h"
#include "ca/acme/schedule.h"
#include "io/timer.h"

namespace panal::acme {

class Issuer {
 public:
  explicit Issuer(const Deps& deps) : deps_(deps) {}

  // Call this after the store has changed or has become active, and after a proxy has started.
  void wake();
  // Aborts the request in progress. The store must be inactive from now on.
  void stop() { cancel_->cancel(); }

 private:
  Task<void> run();
  // Does the most urgent step: it stores why hosts must wait, cleans up an order, runs one, or checks a
  // renewal time. Returns false if there was nothing to do.
  Task<Result<bool>> do_next();
  Task<Result<>> clean_up(std::string host);
  Task<Result<>> order(std::vector<std::string> due, size_t proxy_count);
  Task<Result<>> connect(Client& client);
  Task<Result<>> store_failure(std::vector<std::string> hosts, FailedAttempt attempt);

  std::optional<std::string> next_renewal_check();
  Task<Result<>> check_renewal(std::string host);
  void wake_at(WallTime time);
  Client make_client() const;

  const Deps deps_;
  const std::shared_ptr<CancelToken> cancel_ = std::make_shared<CancelToken>();
  // When to ask the CA about a certificate again (RFC 9773), by host. A host that is missing is due.
  std::map<std::string, WallTime> renewal_checks_;
  WallTime no_renewal_checks_before_;
  std::optional<WallTime> wake_at_;
  Timer timer_{deps_.loop, *cancel_};
  Scope scope_;
};

}  // namespace panal::acme
