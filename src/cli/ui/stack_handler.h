// Handles the /stacks routes of the web UI. It deploys a Compose file from the browser with the code of
// `panal stack deploy`. The file cannot read local files or environment variables; see
// compose/stack/upload.h.
#pragma once
#include "cli/command/session.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class StackHandler {
 public:
  // `session` belongs to the `ui` command and must outlive the handler.
  StackHandler(AsioLoop& loop, const Session& session) : loop_(loop), session_(session) {}

  // Handles a request that the caller has authenticated:
  //   POST /stacks/look {stack, text, values} returns the variables, errors and planned changes.
  //   POST /stacks/export {stack} returns a Compose file for the running stack.
  //   POST /stacks/deploy {stack, text, values, prune, login}, POST /stacks/rollback {stack, revision} and
  //   POST /stacks/remove {stack} stream a {told} or {warning} line for each step, and end with {done} or
  //   {fault}. The fault has `undone` if the earlier specs work again.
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
