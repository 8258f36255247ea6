#include "lab/exec.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include "client/process.h"
#include "lab/machines.h"

namespace panal {

// Creates a `docker` link to the Panal CLI. Its directory is last in PATH, so an installed docker takes
// precedence.
static Result<std::string> make_tools_dir(const std::string& dir, const std::string& bin) {
  std::string tools = dir + "/tools";
  TRYV(make_dirs(tools, 0755));
  const std::string link = tools + "/docker";
  if (::symlink((bin + "/panal").c_str(), link.c_str()) != 0 && errno != EEXIST)
    return fail(sys_error(errno, "symlink", link));
  return tools;
}

// Returns the site at which a command for `name` runs as a client. Returns nullopt if the name is not that of
// the switch or of a site.
static std::optional<LabSite> find_client_site(const LabState& state, const std::string& name) {
  const auto site = state.find_site(name == kLabSwitch ? kLanSite : name);
  return site ? std::optional(*site) : std::nullopt;
}

Result<int> run_on_node(const LabState& state, const std::string& bin_dir, const std::string& name,
                        std::vector<std::string> command) {
  const std::optional<LabSite> site = find_client_site(state, name);
  std::optional<LabNode> node;
  if (!site) {
    TRY(node, state.find(name));
  }
  TRY(const std::string tools, make_tools_dir(state.dir(), bin_dir));
  std::error_code ignored_error;
  const std::string cwd = std::filesystem::current_path(ignored_error);
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    if (const auto entered = site ? enter_site(state, *site) : enter_node(state, *node); !entered) {
      std::fprintf(stderr, "panal lab exec: %s\n", entered.error().message.c_str());
      // As in a shell, 126 means that the command cannot be run, and 127 that it was not found.
      ::_exit(126);
    }
    (void)!::chdir(cwd.c_str());  // setns() has reset the working directory.
    if (node) ::setenv("DOCKER_HOST", state.api_host(*node).c_str(), 1);
    const char* path = std::getenv("PATH");
    ::setenv("PATH", (bin_dir + ":" + (path ? path : "/usr/bin:/bin") + ":" + tools).c_str(), 1);
    std::vector<char*> argv;
    argv.reserve(command.size());
    for (std::string& arg : command) argv.push_back(arg.data());
    argv.push_back(nullptr);
    ::execvp(argv[0], argv.data());
    std::perror(argv[0]);
    ::_exit(127);
  }
  TRY(const client::ProcessExit exit, client::wait_for_process(pid));
  return exit.code;
}

// Most shells take PS1 from the environment. Bash overrides it in its startup files, so it gets an rcfile
// that sets the prompt after reading them.
Result<int> run_shell_on_node(const LabState& state, const std::string& bin_dir, const std::string& name) {
  std::string node_name = name;
  if (!find_client_site(state, name)) {
    TRY(const LabNode node, state.find(name));
    node_name = node.name;
  }
  const char* shell_variable = std::getenv("SHELL");
  const std::string program = shell_variable && *shell_variable ? shell_variable : "/bin/sh";
  if (std::filesystem::path(program).filename() != "bash") {
    ::setenv("PS1", (node_name + " $ ").c_str(), 1);
    return run_on_node(state, bin_dir, node_name, {program});
  }
  const std::string file = state.dir() + "/" + node_name + ".bashrc";
  TRYV(write_file(file,
                  "[ -r /etc/bash.bashrc ] && . /etc/bash.bashrc\n[ -r ~/.bashrc ] && . ~/.bashrc\n"
                  "unset PROMPT_COMMAND\nPS1='\\[\\e[1;33m\\]" +
                      node_name + " $\\[\\e[0m\\] '\n"));
  return run_on_node(state, bin_dir, node_name, {program, "--rcfile", file, "-i"});
}

}  // namespace panal
