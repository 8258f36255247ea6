// The entry point of `panal`. It parses the global flags and dispatches to a built-in command, Compose, the
// lab, a CLI plugin or panald.
#define FMT_HEADER_ONLY  // Avoids loading the shared library at startup.
#include <fmt/format.h>
#include <signal.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/suggest.h"
#include "cli/browser/agent.h"
#include "cli/command/help.h"
#include "cli/command/hints.h"
#include "cli/command/parse.h"
#include "cli/command/session.h"
#include "cli/command/suggestions.h"
#include "cli/command/unsupported.h"
#include "cli/completion.h"
#include "cli/compose/compose.h"
#include "cli/git/agent.h"
#include "cli/home/agent.h"
#include "cli/lab_command.h"
#include "cli/markdown_reference.h"
#include "cli/options/validation.h"
#include "cli/plugins.h"
#include "cli/system/version.h"
#include "cli/terminal/stdio.h"
#include "cli/ui/lab_handler.h"
#include "migration/agent.h"

namespace panal::cli {

// Emits fmt::vformat in this file, so that other files do not resolve it from the shared library.
[[gnu::used]] static std::string (*const kFormat)(fmt::string_view, fmt::format_args) = fmt::vformat;

namespace {

// How the user started the program.
struct Invocation {
  std::string program;  // "panal" or "docker"
  std::string bin_dir;
  std::vector<std::string> argv;  // without the program's name
  Args global = {};               // the flags before the command
};

}  // namespace

// Prints the text to stdout and returns exit code 0.
static int print_text(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return 0;
}

static int report_usage_error(const std::string& message, const std::string& usage,
                              const std::string& command_path, int code) {
  print_error(message + "\n\n" + (usage.empty() ? "" : usage + "\n\n") + "Run '" + command_path +
              " --help' for more information");
  return code;
}

// Replaces this process with panald. It returns an exit code only if that fails.
static int exec_daemon(std::vector<std::string> daemon_args, const std::string& bin_dir) {
  std::vector<char*> argv = {const_cast<char*>("panald")};
  for (auto& arg : daemon_args) argv.push_back(arg.data());
  argv.push_back(nullptr);
  ::execv((bin_dir + "/panald").c_str(), argv.data());
  std::perror("panal: failed to start panald");
  return 1;
}

// Returns a "Did you mean" line for an unknown command, or an empty string. A known equivalent comes first.
// A subcommand of the same name wins over a similar spelling, so "scale" suggests "service scale".
static std::string suggest_command(const std::string& group, const std::string& unknown,
                                   const std::string& program) {
  const bool in_group = !group.empty();
  const std::string prefix = in_group ? group + " " : "";
  if (std::string line = suggest_equivalent_command(prefix + unknown, program); !line.empty()) return line;
  std::vector<std::string> candidates;
  if (!in_group) candidates = {"compose", "daemon", "lab"};  // These are not in the command tables.
  for (const CommandTable& table : all_commands())
    for (const Command& command : table) {
      const std::string name = shortest_name(command);
      if (in_group && command.name.starts_with(prefix))
        candidates.push_back(split(command.name.substr(prefix.size()), ' ').front());
      if (!in_group && command.name.ends_with(" " + unknown))
        return "\nDid you mean '" + program + " " + std::string(command.name) + "'?";
      if (!in_group) candidates.push_back(name.substr(0, name.find(' ')));
    }
  const std::string suggestion = closest_command_word(unknown, candidates);
  if (suggestion.empty()) return "";
  return "\nDid you mean '" + program + " " + prefix + suggestion + "'?";
}

// Prints why the command is not supported if it is a known Docker command, and otherwise a usage error with a
// suggestion. A group is a command with subcommands, such as `container`.
static int report_unknown_command(const Invocation& invocation, const std::vector<std::string>& args,
                                  const std::string& group, const std::string& unknown) {
  const std::string& program = invocation.program;
  const bool in_group = !group.empty();
  const std::string parent = in_group ? program + " " + group : program;
  const std::string command_path = parent + " " + unknown;
  if (const std::string_view reason = explain_unsupported_command(args); !reason.empty()) {
    print_error(command_path + " is not supported: " + std::string(reason));
    return 1;
  }
  // As in the Docker CLI, `nosuch --help` lists the commands that exist, but `help nosuch` fails.
  if (std::ranges::find(args, "--help") != args.end() && invocation.global.positional[0] != "help")
    return print_text(in_group ? group_help(group, program) : root_help(program));
  return report_usage_error(
      program + ": unknown command: " + command_path + suggest_command(group, unknown, program),
      in_group ? "Usage:  " + parent + " COMMAND" : "", parent, 1);
}

static client::ConnectionOptions read_connection_options(const Args& global) {
  return {.host = global.get("host"),
          .context = global.get("context"),
          // As in the Docker CLI, even --tlsverify=false turns TLS on.
          .tls = global.get_bool("tls") || global.has("tlsverify"),
          .verify = global.get_bool("tlsverify"),
          .ca = global.get("tlscacert"),
          .certificate = global.get("tlscert"),
          .key = global.get("tlskey")};
}

static client::Client make_client(const Invocation& invocation, const client::Config& config,
                                  client::Address address) {
  // Under the name docker, errors keep Docker's wording. Otherwise, they suggest panal commands.
  address.docker_wording = invocation.program == "docker";
  return {std::move(address), config.headers(), client::get_env("DOCKER_API_VERSION")};
}

// Loads the configuration, creates the session with its API client, and calls the command's handler. The
// arguments are already validated.
static Result<int> execute(const Invocation& invocation, const Command& command,
                           const std::string& command_path, Args args) {
  client::Config config = client::Config::load(invocation.global.get("config"));
  const client::ConnectionOptions connection = read_connection_options(invocation.global);
  const auto address = client::resolve_address(config, connection);
  // A broken context must not stop the commands that can repair it, or those that need no daemon.
  const bool works_without_daemon = command.name.starts_with("context ") || command.name == "completion";
  if (!address && !works_without_daemon) return fail(address.error());

  client::Client client = make_client(invocation, config, address.value_or(client::Address{}));
  Session session{.program = invocation.program,
                  .command_path = command_path,
                  .bin_dir = invocation.bin_dir,
                  .command = command,
                  .args = std::move(args),
                  .config = std::move(config),
                  .connection = connection,
                  .client = std::move(client)};
  Result<int> result = command.run(session);
  if (!result) result.error().message += failed_command_hint(session, result.error());
  return result;
}

// Parses and validates a command's arguments, runs the command, and returns the exit code. As in the Docker
// CLI, an invalid flag exits with 125, and any other error with 1.
static int run_command(const Invocation& invocation, const Command& command, const std::string& command_path,
                       std::span<const std::string> argv) {
  const auto usage_error = [&](const std::string& message, int code) {
    return report_usage_error(message, usage_line(command, command_path), command_path, code);
  };
  const Flag help[] = {{"help", 0, FlagType::kBool, ""}};
  std::vector<Flags> flag_sets(command.flags.begin(), command.flags.end());
  flag_sets.emplace_back(help);

  std::string deprecation_notices;
  auto args = parse_args(argv, flag_sets, command.stops_at_positional, deprecation_notices, command.name);
  if (!args) return usage_error(args.error().message, 125);
  if (args->get_bool("help")) return print_text(command_help(command, command_path));
  if (const auto valid = validate_flags(command, *args); !valid)
    return usage_error(valid.error().message, 125);
  std::fputs(deprecation_notices.c_str(), stdout);
  if (const std::string problem = check_argument_count(command, args->positional.size()); !problem.empty())
    return usage_error(invocation.program + ": '" + command_path + "' " + problem, 1);

  const auto exit_code = execute(invocation, command, command_path, std::move(*args));
  if (exit_code) return *exit_code;
  // If the reader of the output has gone, the client exits silently, as other programs in a pipeline do.
  if (output_pipe_broke()) exit_by_sigpipe();
  print_error(exit_code.error().message);
  return 1;
}

// Compose parses its own arguments, because it also takes flags before its subcommand.
static int run_compose_command(const Invocation& invocation, const std::vector<std::string>& argv) {
  const client::Config config = client::Config::load(invocation.global.get("config"));
  const client::ConnectionOptions connection = read_connection_options(invocation.global);
  const auto address = client::resolve_address(config, connection);
  if (!address) {
    print_error(address.error().message);
    return 1;
  }
  const client::Client client = make_client(invocation, config, *address);
  return compose::run_compose({client, config, invocation.bin_dir, connection}, argv);
}

// Handles a group without a subcommand, such as `panal container`. `rest` is empty or starts with a flag.
static int show_group(const Invocation& invocation, const std::string& group,
                      const std::vector<std::string>& rest) {
  const std::string command_path = invocation.program + " " + group;
  if (!rest.empty() && rest[0] != "--help")
    return report_usage_error("unknown flag: " + rest[0], "Usage:  " + command_path + " COMMAND",
                              command_path, 125);
  std::fputs(group_help(group, invocation.program).c_str(), rest.empty() ? stderr : stdout);
  return 0;
}

// Runs the command that `args` starts with, and returns its exit code. A built-in command takes precedence
// over a CLI plugin. The exception is an installed buildx plugin, because it has more subcommands than the
// built-in `buildx` aliases.
static int dispatch(const Invocation& invocation, const std::vector<std::string>& args) {
  const std::string& name = args[0];
  const std::vector<std::string> rest(args.begin() + 1, args.end());
  const std::string config_dir = invocation.global.get("config");
  if (name == "daemon") return exec_daemon(rest, invocation.bin_dir);
  if (name == "lab")
    return run_lab_command(rest, invocation.bin_dir,
                           {config_dir, read_connection_options(invocation.global)});
  if (name == "compose") return run_compose_command(invocation, rest);

  // This returns only if the plugin is not installed.
  const auto try_plugin = [&] { run_plugin(name, invocation.argv, client::Config::load(config_dir)); };
  if (name == "buildx") try_plugin();
  std::vector<std::string> command_args = args;
  if (const Command* command = find_command(command_args)) {
    // find_command() has removed the command's name from `command_args`. Messages show it as it was typed.
    const std::string typed = join(std::span(args).first(args.size() - command_args.size()), " ");
    return run_command(invocation, *command, invocation.program + " " + typed, command_args);
  }
  const std::string group = find_group(command_args);
  if (!group.empty() && (command_args.empty() || command_args[0].starts_with('-')))
    return show_group(invocation, group, command_args);
  try_plugin();
  return report_unknown_command(invocation, args, group, command_args[0]);
}

// Runs the hidden commands behind shell completion, `migrate`, `deploy` and the generated documentation.
// Returns nullopt for any other command.
static std::optional<int> run_hidden_command(const Invocation& invocation) {
  const std::vector<std::string>& argv = invocation.argv;
  if (argv.empty()) return std::nullopt;
  if (argv[0] == "__complete") {
    if (argv.size() > 2 && argv[1] == "lab") return complete_lab({argv.begin() + 2, argv.end()});
    if (argv.size() > 2 && argv[1] == "daemon")
      return complete_daemon(invocation.bin_dir + "/panald", argv.back());
    return complete({argv.begin() + 1, argv.end()});
  }
  if (argv[0] == "__migrate-agent") return migration::run_agent(invocation.bin_dir);
  if (argv[0] == "__migrate-guard") return migration::run_guard(invocation.bin_dir);
  if (argv[0] == "__home") return home::run_home_agent(invocation.bin_dir, std::span(argv).subspan(1));
  if (argv[0] == "__project") return browser::run_browser_agent();
  if (argv[0] == "__git") return git::run_git_agent(std::span(argv).subspan(1));
  if (argv[0] != "__reference") return std::nullopt;
  const bool is_markdown = argv.size() == 2 && argv[1] == "markdown";
  return print_text(is_markdown ? markdown_reference() : all_commands_help() + compose::reference_text());
}

static Result<Args> parse_global_flags(const std::vector<std::string>& argv) {
  std::string deprecation_notices;
  TRY(Args global,
      parse_args(argv, std::array{global_flags()}, /*stop_at_positional=*/true, deprecation_notices));
  if (global.get_list("host").size() > 1)
    return invalid_flag_value("-H, --host", global.get("host"), "specify only one -H");
  return global;
}

// Returns the directory of Panal's executables. /proc may belong to another PID namespace, so AT_EXECFN is
// the fallback.
static std::string find_bin_dir() {
  std::error_code error;
  auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): getauxval() returns addresses as integers.
  if (error) program = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (error) program = std::filesystem::weakly_canonical(program, error);
  return program.parent_path();
}

