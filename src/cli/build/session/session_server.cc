#include "cli/build/session/session_server.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>

#include "base/fd.h"
#include "base/text.h"
#include "cli/build/session/content_store.h"
#include "cli/build/session/directory_listing.h"
#include "client/credentials.h"
#include "filesync/proxy.h"
#include "filesync/receive.h"
#include "sys/loop/async_fd.h"

namespace panal::cli {

static constexpr size_t kMaxSecretBytes = 500'000;  // the same limit as in buildx

// Maps gRPC method names to their handlers. It is a friend of SessionServer, because the handlers are
// private.
struct MethodTable {
  using Handler = Task<RpcStatus> (SessionServer::*)(IncomingCall&);
  static const std::map<std::string, Handler>& handlers() {
    static const std::map<std::string, Handler> kHandlers = {
        {"/grpc.health.v1.Health/Check", &SessionServer::serve_health},
        {"/moby.filesync.v1.FileSync/DiffCopy", &SessionServer::serve_directory},
        {"/moby.filesync.v1.FileSend/DiffCopy", &SessionServer::receive_output},
        {"/moby.filesync.v1.Auth/Credentials", &SessionServer::serve_credentials},
        {"/moby.buildkit.secrets.v1.Secrets/GetSecret", &SessionServer::serve_secret},
        {"/moby.sshforward.v1.SSH/CheckAgent", &SessionServer::check_ssh_agent},
        {"/moby.sshforward.v1.SSH/ForwardAgent", &SessionServer::forward_ssh_agent},
        {"/moby.upload.v1.Upload/Pull", &SessionServer::serve_upload},
        {"/containerd.services.content.v1.Content/Info", &SessionServer::serve_content},
        {"/containerd.services.content.v1.Content/Read", &SessionServer::serve_content},
        {"/containerd.services.content.v1.Content/Write", &SessionServer::serve_content}};
    return kHandlers;
  }
};

std::vector<std::string> session_methods() {
  std::vector<std::string> out;
  for (const auto& [name, dispatch] : MethodTable::handlers()) out.push_back(name);
  return out;
}

// Only kNotFound and kConflict keep their own gRPC status. All other errors are sent as UNKNOWN (2), because
// the builder prefixes the message with the name of most status codes.
static RpcStatus to_rpc_status(const Result<>& result) {
  if (result) return {};
  const Code code = result.error().code;
  const bool has_own_status = code == Code::kNotFound || code == Code::kConflict;
  return {has_own_status ? grpc_status_of(code) : 2, to_utf8(result.error().message), ""};
}

static RpcStatus rpc_error(Code code, const std::string& reason) { return to_rpc_status(fail(code, reason)); }

Task<RpcStatus> SessionServer::dispatch(IncomingCall& call) {
  const auto& handlers = MethodTable::handlers();
  // An unknown method gets the gRPC status UNIMPLEMENTED (12).
  const auto found = handlers.find(call.method);
  if (found == handlers.end())
    co_return RpcStatus{12, call.method + " is not implemented by this client", ""};
  co_return co_await (this->*found->second)(call);
}

template <class M>
static Task<Result<M>> read_request(IncomingCall& call) {
  CO_TRY(const auto bytes, co_await call.stream.read());
  M out;
  if (!bytes || !out.ParseFromString(*bytes))
    co_return fail(Code::kInvalid, call.method + ": the builder sent an invalid request");
  co_return out;
}

Task<RpcStatus> SessionServer::serve_health(IncomingCall& call) {
  buildkit::Health response;
  // Status 1 is SERVING in the gRPC health protocol.
  response.set_status(1);
  co_return to_rpc_status(co_await call.stream.write(response.SerializeAsString()));
}

// Returns all values of a header. The builder URL-encodes the values if one of them is not ASCII.
static std::vector<std::string> header_values(const IncomingCall& call, const std::string& name) {
  const bool is_encoded = call.headers.contains(name + "-encoded");
  std::vector<std::string> out;
  const auto [begin, end] = call.headers.equal_range(name);
  for (auto it = begin; it != end; ++it)
    out.push_back(is_encoded ? url_decode(it->second, /*plus_is_space=*/true) : it->second);
  return out;
}

Task<RpcStatus> SessionServer::serve_directory(IncomingCall& call) {
  const std::string name = call.header("dir-name");
  const auto root = resources_.local_dirs.find(name);
  if (root == resources_.local_dirs.end())
    co_return rpc_error(Code::kNotFound, "no access allowed to dir \"" + name + "\"");
  const DirectoryFilter filter{header_values(call, "followpaths"), header_values(call, "include-patterns"),
                               header_values(call, "exclude-patterns")};
  const auto work = [&] { return list_directory(root->second, filter); };
  const auto list = co_await blocking(loop_, work, Lane::kLong);
  if (!list) co_return to_rpc_status(std::unexpected(list.error()));
  co_return to_rpc_status(co_await send_files(loop_, call.stream, *list, {}));
}

Task<Result<>> SessionServer::receive_file(IncomingCall& call, const std::string& file) {
  const Fd out(file == "-" ? ::dup(1) : ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!out) co_return fail(sys_error(errno, "open", file));
  for (;;) {
    CO_TRY(const auto message, co_await call.stream.read());
    buildkit::Bytes chunk;
    if (!message) co_return Result<>{};
    if (!chunk.ParseFromString(*message))
      co_return fail(Code::kInvalid, "the builder sent an invalid chunk of the build result");
    CO_TRYV(write_all(out.get(), chunk.data()));
  }
}

Task<RpcStatus> SessionServer::receive_output(IncomingCall& call) {
  // The header is the index of the exporter in the solve request. Without it, the first one is meant.
  const auto index = parse_int(call.header("buildkit-attachable-exporter-id")).value_or(0);
  if (index < 0 || static_cast<size_t>(index) >= resources_.outputs.size())
    co_return rpc_error(Code::kNotFound, "the builder requested an unknown output");
  const OutputDestination& destination = resources_.outputs[static_cast<size_t>(index)];
  if (!destination.file.empty()) co_return to_rpc_status(co_await receive_file(call, destination.file));
  if (destination.dir.empty())
    co_return rpc_error(Code::kNotFound, "the builder sent files to an output that is not a directory");
  if (const auto created = make_dirs(destination.dir, 0755); !created) co_return to_rpc_status(created);
  // With nullopt for the earlier content, the directory's other files are kept unless they conflict.
  const auto received = co_await receive_directory(loop_, call.stream, destination.dir, std::nullopt, {});
  co_return received ? RpcStatus{} : to_rpc_status(std::unexpected(received.error()));
}

// Streams the context archive from stdin to the builder. Stdin can stay silent for a long time, so a worker
// thread polls it with a timeout, and this coroutine checks for cancellation in between.
Task<RpcStatus> SessionServer::serve_upload(IncomingCall& call) {
  if (resources_.upload_path.empty() || call.header("urlpath") != "/" + resources_.upload_path)
    co_return rpc_error(Code::kNotFound, "the builder requested an unknown build context upload");
  buildkit::Bytes chunk;
  // The client has already read the first bytes of stdin to recognize the archive, so they are sent first.
  chunk.set_data(resources_.upload_prefix);
  bool at_eof = false;
  while (!at_eof) {
    if (!chunk.data().empty())
      if (const auto sent = co_await call.stream.write(chunk.SerializeAsString()); !sent)
        co_return to_rpc_status(sent);
    // The gRPC status 1 is CANCELLED.
    if (call.cancel->is_cancelled()) co_return RpcStatus{1, "cancelled", ""};
    const auto work = [&]() -> Result<std::string> {
      pollfd readable{.fd = 0, .events = POLLIN};
      if (::poll(&readable, 1, 200) <= 0) return std::string();
      std::string data(kFileSyncChunkBytes, '\0');
      const ssize_t n = ::read(0, data.data(), data.size());
      if (n < 0 && errno != EINTR) return fail(sys_error(errno, "read", "stdin"));
      at_eof = n == 0;
      data.resize(n > 0 ? static_cast<size_t>(n) : 0);
      return data;
    };
    auto data = co_await blocking(loop_, work, Lane::kRemote);
    if (!data) co_return to_rpc_status(std::unexpected(data.error()));
    chunk.set_data(std::move(*data));
  }
  co_return RpcStatus{};
}

Task<RpcStatus> SessionServer::serve_content(IncomingCall& call) {
  const auto store_dir = resources_.content_stores.find(call.header("buildkit-attachable-store-id"));
  if (store_dir == resources_.content_stores.end())
    co_return rpc_error(Code::kNotFound, "the builder requested an unknown content store");
  const ContentStore store(store_dir->second);
  if (call.method.ends_with("/Info")) co_return to_rpc_status(co_await store.serve_info(call.stream));
  if (call.method.ends_with("/Read")) co_return to_rpc_status(co_await store.serve_read(call.stream));
  co_return to_rpc_status(co_await store.serve_write(call.stream));
}

static Result<std::string> read_secret(const std::string& id, const SecretSource& source) {
  if (!source.variable.empty()) return client::get_env(source.variable.c_str());
  auto text = read_file(source.file, kMaxSecretBytes);
  if (!text && text.error().code == Code::kTooLarge)
    return fail(Code::kTooLarge, "secret " + id + " exceeds the size limit of 500 kB");
  return text;
}

Task<RpcStatus> SessionServer::serve_secret(IncomingCall& call) {
  const auto request = co_await read_request<buildkit::SecretRequest>(call);
  if (!request) co_return to_rpc_status(std::unexpected(request.error()));
  const auto source = resources_.secrets.find(request->id());
  if (source == resources_.secrets.end())
    co_return rpc_error(Code::kNotFound, "secret " + request->id() + " not found");
  auto text = read_secret(request->id(), source->second);
  // The status is UNKNOWN (2) even for a missing file, because NOT_FOUND means that the secret was not given.
  if (!text) co_return RpcStatus{2, text.error().message, ""};
  buildkit::Bytes out;
  out.set_data(std::move(*text));
  co_return to_rpc_status(co_await call.stream.write(out.SerializeAsString()));
}

// A credential helper can be slow, so it runs on a worker thread.
Task<RpcStatus> SessionServer::serve_credentials(IncomingCall& call) {
  const auto request = co_await read_request<buildkit::CredentialsRequest>(call);
  if (!request) co_return to_rpc_status(std::unexpected(request.error()));
  const auto work = [&] {
    return client::load_credentials(resources_.config, client::registry_key(request->host()));
  };
  const auto login = co_await blocking(loop_, work);
  if (!login) co_return to_rpc_status(std::unexpected(login.error()));
  buildkit::Credentials out;
  // An empty user name marks the secret as an identity token.
  out.set_username(login->token.empty() ? login->user : "");
  out.set_secret(login->token.empty() ? login->password : login->token);
  co_return to_rpc_status(co_await call.stream.write(out.SerializeAsString()));
}

Task<RpcStatus> SessionServer::check_ssh_agent(IncomingCall& call) {
  // A CheckAgent request has the same wire format as a SecretRequest, so it is parsed as one.
  const auto request = co_await read_request<buildkit::SecretRequest>(call);
  if (!request) co_return to_rpc_status(std::unexpected(request.error()));
  const std::string id = request->id().empty() ? "default" : request->id();
  if (!resources_.ssh_sockets.contains(id))
    co_return rpc_error(Code::kNotFound, "unset ssh forward key " + id);
  co_return to_rpc_status(co_await call.stream.write(""));
}

// Relays one connection between a process in the build and the user's SSH agent.
Task<RpcStatus> SessionServer::forward_ssh_agent(IncomingCall& call) {
  const std::string id = call.header("buildkit.ssh.id");
  const auto agent = resources_.ssh_sockets.find(id.empty() ? "default" : id);
  if (agent == resources_.ssh_sockets.end())
    co_return rpc_error(Code::kNotFound, "unset ssh forward key " + id);
  auto fd = connect_unix(agent->second, SOCK_STREAM);
  if (!fd) co_return to_rpc_status(std::unexpected(fd.error()));
  FdStream local(loop_, std::move(*fd));
  Scope scope;
  // When the agent closes its side, stop_reading() also ends the copy in the other direction.
  const auto relay_responses = [&]() -> Task<void> {
    co_await copy_to_rpc_stream(local, call.stream);
    call.stream.stop_reading();
  };
  scope.spawn(relay_responses());
  co_await copy_from_rpc_stream(call.stream, local);
  local.close();
  co_await scope.join();
  co_return RpcStatus{};
}

}  // namespace panal::cli
