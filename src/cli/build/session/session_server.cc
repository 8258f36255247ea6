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

static constexpr size_t kLargestSecret = 500'000;  // as buildx has it

struct CallNames {
  using Answer = Task<RpcEnd> (Answers::*)(IncomingCall&);
  static const std::map<std::string, Answer>& all() {
    static const std::map<std::string, Answer> kAll = {
        {"/grpc.health.v1.Health/Check", &Answers::health},
        {"/moby.filesync.v1.FileSync/DiffCopy", &Answers::folder},
        {"/moby.filesync.v1.FileSend/DiffCopy", &Answers::take_result},
        {"/moby.filesync.v1.Auth/Credentials", &Answers::credentials},
        {"/moby.buildkit.secrets.v1.Secrets/GetSecret", &Answers::secret},
        {"/moby.sshforward.v1.SSH/CheckAgent", &Answers::check_agent},
        {"/moby.sshforward.v1.SSH/ForwardAgent", &Answers::forward_agent},
        {"/moby.upload.v1.Upload/Pull", &Answers::upload},
        {"/containerd.services.content.v1.Content/Info", &Answers::blobs},
        {"/containerd.services.content.v1.Content/Read", &Answers::blobs},
        {"/containerd.services.content.v1.Content/Write", &Answers::blobs}};
    return kAll;
  }
};

std::vector<std::string> offered_calls() {
  std::vector<std::string> out;
  for (const auto& [name, answer] : CallNames::all()) out.push_back(name);
  return out;
}

// With other codes than these the builder puts the code's name in front of the message.
static RpcEnd ended(const Result<>& done) {
  if (done) return {};
  const Code code = done.error().code;
  const bool is_told = code == Code::kNotFound || code == Code::kConflict;
  return {is_told ? grpc_status_of(code) : 2, to_utf8(done.error().message), ""};
}

static RpcEnd refused(Code code, const std::string& why) { return ended(fail(code, why)); }

Task<RpcEnd> Answers::answer(IncomingCall& call) {
  const auto& all = CallNames::all();
  const auto found = all.find(call.method);
  if (found == all.end()) co_return RpcEnd{12, call.method + " is not implemented by this client", ""};
  co_return co_await (this->*found->second)(call);
}

template <class M>
static Task<Result<M>> request_of(IncomingCall& call) {
  CO_TRY(const auto bytes, co_await call.stream.read());
  M out;
  if (!bytes || !out.ParseFromString(*bytes))
    co_return fail(Code::kInvalid, call.method + ": the builder sent an invalid request");
  co_return out;
}

Task<RpcEnd> Answers::health(IncomingCall& call) {
  kit::Health well;
  well.set_status(1);
  co_return ended(co_await call.stream.write(well.SerializeAsString()));
}

// ---- files

// All values of a name; where one is not ASCII, the builder has encoded them.
static std::vector<std::string> values_of(const IncomingCall& call, const std::string& name) {
  const bool is_encoded = call.headers.contains(name + "-encoded");
  std::vector<std::string> out;
  const auto [begin, end] = call.headers.equal_range(name);
  for (auto it = begin; it != end; ++it)
    out.push_back(is_encoded ? url_decode(it->second, true) : it->second);
  return out;
}

Task<RpcEnd> Answers::folder(IncomingCall& call) {
  const std::string name = call.header("dir-name");
  const auto root = offer_.folders.find(name);
  if (root == offer_.folders.end())
    co_return refused(Code::kNotFound, "no access allowed to dir \"" + name + "\"");
  const FolderView view{values_of(call, "followpaths"), values_of(call, "include-patterns"),
                        values_of(call, "exclude-patterns")};
  const auto work = [&] { return list_folder(root->second, view); };
  const auto list = co_await blocking(loop_, work, Lane::kLong);
  if (!list) co_return ended(std::unexpected(list.error()));
  co_return ended(co_await send_files(loop_, call.stream, *list, {}));
}

Task<Result<>> Answers::take_file(IncomingCall& call, const std::string& file) {
  const Fd out(file == "-" ? ::dup(1) : ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!out) co_return fail(sys_error(errno, "open", file));
  for (;;) {
    CO_TRY(const auto message, co_await call.stream.read());
    kit::Bytes piece;
    if (!message) co_return Result<>{};
    if (!piece.ParseFromString(*message))
      co_return fail(Code::kInvalid, "the builder sent an invalid chunk of the build result");
    CO_TRYV(write_all(out.get(), piece.data()));
  }
}

Task<RpcEnd> Answers::take_result(IncomingCall& call) {
  const auto number = parse_int(call.header("buildkit-attachable-exporter-id")).value_or(0);
  if (number < 0 || static_cast<size_t>(number) >= offer_.results.size())
    co_return refused(Code::kNotFound, "the builder requested an unknown output");
  const ResultPlace& place = offer_.results[static_cast<size_t>(number)];
  if (!place.file.empty()) co_return ended(co_await take_file(call, place.file));
  if (place.folder.empty())
    co_return refused(Code::kNotFound, "the builder sent files to an output that is not a directory");
  if (const auto made = make_dirs(place.folder, 0755); !made) co_return ended(made);
  const auto taken = co_await receive_folder(loop_, call.stream, place.folder, std::nullopt, {});
  co_return taken ? RpcEnd{} : ended(std::unexpected(taken.error()));
}

