#include "store/stack_recorder.h"

#include <algorithm>

#include "base/text.h"
#include "model/cluster_json.h"
#include "model/cluster_state.h"
#include "store/snapshot.h"

namespace panal {

// Release 0.11.0 added the history. A node that has not reported its release counts as current.
static bool is_manager_without_history(const Node& node) {
  const std::vector<std::string> parts = split(node.description.engine_version, '.');
  return node.raft_id != 0 && parts.size() > 1 && parts[0] == "0" && parse_int(parts[1]).value_or(0) < 11;
}

const Node* find_manager_without_history(const Store& store) {
  for (const auto& [raft_id, ids] : store.indexes.nodes_by_raft_id.all())
    for (const std::string& id : ids)
      if (is_manager_without_history(*store.node(id))) return store.node(id);
  return nullptr;
}

bool is_same_in_history(ServiceSpec a, ServiceSpec b) {
  for (ServiceSpec* spec : {&a, &b}) {
    spec->sent_sections.reset();
    spec->labels.erase(kStackImageLabel);
    spec->task.force_update = 0;
    spec->task.placement.image_platforms.clear();
  }
  // A task spec has a comparison that ignores its notation. The rest is compared in its encoding.
  if (std::exchange(a.task, {}) != std::exchange(b.task, {})) return false;
  return encode_json(a) == encode_json(b);
}

StackHistory stack_history(const Store& store, const std::string& stack) {
  if (const auto stored = store.stacks.find(stack); stored != store.stacks.end()) return stored->second;
  StackHistory history;
  history.meta.id = stack;
  WallTime time;
  for (const std::string& id : store.indexes.services_by_stack(stack)) {
    const Service& service = *store.service(id);
    history.specs.push_back({service.spec, service.registry_auth, /*first_revision=*/1});
    time = std::max(time, service.meta.updated);
  }
  if (!history.specs.empty()) history.revisions.push_back({.number = 1, .time = time});
  return history;
}

std::vector<const RecordedSpec*> specs_with_images(const Store& store) {
  std::vector<const RecordedSpec*> specs;
  for (const auto& [stack, history] : store.stacks) {
    if (store.indexes.removed_stacks.members().contains(stack)) continue;
    const uint64_t base = history.atomic && history.atomic->is_active() ? history.atomic->base_revision : 0;
    for (const RecordedSpec& recorded : history.specs)
      if (recorded.last_revision != 0 &&
          (recorded.last_revision + kRevisionsWithImages > history.latest() || recorded.is_in(base)))
        specs.push_back(&recorded);
  }
  return specs;
}

namespace {

RecordedSpec* find_current_spec(StackHistory& history, const std::string& service) {
  const auto found = std::ranges::find_if(history.specs, [&service](const RecordedSpec& recorded) {
    return recorded.last_revision == 0 && recorded.spec.name == service;
  });
  return found == history.specs.end() ? nullptr : &*found;
}

void drop_old_revisions(StackHistory& history) {
  if (history.revisions.size() <= kMaxRevisions) return;
  history.revisions.erase(history.revisions.begin(), history.revisions.end() - kMaxRevisions);
  std::erase_if(history.specs, [oldest = history.revisions.front().number](const RecordedSpec& recorded) {
    return recorded.last_revision != 0 && recorded.last_revision < oldest;
  });
}

// Records one command. The store still has the services from before it.
class StackRecorder {
 public:
  StackRecorder(Store& store, const Command& command) : store_(store), command_(command) {}

  void run() {
    drop_expired_stacks();
    for (const Change& change : command_.changes) {
      const Node* node = change.object ? std::get_if<Node>(&*change.object) : nullptr;
      if (node && is_manager_without_history(*node)) return drop_all_stacks();
      if (change.kind == Kind::kService) record(change);
    }
    if (command_.atomic && !find_manager_without_history(store_)) advance_atomic(*command_.atomic);
    for (const std::string& stack : edited_) {
      store_.indexes.add(Kind::kStack, stack, store_.stacks.at(stack));
      store_.touched[Kind::kStack].insert(stack);
    }
  }

