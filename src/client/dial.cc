#include "client/dial.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <vector>

#include "base/text.h"
#include "client/proxy.h"
#include "sys/loop/async_fd.h"

namespace panal::cli {

static Result<Fd> dial_tcp(const std::string& name, const std::string& port) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(name.c_str(), port.c_str(), &hints, &found))
    return fail(Code::kUnavailable, "dial tcp: lookup " + name + ": " + ::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  int last = ECONNREFUSED;
  for (const addrinfo* a = found; a; a = a->ai_next) {
    Fd fd(::socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (fd && ::connect(fd.get(), a->ai_addr, a->ai_addrlen) == 0) return fd;
    last = errno;
  }
  return fail(sys_error(last, "dial tcp", name + ":" + port));
}

struct Place {
  std::string user, name, port, path;
};

// "user@name:port/path", and [::1] for an address of IPv6.
static Place place_of(std::string text) {
  Place out;
  if (const size_t slash = text.find('/'); slash != text.npos) {
    out.path = text.substr(slash);
    text.resize(slash);
  }
  if (const size_t at = text.rfind('@'); at != text.npos) {
    out.user = text.substr(0, at);
    text.erase(0, at + 1);
  }
  const size_t colon = text.rfind(':');
  const bool has_port = colon != text.npos && text.find(']', colon) == text.npos;
  out.name = text.substr(0, has_port ? colon : text.npos);
  if (has_port) out.port = text.substr(colon + 1);
  if (out.name.starts_with('[') && out.name.ends_with(']'))
    out.name = out.name.substr(1, out.name.size() - 2);
  return out;
}

// The other side has Docker's client, or Panal's alone. Its user's shell may be any.
static std::string command_there(const std::string& path) {
  const std::string host = path.empty() || path == "/" ? "" : "--host=unix://" + path + " ";
  const std::string words = host + "system dial-stdio";
  return "sh -c 'command -v docker > /dev/null && exec docker " + words + "; exec panal " + words + "'";
}

static Result<Fd> dial_ssh(const std::string& rest) {
  const Place to = place_of(rest);
  if (to.user.contains(':'))
    return fail(Code::kInvalid,
                "a plain-text password is not supported in an ssh:// address; use an SSH key");
  if (to.name.empty() || to.name[0] == '-') return fail(Code::kInvalid, "no host specified");
  std::vector<std::string> words = {"ssh"};
  if (!to.user.empty()) words.insert(words.end(), {"-l", to.user});
  if (!to.port.empty()) words.insert(words.end(), {"-p", to.port});
  words.insert(words.end(), {"-o", "ConnectTimeout=30", "-T", "--", to.name});
  words.push_back(command_there(to.path));
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(sys_error(errno, "socketpair"));
  Fd ours(ends[0]);
  const Fd theirs(ends[1]);
  std::vector<char*> argv;
  for (auto& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  const pid_t child = ::fork();
  if (child < 0) return fail(sys_error(errno, "fork"));
  if (child == 0) {
    if (::fork() != 0) ::_exit(0);  // ssh is nobody's child: some clients open many and never wait for one
    ::setsid();                     // ^C ends this client, not its connection
    ::dup2(theirs.get(), 0);
    ::dup2(theirs.get(), 1);
    ::execvp(argv[0], argv.data());
    ::_exit(127);
  }
  (void)::waitpid(child, nullptr, 0);  // A failure of ssh shows as a closed connection.
  return ours;
}

Result<Fd> dial(const Address& address) {
  if (address.host.starts_with("unix://")) return connect_unix(address.host.substr(7), SOCK_STREAM);
  if (address.host.starts_with("ssh://")) return dial_ssh(address.host.substr(6));
  const Place to = place_of(address.host.substr(6));
  const std::string name = to.name.empty() ? "127.0.0.1" : to.name;
  const std::string port = to.port.empty() ? "2375" : to.port;
  if (!address.tls) return dial_tcp(name, port);
  TRY(const auto proxy, proxy_for(address));
  TRY(Fd fd, proxy ? connect_to_proxy(*proxy, address) : dial_tcp(name, port));
  if (proxy) TRYV(open_tunnel(fd.get(), *proxy, *tcp_endpoint(address)));
  return secure(std::move(fd), address, name);
}

}  // namespace panal::cli
