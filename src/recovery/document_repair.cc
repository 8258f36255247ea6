#include "recovery/document_repair.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "model/alert_settings.h"
#include "model/backup_settings.h"
#include "model/git_source.h"
#include "store/document_form.h"
#include "store/user_objects.h"

namespace panal {
namespace {

struct DocumentKind {
  std::string_view name;
  bool (*is_readable)(const StoredObject& object);
  ProblemKind problem_kind;
  const char* consequence;
};

template <class T>
bool is_readable_as(const StoredObject& object) {
  return decode_stored_object<T>(object).has_value();
}

// The leader recreates the states of backups and alerts, so they need no repair.
constexpr DocumentKind kDocumentKinds[] = {
    {BackupSettings::kObjectId, is_readable_as<BackupSettings>, ProblemKind::kBackupDocumentUnreadable,
     "no backups are taken. It has the recovery key"},
    {RestoreState::kObjectId, is_readable_as<RestoreState>, ProblemKind::kBackupDocumentUnreadable,
     "the restore has stopped"},
    {AlertSettings::kObjectId, is_readable_as<AlertSettings>, ProblemKind::kAlertDocumentUnreadable,
     "no alerts or heartbeats are sent"},
    {GitSettings::kObjectId, is_readable_as<GitSettings>, ProblemKind::kGitDocumentUnreadable,
     "no commit is deployed"},
    {UserDocument::kObjectId, is_readable_as<UserDocument>, ProblemKind::kUserDocumentUnreadable,
     "no user has access"},
    {kUserObjectPrefix, is_readable_as<ApiUser>, ProblemKind::kUserDocumentUnreadable, "no user has access"},
};

// `object` may be null.
Result<const DocumentKind*> find_unreadable(const StoredObject* object) {
  if (object) {
    const std::string_view id = object->meta.id;
    const std::string_view name = id.starts_with(kUserObjectPrefix) ? kUserObjectPrefix : id;
    const auto* kind = std::ranges::find(kDocumentKinds, name, &DocumentKind::name);
    if (kind != std::end(kDocumentKinds) && !kind->is_readable(*object)) return kind;
  }
  return fail(Code::kNotFound, "there is no unreadable document with this name");
}

}  // namespace

std::vector<Problem> check_documents(const ObjectTable& objects, const std::string& socket) {
  std::vector<Problem> problems;
  for (const auto& [name, object] : objects) {
    const auto kind = find_unreadable(&object);
    if (!kind) continue;
    const std::string curl =
        "curl --unix-socket " + socket + " " + shell_quote("http://localhost/panal/documents/" + name);
    const std::string file = shell_quote(name + ".json");
    problems.push_back(
        {.kind = (*kind)->problem_kind,
         .message = fmt::format("The stored document {} cannot be read, so {}.", name, (*kind)->consequence),
         .fix = fmt::format(
             "If a newer release has written it, upgrade this node. To start without it, run "
             "`{} -X DELETE`. Otherwise, export it, correct the file, which has secrets, and store it again.",
             curl),
         .commands = {fmt::format("(umask 077; {}/export -X POST -o {})", curl, file),
                      fmt::format("{} -X PUT -H Content-Type:application/json --data-binary @{}", curl,
                                  file)},
         .object = "document/" + name});
  }
  return problems;
}

Result<std::string> export_unreadable_document(const ObjectTable& objects, const std::string& name) {
  const auto found = objects.find(name);
  TRYV(find_unreadable(found == objects.end() ? nullptr : &found->second));
  return found->second.text;
}

Result<> replace_unreadable_document(ObjectEdit& objects, const std::string& name,
                                     const std::optional<std::string>& text) {
  TRYV(find_unreadable(objects.find(name)));
  if (text) return put_document(objects, name, *text);
  if (name == RestoreState::kObjectId)
    return fail(Code::kConflict,
                "services may wait for the restore: end it with \"panal backup resume --force\"");
  if (name == UserDocument::kObjectId)
    remove_all_users(objects);
  else if (name.starts_with(kUserObjectPrefix))
    remove_user_object(objects, name.substr(std::string_view(kUserObjectPrefix).size()));
  else
    objects.remove(name);
  return {};
}

}  // namespace panal
