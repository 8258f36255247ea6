#include "store/objects.h"

#include <fmt/core.h>

#include "base/fnv.h"

namespace panal {

static constexpr std::string_view kNoObjectChecksum = "----------------";

static std::string object_checksum(std::string_view id, std::string_view text) {
  return fmt::format("{:016x}", fnv1a(text, fnv1a("\n", fnv1a(id))));
}

StoredObject make_stored_object(std::string id, std::string text) {
  StoredObject object = make_damaged_object(std::move(id), std::move(text));
  object.checksum = object_checksum(object.meta.id, object.text);
  return object;
}

StoredObject make_damaged_object(std::string id, std::string text) {
  StoredObject object;
  object.meta.id = std::move(id);
  object.text = std::move(text);
  object.checksum = kNoObjectChecksum;
  return object;
}

bool has_valid_checksum(const StoredObject& object) {
  return object.checksum != kNoObjectChecksum &&
         object.checksum == object_checksum(object.meta.id, object.text);
}

std::unexpected<Error> unreadable_object_error(const std::string& id) {
  return fail(Code::kInternal, "the stored document " + id + " cannot be read: run \"panal doctor\"");
}

void apply_object_changes(const ObjectChanges& changes, ObjectTable& objects) {
  for (const auto& [id, object] : changes) {
    if (object)
      objects[id] = *object;
    else
      objects.erase(id);
  }
}

const StoredObject* ObjectEdit::find(const std::string& id) const {
  if (const auto changed = changes_.find(id); changed != changes_.end())
    return changed->second ? &*changed->second : nullptr;
  const auto stored = base_.find(id);
  return stored == base_.end() ? nullptr : &stored->second;
}

std::vector<std::string> ObjectEdit::ids_with_prefix(const std::string& prefix) const {
  std::vector<std::string> ids;
  for (const auto& [id, object] : base_)
    if (id.starts_with(prefix) && !changes_.contains(id)) ids.push_back(id);
  for (const auto& [id, object] : changes_)
    if (id.starts_with(prefix) && object) ids.push_back(id);
  return ids;
}

void ObjectEdit::put_text(const std::string& id, std::string text) {
  StoredObject object = make_stored_object(id, std::move(text));
  const StoredObject* current = find(id);
  if (!current || current->checksum != object.checksum || current->text != object.text)
    put_object(std::move(object));
}

void ObjectEdit::put_object(StoredObject object) {
  std::optional<StoredObject>& change = changes_[object.meta.id];
  change = std::move(object);
}

void ObjectEdit::remove(const std::string& id) {
  if (base_.contains(id))
    changes_[id].reset();
  else
    changes_.erase(id);
}

ObjectTable ObjectEdit::result() const {
  ObjectTable objects = base_;
  apply_object_changes(changes_, objects);
  return objects;
}

}  // namespace panal
