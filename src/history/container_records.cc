#include "history/container_records.h"

#include "agent/task_container.h"
#include "container/logs/log_drivers.h"
#include "model/labels.h"
#include "model/stack.h"

namespace panal::history {

Workload workload_of_service(const std::string& id, const std::string& name, const Labels& container_labels) {
  const std::string stack = stack_of(container_labels);
  if (stack.empty() || !name.starts_with(stack + "_"))
    return {OwnerKind::kService, plain_name(name), "", plain_name(id)};
  return {OwnerKind::kStack, plain_name(stack), plain_name(name.substr(stack.size() + 1)), plain_name(id)};
}

Workload workload_of(const Container& container) {
  if (container.managed_by_swarm)
    return workload_of_service(label_value(container.config.labels, kServiceLabel),
                               label_value(container.config.labels, "com.docker.swarm.service.name"),
                               container.config.labels);
  // An image that Compose has built has the project's label too, but only a container has a hash.
  const std::string project = label_value(container.config.labels, "com.docker.compose.project");
  if (project.empty() || !container.config.labels.contains("com.docker.compose.config-hash"))
    return {OwnerKind::kContainer, plain_name(container.name)};
  return {OwnerKind::kProject, plain_name(project),
          plain_name(label_value(container.config.labels, "com.docker.compose.service"))};
}

static std::string recorded_name(const Container& container) {
  const bool is_compose = workload_of(container).kind == OwnerKind::kProject;
  return plain_name(is_compose ? lasting_compose_name(container.name) : container.name);
}

bool has_history(const Container& container) {
  if (container.managed_by_swarm) return true;
  if (container.is_system || container.is_build_step) return false;
  return !container.host.auto_remove &&
         label_value(container.config.labels, "com.docker.compose.oneoff") != "True";
}

std::optional<LogOrigin> log_origin_of(const Container& container) {
  if (container.is_system || container.is_build_step) return std::nullopt;
  const auto plan = make_log_plan(container.host.log_config);
  if (!plan || !plan->stored) return std::nullopt;
  return LogOrigin{workload_of(container), container.id, recorded_name(container), plan->json.has_value()};
}

bool retains_log(const Container& container) {
  return has_history(container) && workload_of(container).kind != OwnerKind::kContainer &&
         container.state.started_at != WallTime{};
}

static void describe_exit(const Container& container, TimelineEvent& event) {
  const ContainerState& state = container.state;
  const bool was_requested =
      container.desired_state != DesiredState::kRunning && container.desired_state != DesiredState::kNone;
  event.type = was_requested || state.interrupted ? EventType::kStopped : EventType::kExited;
  if (state.was_lost)
    event.detail = "found dead when the daemon started";
  else if (state.interrupted)
    event.detail = "with its host or daemon";
  if (!state.was_lost) event.exit_code = state.exit_code;
}

static std::string describe_memory_limit(int64_t bytes) {
  if (bytes <= 0) return "it has no limit, so the host ran out of memory";
  return "its limit is " + std::to_string(bytes >> 20) + " MiB";
}

std::optional<TimelineEvent> ContainerEventMapper::map(const Container& container,
                                                       const std::string& action) {
  TimelineEvent event;
  if (action == "start") {
    event.type = EventType::kStarted;
    event.detail = container.image_ref.substr(0, container.image_ref.find('@'));
  } else if (action == "start_failed") {
    event.type = EventType::kStartFailed;
    event.detail = container.state.error;
  } else if (action == "rename" && workload_of(container).kind == OwnerKind::kContainer) {
    event.type = EventType::kUpdated;
    event.detail = "renamed";
  } else if (action == "die") {
    unhealthy_ids_.erase(container.id);
    describe_exit(container, event);
  } else if (action == "oom") {
    event.type = EventType::kOomKilled;
    event.detail = describe_memory_limit(container.host.memory);
  } else if (action == "health_status: unhealthy") {
    unhealthy_ids_.insert(container.id);
    event.type = EventType::kUnhealthy;
  } else if (action == "health_status: healthy" && unhealthy_ids_.erase(container.id) > 0) {
    event.type = EventType::kHealthy;
  }
  if (event.type == EventType::kOther || !has_history(container)) return std::nullopt;
  event.workload = workload_of(container);
  // Each restart of a task has a new ID at the end of its name.
  event.container = container.managed_by_swarm
                        ? plain_name(container.name.substr(0, container.name.rfind('.')))
                        : recorded_name(container);
  return event;
}

}  // namespace panal::history
