#include "sys/volumes/freezer.h"

#include <fcntl.h>
#include <signal.h>

#include <cerrno>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

Freezer::Freezer(const std::string& cgroup, const std::string& root)
    : unified_(exists(root + "/cgroup.controllers")),
      hierarchy_(unified_ ? root : root + "/freezer"),
      dir_(hierarchy_ + cgroup) {}

bool Freezer::is_thawed() const {
  const auto state = read_file(dir_ + (unified_ ? "/cgroup.freeze" : "/freezer.state"));
  return state && trim(*state) == (unified_ ? "0" : "THAWED");
}

bool Freezer::is_frozen() const {
  const auto state = read_file(dir_ + (unified_ ? "/cgroup.events" : "/freezer.state"));
  // A cgroup that does not exist counts as frozen, but only if the hierarchy itself is mounted.
  if (!state) return exists(hierarchy_) && !exists(dir_);
  return state->contains(unified_ ? "frozen 1" : "FROZEN");
}

// Writes the state for the host's cgroup version. It succeeds if the cgroup does not exist.
Result<> Freezer::write(const char* v1_state, const char* v2_state) const {
  const std::string path = dir_ + (unified_ ? "/cgroup.freeze" : "/freezer.state");
  const Fd file(::open(path.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
  const Result<> written =
      file ? write_all(file.get(), unified_ ? v2_state : v1_state) : fail(sys_error(errno, "open", path));
  return exists(dir_) ? written : Result<>{};
}

Result<> Freezer::freeze() const {
  if (!exists(hierarchy_))
    return fail(Code::kUnsupported, "the cgroup freezer is not mounted at " + hierarchy_);
  return write("FROZEN", "1");
}

void Freezer::thaw() const {
  if (auto thawed = write("THAWED", "0"); !thawed)
    log::error("failed to thaw a container", {{"cgroup", dir_}, {"error", thawed.error().message}});
}

// Sends SIGKILL to the processes of the cgroup at `dir` and of all cgroups below it.
static void kill_tree(const std::string& dir) {
  for (const auto& line : split(read_file(dir + "/cgroup.procs").value_or(""), '\n'))
    if (const int64_t pid = parse_int(line).value_or(0); pid > 0) ::kill(static_cast<pid_t>(pid), SIGKILL);
  for (const auto& name : list_dir_or_empty(dir))
    if (exists(dir + "/" + name + "/cgroup.procs")) kill_tree(dir + "/" + name);
}

void Freezer::kill() const { kill_tree(dir_); }

}  // namespace panal
