// A store's tables in pieces, for Raft's snapshots. A piece is the text of a store that holds some of the
// objects; all pieces together hold all of them. The text of a whole store is a piece, too.
#pragma once
#include "raft/state_machine.h"
#include "store/store.h"

namespace panal {

/// The tables as they were when this was made, while the store goes on changing: what a write replaces before
/// it was read is kept here. Lives on the store's thread, and no longer than the store; one at a time. Only
/// the functions that next() returns run elsewhere.
class StoreSnapshotSource final : public raft::StateMachine::SnapshotSource {
 public:
  explicit StoreSnapshotSource(Store& store);
  ~StoreSnapshotSource() override;
  std::function<std::string()> next_chunk() override;
  /// The store is about to write or remove this object.
  void before_write(Kind kind, const std::string& id);

 private:
  template <class T>
  bool copy_table(const std::map<std::string, T>& current, std::map<std::string, T>& out);
  bool copy_current_table(Store& out);
  std::optional<Object> find_object(Kind kind, const std::string& id) const;

  Store& store_;
  const uint64_t index_;
  Kind current_kind_ = Kind::kNode;     // the table that is being read
  std::optional<std::string> last_id_;  // the last id that was read in it
  bool done_ = false;
  size_t bytes_ = 0;  // of this piece, about
  std::map<Kind, std::map<std::string, std::optional<Object>>> preserved_;
};

/// Tables that are put together from pieces.
class StoreSnapshotBuilder final : public raft::StateMachine::SnapshotBuilder {
 public:
  Result<> add_chunk(const std::string& chunk) override;
  std::string serialize() const override { return store_.snapshot(); }
  void swap_into(Store& store);

 private:
  Store store_;
};

}  // namespace panal
