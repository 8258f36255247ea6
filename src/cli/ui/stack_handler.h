// Deploys a stack's single file from the browser with the code of `panal stack deploy`, for the sake of the
// user's registry credentials. The file is loaded here, so that the daemon cannot choose which credentials it
// gets. It cannot read local files or environment variables; see compose/stack/upload.h.
#pragma once
#include "cli/command/session.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class StackHandler {
 public:
  // `session` belongs to the `ui` command and must outlive the handler.
  StackHandler(AsioLoop& loop, const Session& session) : loop_(loop), session_(session) {}

  // Handles POST /stacks/deploy {stack, text, values}, which the caller has authenticated. It streams a
  // {told} or {warning} line for each step, and ends with {done} or {fault}. The fault has `undone` if the
  // earlier specs work again.
  Task<void> handle(HttpExchange& http);

 private:
  struct Operation;
  using Work = std::function<Result<>(Operation& operation)>;
  Task<Result<>> route(HttpExchange& http);
  Task<Result<>> stream_operation(HttpExchange& http, Work work);
  Task<void> run_operation(std::shared_ptr<Operation> operation, Work work);

  AsioLoop& loop_;
  const Session& session_;
  Scope scope_;
};

}  // namespace panal::cli
