// Encodes the store as JSON for Raft snapshots, splits it into chunks and reassembles it. Each chunk is an
// encoded store with a subset of the objects, so a complete encoded store is also a valid chunk.
#pragma once
#include "raft/state_machine.h"
#include "store/store.h"

namespace panal {

// A copy-on-write view of the store at the time of construction: it preserves an object that is overwritten
// before it has been read. Only one may exist per store, and it must not outlive the store. Only the
// functions that next_chunk() returns may run on another thread.
class StoreSnapshotSource final : public raft::StateMachine::SnapshotSource {
 public:
  explicit StoreSnapshotSource(Store& store);
  ~StoreSnapshotSource() override;
  std::function<std::string()> next_chunk() override;
  // The store calls this before it writes or removes an object.
  void before_write(Kind kind, const std::string& id);

 private:
  template <class T>
  bool copy_table(const std::map<std::string, T>& current, std::map<std::string, T>& out);
  bool copy_current_table(Store& out);
  std::optional<Object> find_object(Kind kind, const std::string& id) const;

  Store& store_;
  const uint64_t index_;
  Kind current_kind_ = Kind::kNode;     // The table being read.
  std::optional<std::string> last_id_;  // The last ID read from it.
  bool done_ = false;
  size_t bytes_ = 0;  // The estimated size of the current chunk.
  std::map<Kind, std::map<std::string, std::optional<Object>>> preserved_;
};

// Assembles a store from snapshot chunks.
class StoreSnapshotBuilder final : public raft::StateMachine::SnapshotBuilder {
 public:
  Result<> add_chunk(const std::string& chunk) override;
  // Replaces the contents of `store` with the assembled state. The builder then holds the old state.
  void swap_into(Store& store);

 private:
  Store store_;
};

}  // namespace panal
