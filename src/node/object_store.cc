#include "node/object_store.h"

#include <algorithm>

#include "base/log.h"
#include "model/backups_json.h"
#include "store/document_form.h"
#include "store/rules.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

static constexpr int kMaxObjectConflicts = 20;
static constexpr Duration kObjectMaintenanceInterval = 5s;
static const ObjectTable kNoObjects;

ObjectStore::ObjectStore(Loop& loop, SwarmNode& swarm) : loop_(loop), swarm_(swarm) {
  store_subscription_ = swarm_.hooks().store_applied.subscribe([this](const Store& store) {
    if (std::exchange(settings_version_, store.cluster.meta.version) != store.cluster.meta.version ||
        std::ranges::count(store.replaced, Kind::kObject, &Replaced::kind) > 0)
      changed_.notify(loop_);
  });
}

Result<> ObjectStore::load_local(Database& db) { return local_.emplace(db).load(); }

Task<void> ObjectStore::run(CancelToken& stop) {
  for (; !stop.is_cancelled(); co_await wait(kObjectMaintenanceInterval, stop)) {
    co_await convert_documents();
    // A swarm without nodes is still being created, which may fail.
    if (!is_leader() || !is_hand_over_due() || store()->nodes.empty()) continue;
    if (const auto moved = co_await hand_over(); !moved)
      log::warn("failed to move the users, backups and alerts to the swarm",
                {{"error", moved.error().message}});
  }
}

// The swarm's first command creates its settings and its first node together.
static bool is_new_swarm_of(const Store& store, const std::string& node_id) {
  const Node* self = store.node(node_id);
  return store.nodes.empty() ||
         (store.nodes.size() == 1 && self && self->meta.created == store.cluster.meta.created);
}

// Whether this node has just created the swarm, which does not have the node's objects yet.
static bool lacks_local_objects(const Store& store, const std::string& node_id, const ObjectTable& local) {
  return !local.empty() && store.object_table().empty() && !store.nodes.empty() &&
         is_new_swarm_of(store, node_id);
}

// Whether the node is creating or joining a swarm, and has none of its state yet.
bool ObjectStore::awaits_swarm() const {
  return swarm_.state().phase == membership::Phase::kEntering && (!store() || store()->nodes.empty());
}

// The node's own objects count until those of a swarm replace them. Otherwise, the users and the web UI would
// seem removed for a moment, and the request that creates the swarm would lose its connection.
bool ObjectStore::uses_local_objects() const {
  if (!swarm_.is_member() || awaits_swarm()) return true;
  return store() && lacks_local_objects(*store(), swarm_.node_id(), local_table());
}

// A node that has joined must never hand over, even as the last one, because its users would gain access.
bool ObjectStore::is_hand_over_due() const {
  if (local_table().empty() || !store() || !is_new_swarm_of(*store(), swarm_.node_id())) return false;
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.text == b.second.text;
  };
  const ObjectTable& shared = store()->object_table();
  return shared.empty() || std::ranges::equal(shared, local_table(), is_same);
}

Task<Result<>> ObjectStore::hand_over() {
  CO_TRYV(co_await edit_all([this](ObjectEdit& objects) {
    for (const auto& [id, object] : local_table())
      if (!objects.find(id)) objects.put_object(object);
    return store() ? check_is_leader() : Result<>(fail(swarm_.not_manager_error()));
  }));
  ObjectChanges removals;
  for (const auto& [id, object] : local_table()) removals.try_emplace(id);
  co_return co_await write_locally(std::move(removals));
}

// After a failure, the documents still work, and run() tries again.
Task<void> ObjectStore::convert_documents() {
  const ManagerPtr manager = swarm_.manager();
  if (!manager || !manager->is_leader()) co_return;
  Command command = make_conversion_command(manager->store());
  if (command.empty()) co_return;
  command.time = loop_.wall_now();
  if (co_await manager->propose(std::move(command)))
    log::info("converted the stored users, backups and alerts");
}

bool ObjectStore::is_leader() const {
  const ManagerPtr manager = swarm_.manager();
  return manager ? manager->is_leader() && !awaits_swarm() : !swarm_.is_member();
}

Result<> ObjectStore::check_is_leader() const {
  if (is_leader()) return {};
  return fail(Code::kUnavailable, "this node is no longer the leader");
}

bool ObjectStore::is_rehearsal() const {
  if (store() && panal::is_rehearsal(*store())) return true;
  const auto restore = get<RestoreState>();
  return restore && restore->is_rehearsal;
}

const Store* ObjectStore::store() const {
  const ManagerPtr manager = swarm_.manager();
  return manager ? &manager->store() : nullptr;
}

Task<Result<>> ObjectStore::catch_up() {
  if (!swarm_.is_member()) co_return Result<>{};
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  CO_TRYV(co_await manager->catch_up());
  // The caller may write next, and a swarm with any other object gets no hand-over.
  if (lacks_local_objects(manager->store(), swarm_.node_id(), local_table())) CO_TRYV(co_await hand_over());
  co_return Result<>{};
}

Task<void> ObjectStore::wait(Duration timeout, CancelToken& stop) {
  (void)co_await changed_.wait(loop_, timeout, &stop);  // The caller looks at the state either way.
}

const ObjectTable& ObjectStore::local_table() const { return local_ ? local_->table() : kNoObjects; }

const ObjectTable& ObjectStore::table() const {
  if (uses_local_objects()) return local_table();
  return store() ? store()->object_table() : kNoObjects;
}

const ObjectTable& ObjectStore::dormant_table() const {
  return uses_local_objects() || is_hand_over_due() ? kNoObjects : local_table();
}

Task<Result<>> ObjectStore::write_locally(ObjectChanges changes) {
  if (changes.empty()) co_return Result<>{};
  if (!local_) co_return fail(Code::kUnavailable, "the node's database is not loaded yet");
  // A failed sync leaves the changes in effect.
  const Result<> written = co_await local_->write(std::move(changes));
  changed_.notify(loop_);
  co_return written;
}

Task<Result<>> ObjectStore::edit_local(Edit change) {
  ObjectEdit objects(local_table());
  CO_TRYV(change(objects));
  co_return co_await write_locally(objects.changes());
}

Task<Result<>> ObjectStore::edit_all(Edit change) {
  if (!swarm_.is_member()) co_return co_await edit_local(std::move(change));

  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  for (int conflicts = 0;; ++conflicts) {
    const Store& store = manager->store();
    ObjectEdit objects(store.object_table());
    CO_TRYV(change(objects));
    Command command = make_object_command(store, objects);
    command.time = loop_.wall_now();
    auto proposed = co_await manager->propose(std::move(command));
    if (proposed || !proposed.error().is(kOutOfSequence) || conflicts == kMaxObjectConflicts)
      co_return proposed;
    CO_TRYV(co_await manager->catch_up());
  }
}

}  // namespace panal
