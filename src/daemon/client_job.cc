#include "daemon/client_job.h"

#include <signal.h>

#include "base/text.h"
#include "model/client_jobs.h"
#include "sys/loop/async_fd.h"
#include "sys/process/spawn.h"
#include "sys/process/unpack_process.h"

namespace panal {

static constexpr size_t kMaxJobResponseBytes = 64 << 20;

// Reads all of the input even if the client has exited, because a sender reads the response only afterwards.
static Task<void> feed_client_job(AsioLoop& loop, Fd pipe, Source input) {
  FdStream stream(loop, std::move(pipe));
  for (auto chunk = co_await input(); chunk && !chunk->empty(); chunk = co_await input())
    (void)co_await stream.write(*chunk);
}

static Task<void> forward_job_output(AsioLoop& loop, Fd pipe, Sink output) {
  FdStream stream(loop, std::move(pipe));
  std::string chunk(16 << 10, '\0');
  for (auto size = co_await stream.read(chunk); size && *size > 0; size = co_await stream.read(chunk))
    if (output)
      (void)co_await output(std::string_view(chunk).substr(0, *size));  // A closed connection cancels.
}

Task<Result<std::string>> run_client_job(AsioLoop& loop, std::vector<std::string> argv, Source input,
                                         Sink output, CancelToken& cancel) {
  CO_TRY(auto in, make_pipe());
  CO_TRY(auto out, make_pipe());
  CO_TRY(auto result, make_pipe());
  const SpawnOptions options{
      .argv = std::move(argv),
      .cwd = "/",
      .new_process_group = true,
      .fds = {{in.first.get(), 0}, {out.second.get(), 1}, {out.second.get(), 2}, {result.second.get(), 3}}};
  CO_TRY(const int pid, spawn(options));
  for (Fd* end : {&in.first, &out.second, &result.second}) end->reset();

  std::string response;
  Scope scope;
  cancel.on_cancel(&scope, [pid] { ::kill(-pid, SIGKILL); });
  scope.spawn(feed_client_job(loop, std::move(in.second), std::move(input)));
  scope.spawn(forward_job_output(loop, std::move(out.first), std::move(output)));
  scope.spawn(collect_program_output(loop, std::move(result.first), response, kMaxJobResponseBytes));
  const Result<int> status = co_await wait_status(loop, pid);
  cancel.remove_callback(&scope);
  co_await scope.join();
  CO_TRYV(status);
  if (*status != 0)
    co_return fail(Code::kInternal, "the client on the node has exited with code " + std::to_string(*status));
  co_return response;
}

Task<Result<std::string>> run_timed_job(AsioLoop& loop, TimedJob job, CancelToken& cancel) {
  CancelToken ended;
  bool is_overdue = false;
  cancel.on_cancel(&ended, [&ended] { ended.cancel(); });
  const TimerId timer = loop.call_after(job.timeout, [&] {
    is_overdue = true;
    ended.cancel();
  });
  Result<std::string> response = co_await run_client_job(
      loop, std::move(job.argv), single_chunk_source(std::move(job.request)), std::move(job.output), ended);
  cancel.remove_callback(&ended);
  if (is_overdue) co_return fail(Code::kTimeout, "no result within " + lower(human_duration(job.timeout)));
  loop.cancel(timer);
  co_return response;
}

Task<Result<std::string>> run_confined_job(AsioLoop& loop, TimedJob job, std::string private_dir,
                                           std::function<Task<void>(HttpExchange&)> handler,
                                           CancelToken& cancel) {
  CO_TRYV(make_dirs(private_dir));
  CO_TRY(Fd socket, listen_unix(private_dir + "/" + kJobSocketName, 0666, /*group=*/""));
  HttpServer server(loop, std::move(handler));
  server.listen(std::move(socket), HttpServer::Origin::kLocal);
  Result<std::string> response = co_await run_timed_job(loop, std::move(job), cancel);
  server.stop();
  co_await server.join();
  co_return response;
}

}  // namespace panal
