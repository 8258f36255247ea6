// Takes one ACME order from any state to its end. Each step stores its intent first and then acts on the
// status that the CA reports, so the order can be interrupted anywhere and resumed by another leader.
//
// To charge is to count a request against the CA's rate limits, which the stored account tracks.
#pragma once
#include "ca/acme/client.h"
#include "ca/acme/dns_provider.h"
#include "ca/http_ingress/certificate_store.h"

namespace panal::acme {

// The order was not advanced for a reason on this side, such as a lost leadership. It is no failure of the
// host, and causes no backoff.
inline constexpr ErrorReason kInterrupted{"ACME order interrupted"};

// The components that ordering needs. They outlive every coroutine that uses them.
struct Deps {
  Loop& loop;
  CertificateStore& store;
  WebCrypto& crypto;
  HttpClient& http;
  DnsJob& dns_job;
  DnsProvider& dns_provider;
  NameServers& name_servers;
};

// Runs the step with the provider or the job that the store's settings name.
Task<Result<>> change_dns_record(const Deps& deps, DnsStep step, DnsRecord record);

using StateEdit = std::function<void(HostCertificate& host, AcmeAccount& account)>;
// Applies `edit` to each of the hosts that still exists, and commits their ACME state and the account
// together. `edit` runs again after a concurrent write. Every error has the reason kInterrupted.
Task<Result<>> edit_hosts(CertificateStore& store, std::vector<std::string> hosts, StateEdit edit);

class OrderRunner {
 public:
  // `client` has a registered account, and `settings` are those that it was created with.
  OrderRunner(const Deps& deps, Client& client, AcmeSettings settings, std::string host)
      : deps_(deps), client_(client), settings_(std::move(settings)), host_(std::move(host)) {}

  // Returns once the certificate is stored. The caller records a failure.
  Task<Result<>> run();

 private:
  enum class Progress { kAdvanced, kWaiting, kDone };
  Task<Result<>> run_steps();
  Task<Result<Progress>> step();
  Task<Result<>> create_order();
  Task<Result<Progress>> authorize(std::string url);
  Task<Result<>> prepare_http_challenge(std::string token);
  Task<Result<>> prepare_dns_challenge(std::string token);
  Task<Result<>> create_dns_record(DnsRecord record);
  Task<Result<>> finalize(std::string url);
  Task<Result<>> refund();
  Task<Result<>> store_certificate(std::string url);
  Task<Error> explain_failure(Order order);

  // Fails with kInterrupted if this daemon should no longer work on the order.
  Result<const HostCertificate*> current_host() const;
  Result<AcmeOrder> current_order() const;
  Task<Result<>> edit(StateEdit edit);
  Task<Result<>> pause(Duration duration);

  const Deps& deps_;
  Client& client_;
  const AcmeSettings settings_;
  const std::string host_;
  bool uses_dns_ = settings_.uses_dns();
  // A CA may report the old status for a while after these requests, which must not repeat them.
  bool has_accepted_ = false, has_finalized_ = false;
};

}  // namespace panal::acme
