#include "recovery/restore/local_placement.h"

#include <fmt/core.h>

#include <algorithm>
#include <list>
#include <variant>

#include "base/check.h"
#include "base/path.h"
#include "model/cluster_state.h"
#include "recovery/state/item_users.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/held_tasks.h"

namespace panal {
namespace {

constexpr size_t kMaxNodesInHold = 32;

// Items of one former node that must stay together, because a task or a directory has several of them.
struct ItemGroup {
  std::vector<RestoreItem*> entries;
  std::set<BackupOwner> slots;  // Each of these tasks needs exactly this data.
  std::vector<const Service*> services;
  bool has_containers = false;

  const BackupItem& first() const { return entries.front()->item; }
};

struct Placed {};
struct Waiting {
  std::string reason;
};
struct FollowsTasks {};
using Binding = std::variant<const Node*, Placed, Waiting, FollowsTasks>;

bool has_started(const RestoreItem& entry) {
  return entry.step == RestoreStep::kDone || entry.step == RestoreStep::kRunning;
}

bool have_all_started(const ItemGroup& group) {
  return std::ranges::all_of(group.entries, [](const RestoreItem* entry) { return has_started(*entry); });
}

class LocalPlacer {
 public:
  LocalPlacer(const Store& store, const FormerNodes& former, const std::string& own_id)
      : store_(store), former_(former), own_id_(own_id) {}

  RestoreHolds run(const std::vector<RestoreItem*>& entries) {
    for (RestoreItem* entry : entries) reconsider(*entry);
    for (const RestoreItem* entry : entries)
      if (has_started(*entry)) taken_[{hold_key(entry->item), entry->node_id}] = entry;
    for (const RestoreItem* entry : entries)
      if (const Node* node = former_.successor(entry->item.node_id);
          node && entry->step == RestoreStep::kPending && !entry->item.is_node_image)
        reserved_.emplace(hold_key(entry->item), node->meta.id);
    std::list<ItemGroup> groups = form_groups(entries);
    for (const ItemGroup& group : groups)
      if (group.slots.size() > 1 && !have_all_started(group))
        shared_slots_.insert(group.slots.begin(), group.slots.end());
    groups.remove_if([this](ItemGroup& group) { return place_if_bound(group); });

    // Those with fewer choices come first, and those that no service needs come last.
    std::multimap<std::pair<bool, size_t>, ItemGroup*> open;
    for (ItemGroup& group : groups)
      open.emplace(std::pair(group.services.empty(), find_feasible(group).size()), &group);
    for (const Pass pass : {Pass::kOwnNode, Pass::kAny})
      std::erase_if(open, [&](const auto& entry) { return place_freely(*entry.second, pass); });
    for (const auto& [rank, group] : open) defer_unplaced(*group);
    for (const RestoreItem* entry : entries)
      CHECK(entry->step != RestoreStep::kPending || store_.node(entry->node_id));
    return std::move(holds_);
  }

 private:
  enum class Pass { kOwnNode, kAny };

  // A worker must not be able to make a restore write to any path of another node, or tag an image there.
  bool needs_successor(const BackupItem& item) const {
    if (!former_.was_worker(item.node_id)) return false;
    if (item.is_node_image) return true;
    const std::vector<const Service*> services = services_needing(store_, item);
    if (item.kind == BackupKind::kBind) return services.empty();
    return (item.is_definition || !item.options.empty()) &&
           std::ranges::none_of(services,
                                [&item](const Service* service) { return declares_volume(*service, item); });
  }

  static std::string explain_successor(const BackupItem& item) {
    return fmt::format("it returns with \"panal backup restore --node {} --to-node NODE\"", item.node);
  }

  // What no service uses follows the successor, also if that is named later.
  void reconsider(RestoreItem& entry) const {
    const BackupItem& item = entry.item;
    const Node* successor = former_.successor(item.node_id);
    const bool has_services = std::ranges::any_of(
        item.owners, [this](const BackupOwner& owner) { return service_of(store_, owner); });
    const bool is_elsewhere =
        successor && entry.step == RestoreStep::kDone && entry.node_id != successor->meta.id;
    if (has_services) {
      if (is_elsewhere && former_.keeps_data(item.node_id) && former_.find_original(item.node_id, item))
        entry.newer_data_on = display_name(*successor);
    } else if (is_elsewhere || (successor && entry.needs_successor)) {
      entry = {item};
    } else if (!successor && entry.step == RestoreStep::kPending && needs_successor(item)) {
      const std::string wait = former_.explain_wait(item.node_id);
      entry = {.item = item,
               .step = RestoreStep::kSkipped,
               .message = wait.empty() ? "no swarm service mounts it, so " + explain_successor(item) : wait,
               .needs_successor = true};
    }
  }

