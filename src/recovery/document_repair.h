// Reports the stored objects that cannot be read, and lets an administrator repair or discard them. Their
// features refuse to work until then. The API calls them documents.
#pragma once
#include "model/doctor_report.h"
#include "store/objects.h"

namespace panal {

// The commands use the API socket at this path.
std::vector<Problem> check_documents(const ObjectTable& objects, const std::string& socket);

// These fail for a document that can be read.
Result<std::string> export_unreadable_document(const ObjectTable& objects, const std::string& name);
// Without a text, the document is discarded.
Result<> replace_unreadable_document(ObjectEdit& objects, const std::string& name,
                                     const std::optional<std::string>& text);

}  // namespace panal
