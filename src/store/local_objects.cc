#include "store/local_objects.h"

#include <fmt/core.h>

#include "base/log.h"
#include "model/cluster_json.h"
#include "store/document_form.h"

namespace panal {

static constexpr const char* kObjectRowKind = "object";
static constexpr const char* kObjectJournalRowKind = "object-journal";
static constexpr const char* kDocumentsRowKind = "documents";
static constexpr const char* kSingleRowId = "all";

// A row is JSON, but it is cut at fixed positions, so that a damaged value is kept as it is.
static constexpr std::string_view kRowBeforeChecksum = R"({"Checksum":")", kRowBeforeId = R"(","ID":")",
                                  kRowBeforeValue = R"(","Value":)";
static constexpr size_t kRowChecksumLength = 16;

static std::string encode_object_row(const StoredObject& object) {
  return fmt::format("{}{}{}{}{}{}}}", kRowBeforeChecksum, object.checksum, kRowBeforeId, object.meta.id,
                     kRowBeforeValue, object.text);
}

// The row repeats its ID, and the checksum shows which of the two is intact.
static StoredObject decode_object_row(const std::string& id, const std::string& row) {
  const size_t id_start = kRowBeforeChecksum.size() + kRowChecksumLength + kRowBeforeId.size();
  const size_t value_start = id_start + id.size() + kRowBeforeValue.size();
  if (row.size() <= value_start) return make_damaged_object(id, row);
  const std::string text = row.substr(value_start, row.size() - value_start - 1);
  for (const std::string& candidate : {id, row.substr(id_start, id.size())})
    if (StoredObject object = make_stored_object(candidate, text);
        object.checksum == row.substr(kRowBeforeChecksum.size(), kRowChecksumLength))
      return object;
  return make_damaged_object(id, text);
}

Result<> LocalObjects::load_rows() {
  TRY(const auto rows, db_.list(kObjectRowKind));
  ObjectChanges renames;
  for (const auto& [id, row] : rows) {
    StoredObject object = decode_object_row(id, row);
    if (object.meta.id == id) {
      table_[id] = std::move(object);
      continue;
    }
    log::warn("restored the damaged name of a stored document", {{"document", object.meta.id}});
    renames[object.meta.id] = object;
    renames.try_emplace(id);
  }
  if (renames.empty()) return {};
  apply_object_changes(renames, table_);
  pending_ = std::move(renames);
  return {};
}

template <class T>
static Result<std::optional<T>> read_single_row(Database& db, const std::string& kind) {
  TRY(const auto rows, db.list(kind));
  if (rows.empty()) return std::optional<T>();
  auto value = decode_json<T>(rows.front().second);
  if (!value)
    return fail(
        wrap("read the settings of backups, alerts and users from the row \"" + kind + "\" of node.db",
             value.error()));
  return std::optional<T>(std::move(*value));
}

Result<> LocalObjects::load_journals() {
  TRY(std::optional<ObjectChanges> changes, read_single_row<ObjectChanges>(db_, kObjectJournalRowKind));
  TRY(std::optional<DocumentTexts> documents, read_single_row<DocumentTexts>(db_, kDocumentsRowKind));
  if (documents) {
    restore_document_names(*documents);
    if (!changes) changes.emplace();
    for (auto& [id, object] : documents_to_objects(*documents)) (*changes)[id] = std::move(object);
  }
  if (!changes) return {};
  apply_object_changes(*changes, table_);
  if (pending_) changes->merge(*pending_);
  pending_ = std::move(changes);
  return {};
}

Result<> LocalObjects::load() {
  TRYV(load_rows());
  TRYV(load_journals());
  if (const auto flushed = flush(); !flushed)
    log::warn("failed to store the settings of backups, alerts and users",
              {{"error", flushed.error().message}});
  return {};
}

// The removals come last, so that a renamed object always has a row.
Result<> LocalObjects::write_rows(const ObjectChanges& changes) {
  for (const auto& [id, object] : changes)
    if (object) TRYV(db_.put(kObjectRowKind, id, encode_object_row(*object)));
  for (const auto& [id, object] : changes)
    if (!object) TRYV(db_.erase(kObjectRowKind, id));
  return {};
}

Result<> LocalObjects::flush() {
  if (!pending_) return {};
  TRYV(write_rows(*pending_));
  TRYV(db_.erase(kObjectJournalRowKind, kSingleRowId));
  TRYV(db_.erase(kDocumentsRowKind, kSingleRowId));
  pending_.reset();
  return {};
}

Task<Result<>> LocalObjects::write(ObjectChanges changes) {
  // A journal that remained would undo this write at the next start.
  CO_TRYV(flush());
  const bool needs_journal = changes.size() > 1;
  CO_TRYV(needs_journal ? db_.put(kObjectJournalRowKind, kSingleRowId, encode_json(changes))
                        : write_rows(changes));
  apply_object_changes(changes, table_);
  if (needs_journal) pending_ = std::move(changes);
  (void)flush();  // The journal has the changes, and the next write or start tries again.
  co_return co_await db_.wait_synced(db_.begin_sync());
}

}  // namespace panal
