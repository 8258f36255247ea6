#include "cli/command/daemon_job.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>

#include <thread>

#include "cli/command/session.h"
#include "compose/absent_resource.h"

namespace panal::cli {

static constexpr int kJobResponseFd = 3;

// The next daemon repeats the job, so this process and its children must not outlive the one that reads the
// response.
static void end_with_daemon() {
  pollfd response{.fd = kJobResponseFd, .events = 0, .revents = 0};
  if (::poll(&response, 1, -1) == 1 && (response.revents & POLLERR) != 0) ::kill(0, SIGKILL);
}

int run_daemon_job(size_t max_request_bytes, const std::function<Result<std::string>(std::string)>& respond) {
  return run_daemon_job([&]() -> Result<std::string> {
    TRY(std::string request, read_all(STDIN_FILENO, max_request_bytes));
    return respond(std::move(request));
  });
}

int run_daemon_job(const std::function<Result<std::string>()>& respond) {
  if (::fcntl(kJobResponseFd, F_SETFD, FD_CLOEXEC) != 0) {
    print_error("only the daemon runs this command");
    return 1;
  }
  if (::getpgrp() == ::getpid()) std::thread(end_with_daemon).detach();
  ::umask(022);
  ::setenv("HOME", "/root", /*overwrite=*/0);
  const Result<std::string> response = respond();
  std::fflush(nullptr);
  const std::string text = response
                               ? *response
                               : dump(JsonObject{{"Error", to_utf8(response.error().message)},
                                                 {"Absent", response.error().is(compose::kAbsentResource)}});
  if (write_all(kJobResponseFd, text)) return 0;
  print_error(response ? "the daemon has gone" : response.error().message);
  return 1;
}

}  // namespace panal::cli
