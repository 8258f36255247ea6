#include "cli/service/poller.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "client/cluster_volumes.h"

namespace panal::cli {

static constexpr Duration kVolumeProgressInterval = 5s;

// If the daemon lacks the route or denies it, the tasks alone decide. Any other error is an unknown state.
std::optional<WorkloadVerdict> ServicePoller::read_verdict(const client::ServiceInfo& service) {
  if (!has_verdicts_) return std::nullopt;
  Result<WorkloadVerdict> verdict = client_.services().verdict(service.id);
  if (verdict) return std::move(*verdict);
  has_verdicts_ = verdict.error().code != Code::kNotFound && verdict.error().code != Code::kForbidden;
  if (!has_verdicts_) return std::nullopt;
  WorkloadVerdict unknown;
  unknown.message = verdict.error().message;
  return unknown;
}

void ServicePoller::read_volume_progress(const client::ServiceInfo& service, MonoTime now) {
  if (now < next_volume_poll_) return;
  next_volume_poll_ = now + kVolumeProgressInterval;
  const auto volumes = client::ClusterVolumeApi(client_).list();
  if (!volumes) return;
  volume_progress_.clear();
  for (const client::ClusterVolumeInfo& volume : *volumes)
    if (std::ranges::count(service.typed_spec.task.container.mounts, volume.name, &panal::Mount::source) > 0)
      volume_progress_ += fmt::format("{} {}\n", volume.size_bytes, volume.message);
}

Result<WaitStatus> ServicePoller::poll(ServiceSnapshot snapshot) {
  const client::ServiceInfo& service = snapshot.service;
  TRY(snapshot.tasks, client_.tasks().list_up_to_date(service.id));
  if (service.is_job() && service.is_global()) {
    TRY(const std::vector<client::NodeInfo> nodes, client_.nodes().list());
    snapshot.active_nodes =
        static_cast<size_t>(std::ranges::count_if(nodes, &client::NodeInfo::accepts_tasks));
  }
  if (policy_.rules != WaitRules::kDocker) {
    // The tasks were listed first, and may predate the report that has ended an unknown state.
    auto previous = std::exchange(last_verdict_, read_verdict(service));
    snapshot.verdict = reports_unknown_state(previous) ? std::move(previous) : last_verdict_;
  }
  const MonoTime now = std::chrono::steady_clock::now();
  if (snapshot.verdict && snapshot.verdict->reason == WorkloadReason::kVolume) {
    read_volume_progress(service, now);
    snapshot.volume_progress = volume_progress_;
  }

  WaitStatus status = tracker_.observe(snapshot, now);
  if (status.phase != WaitPhase::kConverged || policy_.goal != WaitGoal::kStable) return status;
  if (const std::string closed_port = closed_port_message(read_verdict(service)); !closed_port.empty())
    status.warning +=
        (status.warning.empty() ? "service " + service.name + ": " : std::string("; ")) + closed_port;
  return status;
}

}  // namespace panal::cli
