#include "store/document_form.h"

#include "base/log.h"
#include "model/alert_settings.h"
#include "model/backup_settings.h"
#include "model/git_source.h"
#include "model/release.h"
#include "store/document_codec.h"
#include "store/rules.h"
#include "store/user_objects.h"

namespace panal {

// ---- Conversion

// Marks a document that only the checksum of its object has shown to be damaged.
static constexpr std::string_view kDamagedDocumentPrefix = "damaged/";

template <class T>
static Result<> validate_document_as(const std::string& text) {
  TRYV(decode_document<T>(text));
  return {};
}

// A document with an unknown name passes, and is carried along.
static Result<> validate_document(const std::string& name, const std::string& text) {
  if (name == BackupSettings::kObjectId) return validate_document_as<BackupSettings>(text);
  if (name == BackupState::kObjectId) return validate_document_as<BackupState>(text);
  if (name == RestoreState::kObjectId) return validate_document_as<RestoreState>(text);
  if (name == AlertSettings::kObjectId) return validate_document_as<AlertSettings>(text);
  if (name == AlertState::kObjectId) return validate_document_as<AlertState>(text);
  if (name == GitSettings::kObjectId) return validate_document_as<GitSettings>(text);
  if (name == UserDocument::kObjectId) return validate_document_as<UserDocument>(text);
  if (name.starts_with(kUserObjectPrefix)) return validate_document_as<ApiUser>(text);
  return {};
}

Result<> put_document(ObjectEdit& edit, const std::string& name, const std::string& text) {
  if (name == UserDocument::kObjectId) {
    TRY(UserDocument users, decode_document<UserDocument>(text));
    put_users(edit, std::move(users));
    return {};
  }
  TRYV(validate_document(name, text));
  edit.put_text(name, text);
  return {};
}

ObjectTable documents_to_objects(const DocumentTexts& documents) {
  const ObjectTable none;
  ObjectEdit edit(none);
  for (const auto& [name, text] : documents) {
    if (name.starts_with(kDamagedDocumentPrefix))
      edit.put_object(make_damaged_object(name.substr(kDamagedDocumentPrefix.size()), text));
    else if (!put_document(edit, name, text))
      edit.put_object(make_damaged_object(name, text));
  }
  return edit.result();
}

DocumentTexts objects_to_documents(const ObjectTable& objects) {
  DocumentTexts documents;
  auto users = read_stored<UserDocument>(objects);
  for (const auto& [id, object] : objects) {
    if (users && id.starts_with(kUserObjectPrefix))
      if (auto user = decode_stored_object<ApiUser>(object)) {
        users->users[id.substr(std::string_view(kUserObjectPrefix).size())] = std::move(*user);
        continue;
      }
    const bool needs_mark = !has_valid_checksum(object) && validate_document(id, object.text);
    documents[needs_mark ? std::string(kDamagedDocumentPrefix) + id : id] = object.text;
  }
  if (users && !users->users.empty()) documents[UserDocument::kObjectId] = encode_json(*users);
  return documents;
}

// Only the exact encoding counts, so that a newer release's document is not mistaken for it.
template <class T>
static void restore_document_name(DocumentTexts& documents) {
  if (documents.contains(T::kObjectId)) return;
  const auto found = std::ranges::find_if(documents, [](const auto& entry) {
    const auto document = decode_document<T>(entry.second);
    return document && encode_json(*document) == entry.second;
  });
  if (found == documents.end()) return;
  log::warn("restored the damaged name of a stored document", {{"document", T::kObjectId}});
  documents[T::kObjectId] = std::move(found->second);
  documents.erase(found);
}

void restore_document_names(DocumentTexts& documents) {
  restore_document_name<BackupSettings>(documents);
  restore_document_name<BackupState>(documents);
  restore_document_name<RestoreState>(documents);
  restore_document_name<AlertSettings>(documents);
  restore_document_name<UserDocument>(documents);
}

// ---- The form of a swarm

// The first release with objects. The log of an earlier one must replay with the same results.
static constexpr Release kObjectsRelease = {0, 13, 0};

// A manager that has just joined has not reported its release, and counts as older. A demoted one receives
// the log for as long as it has a Raft ID.
static bool all_managers_know_objects(const Store& store) {
  return std::ranges::all_of(store.nodes, [](const auto& entry) {
    const Node& node = entry.second;
    return (node.spec.role != NodeRole::kManager && node.raft_id == 0) ||
           parse_release(node.description.engine_version) >= kObjectsRelease;
  });
}

Command make_object_command(const Store& store, const ObjectEdit& edit) {
  Command command;
  const bool changes_holds = edit.restore_holds && *edit.restore_holds != store.cluster.restore_holds;
  if (edit.changes().empty() && !changes_holds) return command;

  const bool uses_documents =
      store.objects.empty() && (!store.cluster.documents.empty() || !all_managers_know_objects(store));
  if (uses_documents || changes_holds) {
    ClusterSettings cluster = store.cluster;
    if (uses_documents) cluster.documents = objects_to_documents(edit.result());
    if (changes_holds) cluster.restore_holds = *edit.restore_holds;
    command.put(Kind::kCluster, std::move(cluster), store.cluster.meta.version);
  }
  if (uses_documents) return command;

  for (const auto& [id, object] : edit.changes()) {
    const auto stored = store.objects.find(id);
    const uint64_t version = stored == store.objects.end() ? 0 : stored->second.meta.version;
    if (object)
      command.put(Kind::kObject, *object, version);
    else
      command.changes.push_back({Kind::kObject, id, std::nullopt, version});
  }
  return command;
}

Command make_conversion_command(const Store& store) {
  Command command;
  if (store.cluster.documents.empty() || !all_managers_know_objects(store)) return command;
  // If an older node becomes a manager first, it must reject the command as the others do.
  command.base_index = store.index;
  ClusterSettings cluster = store.cluster;
  cluster.documents.clear();
  command.put(Kind::kCluster, std::move(cluster), store.cluster.meta.version);
  for (const auto& [id, object] : store.object_table()) command.put(Kind::kObject, object);
  return command;
}

void replace_objects(Store& store, ObjectTable objects) {
  for (auto& [id, object] : objects) object.meta.version = store.index;
  store.objects = std::move(objects);
  store.cluster.documents.clear();
  store.objects_in_documents.clear();
}

// An unknown release passes.
static bool promotes_older_node(const Store& store, const Node& node) {
  const Node* before = store.node(node.meta.id);
  const std::string& version = node.description.engine_version;
  return before && before->spec.role != NodeRole::kManager && node.spec.role == NodeRole::kManager &&
         !version.empty() && parse_release(version) < kObjectsRelease;
}

// The author of such a command has missed a concurrent one, and decides correctly when it retries.
Result<> check_stored_form(const Store& store, const Command& command) {
  const bool had_objects = !store.objects.empty();
  bool has_objects = had_objects, has_documents = !store.cluster.documents.empty();
  for (const Change& change : command.changes) {
    if (!change.object) continue;
    if (change.kind == Kind::kObject) has_objects = true;
    if (const auto* cluster = std::get_if<ClusterSettings>(&*change.object))
      has_documents = !cluster->documents.empty();
    if (const auto* node = std::get_if<Node>(&*change.object))
      if (had_objects && promotes_older_node(store, *node)) return out_of_sequence();
  }
  if (has_objects && (has_documents || (!had_objects && !all_managers_know_objects(store))))
    return out_of_sequence();
  return {};
}

}  // namespace panal
