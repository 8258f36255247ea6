#include "cli/deploy/sandbox.h"

#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "base/fd.h"
#include "model/client_jobs.h"
#include "sys/tls/sha256_digest.h"

namespace panal::deploy {

static constexpr const char* kSandboxSocket = "/api.sock";
static constexpr uid_t kUnprivilegedId = 65534;

static Result<> check_sandbox_call(int status, std::string_view call, std::string_view object = {}) {
  return status == 0 ? Result<>{} : fail(wrap("cannot confine the project", sys_error(errno, call, object)));
}

static Result<> bind_into_sandbox(const std::string& source, const std::string& target) {
  return check_sandbox_call(::mount(source.c_str(), target.c_str(), nullptr, MS_BIND, nullptr), "mount",
                            source);
}

static Result<> confine(const std::string& root, const std::string& socket, const std::string& checkout,
                        const std::string& target) {
  sha256_hex("");  // The client loads OpenSSL at its first use, and the sandbox has no libraries.
  TRYV(check_sandbox_call(::unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC), "unshare"));
  TRYV(check_sandbox_call(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), "mount", "/"));
  TRYV(check_sandbox_call(::mount("tmpfs", root.c_str(), "tmpfs", MS_NOSUID | MS_NOEXEC, "mode=755,size=64m"),
                          "mount", root));
  for (const std::string& directory : {target, std::string("/dev"), std::string("/tmp")})
    TRYV(make_dirs(root + directory, 0755));
  TRYV(check_sandbox_call(::chmod((root + "/tmp").c_str(), 01777), "chmod"));
  TRYV(write_file(root + kSandboxSocket, ""));
  TRYV(write_file(root + "/dev/null", ""));
  if (!checkout.empty()) TRYV(bind_into_sandbox(checkout, root + target));
  TRYV(bind_into_sandbox(socket, root + kSandboxSocket));
  TRYV(bind_into_sandbox("/dev/null", root + "/dev/null"));

  TRYV(check_sandbox_call(::chroot(root.c_str()), "chroot", root));
  TRYV(check_sandbox_call(::chdir("/"), "chdir"));
  TRYV(check_sandbox_call(::setgroups(0, nullptr), "setgroups"));
  TRYV(check_sandbox_call(::setresgid(kUnprivilegedId, kUnprivilegedId, kUnprivilegedId), "setresgid"));
  TRYV(check_sandbox_call(::setresuid(kUnprivilegedId, kUnprivilegedId, kUnprivilegedId), "setresuid"));
  TRYV(check_sandbox_call(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "prctl"));
  ::clearenv();
  return check_sandbox_call(::setenv("HOME", "/tmp", /*overwrite=*/1), "setenv");
}

Result<compose::Context> enter_sandbox(const std::string& private_dir, const std::string& checkout,
                                       const std::string& target) {
  TRYV(make_dirs(private_dir + "/root"));
  TRYV(confine(private_dir + "/root", private_dir + "/" + kJobSocketName, checkout, target));
  const client::Config config = client::Config::load("");
  const client::ConnectionOptions connection{.host = std::string("unix://") + kSandboxSocket};
  TRY(client::Address address, client::resolve_address(config, connection));
  return compose::Context{client::Client(std::move(address), {}, ""), config, /*bin_dir=*/"", connection};
}

}  // namespace panal::deploy
