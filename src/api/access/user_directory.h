// Knows the current users, and ends the requests of one who has been removed or changed. The swarm
// replicates the users, and a daemon in no swarm keeps them in its database.
#pragma once
#include <list>

#include "api/api.h"
#include "login/account.h"
#include "node/object_store.h"
#include "store/user_objects.h"

namespace panal {

class UserDirectory {
 public:
  UserDirectory(Loop& loop, ObjectStore& objects) : loop_(loop), objects_(objects) {}
  // Runs until `stop`, and calls `on_change` at once, after each change, and every few seconds.
  Task<void> watch(CancelToken& stop, std::function<void()> on_change);

  bool has_users() const { return has_user_objects(objects_.table()); }
  // Do not keep the result across a co_await.
  const UserDocument& current();
  login::Account account_of(const ApiUser& user) const { return login::read_account(objects_.table(), user); }
  // Also fails if the users cannot be read, in which case current() has none.
  Task<Result<>> catch_up();
  // `change` receives the CA and, if it exists, the named user, whom it may add, change or remove. It is
  // repeated if another write comes first.
  Task<Result<>> edit(std::string name, std::function<Result<>(UserDocument&)> change);

  // It first waits for all acknowledged writes, so a manager that is cut off from the others lets no user in.
  Task<Result<ApiUser>> authenticate(Credential credential);

  // Aborts the request if its user changes while this object exists.
  class Session {
   public:
    Session(UserDirectory& directory, const ApiUser& user, HttpExchange& http);
    ~Session() { directory_.sessions_.erase(position_); }
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

   private:
    friend class UserDirectory;
    UserDirectory& directory_;
    const ApiUser& user_;
    HttpExchange& http_;
    const std::list<Session*>::iterator position_;
  };

 private:
  void abort_outdated_sessions();

  Loop& loop_;
  ObjectStore& objects_;
  UserCache users_;
  std::list<Session*> sessions_;
};

}  // namespace panal
