#include "daemon/userns_remap.h"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/log.h"
#include "model/userns_remap.h"
#include "sys/process/spawn.h"

namespace panal {

static Result<> run_command(std::vector<std::string> argv) {
  const std::string name = argv[0];
  SpawnOptions command;
  command.argv = std::move(argv);
  // The command writes its errors to the daemon's stderr.
  command.fds = {{2, 2}};
  TRY(const int pid, spawn(command));
  int status = 0;
  if (::waitpid(pid, &status, 0) != pid || status != 0) return fail(Code::kInternal, name + " failed");
  return {};
}

// Like Docker, creates the dockremap user and assigns it unused subordinate IDs.
static Result<> create_dockremap_user() {
  TRYV(run_command({"/usr/sbin/useradd", "--system", "--user-group", "--no-create-home", "--shell",
                    "/bin/false", "dockremap"}));
  for (const auto& [file, flag] :
       {std::pair{"/etc/subuid", "--add-subuids"}, {"/etc/subgid", "--add-subgids"}}) {
    const auto first = find_free_range(read_file(file).value_or(""));
    if (!first) return fail(Code::kInvalid, std::string(file) + " has no free range of 65536 IDs");
    TRYV(run_command({"/usr/sbin/usermod", flag,
                      std::to_string(*first) + "-" + std::to_string(*first + kDefaultRangeSize - 1),
                      "dockremap"}));
  }
  log::info("created the user dockremap with subordinate IDs");
  return {};
}

static Result<RemapUser> find_remap_user(const std::string& setting) {
  TRY(const std::string passwd, read_file("/etc/passwd"));
  TRY(const std::string group, read_file("/etc/group"));
  return resolve_remap_user(setting, passwd, group);
}

// Reads the subordinate IDs of the configured user. It first creates dockremap if that user is needed and
// missing.
static Result<IdMap> read_remap(const std::string& setting) {
  auto user = find_remap_user(setting);
  // kNotFound means that the setting is "default" and dockremap does not exist.
  if (!user && user.error().code == Code::kNotFound && create_dockremap_user())
    user = find_remap_user(setting);
  if (!user && user.error().code == Code::kNotFound)
    return fail(Code::kInvalid,
                user.error().message +
                    ": run 'useradd --system --user-group --no-create-home --shell /bin/false dockremap', "
                    "and add an unused range such as dockremap:100000:65536 to /etc/subuid and /etc/subgid");
  if (!user) return std::unexpected(user.error());
  if (user->name == "root") {
    log::warn("User namespaces: root cannot be remapped with itself; user namespaces are OFF");
    return IdMap{};
  }
  IdMap out;
  for (const auto& [file, ranges] : {std::pair{"/etc/subuid", &out.uids}, {"/etc/subgid", &out.gids}}) {
    auto text = read_file(file);
    if (!text && text.error().code != Code::kNotFound) return std::unexpected(text.error());
    TRY(*ranges, parse_subordinate_ids(*user, file, text.value_or("")));
  }
  log::info("user namespace remapping is enabled",
            {{"user", user->name}, {"uid", out.root_uid()}, {"gid", out.root_gid()}});
  return out;
}

Result<IdMap> load_userns_remap(const DaemonOptions& options) {
  if (options.userns_remap.empty()) return IdMap{};
  auto out = read_remap(options.userns_remap);
  if (!out) return fail(wrap("userns-remap", out.error()));
  return out;
}

Result<> make_mapped_roots(const std::string& dir, const IdMap& ids) {
  if (ids.empty()) return {};
  TRYV(make_dirs(dir, 0710));
  // Besides the host's root, only the remapped root's group may enter the directory, and it cannot list it.
  if (::chown(dir.c_str(), 0, ids.root_gid()) != 0 || ::chmod(dir.c_str(), 0710) != 0)
    return fail(sys_error(errno, "chown", dir));
  return {};
}

}  // namespace panal
