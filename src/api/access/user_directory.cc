#include "api/access/user_directory.h"

#include "access/rights.h"
#include "access/user_spec.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

// A change of the node's role or addresses, and the expiry of a certificate, change no document.
static constexpr Duration kUserPollInterval = 2s;

Task<void> UserDirectory::watch(CancelToken& stop, std::function<void()> on_change) {
  for (; !stop.is_cancelled(); co_await documents_.wait(kUserPollInterval, stop)) {
    abort_outdated_sessions();
    on_change();
  }
}

const UserDocument& UserDirectory::current() {
  const auto stored = documents_.texts().find(UserDocument::kDocument);
  const std::string_view text = stored == documents_.texts().end() ? std::string_view() : stored->second;
  if (text != text_) {
    text_ = text;
    users_ = access::read_users(documents_.texts());
  }
  return users_;
}

Task<Result<>> UserDirectory::catch_up() {
  CO_TRYV(co_await documents_.catch_up());
  CO_TRYV(documents_.get<UserDocument>());
  co_return Result<>{};
}

Task<Result<>> UserDirectory::edit(std::function<Result<>(UserDocument&)> change) {
  CO_TRYV(co_await documents_.catch_up());
  co_return co_await documents_.edit_all([&](DocumentTexts& texts, RestoreHolds&) -> Result<> {
    if (documents_.store()) TRYV(check_managers_support(*documents_.store(), kUsersFeature, kRelease11));
    TRY(UserDocument document, read_document<UserDocument>(texts));
    TRYV(change(document));
    TRYV(access::check_bind_grants(document));
    write_document(texts, document);
    if (document.users.empty()) texts.erase(UserDocument::kDocument);
    return {};
  });
}

Task<Result<ApiUser>> UserDirectory::authenticate(Credential credential) {
  CO_TRYV(co_await documents_.catch_up());
  const auto refuse = [&credential](const std::string& reason) {
    return fail(Code::kUnauthorized, access::kAccessDenied,
                "access denied for user " + credential.user + ": " + reason);
  };
  const ApiUser* user = current().find(credential.user);
  if (!user)
    co_return refuse(documents_.get<UserDocument>() ? "there is no such user"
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
