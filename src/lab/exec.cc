// Programs inside a node: commands, and the user's shell.
#include <fcntl.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "lab/lab.h"

namespace panal {

// Where the machine has no docker, Panal's own client answers to that name.
static Result<std::string> make_tools(const std::string& folder, const std::string& bin) {
  const std::string tools = folder + "/tools";
  TRYV(make_dirs(tools, 0755));
  const std::string link = tools + "/docker";
  if (::symlink((bin + "/panal").c_str(), link.c_str()) != 0 && errno != EEXIST)
    return fail(sys_error(errno, "symlink", link));
  return tools;
}

Result<int> Lab::exec(const std::string& name, const std::vector<std::string>& words) {
  std::string holder, host;
  std::string ns = network_of("switch");
  if (name != "switch") {
    TRY(const LabNode n, find(name));
    holder = std::to_string(n.holder);
    ns = network_of(n.name);
    host = "unix://" + socket(n);
  }
  TRY(const std::string tools, make_tools(dir_, bin_));
  std::error_code gone;
  const std::string here = std::filesystem::current_path(gone);
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    Fd net(::open(ns.c_str(), O_RDONLY | O_CLOEXEC));
    Fd mnt(holder.empty() ? -1 : ::open(("/proc/" + holder + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
    if (!net || ::setns(net.get(), CLONE_NEWNET) != 0 || (mnt && ::setns(mnt.get(), CLONE_NEWNS) != 0)) {
      std::perror("panal lab exec");
      ::_exit(126);
    }
    (void)!::chdir(here.c_str());  // another mount namespace begins at its root
    if (!host.empty()) ::setenv("DOCKER_HOST", host.c_str(), 1);
    const char* path = std::getenv("PATH");
    ::setenv("PATH", (bin_ + ":" + (path ? path : "/usr/bin:/bin") + ":" + tools).c_str(), 1);
    std::vector<char*> argv;
    for (const auto& w : words) argv.push_back(const_cast<char*>(w.c_str()));
    argv.push_back(nullptr);
    ::execvp(argv[0], argv.data());
    std::perror(argv[0]);
    ::_exit(127);
  }
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

// A prompt from the environment holds in plain shells; bash takes its own files' word for it, so ours is read
// after them.
Result<int> Lab::shell(const std::string& name) {
  std::string place = name;
  if (name != "switch") {
    TRY(const LabNode n, find(name));
    place = n.name;
  }
  const char* wish = std::getenv("SHELL");
  const std::string program = wish && *wish ? wish : "/bin/sh";
  if (std::filesystem::path(program).filename() != "bash") {
    ::setenv("PS1", (place + " $ ").c_str(), 1);
    return exec(place, {program});
  }
  const std::string file = dir_ + "/" + place + ".bashrc";
  TRYV(write_file(file,
                  "[ -r /etc/bash.bashrc ] && . /etc/bash.bashrc\n[ -r ~/.bashrc ] && . ~/.bashrc\n"
                  "unset PROMPT_COMMAND\nPS1='\\[\\e[1;33m\\]" +
                      place + " $\\[\\e[0m\\] '\n"));
  return exec(place, {program, "--rcfile", file, "-i"});
}

}  // namespace panal
