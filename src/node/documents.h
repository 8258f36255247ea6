// Stores the settings and the progress of backups and alerts: in the swarm's settings, or outside a swarm in
// the node's database.
#pragma once
#include "io/database.h"
#include "node/swarm_node.h"
#include "store/document_codec.h"

namespace panal {

class Documents {
 public:
  // Must be created before the swarm resumes.
  Documents(Loop& loop, Database& db, SwarmNode& swarm);
  // `repair` may correct the texts that the node has stored.
  Result<> load(const std::function<void(DocumentTexts&)>& repair);
  // Runs until `stop`. It moves this node's documents to a swarm that the node has created.
  Task<void> hand_over_to_swarm(CancelToken& stop);

  // Whether this node does the work: it is the leader, or in no swarm.
  bool is_leader() const;
  // Returns null unless this node is a manager.
  const Store* store() const;
  // Fails on a worker. On a manager, it waits for all writes that have been acknowledged.
  Task<Result<>> catch_up();
  // Returns after a change, or after the timeout. A change of the leader is no change.
  Task<void> wait(Duration timeout, CancelToken& stop);

  // They are empty on a worker.
  const DocumentTexts& texts() const;
  template <class T>
  Result<T> get() const {
    return read_document<T>(texts());
  }
  // Returns what this node had set up before it joined a swarm, and does not use while it is a member.
  const DocumentTexts& dormant_texts() const;

  // An edit is repeated if another write comes first. The holds exist only in a swarm.
  using Edit = std::function<Result<>(DocumentTexts&, RestoreHolds&)>;
  Task<Result<>> edit_all(Edit edit);
  template <class T>
  Task<Result<>> edit(std::function<Result<>(T&)> change) {
    return edit_all([change](DocumentTexts& texts, RestoreHolds&) -> Result<> {
      TRY(T document, read_document<T>(texts));
      TRYV(change(document));
      write_document(texts, document);
      return {};
    });
  }
  // For a document that only the leader writes.
  Result<> check_is_leader() const;

 private:
  Task<Result<>> save_locally(DocumentTexts texts);

  Loop& loop_;
  Database& db_;
  SwarmNode& swarm_;
  DocumentTexts local_;
  uint64_t settings_version_ = 0;
  Event changed_;
};

}  // namespace panal
