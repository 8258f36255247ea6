#include "store/user_objects.h"

namespace panal {

bool has_user_objects(const ObjectTable& objects) {
  const auto first = objects.lower_bound(kUserObjectPrefix);
  return objects.contains(UserDocument::kObjectId) ||
         (first != objects.end() && first->first.starts_with(kUserObjectPrefix));
}

static void remove_unused_user_ca(ObjectEdit& edit) {
  if (edit.ids_with_prefix(kUserObjectPrefix).empty()) edit.remove(UserDocument::kObjectId);
}

void put_users(ObjectEdit& edit, UserDocument users) {
  for (const auto& [name, user] : users.users) edit.put_text(kUserObjectPrefix + name, encode_json(user));
  users.users.clear();
  edit.put_object(make_stored_object(UserDocument::kObjectId, encode_json(users)));
  remove_unused_user_ca(edit);
}

void remove_user_object(ObjectEdit& edit, const std::string& name) {
  edit.remove(kUserObjectPrefix + name);
  if (const StoredObject* ca = edit.find(UserDocument::kObjectId)) edit.put_object(*ca);
  remove_unused_user_ca(edit);
}

void remove_all_users(ObjectEdit& edit) {
  for (const std::string& id : edit.ids_with_prefix(kUserObjectPrefix)) edit.remove(id);
  edit.remove(UserDocument::kObjectId);
}

static std::string user_name_of_object(const std::string& id) {
  return id.substr(std::string_view(kUserObjectPrefix).size());
}

Result<> UserCache::update_object(const StoredObject& object) {
  const std::string& id = object.meta.id;
  if (const auto known = checksums_.find(id); known != checksums_.end() && known->second == object.checksum)
    return {};
  if (id == UserDocument::kObjectId) {
    TRY(UserDocument ca, decode_stored_object<UserDocument>(object));
    users_.ca_certificate = std::move(ca.ca_certificate);
    users_.ca_key = std::move(ca.ca_key);
  } else {
    TRY(ApiUser user, decode_stored_object<ApiUser>(object));
    users_.users[user_name_of_object(id)] = std::move(user);
  }
  checksums_[id] = object.checksum;
  return {};
}

Result<> UserCache::update(const ObjectTable& objects) {
  for (auto known = checksums_.begin(); known != checksums_.end();) {
    const std::string& id = known->first;
    if (objects.contains(id)) {
      ++known;
      continue;
    }
    if (id == UserDocument::kObjectId) {
      users_.ca_certificate.clear();
      users_.ca_key.clear();
    } else {
      users_.users.erase(user_name_of_object(id));
    }
    known = checksums_.erase(known);
  }

  is_readable_ = false;
  for (const auto& [id, object] : objects)
    if ((id == UserDocument::kObjectId || id.starts_with(kUserObjectPrefix)) && !update_object(object))
      return unreadable_object_error(UserDocument::kObjectId);
  is_readable_ = true;
  return {};
}

}  // namespace panal
