#include "history/node_history.h"

#include <fmt/core.h>

#include "base/log.h"
#include "base/text.h"
#include "engine/disk/disk_space.h"

namespace panal::history {

static constexpr Duration kSampleInterval = 20s;
// With the current minute, a power cut loses at most five.
static constexpr int64_t kSamplesPerBatch = 4min / kSampleInterval;
static constexpr int64_t kSamplesPerLogExpiry = 1h / kSampleInterval;

static LogRoom measure_log_room(const std::string& data_root) {
  constexpr int64_t kMaxBudgetBytes = 1 << 30, kDiskBytesPerBudgetByte = 50;
  const auto disk = disk_space(data_root);
  if (!disk) return {kMaxBudgetBytes};
  return {std::min(kMaxBudgetBytes, (disk->used_bytes + disk->available_bytes) / kDiskBytesPerBudgetByte),
          disk->is_full()};
}

RetainedLogs::Deps NodeHistory::log_deps() {
  const auto find_container = [&containers = deps_.containers](const std::string& id) {
    const LivePtr live = containers.records().get(id);
    return live ? std::optional(containers.dir(live->record)) : std::nullopt;
  };
  return {deps_.loop, directory_, deps_.boot_id, find_container,
          std::bind_front(measure_log_room, deps_.data_root)};
}

NodeHistory::NodeHistory(Deps deps)
    : deps_(std::move(deps)), journal_(deps_.loop, directory_), logs_(log_deps()) {
  record_reboot();
  deps_.containers.events().emitted.subscribe_permanently(
      std::bind_front(&NodeHistory::on_container_event, this));
  deps_.containers.logs().before_removal = std::bind_front(&NodeHistory::hold_log, this);

  // Only the leader records them. It has applied all earlier commands before it counts as one.
  deps_.swarm.hooks().command_committed.subscribe_permanently(
      [this](const Store& store, const Command* command) {
        const ManagerPtr manager = deps_.swarm.manager();
        swarm_events_ = {};
        if (command && manager && manager->is_leader()) swarm_events_.prepare(store, *command);
      });
  deps_.swarm.hooks().store_applied.subscribe_permanently([this](const Store& store) {
    for (TimelineEvent& event : swarm_events_.applied(store)) journal_.record(std::move(event));
  });
}

void NodeHistory::record_reboot() {
  const std::string path = directory_ + "/boot-id";
  const Result<std::string> previous = read_file(path, deps_.boot_id.size());
  if (previous == deps_.boot_id) return;
  if (previous) journal_.record(TimelineEvent{this_node(), EventType::kRebooted});
  auto written = make_dirs(directory_);
  if (written) written = write_file(path, deps_.boot_id);
  if (!written) log::warn("failed to write the history", {{"error", written.error().message}});
}

void NodeHistory::on_container_event(const Container& container, const std::string& action) {
  if (action == "destroy") logs_.compress_soon();
  std::optional<TimelineEvent> event = container_events_.map(container, action);
  if (!event) return;
  if (event->type == EventType::kExited && !has_started_) event->detail = "noticed when the daemon started";
  journal_.record(std::move(*event));
}

Task<void> NodeHistory::hold_log(LivePtr live) {
  if (!retains_log(live->record)) co_return;
  if (auto origin = log_origin_of(live->record))
    co_await logs_.hold({std::move(*origin), deps_.containers.dir(live->record)});
}

void NodeHistory::record_alert(const AlertMessage& message) {
  const bool is_firing = message.status == AlertMessage::Status::kFiring;
  journal_.record(
      TimelineEvent{this_node(), is_firing ? EventType::kAlert : EventType::kAlertResolved, message.title});
}

void NodeHistory::record_backup(const BackupAttempt& attempt) {
  TimelineEvent event{this_node(), attempt.is_complete() ? EventType::kBackup : EventType::kBackupFailed,
                      attempt.error};
  if (attempt.error.empty())
    event.detail =
        fmt::format("{} is {}: {} items, {}", attempt.id.substr(0, kShortSnapshotIdLength), attempt.result(),
                    attempt.item_count, human_size(static_cast<double>(attempt.size_bytes)));
  journal_.record(std::move(event));
}

// ---- Usage

static Metrics to_metrics(Duration cpu_time, uint64_t memory_bytes, const IoCounters& io) {
  return {std::chrono::duration<double>(cpu_time).count(),
          static_cast<double>(memory_bytes),
          static_cast<double>(io.received_bytes),
          static_cast<double>(io.sent_bytes),
          static_cast<double>(io.read_bytes),
          static_cast<double>(io.written_bytes)};
}

Task<void> NodeHistory::record_usage() {
  const NodeUsage usage = co_await sample_node(deps_.loop, deps_.containers, deps_.data_root, has_history);
  std::vector<UsageReading> readings;
  for (const ContainerUsage& container : usage.containers)
    readings.push_back({workload_of(container.live->record).key(),
                        container.live->record.id + "/" + std::to_string(container.pid),
                        to_metrics(container.cpu_time, container.memory_bytes, container.io),
                        deps_.loop.wall_now() - container.live->record.state.started_at});
  if (usage.host) {
    constexpr Duration kTick = 10ms;
    readings.push_back({this_node().key(), "host",
                        to_metrics(kTick * static_cast<int64_t>(usage.host->busy_ticks),
                                   usage.host->used_memory_bytes, usage.host_io)});
    readings.back().counters[kDiskUsed] = static_cast<double>(usage.host->used_disk_bytes);
  }
  journal_.record(readings);
}

Task<void> NodeHistory::run() {
  has_started_ = true;
  logs_.compress_soon();
  int64_t count = 0;
  do {
    co_await record_usage();
    if (count > 0 && count % kSamplesPerBatch == 0) co_await journal_.write_batch();
    // Nothing expires in the first minutes, in which a host may still have the wrong time.
    if (count++ % kSamplesPerLogExpiry == kSamplesPerBatch) scope_.spawn(logs_.expire());
  } while (co_await sleep_unless_cancelled(deps_.loop, kSampleInterval, stop_));
}

void NodeHistory::stop() {
  stop_.cancel();
  journal_.stop();
}

// ---- Queries

Task<Result<Report>> NodeHistory::search_logs(Query query) {
  Containers& containers = deps_.containers;
  const auto find_selected = [&](const LivePtr& live) {
    const std::optional<LogOrigin> origin = log_origin_of(live->record);
    return origin && query.selects(origin->workload, origin->container) ? origin : std::nullopt;
  };
  for (const LivePtr& live : containers.records().snapshot())
    // After a failure, only the newest lines are missing, as in the files that log shippers read.
    if (const auto origin = find_selected(live); origin && origin->is_json)
      (void)co_await containers.logs().convert(live);

  co_return co_await logs_.search(query, [&] {
    std::vector<CurrentLog> logs;
    for (const auto& [id, live] : containers.all())
      if (auto origin = find_selected(live))
        logs.push_back({std::move(*origin), containers.dir(live->record)});
    return logs;
  });
}

// A container's own log is not part of the history, but would become so. The report names each as a gap.
Task<Result<Report>> NodeHistory::remove(Query query) {
  Report report;
  for (const auto& [id, live] : deps_.containers.all())
    if (const auto origin = log_origin_of(live->record);
        origin && query.selects(origin->workload, origin->container))
      report.gaps.push_back({"", fmt::format("the {} container {} keeps its own log until it is removed",
                                             name_of(live->record.state.phase), live->record.name)});
  CO_TRY(const size_t chunk_count, co_await logs_.remove(query));
  CO_TRY(const size_t line_count, co_await journal_.remove(query));
  report.has_found_name = chunk_count + line_count > 0;
  co_return report;
}

Task<Result<Report>> NodeHistory::respond(Query query) {
  switch (query.topic) {
    case Topic::kEvents:
      co_return co_await journal_.read_events(std::move(query));
    case Topic::kUsage:
    case Topic::kHostUsage:
      co_return co_await journal_.read_usage(std::move(query));
    case Topic::kLogs:
      co_return co_await search_logs(std::move(query));
    case Topic::kDeletion:
      break;
  }
  co_return co_await remove(std::move(query));
}

}  // namespace panal::history
