// Calls the services with which a BuildKit client provides secrets, registry credentials, its SSH agent and
// an uploaded context.
#pragma once
#include "builder/buildkit/session/session.h"
#include "image/registry_auth.h"
#include "io/stream.h"

namespace panal {

// Returns nullopt if the client has no such secret.
Task<Result<std::optional<std::string>>> get_session_secret(BuildKitSession& session, std::string id);
Task<Result<RegistryAuth>> get_session_credentials(BuildKitSession& session, std::string registry);
// Serves the client's SSH agent on a socket at `path`. Returns null if the client has no such agent, or if
// the call that checks for it fails.
Task<Result<std::unique_ptr<LocalListener>>> forward_session_agent(std::shared_ptr<BuildKitSession> session,
                                                                   ListenLocal listen, std::string id,
                                                                   std::string path);

// Returns whether the URL stands for a context that the client uploads as an archive.
inline bool is_upload(const std::string& url) { return url.starts_with("http://buildkit-session/"); }
Source open_session_upload(std::shared_ptr<BuildKitSession> session, const std::string& url);

}  // namespace panal
