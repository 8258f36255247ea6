#include "node/cluster_events.h"

#include <algorithm>

#include "model/stack.h"
#include "swarm/volumes/mounts.h"

namespace panal {

namespace {

using Attributes = std::map<std::string, std::string>;

// Adds the attributes NAME.old and NAME.new if the value has changed. An empty old value is left out.
void add_change(Attributes& attributes, const std::string& name, std::string_view before,
                std::string_view after) {
  if (before == after) return;
  if (!before.empty()) attributes[name + ".old"] = before;
  attributes[name + ".new"] = after;
}

std::string event_name(const Node& n) { return n.spec.name.empty() ? n.description.hostname : n.spec.name; }
std::string event_name(const Service& s) { return s.spec.name; }
std::string event_name(const ClusterNetwork& n) { return n.network.name; }
std::string event_name(const SecretObject& s) { return s.name; }

std::string event_stack(const Node&) { return ""; }
std::string event_stack(const Service& s) { return stack_of(s.spec.labels); }
std::string event_stack(const ClusterNetwork& n) { return stack_of(n.network.labels); }
std::string event_stack(const SecretObject& s) { return stack_of(s.labels); }

void add_changes(Attributes& attributes, const Node& before, const Node& after) {
  // The role changes when the node gets or loses its Raft ID, which is later than the user's request.
  const auto role = [](const Node& n) { return n.raft_id != 0 ? NodeRole::kManager : NodeRole::kWorker; };
  const auto reachability = [](const Node& n) { return n.reachable ? "reachable" : "unreachable"; };
  add_change(attributes, "availability", name_of(before.spec.availability), name_of(after.spec.availability));
  add_change(attributes, "role", name_of(role(before)), name_of(role(after)));
  add_change(attributes, "state", name_of(before.state), name_of(after.state));
  if (before.raft_id != 0 && after.raft_id != 0)
    add_change(attributes, "reachability", reachability(before), reachability(after));
}

void add_changes(Attributes& attributes, const Service& before, const Service& after) {
  const auto update_state = [](const Service& s) {
    return s.update ? s.update->state.name() : std::string();
  };
  add_change(attributes, "image", before.spec.task.container.image, after.spec.task.container.image);
  if (before.spec.mode == ServiceMode::kReplicated && after.spec.mode == ServiceMode::kReplicated)
    add_change(attributes, "replicas", std::to_string(desired_replicas(before)),
               std::to_string(desired_replicas(after)));
  if (after.update) add_change(attributes, "updatestate", update_state(before), update_state(after));
}

// Updates of networks, secrets and configs have no change attributes, and always emit an event.
template <class T>
void add_changes(Attributes&, const T&, const T&) {}

template <class T>
bool should_emit(const T&, const T&, const Attributes&) {
  return true;
}
// A change of only the node's index or address in the routing mesh emits no event. `user_version` advances
// with each write by a user, but not with the leader's plans.
bool should_emit(const Node& before, const Node& after, const Attributes& attributes) {
  // `attributes` always has the name, so any further attribute describes a change.
  return attributes.size() > 1 || before.meta.user_version != after.meta.user_version ||
         before.description != after.description || before.address != after.address ||
         before.manager_address != after.manager_address || before.message != after.message;
}
// The leader stores rollout progress in the service. Those writes emit no event unless a visible field
// changes.
bool should_emit(const Service& before, const Service& after, const Attributes& attributes) {
  return attributes.size() > 1 || before.meta.user_version != after.meta.user_version ||
         before.ports != after.ports || before.vips.size() != after.vips.size();
}

// Appends the create, update or remove event for one written object. `table` holds the objects of its kind
// after the write.
template <class T>
void append_event(const std::map<std::string, T>& table, const Replaced& change,
                  std::vector<EngineEvent>& out) {
  const auto after = table.find(change.id);
  const T* before = change.before ? std::get_if<T>(&*change.before) : nullptr;
  EngineEvent event{
      .type = std::string(name_of(change.kind)), .id = change.id, .scope = "swarm", .time = change.time};
  if (after != table.end()) {
    event.action = before ? "update" : "create";
    event.attributes["name"] = event_name(after->second);
    if (before) {
      add_changes(event.attributes, *before, after->second);
      if (!should_emit(*before, after->second, event.attributes)) return;
    }
  } else if (before) {
    event.action = "remove";
    event.attributes["name"] = event_name(*before);
  } else {
    return;
  }
  event.stack = event_stack(after != table.end() ? after->second : *before);
  out.push_back(std::move(event));
}

// Reports each `local` volume that a service has begun to use on the changed node, although another node has
// its data.
void append_local_volume_events(const Store& store, const Replaced& change, std::vector<EngineEvent>& out) {
  const Node* before = change.before ? std::get_if<Node>(&*change.before) : nullptr;
  const Node* after = store.node(change.id);
  if (!before || !after) return;
  for (const LocalVolumeUse& use : after->local_volumes) {
    const auto is_same_move = [&use](const LocalVolumeUse& old) {
      return old.volume == use.volume && old.service == use.service &&
             old.previous_hostname == use.previous_hostname;
    };
    if (use.previous_hostname.empty() || std::ranges::any_of(before->local_volumes, is_same_move)) continue;
    EngineEvent event{.type = "volume", .id = use.volume, .scope = "swarm", .time = change.time};
    event.action = "data-left-behind";
    event.attributes = {{"name", use.volume}, {"driver", "local"}, {"service", use.service}};
    add_change(event.attributes, "node", use.previous_hostname, after->description.hostname);
    out.push_back(std::move(event));
  }
}

// Returns the attributes of the event for a move or a failover, which starts a new epoch with a new primary.
// After a failover, writes later than "lost.since" may be missing.
Attributes primary_change_attributes(const Store& store, const ClusterVolume& before,
                                     const EpochStart& start) {
  Attributes attributes = {{"node.old", node_name(store, before.primary)},
                           {"node.new", node_name(store, start.node_id)},
                           {"epoch", std::to_string(start.epoch)}};
  if (start.data_time != WallTime{}) attributes["lost.since"] = rfc3339(start.data_time);
  return attributes;
}

// Appends the events of a cluster volume. As for local volumes, an event's actor ID is the volume's name.
void append_volume_events(const Store& store, const Replaced& change, std::vector<EngineEvent>& out) {
  const ClusterVolume* after = store.volume(change.id);
  const ClusterVolume* before = change.before ? std::get_if<ClusterVolume>(&*change.before) : nullptr;
  // The record of a removed volume stays, under another name, until its nodes have deleted their copies.
  const auto is_live = [](const ClusterVolume* volume) {
    return volume && !volume->is_removed && !volume->removal;
  };
  const bool existed = is_live(before), exists = is_live(after);
  const ClusterVolume* known = exists ? after : before;
  const auto emit = [&](std::string action, Attributes attributes) {
    attributes["driver"] = kClusterVolumeDriver;
    out.push_back({.type = "volume",
                   .action = std::move(action),
                   .id = known->name,
                   .scope = "swarm",
                   .attributes = std::move(attributes),
                   .time = change.time});
  };
  if (existed != exists) emit(exists ? "create" : "destroy", {});
  if (!existed || !exists) return;

  if (before->driver_options != after->driver_options) emit("update", {});
  // An operation on the volume, such as a move, has just failed.
  if (const VolumeOperationResult& result = after->last_result;
      result != before->last_result && !result.error.empty())
    emit("warning", {{"message", "failed to " + std::string(name_of(result.kind)) + " volume " + after->name +
                                     ": " + result.error}});
  // The volume has a new primary node. The event is named after the cause, such as a move or a failover.
  if (const EpochStart* start = find_epoch(*after, after->epoch);
      start && after->epoch != before->epoch && start->cause != EpochCause::kCreate)
    emit(std::string(name_of(start->cause)), primary_change_attributes(store, *before, *start));
  // A node had writes that the primary lacks, and has saved its data in the local volume `diverged.name`.
  for (const DivergedVolume& diverged : after->diverged)
    if (std::ranges::count(before->diverged, diverged) == 0)
      emit("diverge", {{"node", node_name(store, diverged.node_id)}, {"volume", diverged.name}});
  if (!after->replica_warning.empty() && after->replica_warning != before->replica_warning)
    emit("warning", {{"message", after->replica_warning}});
}

}  // namespace

std::vector<EngineEvent> cluster_events(const Store& store) {
  std::vector<EngineEvent> out;
  for (const auto& change : store.replaced) {
    if (change.kind == Kind::kNode) append_event(store.nodes, change, out);
    if (change.kind == Kind::kNode) append_local_volume_events(store, change, out);
    if (change.kind == Kind::kService) append_event(store.services, change, out);
    if (change.kind == Kind::kNetwork) append_event(store.networks, change, out);
    if (change.kind == Kind::kSecret) append_event(store.secrets, change, out);
    if (change.kind == Kind::kConfig) append_event(store.configs, change, out);
    if (change.kind == Kind::kVolume) append_volume_events(store, change, out);
  }
  if (!store.replaced_by.empty())
    for (EngineEvent& event : out) event.attributes["user"] = store.replaced_by;
  return out;
}

}  // namespace panal
