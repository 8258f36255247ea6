// Runs the certificate issuers of one node on virtual time, against the CA of ca/acme/fake_ca_test.h. A
// restart keeps only the database, as a change of leader keeps only the store.
#pragma once
#include <list>

#include "base/log.h"
#include "ca/acme/fake_ca_test.h"
#include "ca/acme/issuer.h"
#include "ca/hosts/host_reconciler.h"
#include "ca/hosts/user_requests.h"
#include "ca/http_ingress/local_store.h"
#include "io/loop_test.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal::test {

class VirtualTimeLoop final : public ImmediateLoop {
 public:
  MonoTime now() const override { return now_; }
  WallTime wall_now() const override { return WallTime(1'800'000'000s + now_.time_since_epoch()); }
  void post(std::function<void()> fn) override { call_at(now_, std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override {
    timers_[{std::max(when, now_), ++last_id_}] = std::move(fn);
    return last_id_;
  }
  void cancel(TimerId id) override {
    std::erase_if(timers_, [id](const auto& timer) { return timer.first.second == id; });
  }
  void run_for(Duration duration) {
    const MonoTime end = now_ + duration;
    while (!timers_.empty() && timers_.begin()->first.first <= end) {
      const auto timer = timers_.extract(timers_.begin());
      now_ = timer.key().first;
      timer.mapped()();
    }
    now_ = end;
  }

 private:
  MonoTime now_;
  TimerId last_id_ = 0;
  std::map<std::pair<MonoTime, TimerId>, std::function<void()>> timers_;
};

class MemoryDatabase final : public Database {
 public:
  int writes = 0;
  bool is_full = false;

  Result<> put(const std::string& kind, const std::string& id, const std::string& json, Durability) override {
    if (is_full) return fail(Code::kInternal, "no space left on device");
    ++writes;
    rows_[kind][id] = json;
    return {};
  }
  Result<> erase(const std::string& kind, const std::string& id, Durability) override {
    rows_[kind].erase(id);
    return {};
  }
  WriteSequence begin_sync() override { return 0; }
  Task<Result<>> wait_synced(WriteSequence) override { co_return Result<>{}; }
  Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) override {
    return std::vector<std::pair<std::string, std::string>>(rows_[kind].begin(), rows_[kind].end());
  }

 private:
  std::map<std::string, std::map<std::string, std::string>> rows_;
};

class RecordingDnsJob final : public acme::DnsJob {
 public:
  std::vector<std::string> steps;
  bool fails = false;
  std::function<void()> on_step = [] {};

  Result<> check_exists(const std::string&) const override { return {}; }
  Task<Result<>> run(std::string, acme::DnsStep step, acme::DnsRecord record) override {
    const auto environment = acme::dns_job_environment({}, step, record);
    steps.push_back(environment.at(0) + " " + environment.at(1));
    on_step();
    if (fails) co_return fail(Code::kInternal, "the DNS job has failed");
    co_return Result<>{};
  }
};

class FakeCertificateNode {
 public:
  VirtualTimeLoop loop;
  FakeCa ca{loop};
  FakeWebCrypto crypto;
  MemoryDatabase database;
  RecordingDnsJob dns_job;
  DnsCredentials dns_credentials;
  IngressSettings settings{.is_configured = true,
                           .acme = {.directory = std::string(FakeCa::kUrl) + "/directory"}};

  FakeCertificateNode() {
    log::set_level(log::Level::kError);  // Every order is logged.
    ca.proxy = [this](const HttpClientRequest& request) { return answer_challenge(request); };
    restart();
  }
  ~FakeCertificateNode() {
    daemons_.back().stop();
    loop.run_for(1h);
    log::set_level(log::Level::kInfo);
  }

  void restart() {
    if (!daemons_.empty()) daemons_.back().stop();
    Daemon& daemon = daemons_.emplace_back(*this);
    (void)daemon.store.load();  // The database in memory never fails to list.
    apply();
  }
  // Passes `settings` and the routes to the store.
  void apply() {
    store().adopt_swarm_settings(settings);
    store().set_requests(requests_);
  }
  void route(std::vector<CertificateRequest> requests) {
    requests_ = std::move(requests);
    apply();
  }
  void route_acme(const std::vector<std::string>& hosts) {
    requests_.clear();
    for (const std::string& host : hosts)
      requests_.push_back({.host = host, .source = CertificateSource::kAcme});
    apply();
  }
  Result<> renew(const std::string& name) {
    TRY(auto changes, renewal_changes(store(), host(name), crypto, loop.wall_now()));
    return wait(store().commit(std::move(changes)));
  }
  // Runs the loop until the task has finished. Time passes only if the task suspends.
  template <class T>
  T wait(Task<T> task) {
    std::optional<T> result;
    Scope scope;
    const auto run = [&]() -> Task<void> { result = co_await std::move(task); };
    scope.spawn(run());
    while (!result) loop.run_for(1ms);
    return std::move(*result);
  }

  HttpResponse answer_challenge(const HttpClientRequest& request) {
    constexpr std::string_view kPrefix = "http://127.0.0.1:80/.well-known/acme-challenge/";
    const HostCertificate* found = store().find_host(request.headers.at("Host"));
    const auto served = found ? as_served(*found, store().issuer()) : std::nullopt;
    if (!served || !request.url.starts_with(kPrefix)) return {.status = 404};
    return {.status = 200, .body = request.url.substr(kPrefix.size()) + "." + served->acme_thumbprint};
  }

  acme::DnsProvider& dns_provider() { return dns_provider_; }
  LocalCertificateStore& store() { return daemons_.back().store; }
  const HostCertificate& host(const std::string& name) { return store().hosts().at(name); }
  CertificateSource served(const std::string& name) { return served_source(host(name)); }

 private:
  struct Daemon {
    explicit Daemon(FakeCertificateNode& node)
        : store(node.database),
          reconciler(node.loop, store, node.crypto),
          issuer({node.loop, store, node.crypto, node.ca, node.dns_job, node.dns_provider_,
                  node.name_servers_}) {
      store.on_changed = [this, &node] {
        node.loop.post([this] {
          reconciler.wake();
          issuer.wake();
        });
      };
    }
    void stop() {
      store.stop();
      reconciler.stop();
      issuer.stop();
    }

    LocalCertificateStore store;
    HostReconciler reconciler;
    acme::Issuer issuer;
  };

  static Task<Result<std::string>> no_dns_response(std::string, std::vector<std::string>) {
    co_return fail(Code::kTimeout, "no DNS server responded");
  }
  // The provider's steps go to `dns_job`, too.
  Task<Result<>> run_dns_script(DnsScriptJob job, Sink output) {
    CO_TRYV(co_await output("the script's output"));
    const acme::DnsRecord record{job.name, job.value};
    co_return co_await dns_job.run("", job.is_removal ? acme::DnsStep::kCleanup : acme::DnsStep::kPresent,
                                   record);
  }
  Task<DnsCredentials> current_dns_credentials() const { co_return dns_credentials; }

  SeededEntropy entropy_{1};
  acme::NameServers name_servers_{{entropy_, no_dns_response, [] { return std::vector<std::string>{}; }}};
  acme::DnsProvider dns_provider_{
      {loop, entropy_, name_servers_, std::bind_front(&FakeCertificateNode::run_dns_script, this),
       [this] { return current_dns_credentials(); }, [this] { return dns_credentials.empty(); }}};
  std::vector<CertificateRequest> requests_;
  std::list<Daemon> daemons_;  // Stopped ones stay until their coroutines have ended.
};

}  // namespace panal::test