// The name of the executable selects the behavior. Under the name docker-compose, the arguments are rewritten
// to those of `docker compose`.
static Invocation read_invocation(int argc, char** argv) {
  const std::string invoked_as = std::filesystem::path(argc > 0 ? argv[0] : "panal").filename();
  const bool is_compose = invoked_as == "docker-compose";
  const std::vector<std::string> args(argv + (argc > 0), argv + argc);
  return {.program = invoked_as == "docker" || is_compose ? "docker" : "panal",
          .bin_dir = find_bin_dir(),
          .argv = is_compose ? compose::translate_standalone_args(args) : args};
}

static int run(int argc, char** argv) {
  // A broken connection must be an ordinary error. Commands raise SIGPIPE themselves if stdout is closed.
  ::signal(SIGPIPE, SIG_IGN);
  register_lab(make_lab_handler, find_lab_host);
  Invocation invocation = read_invocation(argc, argv);
  if (const auto exit_code = run_hidden_command(invocation)) return *exit_code;

  const std::string& program = invocation.program;
  auto global = parse_global_flags(invocation.argv);
  if (!global)
    return report_usage_error(global.error().message, "Usage:  " + program + " [OPTIONS] COMMAND [ARG...]",
                              program, 125);
  // The flag overrides the variable, also for child processes.
  if (global->has("tlsverify") && !global->get_bool("tlsverify")) ::unsetenv("DOCKER_TLS_VERIFY");
  if (global->get_bool("version")) return print_text(version_line() + "\n");

  // Both `panal help COMMAND` and `panal --help COMMAND` mean `panal COMMAND --help`.
  std::vector<std::string> args = global->positional;
  const bool is_help_command = !args.empty() && args[0] == "help";
  if (is_help_command) args.erase(args.begin());
  if (args.empty()) return print_text(root_help(program));
  if (is_help_command || global->get_bool("help")) args.emplace_back("--help");
  invocation.global = std::move(*global);
  return dispatch(invocation, args);
}

static int run_and_report(int argc, char** argv) {
  try {
    const int code = run(argc, argv);
    if (code == 0) flush_or_exit();
    return code;
  } catch (const std::exception& error) {
    // Boost.JSON throws when a response lacks a member or has one of another type.
    print_error(std::string("unexpected error: ") + error.what());
    return 1;
  }
}

}  // namespace panal::cli

// Exit handlers would free what detached threads still use, such as OpenSSL's state under a TLS relay.
int main(int argc, char** argv) {
  const int code = panal::cli::run_and_report(argc, argv);
  std::fflush(stdout);
  std::_Exit(code);
}
