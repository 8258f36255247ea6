#include "history/swarm_events.h"

#include <fmt/core.h>

#include "base/text.h"
#include "history/container_records.h"
#include "model/cluster_state.h"

namespace panal::history {

static Workload workload_of(const Service& service) {
  return workload_of_service(service.meta.id, service.spec.name, service.spec.task.container.labels);
}

static std::string with_user(const std::string& text, const std::string& user) {
  return user.empty() ? text : text + ", by " + user;
}

static std::string image_name(const Service& service) {
  const std::string& image = service.spec.task.container.image;
  return image.substr(0, image.find('@'));
}

// Returns an empty string unless the tasks change.
static std::string describe_service_change(const Service* before, const Service* after) {
  if (!before || !after) return after ? "created" : "removed";
  std::vector<std::string> changes;
  if (image_name(*before) != image_name(*after))
    changes.push_back(fmt::format("image {} to {}", image_name(*before), image_name(*after)));
  else if (before->spec.task.container.image != after->spec.task.container.image)
    changes.push_back("a new version of " + image_name(*after));
  else if (before->spec.task != after->spec.task)
    changes.emplace_back("settings of its tasks");
  if (after->spec.mode == ServiceMode::kReplicated && desired_replicas(*before) != desired_replicas(*after))
    changes.push_back(fmt::format("replicas {} to {}", desired_replicas(*before), desired_replicas(*after)));
  if (changes.empty()) return "";
  return (is_rolling_back(*after) && !is_rolling_back(*before) ? "rolled back: " : "") + join(changes, ", ");
}

static std::optional<TimelineEvent> node_event(const Node& before, const Node& after) {
  const Workload node{OwnerKind::kNode, plain_name(display_name(after))};
  const bool was_down = before.state == NodeState::kDown, is_down = after.state == NodeState::kDown;
  if (is_down && !was_down) return TimelineEvent{node, EventType::kNodeDown, after.message};
  if (was_down && !is_down) return TimelineEvent{node, EventType::kNodeUp};
  if (before.spec.availability == after.spec.availability) return std::nullopt;
  return TimelineEvent{node, EventType::kUpdated,
                       "availability " + std::string(name_of(after.spec.availability))};
}

// The new node of each slot.
using Placements = std::map<uint64_t, std::string>;

static void add_moves(const Store& store, const Service& service, const Placements& placements,
                      std::vector<TimelineEvent>& events) {
  std::map<uint64_t, const ClusterTask*> predecessors;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask* task = store.task(id);
    if (task->node_id.empty() || !placements.contains(task->slot)) continue;
    const ClusterTask*& latest = predecessors[task->slot];
    if (!latest || latest->meta.create_index < task->meta.create_index) latest = task;
  }
  const auto node_name = [&store](const std::string& id) {
    return store.node(id) ? display_name(*store.node(id)) : "a removed node";
  };
  for (const auto& [slot, task] : predecessors)
    if (const std::string& node_id = placements.at(slot); node_id != task->node_id)
      events.push_back({workload_of(service), EventType::kMoved,
                        fmt::format("from {} to {}", node_name(task->node_id), node_name(node_id)),
                        plain_name(service.spec.name + "." + std::to_string(slot))});
}

void SwarmEventMapper::prepare(const Store& before, const Command& command) {
  events_.clear();
  deployment_.reset();
  std::map<std::string, Placements> placements;  // by service ID
  for (const Change& change : command.changes) {
    const Object* object = change.object ? &*change.object : nullptr;
    if (const auto* node = std::get_if<Node>(object); node && before.node(change.id)) {
      if (auto event = node_event(*before.node(change.id), *node)) events_.push_back(std::move(*event));
    } else if (const auto* task = std::get_if<ClusterTask>(object); task && task->slot != 0) {
      const ClusterTask* stored = before.task(change.id);
      if (!task->node_id.empty() && (!stored || stored->node_id.empty()) && !task->belongs_to_job)
        placements[task->service_id][task->slot] = task->node_id;
    } else if (change.kind == Kind::kService && (object || before.service(change.id))) {
      const Service *old = before.service(change.id), *service = std::get_if<Service>(object);
      if (const std::string text = describe_service_change(old, service); !text.empty())
        events_.push_back({workload_of(service ? *service : *old), EventType::kUpdated,
                           with_user(text, command.author.user)});
    }
  }
  for (const auto& [id, slots] : placements)
    if (const Service* service = before.service(id)) add_moves(before, *service, slots, events_);

  if (!command.transition) return;
  const auto stack = before.stacks.find(command.transition->stack);
  const StackDeployment* deployment =
      stack == before.stacks.end() ? nullptr : stack->second.find_deployment(command.transition->id);
  if (deployment && deployment->is_open()) deployment_ = {stack->first, deployment->id};
}

// A client chooses the ID of its deployment, but not its start.
static std::string deployment_incarnation(const StackDeployment& deployment) {
  return std::to_string(deployment.started.time_since_epoch().count());
}

static TimelineEvent deployment_event(const Store& store, const StackHistory& stack,
                                      const StackDeployment& deployment) {
  // It stays visible for as long as a service that it has deployed, or else for as long as its own record.
  const Index::Ids& services = store.indexes.services_by_stack(stack.meta.id);
  const bool is_project = stack.home || stack.is_swarm_project;
  const Workload workload{is_project ? OwnerKind::kProject : OwnerKind::kStack, plain_name(stack.meta.id), "",
                          services.empty() ? deployment_incarnation(deployment) : *services.begin()};
  const bool is_undone =
      deployment.result == DeploymentResult::kRestored || deployment.state == DeploymentState::kRolledBack;
  if (is_undone || !deployment.failure.message.empty())
    return {
        workload, EventType::kDeploymentFailed,
        with_user(is_undone ? "undone" : "not undone", deployment.user) + ": " + deployment.failure.message};
  std::string text = fmt::format("revision {}", stack.latest());
  if (deployment.plan.restored_revision)
    text += fmt::format(", a rollback to {}", *deployment.plan.restored_revision);
  if (deployment.result == DeploymentResult::kSuperseded || deployment.state == DeploymentState::kSuperseded)
    return {workload, EventType::kDeploymentFailed,
            with_user("superseded by another request", deployment.user)};
  return {workload, EventType::kDeployed, with_user(text, deployment.user)};
}

std::vector<TimelineEvent> SwarmEventMapper::applied(const Store& after) {
  if (const auto open = std::exchange(deployment_, std::nullopt);
      open && after.stacks.contains(open->stack)) {
    const StackHistory& stack = after.stacks.at(open->stack);
    if (const StackDeployment* deployment = stack.find_deployment(open->id);
        deployment && !deployment->is_open())
      events_.push_back(deployment_event(after, stack, *deployment));
  }
  return std::exchange(events_, {});
}

std::vector<std::string> current_incarnations(const Store& store, const std::string& stack) {
  const Index::Ids& services = store.indexes.services_by_stack(stack);
  std::vector<std::string> incarnations(services.begin(), services.end());
  if (const auto stored = store.stacks.find(stack); stored != store.stacks.end())
    for (const StackDeployment& deployment : stored->second.deployments)
      incarnations.push_back(deployment_incarnation(deployment));
  return incarnations;
}

}  // namespace panal::history
