#include "sys/crun/attachment.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <array>

#include "base/json.h"
#include "base/text.h"

namespace panal {

Task<Result<Fd>> connect_attach(AsioLoop& loop, std::string path) {
  const MonoTime deadline = loop.now() + 5s;
  for (;;) {
    auto fd = connect_unix(path, SOCK_SEQPACKET | SOCK_NONBLOCK);
    if (fd || fd.error().code != Code::kUnavailable || loop.now() > deadline) co_return fd;
    co_await loop.sleep(5ms);
  }
}

void resize_terminal(const std::string& dir, int rows, int columns) {
  Fd fd(::open((dir + "/ctl").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  // Control message 1 sets the window size.
  if (fd) (void)write_all(fd.get(), "1 " + std::to_string(rows) + " " + std::to_string(columns) + "\n");
}

Task<Result<AttachStream::Chunk>> ConmonAttachment::read() {
  // A packet is one byte for the stream (3 is stderr), followed by the data. An empty Chunk marks the end.
  std::array<char, 8448> packet;
  for (;;) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "attach: closed");
    const ssize_t n = ::recv(fd_.get(), packet.data(), packet.size(), 0);
    if (n == 0) co_return Chunk{};
    // A packet without data is skipped, because its empty Chunk would look like the end.
    if (n == 1) continue;
    if (n > 1)
      co_return Chunk{packet[0] == 3 ? 2 : 1, std::string(packet.data() + 1, static_cast<size_t>(n - 1))};
    // A reset can overtake queued output, so reading continues until the real end.
    if (errno == EINTR || errno == ECONNRESET) continue;
    if (errno != EAGAIN) co_return fail(sys_error(errno, "attach"));
    const auto ready = co_await fd_.readable();
    if (ready == AsyncFd::Ready::kClosed) co_return fail(Code::kCancelled, "attach: closed");
  }
}

Task<Result<>> ConmonAttachment::write(std::string_view data) {
  if (!want_stdin_) co_return Result<>{};
  while (!data.empty()) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "attach: closed");
    // conmon silently truncates packets above 32 KiB, so the data is sent in smaller ones.
    const size_t length = std::min<size_t>(data.size(), 16384);
    const ssize_t n = ::send(fd_.get(), data.data(), length, MSG_NOSIGNAL);
    if (n > 0) {
      data.remove_prefix(static_cast<size_t>(n));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno != EAGAIN) co_return fail(sys_error(errno, "attach"));
    const auto ready = co_await fd_.writable();
    if (ready == AsyncFd::Ready::kClosed) co_return fail(Code::kCancelled, "attach: closed");
  }
  co_return Result<>{};
}

void ConmonAttachment::close_stdin() {
  if (!fd_.is_closed() && want_stdin_) ::shutdown(fd_.get(), SHUT_WR);
}

Task<Result<std::string>> LineReader::read_line() {
  for (;;) {
    if (const size_t at = buffer_.find('\n'); at != std::string::npos) {
      std::string out = buffer_.substr(0, at);
      buffer_.erase(0, at + 1);
      co_return out;
    }
    std::array<char, 4096> chunk;
    CO_TRY(const size_t n, co_await stream_.read(chunk));
    if (n == 0) co_return std::exchange(buffer_, {});
    buffer_.append(chunk.data(), n);
    if (buffer_.size() > 65536) co_return fail(Code::kInternal, "conmon: line too long");
  }
}

Task<Result<std::string>> LineReader::read_line(Duration timeout) {
  const TimerId deadline = loop_.call_after(timeout, [this] { close(); });
  auto line = co_await read_line();
  loop_.cancel(deadline);
  co_return line;
}

Result<ConmonResponse> parse_conmon_line(const std::string& line) {
  if (line.empty()) return fail(Code::kInternal, "conmon exited without reporting a result");
  TRY(Json json, parse_json(line));
  ConmonResponse response;
  if (const auto* object = json.if_object()) {
    if (const auto* data = object->if_contains("data"); data && data->is_int64())
      response.data = data->get_int64();
    if (const auto* message = object->if_contains("message")) response.message = str(*message);
  }
  return response;
}

// Rewrites crun's message in runc's wording, with the suffix ": unknown" that Docker's messages have. The
// Docker CLI derives the exit codes 126 and 127 of `docker run` from the text of this error.
static Error translate_runtime_error(const std::string& text, const std::string& program) {
  const auto mentions = [&text](std::string_view phrase) { return text.find(phrase) != std::string::npos; };
  // crun 1.21 has changed its messages about the executable. Both forms are mapped to runc's.
  const bool cannot_open = mentions("open executable: ") || mentions("open `" + program + "`: ");
  std::string reason;
  if (mentions("in $PATH") && !program.contains('/'))
    reason = "executable file not found in $PATH";
  else if ((mentions("executable file `") && mentions("` not found")) ||
           (cannot_open && mentions("No such file")))
    reason = "stat " + program + ": no such file or directory";
  else if (cannot_open && mentions("Not a directory"))
    reason = "stat " + program + ": not a directory";
  else if (mentions("` is not a regular file") ||
           (cannot_open && (mentions("Operation not permitted") || mentions("Is a directory"))))
    reason = "is a directory";  // or another kind of non-regular file
  else if (mentions("` exists but it is not executable") || (cannot_open && mentions("Permission denied")))
    reason = "permission denied";
  if (!reason.empty()) return {Code::kInvalid, "exec: \"" + program + "\": " + reason + ": unknown"};
  // These messages quote a path, as in "exec container process `/x`: Exec format error". In the others, the
  // path is that of a mount, a device or a cgroup.
  const size_t open = text.find('`'), close = text.find('`', open + 1);
  const bool names_command = (mentions("exec container process") || mentions("chdir to")) &&
                             open != std::string::npos && close != std::string::npos;
  const std::string name = names_command ? text.substr(open + 1, close - open - 1) : "";
  if (mentions("No such file or directory"))
    return {Code::kInvalid, (name.empty() ? text : "exec: \"" + name + "\": stat " + name) +
                                ": no such file or directory: unknown"};
  // Without its first letter, the phrase matches both "Permission" and "permission".
  if (mentions("ermission denied"))
    return {Code::kInvalid,
            (name.empty() ? text : "exec: \"" + name + "\"") + ": permission denied: unknown"};
  return {Code::kInternal, text + ": unknown"};
}

// A runtime reports the cause of a failure only as text, so this is where it becomes a typed reason.
Error runtime_error(std::string message, const std::string& program, RuntimeCall call) {
  Error error = translate_runtime_error(std::string(trim(message)), program);
  if (error.message.contains("not found") || error.message.contains("no such file"))
    error.reason = &kCommandNotFound;
  else if (error.message.contains("ermission denied") || error.message.contains("is a directory"))
    error.reason = &kCommandNotExecutable;
  return wrap(
      call == RuntimeCall::kExec
          ? "OCI runtime exec failed: exec failed"
          : "failed to create task for container: failed to create shim task: OCI runtime create failed",
      std::move(error));
}

}  // namespace panal
