#include "cli/system/setup_scripts.h"

#include <signal.h>
#include <unistd.h>

#include <cstdlib>

#include "base/fd.h"
#include "base/shell_words.h"
#include "base/text.h"

namespace panal::cli {

Result<int> run_setup_script(Session& session) {
  const std::string script = session.bin_dir + "/setup/" + join(split(session.command.name, ' '), "-");
  std::vector<std::string> arguments = {script};
  for (const Flags& flags : session.command.flags)
    for (const Flag& flag : flags)
      for (const std::string& value : session.args.get_list(flag.name))
        arguments.push_back("--" + std::string(flag.name) + "=" + value);
  arguments.emplace_back("--");
  arguments.insert(arguments.end(), session.args.positional.begin(), session.args.positional.end());

  std::string connection_flags;
  for (const std::string& flag : client::to_command_line_flags(session.config, session.connection))
    connection_flags += shell_quote(flag) + " ";
  ::setenv("PANAL_CONNECTION_FLAGS", connection_flags.c_str(), 1);
  ::setenv("PANAL_DAEMON_ADDRESS", session.client.address().host.c_str(), 1);
  ::signal(SIGPIPE, SIG_DFL);

  std::vector<char*> argv(arguments.size() + 1);
  std::ranges::transform(arguments, argv.begin(), [](std::string& argument) { return argument.data(); });
  ::execv(script.c_str(), argv.data());
  return fail(sys_error(errno, "exec", script));
}

}  // namespace panal::cli
