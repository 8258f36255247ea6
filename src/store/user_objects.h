// Stores each user as the object "user.NAME", and their CA as the object "users". Every change of a user also
// writes the latter, so two changes that were checked against the same users cannot both succeed.
#pragma once
#include "model/users.h"
#include "store/objects.h"

namespace panal {

inline constexpr const char* kUserObjectPrefix = "user.";

// Also true if they cannot be read.
bool has_user_objects(const ObjectTable& objects);
// Writes the CA and the users that `users` has. Other users stay.
void put_users(ObjectEdit& edit, UserDocument users);
// The CA is removed with the last user.
void remove_user_object(ObjectEdit& edit, const std::string& name);
void remove_all_users(ObjectEdit& edit);

// Keeps the users decoded, so that a change costs only the work for the user that has changed.
class UserCache {
 public:
  // Fails if any user cannot be read. There are then no users, because the grants of one limit the others.
  Result<> update(const ObjectTable& objects);
  const UserDocument& users() const { return is_readable_ ? users_ : none_; }

 private:
  Result<> update_object(const StoredObject& object);

  UserDocument users_, none_;
  std::map<std::string, std::string> checksums_;  // of the objects in `users_`, by ID
  bool is_readable_ = true;
};

}  // namespace panal
