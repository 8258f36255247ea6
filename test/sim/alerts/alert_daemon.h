// The part of a simulated daemon that sends alerts: the production ObjectStore, Alerts and checks. It has no
// probes of hosts, and no reports on paths, volumes and proxies.
#pragma once
#include "alerts/alerts.h"
#include "doctor/problem_evaluator.h"
#include "doctor/problem_list.h"
#include "sim/world.h"

namespace panal::sim {

class AlertDaemon final : public HttpClient {
 public:
  // Must be created before the swarm resumes.
  AlertDaemon(Process& process, AlertReceiver& receiver);

  void start(Scope& scope) { alerts_.start(scope, stop_); }
  // No message leaves the daemon after this.
  void stop() { stop_.cancel(); }

  Task<Result<>> add_channel();
  Task<Result<>> set_delay(Duration delay) { return alerts_.set_delay(delay); }
  // The problems that the sender has last seen, and when.
  const std::vector<Problem>& problems() const { return problems_; }
  MonoTime listed_at() const { return listed_at_; }

  Task<Result<HttpResponse>> round_trip(HttpClientRequest request) override;
  Task<std::vector<std::string>> resolve(std::string) override { co_return std::vector<std::string>(); }

 private:
  Task<DoctorReport> list_problems();

  Loop& loop_;
  const std::string hostname_;
  AlertReceiver& receiver_;
  CancelToken stop_;
  ProblemEvaluator evaluator_;
  ObjectStore objects_;
  Alerts alerts_;
  ProblemHistory history_;
  std::vector<Problem> problems_;
  MonoTime listed_at_;
};

}  // namespace panal::sim
