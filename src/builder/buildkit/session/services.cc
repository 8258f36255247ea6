#include "builder/buildkit/session/services.h"

#include "buildkit.pb.h"
#include "filesync/proxy.h"

namespace panal {

Task<Result<std::optional<std::string>>> get_session_secret(BuildKitSession& session, std::string id) {
  buildkit::SecretRequest request;
  request.set_id(id);
  auto response =
      co_await session.call("/moby.buildkit.secrets.v1.Secrets/GetSecret", request.SerializeAsString());
  if (!response && response.error().code == Code::kNotFound) co_return std::nullopt;
  CO_TRYV(response);
  buildkit::Bytes data;
  if (!data.ParseFromString(*response)) co_return fail(Code::kInvalid, "the client sent a malformed secret");
  co_return std::move(*data.mutable_data());
}

Task<Result<RegistryAuth>> get_session_credentials(BuildKitSession& session, std::string registry) {
  buildkit::CredentialsRequest request;
  // BuildKit clients expect Docker Hub's API host, not the domain in image names.
  request.set_host(registry == "docker.io" ? "registry-1.docker.io" : registry);
  CO_TRY(const std::string response,
         co_await session.call("/moby.filesync.v1.Auth/Credentials", request.SerializeAsString()));
  buildkit::Credentials credentials;
  if (!credentials.ParseFromString(response))
    co_return fail(Code::kInvalid, "the client sent malformed registry credentials");
  RegistryAuth out;
  out.server_address = registry;
  out.username = credentials.username();
  // A secret without a username is an identity token.
  (out.username.empty() ? out.identity_token : out.password) = credentials.secret();
  co_return out;
}

// Forwards one connection from a process in the container to the client's SSH agent.
static Task<void> forward_agent_connection(BuildKitSession& session, Stream& local, std::string id) {
  auto opened = session.open("/moby.sshforward.v1.SSH/ForwardAgent", {{"buildkit.ssh.id", id}});
  if (!opened) co_return;
  const auto remote = std::move(*opened);
  Scope scope;
  // The two directions are copied concurrently. The end of either one also ends the other.
  const auto copy_to_container = [&]() -> Task<void> {
    co_await copy_from_rpc_stream(*remote, local);
    local.close();
  };
  scope.spawn(copy_to_container());
  co_await copy_to_rpc_stream(local, *remote);
  remote->cancel();
  co_await scope.join();
}

Task<Result<std::unique_ptr<LocalListener>>> forward_session_agent(std::shared_ptr<BuildKitSession> session,
                                                                   ListenLocal listen, std::string id,
                                                                   std::string path) {
  buildkit::SecretRequest request;  // CheckAgentRequest has the same fields
  request.set_id(id);
  const auto check =
      co_await session->call("/moby.sshforward.v1.SSH/CheckAgent", request.SerializeAsString());
  if (!check) co_return std::unique_ptr<LocalListener>();
  co_return listen(path,
                   [session, id](Stream& local) { return forward_agent_connection(*session, local, id); });
}

// The stream is opened on the first read, and all copies of the source share it. The last element of the URL
// identifies the upload.
Source open_session_upload(std::shared_ptr<BuildKitSession> session, const std::string& url) {
  const auto stream = std::make_shared<std::unique_ptr<RpcStream>>();
  const std::string path = url.substr(url.rfind('/'));
  return [session = std::move(session), stream, path]() -> Task<Result<std::string>> {
    if (!*stream) {
      CO_TRY(*stream, session->open("/moby.upload.v1.Upload/Pull",
                                    {{"urlpath", path}, {"urlhost", "buildkit-session"}}));
    }
    co_return co_await read_data_chunk<buildkit::Bytes>(**stream, "upload");
  };
}

}  // namespace panal
