#include "node/documents.h"

#include "base/log.h"
#include "store/rules.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr const char* kDocumentsRow = "documents";
static constexpr int kMaxDocumentConflicts = 20;
static constexpr Duration kHandOverInterval = 5s;
static const DocumentTexts kNoDocuments;

Documents::Documents(Loop& loop, Database& db, SwarmNode& swarm) : loop_(loop), db_(db), swarm_(swarm) {
  swarm_.hooks().store_applied.subscribe_permanently([this](const Store& store) {
    if (std::exchange(settings_version_, store.cluster.meta.version) != store.cluster.meta.version)
      changed_.notify(loop_);
  });
}

Result<> Documents::load(const std::function<void(DocumentTexts&)>& repair) {
  TRY(const auto rows, db_.list(kDocumentsRow));
  if (rows.empty()) return {};
  auto texts = decode_json<DocumentTexts>(rows.front().second);
  if (!texts)
    return fail(wrap("read the settings of backups, alerts and users from the row \"documents\" of node.db",
                     texts.error()));
  local_ = std::move(*texts);
  repair(local_);
  return {};
}

Task<void> Documents::hand_over_to_swarm(CancelToken& stop) {
  const auto add_missing = [this](DocumentTexts& texts, RestoreHolds&) {
    texts.insert(local_.begin(), local_.end());
    return check_is_leader();
  };
  for (; !stop.is_cancelled(); co_await wait(kHandOverInterval, stop)) {
    // A swarm that has documents of its own is not this node's creation.
    if (local_.empty() || !store() || !is_leader() || store()->nodes.size() != 1) continue;
    if (!texts().empty() && texts() != local_) continue;
    Result<> moved = co_await edit_all(add_missing);
    if (moved) moved = co_await save_locally({});
    if (!moved)
      log::warn("failed to move the backup settings to the swarm", {{"error", moved.error().message}});
  }
}

bool Documents::is_leader() const {
  const ManagerPtr manager = swarm_.manager();
  return manager ? manager->is_leader() : !swarm_.is_member();
}

Result<> Documents::check_is_leader() const {
  if (is_leader()) return {};
  return fail(Code::kUnavailable, "this node is no longer the leader");
}

const Store* Documents::store() const {
  const ManagerPtr manager = swarm_.manager();
  return manager ? &manager->store() : nullptr;
}

Task<Result<>> Documents::catch_up() {
  if (!swarm_.is_member()) co_return Result<>{};
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  co_return co_await manager->catch_up();
}

Task<void> Documents::wait(Duration timeout, CancelToken& stop) {
  (void)co_await changed_.wait(loop_, timeout, &stop);  // The caller looks at the state either way.
}

const DocumentTexts& Documents::texts() const {
  if (!swarm_.is_member()) return local_;
  return store() ? store()->cluster.documents : kNoDocuments;
}

const DocumentTexts& Documents::dormant_texts() const { return swarm_.is_member() ? local_ : kNoDocuments; }

Task<Result<>> Documents::save_locally(DocumentTexts texts) {
  CO_TRYV(texts.empty() ? db_.erase(kDocumentsRow, "all")
                        : db_.put(kDocumentsRow, "all", encode_json(texts)));
  local_ = std::move(texts);
  changed_.notify(loop_);
  co_return co_await db_.wait_synced(db_.begin_sync());
}

Task<Result<>> Documents::edit_all(Edit edit) {
  if (!swarm_.is_member()) {
    DocumentTexts texts = local_;
    RestoreHolds unused;
    CO_TRYV(edit(texts, unused));
    if (texts == local_) co_return Result<>{};
    co_return co_await save_locally(std::move(texts));
  }

  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  for (int conflicts = 0;; ++conflicts) {
    const Store& store = manager->store();
    CO_TRYV(check_managers_support(store, kRecoveryFeature, kRelease10));
    ClusterSettings cluster = store.cluster;
    CO_TRYV(edit(cluster.documents, cluster.restore_holds));
    if (cluster.documents == store.cluster.documents) co_return Result<>{};
    Command command;
    command.time = loop_.wall_now();
    command.put(Kind::kCluster, std::move(cluster), store.cluster.meta.version);
    auto proposed = co_await manager->propose(std::move(command));
    if (proposed || !proposed.error().is(kOutOfSequence) || conflicts == kMaxDocumentConflicts)
      co_return proposed;
    CO_TRYV(co_await manager->catch_up());
  }
}

}  // namespace panal