  // Returns the names under which two items of one former node are joined.
  std::vector<std::string> find_ties(const BackupItem& item, const std::set<std::string>& paths) const {
    std::vector<std::string> ties;
    for (const BackupOwner& owner : item.owners)
      if (is_slot(owner)) ties.push_back(item.node_id + task_hold_key(owner.service, owner.slot));
    for (std::string path = item.host_path(); !path.empty(); path.resize(path.rfind('/')))
      if (paths.contains(item.node_id + path)) ties.push_back(item.node_id + path);
    return ties;
  }

  bool is_slot(const BackupOwner& owner) const {
    const Service* service = service_of(store_, owner);
    return service && (owner.slot != 0 || has_one_slot(*service));
  }

  std::list<ItemGroup> form_groups(std::vector<RestoreItem*> entries) const {
    std::erase_if(entries, [](const RestoreItem* entry) { return entry->step == RestoreStep::kSkipped; });
    std::set<std::string> paths;
    for (const RestoreItem* entry : entries) paths.insert(entry->item.node_id + entry->item.host_path());
    std::map<std::string, std::vector<RestoreItem*>> tied;
    for (RestoreItem* entry : entries)
      for (const std::string& tie : find_ties(entry->item, paths)) tied[tie].push_back(entry);

    std::list<ItemGroup> groups;
    std::set<const RestoreItem*> seen;
    for (RestoreItem* first : entries) {
      if (!seen.insert(first).second) continue;
      ItemGroup& group = groups.emplace_back(ItemGroup{{first}});
      for (size_t i = 0; i < group.entries.size(); ++i)
        for (const std::string& tie : find_ties(group.entries[i]->item, paths))
          for (RestoreItem* other : std::exchange(tied[tie], {}))
            if (seen.insert(other).second) group.entries.push_back(other);
      add_owners(group);
    }
    return groups;
  }

  // A global service that shares a slot's data has no say in its place.
  void add_owners(ItemGroup& group) const {
    std::set<BackupOwner> others;
    for (const RestoreItem* entry : group.entries)
      for (const BackupOwner& owner : entry->item.owners) {
        group.has_containers |= !owner.container.empty();
        if (service_of(store_, owner)) (is_slot(owner) ? group.slots : others).insert(owner);
      }
    for (const BackupOwner& owner : group.slots.empty() ? others : group.slots)
      group.services.push_back(service_of(store_, owner));
  }

  // ---- Groups whose node is given

  // The first row that applies decides. local_placement.h has the table.
  Binding find_binding(const ItemGroup& group) const {
    const std::string& old_id = group.first().node_id;
    const auto is_on_a_node = [this](const RestoreItem* entry) {
      return has_started(*entry) && store_.node(entry->node_id);
    };
    const auto is_only_for_successor = [&](const RestoreItem* entry) {
      return entry->item.is_uncovered || needs_successor(entry->item) ||
             (former_.keeps_data(old_id) && former_.find_original(old_id, entry->item));
    };
    const Node* successor = former_.successor(old_id);

    if (const auto started = std::ranges::find_if(group.entries, is_on_a_node);
        started != group.entries.end() && !group.services.empty())
      return store_.node((*started)->node_id);
    if (have_all_started(group)) return Placed{};
    if (std::string reason = former_.explain_wait(old_id); !reason.empty()) return Waiting{std::move(reason)};
    if (std::ranges::any_of(group.entries, is_only_for_successor))
      return successor ? Binding(successor) : Waiting{explain_successor(group.first())};
    if (successor && (group.has_containers || group.services.empty()) && accepts(group, *successor))
      return successor;
    return FollowsTasks{};
  }

  bool place_if_bound(ItemGroup& group) {
    const Binding binding = find_binding(group);
    if (const auto* node = std::get_if<const Node*>(&binding)) settle(group, **node);
    if (const auto* waiting = std::get_if<Waiting>(&binding)) block(group, waiting->reason);
    return !std::holds_alternative<FollowsTasks>(binding);
  }