// Standard input may say nothing for a long time: the thread looks up now and then whether anybody still
// waits.
Task<RpcEnd> Answers::upload(IncomingCall& call) {
  if (offer_.upload.empty() || call.header("urlpath") != "/" + offer_.upload)
    co_return refused(Code::kNotFound, "the builder requested an unknown build context upload");
  kit::Bytes piece;
  piece.set_data(offer_.upload_begin);
  bool is_end = false;
  while (!is_end) {
    if (!piece.data().empty())
      if (const auto sent = co_await call.stream.write(piece.SerializeAsString()); !sent)
        co_return ended(sent);
    if (call.halt->halted()) co_return RpcEnd{1, "cancelled", ""};
    const auto work = [&]() -> Result<std::string> {
      pollfd waits{.fd = 0, .events = POLLIN};
      if (::poll(&waits, 1, 200) <= 0) return std::string();
      std::string data(kKitPiece, '\0');
      const ssize_t n = ::read(0, data.data(), data.size());
      if (n < 0 && errno != EINTR) return fail(sys_error(errno, "read", "stdin"));
      is_end = n == 0;
      data.resize(n > 0 ? static_cast<size_t>(n) : 0);
      return data;
    };
    auto data = co_await blocking(loop_, work, Lane::kRemote);
    if (!data) co_return ended(std::unexpected(data.error()));
    piece.set_data(std::move(*data));
  }
  co_return RpcEnd{};
}

Task<RpcEnd> Answers::blobs(IncomingCall& call) {
  const auto folder = offer_.blobs.find(call.header("buildkit-attachable-store-id"));
  if (folder == offer_.blobs.end())
    co_return refused(Code::kNotFound, "the builder requested an unknown content store");
  const BlobFolder store(folder->second);
  if (call.method.ends_with("/Info")) co_return ended(co_await store.find(call.stream));
  if (call.method.ends_with("/Read")) co_return ended(co_await store.read(call.stream));
  co_return ended(co_await store.write(call.stream));
}

// ---- secrets

static Result<std::string> read_secret(const std::string& id, const SecretPlace& place) {
  if (!place.variable.empty()) return environment(place.variable.c_str());
  auto text = read_file(place.file, kLargestSecret);
  if (!text && text.error().code == Code::kTooLarge)
    return fail(Code::kTooLarge, "secret " + id + " exceeds the size limit of 500 kB");
  return text;
}

Task<RpcEnd> Answers::secret(IncomingCall& call) {
  const auto request = co_await request_of<kit::SecretRequest>(call);
  if (!request) co_return ended(std::unexpected(request.error()));
  const auto place = offer_.secrets.find(request->id());
  if (place == offer_.secrets.end())
    co_return refused(Code::kNotFound, "secret " + request->id() + " not found");
  auto text = read_secret(request->id(), place->second);
  if (!text) co_return RpcEnd{2, text.error().message, ""};
  kit::Bytes out;
  out.set_data(std::move(*text));
  co_return ended(co_await call.stream.write(out.SerializeAsString()));
}

// Who the user is at a registry may be known by a program, which takes its time.
Task<RpcEnd> Answers::credentials(IncomingCall& call) {
  const auto request = co_await request_of<kit::CredentialsRequest>(call);
  if (!request) co_return ended(std::unexpected(request.error()));
  const auto work = [&] { return credentials_of(offer_.config, registry_key(request->host())); };
  const auto who = co_await blocking(loop_, work);
  if (!who) co_return ended(std::unexpected(who.error()));
  kit::Credentials out;
  out.set_username(who->token.empty() ? who->user : "");
  out.set_secret(who->token.empty() ? who->password : who->token);
  co_return ended(co_await call.stream.write(out.SerializeAsString()));
}

Task<RpcEnd> Answers::check_agent(IncomingCall& call) {
  const auto request = co_await request_of<kit::SecretRequest>(call);  // of the same form
  if (!request) co_return ended(std::unexpected(request.error()));
  const std::string id = request->id().empty() ? "default" : request->id();
  if (!offer_.agents.contains(id)) co_return refused(Code::kNotFound, "unset ssh forward key " + id);
  co_return ended(co_await call.stream.write(""));
}

// A connection of a program in the build to the user's agent, byte for byte.
Task<RpcEnd> Answers::forward_agent(IncomingCall& call) {
  const std::string id = call.header("buildkit.ssh.id");
  const auto agent = offer_.agents.find(id.empty() ? "default" : id);
  if (agent == offer_.agents.end()) co_return refused(Code::kNotFound, "unset ssh forward key " + id);
  auto fd = connect_unix(agent->second, SOCK_STREAM);
  if (!fd) co_return ended(std::unexpected(fd.error()));
  FdStream local(loop_, std::move(*fd));
  Scope scope;
  const auto back = [&]() -> Task<void> {
    co_await send_bytes(local, call.stream);
    call.stream.stop_reading();
  };
  scope.spawn(back());
  co_await take_bytes(call.stream, local);
  local.close();
  co_await scope.join();
  co_return RpcEnd{};
}

}  // namespace panal::cli
