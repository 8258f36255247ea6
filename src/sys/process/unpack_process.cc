#include "sys/process/unpack_process.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/text.h"
#include "sys/loop/async_fd.h"
#include "sys/process/spawn.h"

namespace panal {

static constexpr int kPipeBytes = 1 << 20;

Source single_chunk_source(std::string text) {
  return
      [text = std::move(text)]() mutable -> Task<Result<std::string>> { co_return std::exchange(text, {}); };
}

static Task<void> feed_stdin(AsioLoop& loop, Fd fd, Source source, std::optional<Error>& error) {
  FdStream stream(loop, std::move(fd));
  for (;;) {
    auto chunk = co_await source();
    if (!chunk) {
      error = chunk.error();
      co_return;
    }
    if (chunk->empty()) co_return;
    if (auto sent = co_await stream.write(*chunk); !sent)
      co_return;            // The program stopped reading, and reports why.
    co_await loop.yield();  // A fast client must not starve the others.
  }
}

// Passes the program's output to `sink` until it ends or the sink fails. `sent` receives the sink's error.
static Task<void> drain_stdout(AsioLoop& loop, Fd fd, Sink sink, Result<>& sent,
                               std::function<void()> on_end) {
  FdStream stream(loop, std::move(fd));
  std::string chunk(1 << 18, '\0');
  while (sent) {
    auto n = co_await stream.read(chunk);
    if (!n || *n == 0) break;
    sent = co_await sink(std::string_view(chunk).substr(0, *n));
    co_await loop.yield();
  }
  if (on_end) on_end();
}

static Result<std::pair<Fd, Fd>> make_socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(sys_error(errno, "socketpair"));
  return std::pair(Fd(ends[0]), Fd(ends[1]));
}

static Task<void> serve_socket(AsioLoop& loop, Fd fd, std::function<Task<void>(Stream&)> serve) {
  FdStream stream(loop, std::move(fd));
  co_await serve(stream);
}

// panal-unpack exits with 2 for invalid input, 3 for a missing path and 4 for a read-only path.
static Code code_of(int status) {
  switch (status) {
    case 2:
      return Code::kInvalid;
    case 3:
      return Code::kNotFound;
    case 4:
      return Code::kForbidden;
    default:
      return Code::kInternal;
  }
}

Task<Result<>> run_unpack(AsioLoop& loop, std::vector<std::string> argv, Source source, Sink sink,
                          std::function<void(int)> on_process, UnpackHooks hooks) {
  CO_TRY(auto in, make_pipe());
  CO_TRY(auto out, make_pipe());
  CO_TRY(auto err, make_pipe());
  // Larger pipes only improve the throughput.
  for (const Fd* end : {&in.second, &out.second}) (void)::fcntl(end->get(), F_SETPIPE_SZ, kPipeBytes);
  SpawnOptions options;
  options.argv = std::move(argv);
  options.fds = {{in.first.get(), 0}, {out.second.get(), 1}, {err.second.get(), 2}};
  std::pair<Fd, Fd> sockets;  // Ours, and the program's.
  if (hooks.serve_socket) {
    CO_TRY(sockets, make_socket_pair());
    options.fds.emplace_back(sockets.second.get(), 3);
  }
  CO_TRY(const int pid, spawn(options));
  if (on_process) on_process(pid);
  // The program has its own copies of these ends. If they stayed open here, its exit would not end the
  // streams.
  in.first.reset();
  out.second.reset();
  err.second.reset();
  sockets.second.reset();
  std::string errors;
  std::optional<Error> source_error;
  Result<> sent;
  Scope scope;
  if (source)
    scope.spawn(feed_stdin(loop, std::move(in.second), std::move(source), source_error));
  else
    in.second.reset();
  scope.spawn(collect_program_output(loop, std::move(err.first), errors, /*limit_bytes=*/65536));
  scope.spawn(
      drain_stdout(loop, std::move(out.first), std::move(sink), sent, std::move(hooks.on_output_end)));
  if (sockets.first) scope.spawn(serve_socket(loop, std::move(sockets.first), std::move(hooks.serve_socket)));
  const auto status = co_await wait_status(loop, pid);
  if (on_process) on_process(0);
  co_await scope.join();
  // A failure of the sink or the source closes a pipe and makes the program fail too, so it is reported
  // first.
  if (!sent) co_return sent;
  if (source_error) co_return std::unexpected(*source_error);
  if (!status) co_return std::unexpected(status.error());
  if (*status == 0) co_return Result<>{};
  const std::string text(trim(errors));
  co_return fail(code_of(*status),
                 text.empty() ? "panal-unpack exited with code " + std::to_string(*status) : text);
}

}  // namespace panal
