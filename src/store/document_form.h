// Converts between stored objects and documents, their form up to release 0.12.0: JSON texts by name, without
// checksums, and with all users in one. A swarm keeps documents in its settings while a manager is older than
// 0.13.0, and never has both forms. The off-site backups of a machine in no swarm also have documents.
#pragma once
#include "store/objects.h"
#include "store/store.h"

namespace panal {

using DocumentTexts = std::map<std::string, std::string>;

// In both directions, what cannot be read keeps its text and stays unreadable.
ObjectTable documents_to_objects(const DocumentTexts& documents);
DocumentTexts objects_to_documents(const ObjectTable& objects);
// Writes the objects of one document. Fails if the text is damaged.
Result<> put_document(ObjectEdit& edit, const std::string& name, const std::string& text);
// Gives a document whose name is damaged its name again, because it would otherwise count as absent.
void restore_document_names(DocumentTexts& documents);

// Returns the command that stores an edit of Store::object_table() in the swarm's current form.
Command make_object_command(const Store& store, const ObjectEdit& edit);
// Returns the command that replaces the swarm's documents with objects. It is empty unless that is due.
Command make_conversion_command(const Store& store);
// Sets the objects of a store that no manager uses yet.
void replace_objects(Store& store, ObjectTable objects);
// Fails if the command would mix both forms, or leave an older manager with objects.
Result<> check_stored_form(const Store& store, const Command& command);

}  // namespace panal