 private:
  // Every change of a history must begin with this call. run() adds the history to the indexes again.
  void prepare_write(const std::string& stack) {
    if (store_.snapshot_source.target) store_.snapshot_source.target->before_write(Kind::kStack, stack);
    if (const auto stored = store_.stacks.find(stack); stored != store_.stacks.end())
      store_.indexes.remove(Kind::kStack, stack, stored->second);
  }

  StackHistory& edit(const std::string& stack) {
    if (!edited_.insert(stack).second) return store_.stacks.at(stack);
    prepare_write(stack);
    if (!store_.stacks.contains(stack)) store_.stacks.emplace(stack, stack_history(store_, stack));
    StackHistory& history = store_.stacks.at(stack);
    history.meta.updated = command_.time;
    return history;
  }

  void drop(const std::string& stack) {
    prepare_write(stack);
    store_.stacks.erase(stack);
  }

  void drop_expired_stacks() {
    for (const std::string& stack : Index::Ids(store_.indexes.removed_stacks.members()))
      if (has_elapsed(command_.time, store_.stacks.at(stack).meta.updated, kRemovedStackRetention))
        drop(stack);
  }

  void drop_all_stacks() {
    while (!store_.stacks.empty()) drop(std::string(store_.stacks.begin()->first));
  }

  void record(const Change& change) {
    const Service* before = store_.service(change.id);
    const Service* after = change.object ? std::get_if<Service>(&*change.object) : nullptr;
    const std::string old_stack = before ? stack_of(before->spec.labels) : "";
    const std::string new_stack = after ? stack_of(after->spec.labels) : "";
    if ((old_stack.empty() && new_stack.empty()) || find_manager_without_history(store_)) return;
    // The leader's plans have no base version, and remove no service.
    const bool is_request = change.base_version || !after || command_.author.restored_revision;

    if (!old_stack.empty() && old_stack != new_stack)
      set_spec(edit(old_stack), before->spec.name, nullptr, requested_revision());
    if (new_stack.empty()) return;
    if (old_stack != new_stack)
      return set_spec(edit(new_stack), after->spec.name, after, requested_revision());

    if (!is_same_in_history(before->spec, after->spec)) {
      StackHistory& history = edit(new_stack);
      set_spec(history, after->spec.name, after,
               is_request ? requested_revision() : automatic_revision(history, *after));
    } else if (is_request || is_rollout_paused(*before) != is_rollout_paused(*after)) {
      refresh_spec(new_stack, *after);
    }
  }

  Revision requested_revision() const {
    const Author& author = command_.author;
    return {.cause = author.restored_revision    ? RevisionCause::kRollback
                     : author.deployment.empty() ? RevisionCause::kUpdate
                                                 : RevisionCause::kDeploy,
            .user = author.user,
            .deployment = author.deployment,
            .restored = author.restored_revision.value_or(0)};
  }

  // A service's rollback takes over the ID of the deployment that failed. The rest of that deployment then
  // extends the same revision, so that the previous good revision is still the one before the deployment.
  static Revision automatic_revision(StackHistory& history, const Service& service) {
    RecordedSpec* failed = find_current_spec(history, service.spec.name);
    if (!failed || !is_rolling_back(service)) return {.cause = RevisionCause::kFollowTag};
    failed->has_failed = true;
    const Revision* origin = history.find(failed->first_revision);
    return {.cause = RevisionCause::kServiceRollback, .deployment = origin ? origin->deployment : ""};
  }

  // Records what may change without a new revision.
  void refresh_spec(const std::string& stack, const Service& service) {
    if (!store_.stacks.contains(stack)) return;
    StackHistory& history = edit(stack);
    if (history.atomic && history.atomic->id == command_.author.deployment)
      history.atomic->last_request = command_.time;
    if (RecordedSpec* recorded = find_current_spec(history, service.spec.name))
      *recorded = {service.spec, service.registry_auth, recorded->first_revision, /*last_revision=*/0,
                   /*has_failed=*/is_rollout_paused(service)};
  }

