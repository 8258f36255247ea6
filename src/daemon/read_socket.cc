#include "daemon/read_socket.h"

#include <sys/mount.h>

#include "base/fd.h"

namespace panal {

ReadSocket::ReadSocket(AsioLoop& loop, std::string directory, Api& api)
    : directory_(std::move(directory)),
      path_(directory_ + "/docker.sock"),
      server_(loop, [&api](HttpExchange& http) { return api.handle(http, Api::Origin::kContainer); }) {}

static Result<> change_mount(const std::string& source, const std::string& target, unsigned long flags) {
  if (::mount(source.empty() ? nullptr : source.c_str(), target.c_str(), nullptr, flags, nullptr) == 0)
    return {};
  return fail(sys_error(errno, "mount", target));
}

Result<Fd> ReadSocket::create_socket() const {
  constexpr unsigned long kRemount = MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV | MS_NOEXEC;
  // The remount fails for the first daemon after a boot. A private mount keeps the sockets' mounts from
  // multiplying among the peers of /run.
  if (!change_mount("", directory_, kRemount)) {
    TRYV(make_dirs(directory_, 0711));
    TRYV(change_mount(directory_, directory_, MS_BIND));
    TRYV(change_mount("", directory_, MS_PRIVATE));
  }
  if (!exists(path_)) TRYV(write_file(path_, ""));
  // The files of earlier daemons must stay, because nothing can be mounted on a deleted one.
  const std::string socket = directory_ + "/socket-" + std::to_string(list_dir_or_empty(directory_).size());
  TRY(Fd listener, listen_unix(socket, 0666, ""));

  // The mount inherits "read-only", so that one container cannot change the socket's mode for the others.
  TRYV(change_mount("", directory_, kRemount | MS_RDONLY));
  TRYV(change_mount(socket, path_, MS_BIND));
  TRYV(change_mount("", path_, MS_SHARED));
  return listener;
}

Result<std::string> ReadSocket::open() {
  if (is_open_) return path_;
  auto listener = create_socket();
  if (!listener) return fail(wrap("cannot create the socket for the label panal.api", listener.error()));
  // Like a remote client, a container cannot keep connections open without using them.
  server_.listen(std::move(*listener), HttpServer::Origin::kRemote);
  is_open_ = true;
  return path_;
}

}  // namespace panal
