#include "io/rpc/rpc_methods.h"

#include <algorithm>

namespace panal {

static constexpr Duration kRosterUpdateTimeout = 2s;

void RpcMethods::serve_stream(std::string method, std::vector<std::string> roles,
                              Transport::StreamHandler handler) {
  auto entry = std::make_shared<Method>();
  entry->roles = std::move(roles);
  entry->handler = std::move(handler);
  methods_[std::move(method)] = std::move(entry);
}

// Serves a unary method on a stream: it reads the one request, and writes the handler's response.
static Task<Result<>> run_unary(Transport::UnaryHandler handler, Peer peer, RpcStream& stream) {
  CO_TRY(auto request, co_await stream.read());
  if (!request) co_return fail(Code::kInvalid, "invalid request: the message is missing");
  CO_TRY(std::string response, co_await handler(std::move(peer), std::move(*request)));
  co_return co_await stream.write(std::move(response));
}

void RpcMethods::serve(std::string method, std::vector<std::string> roles, Transport::UnaryHandler handler) {
  serve_stream(std::move(method), std::move(roles), [handler](Peer peer, RpcStream& stream) {
    return run_unary(handler, std::move(peer), stream);
  });
}

Task<void> RpcMethods::stop_serving(Loop& loop, std::string method) {
  auto node = methods_.extract(method);
  if (node.empty()) co_return;
  const std::shared_ptr<Method> entry = std::move(node.mapped());
  for (const RunningCall& call : entry->calls) call.stream->cancel();
  while (!entry->calls.empty()) (void)co_await entry->calls_finished.wait(loop);
}

bool RpcMethods::Method::allows(std::string_view role) const {
  return std::ranges::find(roles, role) != roles.end();
}

void RpcMethods::recheck_peers() {
  if (!roster_) return;
  for (const auto& [name, method] : methods_) {
    // The empty role admits all peers, so neither kind of method is for managers only.
    if (method->allows("") || method->allows("worker")) continue;
    for (const RunningCall& call : method->calls)
      if (!method->allows(roster_->role_of(call.peer, name))) call.stream->cancel();
  }
}

static std::unexpected<Error> permission_denied(const std::string& role, const std::string& method) {
  const std::string caller = role.empty() ? "node without a certificate" : role;
  return fail(Code::kForbidden, "a " + caller + " is not allowed to call " + method);
}

// Returns the peer's current role. A node that has just joined or been promoted may call before this node's
// roster shows the change, so a denied call is retried briefly.
Task<Result<std::string>> RpcMethods::authorize(Loop& loop, std::string method, Peer peer) const {
  const auto it = methods_.find(method);
  if (it == methods_.end()) co_return fail(Code::kUnsupported, "unknown method " + method);
  const std::shared_ptr<Method> entry = it->second;
  // The empty role admits all peers.
  if (entry->allows("")) co_return peer.role;
  // The role in the peer's certificate must be allowed, and so must its current role, if there is a roster.
  if (!entry->allows(peer.role)) co_return permission_denied(peer.role, method);
  if (!roster_) co_return peer.role;
  const MonoTime deadline = loop.now() + kRosterUpdateTimeout;
  for (;;) {
    const std::string role = roster_->role_of(peer, method);
    if (entry->allows(role)) co_return role;
    if (loop.now() >= deadline) {
      if (role.empty())
        co_return fail(Code::kForbidden, "node " + peer.node_id + " is not part of this swarm");
      co_return permission_denied(role, method);
    }
    co_await loop.sleep(50ms);
  }
}

Task<Result<>> RpcMethods::run(Loop& loop, std::string method, Peer peer, RpcStream& stream) {
  CO_TRY(const std::string role, co_await authorize(loop, method, peer));
  // The method may have been removed while authorize() was waiting.
  const auto it = methods_.find(method);
  if (it == methods_.end()) co_return fail(Code::kUnsupported, "unknown method " + method);
  const std::shared_ptr<Method> entry = it->second;
  const auto call = entry->calls.insert(entry->calls.end(), {&stream, peer});
  peer.role = role;
  auto result = co_await entry->handler(std::move(peer), stream);
  entry->calls.erase(call);
  if (entry->calls.empty()) entry->calls_finished.notify(loop);
  co_return result;
}

}  // namespace panal