  void block(ItemGroup& group, const std::string& reason) {
    for (RestoreItem* entry : group.entries)
      if (!has_started(*entry)) defer_item(*entry, reason);
    restrict_slots(group, {});
  }

  void settle(ItemGroup& group, const Node& node) {
    if (is_taken(group, node)) return block(group, explain_conflict());
    for (RestoreItem* entry : group.entries) {
      taken_[{hold_key(entry->item), node.meta.id}] = entry;
      if (has_started(*entry)) continue;
      assign_item(*entry, node);
      const BackupItem& item = entry->item;
      entry->has_kept_original = &node == former_.successor(item.node_id) && former_.has_newer_data(item);
      // With the old origin, the next backup notices if that is other data.
      if (entry->has_kept_original)
        std::tie(entry->step, entry->origin) = std::pair(RestoreStep::kDone, item.origin);
      if (node.state != NodeState::kReady) defer_item(*entry, "its node " + display_name(node) + " is down");
    }
    for (const BackupOwner& slot : group.slots) slot_nodes_.emplace(slot, &node);
    restrict_slots(group, {&node});
  }

  // The write that releases an item also holds its slots, so a slot without a hold has started since.
  bool was_released(const ItemGroup& group, const BackupOwner& slot) const {
    const RestoreHolds& stored = store_.cluster.restore_holds;
    return !stored.contains(task_hold_key(slot.service, slot.slot)) &&
           std::ranges::all_of(group.entries, [&stored](const RestoreItem* entry) {
             return entry->step == RestoreStep::kDone &&
                    !is_held_on(stored, hold_key(entry->item), entry->node_id);
           });
  }

  // A slot that has started is never held again.
  void restrict_slots(const ItemGroup& group, const std::vector<const Node*>& nodes) {
    std::vector<std::string> ids;
    for (const Node* node : nodes)
      if (ids.size() < kMaxNodesInHold) ids.push_back(node->meta.id);
    for (const BackupOwner& slot : group.slots) {
      if (was_released(group, slot)) continue;
      const auto has_run = [](const ClusterTask* task) { return task->status.state == TaskState::kRunning; };
      if (std::ranges::any_of(tasks_of(*service_of(store_, slot), slot.slot), has_run)) continue;
      std::vector<std::string>& allowed =
          holds_.try_emplace(task_hold_key(slot.service, slot.slot), ids).first->second;
      std::erase_if(allowed, [&ids](const std::string& id) { return std::ranges::count(ids, id) == 0; });
    }
  }

  // ---- Groups that follow their tasks

  std::vector<const ClusterTask*> tasks_of(const Service& service, uint64_t slot) const {
    std::vector<const ClusterTask*> tasks;
    for (const std::string& id : store_.indexes.tasks_by_service(service.meta.id))
      if (const ClusterTask* task = store_.task(id);
          (slot == 0 || task->slot == slot) && should_run(*task) && !is_terminal(task->status.state))
        tasks.push_back(task);
    return tasks;
  }

  bool expects_tasks(const Service& service) const {
    if (!store_.indexes.tasks_by_service(service.meta.id).empty()) return !tasks_of(service, 0).empty();
    return service.spec.mode == ServiceMode::kGlobal ||
           (service.spec.mode == ServiceMode::kReplicated && desired_replicas(service) > 0);
  }

  const Service* find_awaited(const ItemGroup& group) const {
    const auto found =
        std::ranges::find_if(group.services, [this](const Service* s) { return expects_tasks(*s); });
    return found == group.services.end() ? nullptr : *found;
  }

  bool is_taken(const ItemGroup& group, const Node& node) const {
    return std::ranges::any_of(group.entries, [&](const RestoreItem* entry) {
      if (&node != former_.successor(entry->item.node_id) && !has_started(*entry) &&
          reserved_.contains({hold_key(entry->item), node.meta.id}))
        return true;
      const auto other = taken_.find({hold_key(entry->item), node.meta.id});
      if (other == taken_.end() || other->second == entry || entry->item.is_node_image) return false;
      return !entry->item.is_definition || other->second->item.options != entry->item.options;
    });
  }

