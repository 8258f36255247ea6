// Reports the stored documents that cannot be read, and lets an administrator repair or discard them. Their
// features refuse to work until then.
#pragma once
#include "model/doctor_report.h"
#include "store/document_codec.h"

namespace panal {

// The commands use the API socket at this path.
std::vector<Problem> check_documents(const DocumentTexts& texts, const std::string& socket);

// Gives a document whose name is damaged its name again, because it would otherwise count as absent.
void restore_document_names(DocumentTexts& texts);

// These fail for a document that can be read.
Result<std::string> export_unreadable_document(const DocumentTexts& texts, const std::string& name);
// Without a text, the document is discarded.
Result<> replace_unreadable_document(DocumentTexts& texts, const std::string& name,
                                     const std::optional<std::string>& text);

}  // namespace panal
