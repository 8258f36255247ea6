#include "api/access/user_directory.h"

#include "access/rights.h"
#include "access/user_spec.h"

namespace panal {

// A change of the node's role or addresses, and the expiry of a certificate, change no object.
static constexpr Duration kUserPollInterval = 2s;

Task<void> UserDirectory::watch(CancelToken& stop, std::function<void()> on_change) {
  for (; !stop.is_cancelled(); co_await objects_.wait(kUserPollInterval, stop)) {
    abort_outdated_sessions();
    on_change();
  }
}

const UserDocument& UserDirectory::current() {
  (void)users_.update(objects_.table());  // Users that cannot be read let no one in.
  return users_.users();
}

Task<Result<>> UserDirectory::catch_up() {
  CO_TRYV(co_await objects_.catch_up());
  co_return users_.update(objects_.table());
}

Task<Result<>> UserDirectory::edit(std::string name, std::function<Result<>(UserDocument&)> change) {
  CO_TRYV(co_await objects_.catch_up());
  co_return co_await objects_.edit_all([&](ObjectEdit& changes) -> Result<> {
    TRYV(users_.update(objects_.table()));
    const UserDocument& all = users_.users();
    const ApiUser* before = all.find(name);
    UserDocument edited{.users = {}, .ca_certificate = all.ca_certificate, .ca_key = all.ca_key};
    if (before) edited.users[name] = *before;
    TRYV(change(edited));

    const ApiUser* after = edited.find(name);
    if (!after) remove_user_object(changes, name);
    if (!after || !before) changes.remove(login::kAccountObjectPrefix + name);
    if (!after || (before && *before == *after)) return {};
    if (!before && all.users.size() >= kMaxUsers)
      return fail(Code::kConflict, "there can be at most " + std::to_string(kMaxUsers) + " users");
    TRYV(access::check_bind_grants(all, name, after->grants.binds));
    put_users(changes, std::move(edited));
    return {};
  });
}

Task<Result<ApiUser>> UserDirectory::authenticate(Credential credential) {
  CO_TRYV(co_await objects_.catch_up());
  const auto refuse = [&credential](const std::string& reason) {
    return fail(Code::kUnauthorized, access::kAccessDenied,
                "access denied for user " + credential.user + ": " + reason);
  };
  const ApiUser* user = current().find(credential.user);
  if (!user)
    co_return refuse(users_.update(objects_.table()) ? "there is no such user"
                                                     : "the stored users cannot be read");
  if (!credential.certificate_id) co_return *user;
  if (user->certificate_id.empty() || user->certificate_id != credential.certificate_id)
    co_return refuse("the certificate was replaced, so import the user's current context");
  if (loop_.wall_now() > user->expires) co_return refuse("the certificate has expired");
  co_return *user;
}

UserDirectory::Session::Session(UserDirectory& directory, const ApiUser& user, HttpExchange& http)
    : directory_(directory),
      user_(user),
      http_(http),
      position_(directory.sessions_.insert(directory.sessions_.end(), this)) {}

void UserDirectory::abort_outdated_sessions() {
  // An abort may end requests, which changes the list.
  for (Session* session : std::vector(sessions_.begin(), sessions_.end())) {
    if (std::ranges::count(sessions_, session) == 0) continue;
    const ApiUser* user = current().find(session->user_.name);
    const bool has_expired =
        user && !session->http_.request().certificate_name.empty() && loop_.wall_now() > user->expires;
    if (!user || *user != session->user_ || has_expired) session->http_.abort();
  }
}

}  // namespace panal