  bool accepts(const ItemGroup& group, const Node& node) const {
    const auto is_elsewhere = [&](const BackupOwner& slot) {
      return slot_nodes_.contains(slot) && slot_nodes_.at(slot) != &node;
    };
    return std::ranges::none_of(group.slots, is_elsewhere) &&
           std::ranges::all_of(group.services,
                               [&node](const Service* s) { return satisfies_placement(s->spec.task, node); });
  }

  // This node comes first.
  std::vector<const Node*> find_feasible(const ItemGroup& group) const {
    std::vector<const Node*> nodes;
    for (const auto& [id, node] : store_.nodes)
      if (former_.is_usable(node) && accepts(group, node) && !is_taken(group, node))
        nodes.insert(id == own_id_ ? nodes.begin() : nodes.end(), &node);
    return nodes;
  }

  // Data that the slot shares with other tasks decides its node, because their constraints apply too.
  bool awaits_shared_data(const ItemGroup& group) const {
    return group.slots.size() == 1 && shared_slots_.contains(*group.slots.begin()) &&
           !slot_nodes_.contains(*group.slots.begin());
  }

  bool place_freely(ItemGroup& group, Pass pass) {
    if (awaits_shared_data(group)) return false;
    std::set<std::string> wanting;
    const auto add_nodes = [&](const Service& service, uint64_t slot) {
      for (const ClusterTask* task : tasks_of(service, slot))
        if (task->status.state >= TaskState::kAssigned) wanting.insert(task->node_id);
    };
    for (const BackupOwner& slot : group.slots) add_nodes(*service_of(store_, slot), slot.slot);
    if (group.slots.empty())
      for (const Service* service : group.services) add_nodes(*service, 0);

    const bool follows_tasks = find_awaited(group) != nullptr;
    for (const Node* node : find_feasible(group)) {
      const bool is_own =
          node == former_.successor(group.first().node_id) || display_name(*node) == group.first().node;
      if ((pass == Pass::kOwnNode && !is_own) || (follows_tasks && !wanting.contains(node->meta.id)))
        continue;
      settle(group, *node);
      return true;
    }
    return false;
  }

  static std::string explain_conflict() {
    return "another copy has taken its place, so it needs one more node, or a restore with --volume, --node "
           "and --to";
  }

  std::string explain_no_node(const ItemGroup& group) const {
    if (awaits_shared_data(group))
      return fmt::format(
          "it follows the data that service {} shares with another task, and \"panal backup status\" says "
          "why that waits",
          group.services.front()->spec.name);
    const Service* awaited = find_awaited(group);
    // A stopped service has no task whose problem would name the cause.
    for (const Service* service : group.services)
      if (!awaited && std::ranges::none_of(store_.nodes, [service](const auto& entry) {
            return satisfies_placement(service->spec.task, entry.second);
          }))
        return fmt::format("no node satisfies the placement constraints of service {}", service->spec.name);
    return explain_unplaced(awaited);
  }

  void defer_unplaced(ItemGroup& group) {
    const std::vector<const Node*> feasible = find_feasible(group);
    const bool has_conflict = std::ranges::any_of(store_.nodes, [&](const auto& entry) {
      return accepts(group, entry.second) && is_taken(group, entry.second);
    });
    const std::string reason = has_conflict && feasible.empty() ? explain_conflict() : explain_no_node(group);
    for (RestoreItem* entry : group.entries)
      if (!has_started(*entry)) defer_item(*entry, reason);
    if (has_conflict || group.slots.size() > 1 || feasible.size() <= kMaxNodesInHold)
      restrict_slots(group, feasible);
  }

  const Store& store_;
  const FormerNodes& former_;
  const std::string& own_id_;
  std::map<std::pair<std::string, std::string>, const RestoreItem*> taken_;  // by hold key and node ID
  // A successor keeps these for its former node's items, until they have a place.
  std::set<std::pair<std::string, std::string>> reserved_;
  std::map<BackupOwner, const Node*> slot_nodes_;
  std::set<BackupOwner> shared_slots_;  // of the unfinished groups that have several
  RestoreHolds holds_;
};

}  // namespace

RestoreHolds place_local_items(const Store& store, const FormerNodes& former, const std::string& own_id,
                               const std::vector<RestoreItem*>& entries) {
  return LocalPlacer(store, former, own_id).run(entries);
}

}  // namespace panal
