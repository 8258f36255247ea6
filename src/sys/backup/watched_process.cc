#include "sys/backup/watched_process.h"

#include <signal.h>

#include "sys/process/unpack_process.h"

namespace panal {

struct WatchedProcesses::Process {
  Source input;
  Sink output;
  CancelToken kill;
  bool is_abandoned = false;
  int stream_call_count = 0;  // of the calls to `input` and `output` that have not returned
  Event stream_call_ended;
  Result<> result;
};

Task<void> WatchedProcesses::run_to_exit(std::vector<std::string> argv, std::shared_ptr<Process> process,
                                         std::function<void()> done) {
  const auto call_stream = [&](auto start) -> decltype(start()) {
    if (process->is_abandoned) co_return fail(Code::kCancelled, "the process has been abandoned");
    ++process->stream_call_count;
    auto result = co_await start();
    --process->stream_call_count;
    process->stream_call_ended.notify(loop_);
    co_return result;
  };
  const Source input = [&] { return call_stream([&process] { return process->input(); }); };
  const Sink output = [&](std::string_view data) {
    return call_stream([&process, data] { return process->output(data); });
  };
  const auto on_process = [&](int pid) {
    if (pid != 0)
      process->kill.on_cancel(this, [pid] { ::kill(pid, SIGKILL); });
    else
      process->kill.remove_callback(this);
  };
  process->result =
      co_await run_unpack(loop_, std::move(argv), process->input ? input : nullptr, output, on_process);
  done();
}

Task<Result<>> WatchedProcesses::run(std::vector<std::string> argv, UserPaths paths, Source input,
                                     Sink output, std::shared_ptr<CancelToken> cancel) {
  const auto process = std::make_shared<Process>();
  process->input = std::move(input);
  process->output = std::move(output);
  cancel->on_cancel(process.get(), [process] { process->kill.cancel(); });
  const auto start = [&](std::function<void()> done) {
    scope_.spawn(run_to_exit(std::move(argv), process, std::move(done)));
  };
  const Result<> watched = co_await shares_.supervise(std::move(paths), start);
  cancel->remove_callback(process.get());
  if (watched) co_return process->result;

  process->is_abandoned = true;
  process->kill.cancel();
  co_await process->stream_call_ended.wait_until(loop_, [&] { return process->stream_call_count == 0; });
  co_return watched;
}

}  // namespace panal
