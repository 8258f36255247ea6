// Stacks by clicks: what `panal ui` answers below /stacks. The text comes from the browser and is deployed by
// the code of `panal stack deploy`, on the page's engine. Nothing of this machine gets into it: no file, no
// variable (compose/sent/).
#pragma once
#include "cli/command/session.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class Stacks {
 public:
  /// `session`: of the command that serves the page; it must live longer.
  Stacks(AsioLoop& loop, const Session& session) : loop_(loop), session_(session) {}

  /// Whoever calls has checked that the page may ask.
  ///   POST /stacks/look {stack, text, values}: what the text asks for, what is wrong with it, what it would
  ///     change
  ///   POST /stacks/deploy {stack, text, values, prune, login}, /stacks/remove {stack}: a line for each step
  ///     {told} or {warning}; the last one is {done} or {fault}
  Task<void> answer(HttpExchange& http);

 private:
  struct Course;
  using Work = std::function<Result<>(Course& course)>;
  Task<Result<>> answer_known(HttpExchange& http);
  Task<Result<>> follow(HttpExchange& http, Work work);
  Task<void> carry_out(std::shared_ptr<Course> course, Work work);

  AsioLoop& loop_;
  const Session& session_;
  Scope scope_;
};

}  // namespace panal::cli
