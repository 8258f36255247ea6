// Runs commands and interactive shells in the namespaces of a lab node.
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

// Creates a `docker` link to the Panal CLI. Its directory is last in PATH, so an installed docker takes
// precedence.
static Result<std::string> make_tools_dir(const std::string& dir, const std::string& bin) {
  const std::string tools = dir + "/tools";
  TRYV(make_dirs(tools, 0755));
  const std::string link = tools + "/docker";
  if (::symlink((bin + "/panal").c_str(), link.c_str()) != 0 && errno != EEXIST)
    return fail(sys_error(errno, "symlink", link));
  return tools;
}

Result<int> Lab::exec(const std::string& name, const std::vector<std::string>& args) {
  std::string holder, host;
  std::string ns = netns_path("switch");
  if (name != "switch") {
    TRY(const LabNode node, find(name));
    holder = std::to_string(node.holder_pid);
    ns = netns_path(node.name);
    host = "unix://" + socket_path(node);
  }
  TRY(const std::string tools, make_tools_dir(dir_, bin_dir_));
  std::error_code ignored_error;
  const std::string cwd = std::filesystem::current_path(ignored_error);
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    Fd net(::open(ns.c_str(), O_RDONLY | O_CLOEXEC));
    Fd mnt(holder.empty() ? -1 : ::open(("/proc/" + holder + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
    if (!net || ::setns(net.get(), CLONE_NEWNET) != 0 || (mnt && ::setns(mnt.get(), CLONE_NEWNS) != 0)) {
      std::perror("panal lab exec");
      ::_exit(126);
    }
    (void)!::chdir(cwd.c_str());  // setns() has reset the working directory.
    if (!host.empty()) ::setenv("DOCKER_HOST", host.c_str(), 1);
    const char* path = std::getenv("PATH");
    ::setenv("PATH", (bin_dir_ + ":" + (path ? path : "/usr/bin:/bin") + ":" + tools).c_str(), 1);
    std::vector<char*> argv;
    for (const auto& arg : args) argv.push_back(const_cast<char*>(arg.c_str()));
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

// Most shells take PS1 from the environment. Bash overrides it in its startup files, so it gets an rcfile
// that sets the prompt after reading them.
Result<int> Lab::shell(const std::string& name) {
  std::string node_name = name;
  if (name != "switch") {
    TRY(const LabNode node, find(name));
    node_name = node.name;
  }
  const char* shell_variable = std::getenv("SHELL");
  const std::string program = shell_variable && *shell_variable ? shell_variable : "/bin/sh";
  if (std::filesystem::path(program).filename() != "bash") {
    ::setenv("PS1", (node_name + " $ ").c_str(), 1);
    return exec(node_name, {program});
  }
  const std::string file = dir_ + "/" + node_name + ".bashrc";
  TRYV(write_file(file,
                  "[ -r /etc/bash.bashrc ] && . /etc/bash.bashrc\n[ -r ~/.bashrc ] && . ~/.bashrc\n"
                  "unset PROMPT_COMMAND\nPS1='\\[\\e[1;33m\\]" +
                      node_name + " $\\[\\e[0m\\] '\n"));
  return exec(node_name, {program, "--rcfile", file, "-i"});
}

}  // namespace panal
