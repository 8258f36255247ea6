#include "sim/alerts/alert_daemon.h"

namespace panal::sim {

static constexpr Duration kWebhookLatency = 50ms;

AlertDaemon::AlertDaemon(Process& process, AlertReceiver& receiver)
    : loop_(process.loop),
      hostname_(process.executor.describe().hostname),
      receiver_(receiver),
      evaluator_(loop_, process.swarm, process.crypto, hostname_),
      objects_(loop_, process.swarm),
      alerts_({loop_, process.entropy, *this, objects_, [this] { return list_problems(); }, hostname_}) {}

Task<Result<>> AlertDaemon::add_channel() {
  AlertChannel channel;
  channel.url = AlertReceiver::kUrl;
  channel.format = "webhook";
  const auto added = co_await alerts_.add(std::move(channel));
  if (!added) co_return fail(added.error());
  co_return Result<>{};
}

Task<DoctorReport> AlertDaemon::list_problems() {
  LeaderReports reports;
  co_await evaluator_.fetch_manager_reports(reports);
  DoctorReport report = evaluator_.evaluate(reports, ProbeResults());
  alerts_.add_problems(report);
  history_.record(report, loop_.wall_now());
  problems_ = report.problems;
  listed_at_ = loop_.now();
  co_return report;
}

Task<Result<HttpResponse>> AlertDaemon::round_trip(HttpClientRequest request) {
  co_await loop_.sleep(kWebhookLatency);
  if (stop_.is_cancelled()) co_return fail(Code::kCancelled, "the daemon has stopped");
  co_return receiver_.receive(request, loop_.now());
}

}  // namespace panal::sim
