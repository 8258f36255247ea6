// Reads and writes the typed values of stored objects: users, and the settings and states of backups and
// alerts. A type that has only one object names it in `kObjectId`. An object keeps its value as text, so one
// that cannot be read stays byte for byte until an administrator repairs it.
#pragma once
#include "base/json.h"
#include "model/cluster.h"

namespace panal {

StoredObject make_stored_object(std::string id, std::string text);
// Keeps a text that is known to be damaged. Its checksum never matches.
StoredObject make_damaged_object(std::string id, std::string text);
bool has_valid_checksum(const StoredObject& object);

// The error omits the cause, which could quote a secret.
std::unexpected<Error> unreadable_object_error(const std::string& id);

template <class T>
Result<T> decode_stored_object(const StoredObject& object) {
  if (has_valid_checksum(object))
    if (auto value = decode_json<T>(object.text)) return value;
  return unreadable_object_error(object.meta.id);
}

// A missing object has its default values.
template <class T>
Result<T> read_stored(const ObjectTable& objects) {
  const auto found = objects.find(T::kObjectId);
  if (found == objects.end()) return T{};
  return decode_stored_object<T>(found->second);
}

// By ID. nullopt removes the object.
using ObjectChanges = std::map<std::string, std::optional<StoredObject>>;
void apply_object_changes(const ObjectChanges& changes, ObjectTable& objects);

// Collects the changes of one atomic write, and reads as if they had been made. It refers to `base`, so do
// not use it after a co_await.
class ObjectEdit {
 public:
  explicit ObjectEdit(const ObjectTable& base) : base_(base) {}

  // Returns null if there is no such object.
  const StoredObject* find(const std::string& id) const;
  std::vector<std::string> ids_with_prefix(const std::string& prefix) const;
  // Like read_stored().
  template <class T>
  Result<T> get() const {
    const StoredObject* object = find(T::kObjectId);
    if (!object) return T{};
    return decode_stored_object<T>(*object);
  }

  // These two write nothing if the object has that value already.
  template <class T>
  void put(const T& value) {
    put_text(T::kObjectId, encode_json(value));
  }
  void put_text(const std::string& id, std::string text);
  // Always writes, and thus conflicts with every concurrent write of the object.
  void put_object(StoredObject object);
  void remove(const std::string& id);

  const ObjectChanges& changes() const { return changes_; }
  // Returns a copy of all objects with the changes.
  ObjectTable result() const;

  // If set, the swarm's holds change in the same write.
  std::optional<RestoreHolds> restore_holds;

 private:
  const ObjectTable& base_;
  ObjectChanges changes_;
};

}  // namespace panal
