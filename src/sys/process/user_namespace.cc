#include "sys/process/user_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/fd.h"

namespace panal {

namespace {

// Joins the user namespace `joined`, or creates one if that is negative, and then optionally creates a
// network namespace. Runs in the fork of a multithreaded process, so it may only make system calls. After
// each step it sends an errno to the parent and waits for one byte.
[[noreturn]] void run_namespace_child(int parent, int joined, bool with_net) {
  const auto report = [parent](int result) {
    const int error = result == 0 ? 0 : errno;
    char signal = 0;
    if (::write(parent, &error, sizeof error) != sizeof error || error || ::read(parent, &signal, 1) != 1)
      ::_exit(1);
  };
  report(joined >= 0 ? ::setns(joined, CLONE_NEWUSER) : ::unshare(CLONE_NEWUSER));
  report(with_net ? ::unshare(CLONE_NEWNET) : 0);
  ::_exit(0);
}

class NamespaceChild {
 public:
  static Result<NamespaceChild> start(int joined, bool with_net) {
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
      return fail(sys_error(errno, "socketpair"));
    Fd parent_end(ends[0]), child_end(ends[1]);
    const pid_t pid = ::fork();
    if (pid < 0) return fail(sys_error(errno, "fork"));
    if (pid == 0) {
      ::close(parent_end.get());
      run_namespace_child(child_end.get(), joined, with_net);
    }
    return NamespaceChild(pid, std::move(parent_end));
  }
  NamespaceChild(NamespaceChild&& other) noexcept
      : pid_(std::exchange(other.pid_, 0)), socket_(std::move(other.socket_)) {}
  ~NamespaceChild() {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  // Waits until the child has finished its next step, and returns its error. `step` describes it in that
  // error.
  Result<> wait_for_step(const char* step) {
    int error = 0;
    if (::read(socket_.get(), &error, sizeof error) != sizeof error)
      return fail(Code::kInternal, std::string(step) + ": the helper process exited unexpectedly");
    if (error) return fail(sys_error(error, step));
    return {};
  }
  Result<> resume() { return write_all(socket_.get(), "x"); }
  std::string proc() const { return "/proc/" + std::to_string(pid_); }

 private:
  NamespaceChild(pid_t pid, Fd end) : pid_(pid), socket_(std::move(end)) {}
  pid_t pid_;
  Fd socket_;
};

// Bind-mounts the namespace file `ns` on `path`, so that the namespace outlives its process.
Result<> pin_namespace(const std::string& ns, const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0444));
  if (!file) return fail(sys_error(errno, "open", path));
  if (::mount(ns.c_str(), path.c_str(), "", MS_BIND, nullptr) != 0)
    return fail(sys_error(errno, "mount", path));
  return {};
}

}  // namespace

Result<> create_user_namespace(const IdMap& ids, const std::string& joined, const std::string& user_path,
                               const std::string& net_path) {
  Fd joined_fd;
  if (!joined.empty()) {
    joined_fd = Fd(::open(joined.c_str(), O_RDONLY | O_CLOEXEC));
    if (!joined_fd) return fail(sys_error(errno, "open", joined));
  }
  TRY(NamespaceChild child, NamespaceChild::start(joined_fd.get(), !net_path.empty()));
  TRYV(child.wait_for_step("create a user namespace"));
  // Only a new user namespace needs its ID maps.
  if (!joined_fd) {
    TRYV(write_file(child.proc() + "/uid_map", format_id_map(ids.uids)));
    TRYV(write_file(child.proc() + "/gid_map", format_id_map(ids.gids)));
  }
  TRYV(child.resume());
  TRYV(child.wait_for_step("create a network namespace"));
  // The child now waits for a byte that never comes, which keeps its namespaces alive until they are pinned.
  TRYV(pin_namespace(child.proc() + "/ns/user", user_path));
  return net_path.empty() ? Result<>{} : pin_namespace(child.proc() + "/ns/net", net_path);
}

}  // namespace panal