  // `service` is null if it has left the stack.
  void set_spec(StackHistory& history, const std::string& name, const Service* service, Revision revision) {
    note_change_in_atomic(history, revision);
    // The leader prunes on behalf of the deployment's user.
    if (command_.atomic && history.atomic && history.atomic->id == revision.deployment)
      revision.user = history.atomic->pruned_by;
    if (extended_.insert(history.meta.id).second && !extends_latest(history, revision)) {
      // A stack that was removed starts a new history.
      if (!history.has_services()) forget_revisions(history);
      revision.number = history.latest() + 1;
      revision.time = command_.time;
      history.revisions.push_back(std::move(revision));
    }

    if (RecordedSpec* current = find_current_spec(history, name)) {
      if (current->first_revision == history.latest())
        history.specs.erase(history.specs.begin() + (current - history.specs.data()));
      else
        current->last_revision = history.latest() - 1;
    }
    if (service) history.specs.push_back({service->spec, service->registry_auth, history.latest()});
    drop_old_revisions(history);
  }

  static bool extends_latest(const StackHistory& history, const Revision& revision) {
    if (revision.deployment.empty() || history.revisions.empty()) return false;
    const Revision& latest = history.revisions.back();
    return latest.deployment == revision.deployment &&
           (revision.cause == RevisionCause::kDeploy || revision.cause == latest.cause);
  }

  static void forget_revisions(StackHistory& history) {
    // An active atomic deployment may still return to one of them.
    if (history.atomic && history.atomic->is_active() && history.atomic->base_revision != 0) return;
    history.revisions.clear();
    history.specs.clear();
  }

  void note_change_in_atomic(StackHistory& history, const Revision& revision) const {
    const bool is_automatic = revision.cause >= RevisionCause::kServiceRollback;
    if (!history.atomic || is_automatic || command_.atomic) return;
    AtomicDeployment& atomic = *history.atomic;
    if (atomic.id != revision.deployment) {
      if (atomic.is_active() || atomic.state == AtomicState::kRolledBack)
        atomic.state = AtomicState::kSuperseded;
      return;
    }
    atomic.last_request = command_.time;
    // This request was under way while the leader rolled back, so the leader must do that again.
    if (atomic.state == AtomicState::kRolledBack) atomic.state = AtomicState::kFailed;
  }

  void advance_atomic(const AtomicTransition& transition) {
    StackHistory& history = edit(transition.stack);
    if (transition.state == AtomicState::kSending) return begin_atomic(history, transition);
    if (!history.atomic || history.atomic->id != transition.id || !history.atomic->is_active() ||
        transition.state <= history.atomic->state)
      return;
    history.atomic->state = transition.state;
    if (!transition.message.empty()) history.atomic->message = transition.message;
    if (transition.state == AtomicState::kWatching || transition.state == AtomicState::kSucceeded) return;
    for (Revision& revision : history.revisions)
      revision.is_undone |=
          revision.number > history.atomic->base_revision && revision.cause != RevisionCause::kRollback;
  }

  // A deployment that replaces an active one inherits its base, which is the last revision known to work.
  void begin_atomic(StackHistory& history, const AtomicTransition& transition) const {
    const bool replaces_active = history.atomic && history.atomic->is_active();
    if (!replaces_active && !history.has_services()) forget_revisions(history);
    history.atomic =
        AtomicDeployment{.id = transition.id,
                         .base_revision = replaces_active ? history.atomic->base_revision : history.latest(),
                         .started = replaces_active ? history.atomic->started : command_.time,
                         .last_request = command_.time,
                         .pruned = transition.pruned,
                         .pruned_by = transition.pruned.empty() ? "" : command_.author.user};
  }

  Store& store_;
  const Command& command_;
  std::set<std::string> edited_;
  std::set<std::string> extended_;  // the stacks whose latest revision belongs to this command
};

}  // namespace

void record_stack_changes(Store& store, const Command& command) { StackRecorder(store, command).run(); }

}  // namespace panal
