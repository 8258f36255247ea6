// Stacks by clicks: what `panal ui` answers below /stacks. The text comes from the browser and is deployed by
// the code of `panal stack deploy`, on the page's engine. Nothing of this machine gets into it: no file, no
// variable (compose/stack/).
#pragma once
#include "cli/command/session.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class StackHandler {
 public:
  /// `session`: of the command that serves the page; it must live longer.
  StackHandler(AsioLoop& loop, const Session& session) : loop_(loop), session_(session) {}

  /// Whoever calls has checked that the page may ask.
  ///   POST /stacks/look {stack, text, values}: what the text asks for, what is wrong with it, what it would
  ///     change
  ///   POST /stacks/deploy {stack, text, values, prune, login}, /stacks/remove {stack}: a line for each step
  ///     {told} or {warning}; the last one is {done} or {fault}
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
