#include "recovery/document_repair.h"

#include <fmt/core.h>

#include "alerts/settings.h"
#include "base/log.h"
#include "model/users.h"
#include "recovery/backups/settings.h"

namespace panal {
namespace {

struct DocumentKind {
  std::string_view name;
  Result<> (*validate)(std::string_view text);
  ProblemKind problem_kind;
  const char* consequence;
};

template <class T>
Result<> validate_document(std::string_view text) {
  TRYV(decode_document<T>(text));
  return {};
}

// The leader recreates the states of backups and alerts, so they need no repair.
constexpr DocumentKind kDocumentKinds[] = {
    {BackupSettings::kDocument, validate_document<BackupSettings>, ProblemKind::kBackupDocumentUnreadable,
     "no backups are taken. It has the recovery key"},
    {RestoreState::kDocument, validate_document<RestoreState>, ProblemKind::kBackupDocumentUnreadable,
     "the restore has stopped"},
    {AlertSettings::kDocument, validate_document<AlertSettings>, ProblemKind::kAlertDocumentUnreadable,
     "no alerts or heartbeats are sent"},
    {UserDocument::kDocument, validate_document<UserDocument>, ProblemKind::kUserDocumentUnreadable,
     "no user has access"},
};

Result<const DocumentKind*> find_unreadable(const DocumentTexts& texts, const std::string& name) {
  const auto* kind = std::ranges::find(kDocumentKinds, name, &DocumentKind::name);
  if (kind == std::end(kDocumentKinds) || !texts.contains(name) || kind->validate(texts.at(name)))
    return fail(Code::kNotFound, "there is no unreadable document with this name");
  return kind;
}

// Only the exact encoding counts, so that a newer release's document is not mistaken for it.
template <class T>
void restore_document_name(DocumentTexts& texts) {
  if (texts.contains(T::kDocument)) return;
  const auto found = std::ranges::find_if(texts, [](const auto& entry) {
    const auto document = decode_document<T>(entry.second);
    return document && encode_json(*document) == entry.second;
  });
  if (found == texts.end()) return;
  log::warn("restored the damaged name of a stored document", {{"document", T::kDocument}});
  texts[T::kDocument] = std::move(found->second);
  texts.erase(found);
}

}  // namespace

void restore_document_names(DocumentTexts& texts) {
  restore_document_name<BackupSettings>(texts);
  restore_document_name<BackupState>(texts);
  restore_document_name<RestoreState>(texts);
  restore_document_name<AlertSettings>(texts);
  restore_document_name<UserDocument>(texts);
}

std::vector<Problem> check_documents(const DocumentTexts& texts, const std::string& socket) {
  std::vector<Problem> problems;
  for (const auto& [name, text] : texts) {
    const auto kind = find_unreadable(texts, name);
    if (!kind) continue;
    const std::string curl = "curl --unix-socket " + socket + " http://localhost/panal/documents/" + name;
    problems.push_back(
        {.kind = (*kind)->problem_kind,
         .message = fmt::format("The stored document {} cannot be read, so {}.", name, (*kind)->consequence),
         .fix = "If a newer release has written it, upgrade this node. Otherwise, export it, correct the "
                "file, which has secrets, and store it again. To start without it instead, use -X DELETE in "
                "the second command.",
         .commands = {fmt::format("(umask 077; {}/export -X POST -o {}.json)", curl, name),
                      fmt::format("{} -X PUT -H Content-Type:application/json --data-binary @{}.json", curl,
                                  name)},
         .object = "document/" + name});
  }
  return problems;
}

Result<std::string> export_unreadable_document(const DocumentTexts& texts, const std::string& name) {
  TRYV(find_unreadable(texts, name));
  return texts.at(name);
}

Result<> replace_unreadable_document(DocumentTexts& texts, const std::string& name,
                                     const std::optional<std::string>& text) {
  TRY(const DocumentKind* kind, find_unreadable(texts, name));
  if (text) {
    TRYV(kind->validate(*text));
    texts[name] = *text;
  } else if (name == RestoreState::kDocument) {
    return fail(Code::kConflict,
                "services may wait for the restore: end it with \"panal backup resume --force\"");
  } else {
    texts.erase(name);
  }
  return {};
}

}  // namespace panal
