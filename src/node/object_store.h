// Gives access to the users, and to the settings and states of backups and alerts: in the swarm's store, or
// outside a swarm in the node's database.
#pragma once
#include "node/swarm_node.h"
#include "store/local_objects.h"

namespace panal {

class ObjectStore {
 public:
  // Must be created before the swarm resumes.
  ObjectStore(Loop& loop, SwarmNode& swarm);
  // Without this, the node has objects only while it is a manager.
  Result<> load_local(Database& db);
  // Runs until `stop`. It moves this node's objects to a swarm that the node has created, and converts the
  // documents of an upgraded swarm.
  Task<void> run(CancelToken& stop);

  // Whether this node does the work: it is the leader, or in no swarm.
  bool is_leader() const;
  // For an object that only the leader writes.
  Result<> check_is_leader() const;
  // Whether the swarm or the single host only rehearses a restore. A worker does not know.
  bool is_rehearsal() const;
  // Returns null unless this node is a manager.
  const Store* store() const;
  // Fails on a worker. On a manager, it waits for all writes that have been acknowledged.
  Task<Result<>> catch_up();
  // Returns after a change, or after the timeout. A change of the leader is no change.
  Task<void> wait(Duration timeout, CancelToken& stop);

  // It is empty on a worker. Do not keep it across a co_await.
  const ObjectTable& table() const;
  template <class T>
  Result<T> get() const {
    return read_stored<T>(table());
  }
  // Returns what this node had set up before it joined a swarm, and does not use while it is a member.
  const ObjectTable& dormant_table() const;

  // An edit is repeated if another write of one of its objects comes first.
  using Edit = std::function<Result<>(ObjectEdit&)>;
  Task<Result<>> edit_all(Edit change);
  // Edits what this node has outside a swarm, even while it is a member.
  Task<Result<>> edit_local(Edit change);
  template <class T>
  Task<Result<>> edit(std::function<Result<>(T&)> change) {
    return edit_all([change](ObjectEdit& objects) -> Result<> {
      TRY(T value, objects.get<T>());
      TRYV(change(value));
      objects.put(value);
      return {};
    });
  }

 private:
  const ObjectTable& local_table() const;
  bool awaits_swarm() const;
  bool uses_local_objects() const;
  bool is_hand_over_due() const;
  Task<Result<>> hand_over();
  Task<void> convert_documents();
  Task<Result<>> write_locally(ObjectChanges changes);

  Loop& loop_;
  SwarmNode& swarm_;
  std::optional<LocalObjects> local_;
  uint64_t settings_version_ = 0;
  Event changed_;
  Subscription store_subscription_;
};

}  // namespace panal
