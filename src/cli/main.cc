// The entry point of `panal`. It parses the global flags and dispatches to a built-in command, Compose, the
// lab, a CLI plugin or panald.
#define FMT_HEADER_ONLY  // Avoids loading the shared library at startup.
#include <fmt/format.h>
#include <signal.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/suggest.h"
#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/command/session.h"
#include "cli/command/unsupported.h"
#include "cli/completion.h"
#include "cli/compose/compose.h"
#include "cli/compose/standalone.h"
#include "cli/lab_command.h"
#include "cli/markdown_reference.h"
#include "cli/options/validation.h"
#include "cli/plugins.h"
#include "cli/system/client_version.h"
#include "cli/terminal/stdio.h"
#include "cli/ui/ui.h"

namespace panal::cli {

// Emits fmt::vformat in this file, so that other files do not resolve it from the shared library.
[[gnu::used]] static std::string (*const kFormat)(fmt::string_view, fmt::format_args) = fmt::vformat;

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

static int exec_daemon(std::vector<std::string> daemon_args, const std::string& bin_dir) {
  std::vector<char*> argv = {const_cast<char*>("panald")};
  for (auto& arg : daemon_args) argv.push_back(arg.data());
  argv.push_back(nullptr);
  ::execv((bin_dir + "/panald").c_str(), argv.data());
  std::perror("panal: failed to start panald");
  return 1;
}

// Returns a "Did you mean" line for an unknown command, or an empty string. A subcommand of the same name
// wins over a similar spelling, so "scale" suggests "service scale".
static std::string suggest_command(const std::vector<std::string>& args, const std::string& program) {
  const bool in_group = !group_description(args[0]).empty() && args.size() > 1;
  std::vector<std::string> candidates;
  if (!in_group) candidates = {"compose", "daemon", "lab"};  // These are not in the command tables.
  const std::string& unknown = args[in_group ? 1 : 0];
  for (const CommandTable& table : all_commands())
    for (const Command& command : table) {
      const std::string name = shortest_name(command);
      if (in_group && command.name.starts_with(args[0] + " "))
        candidates.emplace_back(command.name.substr(args[0].size() + 1));
      if (!in_group && command.name.ends_with(" " + unknown))
        return "\nDid you mean '" + program + " " + std::string(command.name) + "'?";
      if (!in_group) candidates.push_back(name.substr(0, name.find(' ')));
    }
  const std::string suggestion = closest_command_word(unknown, candidates);
  if (suggestion.empty()) return "";
  return "\nDid you mean '" + program + " " + (in_group ? args[0] + " " : "") + suggestion + "'?";
}

static int report_unknown_command(const std::vector<std::string>& args, const std::string& program) {
  if (const std::string_view reason = explain_unsupported_command(args); !reason.empty()) {
    print_error(program + " " + args[0] + " is not supported: " + std::string(reason));
    return 1;
  }
  const bool in_group = !group_description(args[0]).empty() && args.size() > 1;
  const std::string command_path = program + " " + args[0] + (in_group ? " " + args[1] : "");
  return report_usage_error(program + ": unknown command: " + command_path + suggest_command(args, program),
                            in_group ? "Usage:  " + program + " " + args[0] + " COMMAND" : "",
                            in_group ? program + " " + args[0] : program, 1);
}

static ConnectionOptions read_connection_options(const Args& args) {
  return {args.get("host"),           args.get("context"),   args.get_bool("tls") || args.has("tlsverify"),
          args.get_bool("tlsverify"), args.get("tlscacert"), args.get("tlscert"),
          args.get("tlskey")};
}

static int run_command(const Command& command, std::span<const std::string> argv, const Args& global,
                       const std::string& program, const std::string& command_path,
                       const std::string& bin_dir) {
  std::string deprecation_notices;
  const Flag help[] = {{"help", 0, FlagType::kBool, ""}};
  std::vector<Flags> tables(command.flags.begin(), command.flags.end());
  tables.push_back(help);
  auto args = parse_args(argv, tables, command.stops_at_positional, deprecation_notices);
  if (!args)
    return report_usage_error(explain_unsupported_flag(command.name, args.error().message),
                              usage_line(command, command_path), command_path, 125);
  if (args->get_bool("help")) return print_text(command_help(command, command_path));
  if (const auto valid = validate_flags(command, *args); !valid)
    return report_usage_error(valid.error().message, usage_line(command, command_path), command_path, 125);
  std::fputs(deprecation_notices.c_str(), stdout);
  if (const std::string count_error = check_argument_count(command, args->positional.size());
      !count_error.empty())
    return report_usage_error(program + ": '" + command_path + "' " + count_error,
                              usage_line(command, command_path), command_path, 1);
  Config config = Config::load(global.get("config"));
  const ConnectionOptions connection = read_connection_options(global);
  auto address = resolve_address(config, connection);
  if (address) address->docker_wording = program == "docker";
  const bool works_without_daemon = command.name.starts_with("context ") || command.name == "completion";
  if (!address && !works_without_daemon) {
    print_error(address.error().message);
    return 1;
  }
  Client client(address ? *address : Address{}, config.headers(), get_env("DOCKER_API_VERSION"));
  Session session{program,          command_path,      bin_dir,    command,
                  std::move(*args), std::move(config), connection, std::move(client)};
  const auto exit_code = command.run(session);
  if (exit_code) return *exit_code;
  if (output_pipe_broke()) exit_by_sigpipe();
  print_error(exit_code.error().message);
  return 1;
}

// Compose parses its own arguments, because it also takes flags before its subcommand.
static int run_compose_command(const std::vector<std::string>& args, const Args& global,
                               const std::string& program, const std::string& bin_dir) {
  const Config config = Config::load(global.get("config"));
  const ConnectionOptions connection = read_connection_options(global);
  auto address = resolve_address(config, connection);
  if (!address) {
    print_error(address.error().message);
    return 1;
  }
  address->docker_wording = program == "docker";
  Client client(*address, config.headers(), get_env("DOCKER_API_VERSION"));
  return compose::run_compose({client, config, bin_dir, connection}, {args.begin() + 1, args.end()});
}

// Returns the directory of Panal's executables. /proc may belong to another PID namespace, so AT_EXECFN is
// the fallback.
static std::string find_bin_dir() {
  std::error_code error;
  auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) program = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (error) program = std::filesystem::weakly_canonical(program, error);
  return program.parent_path();
}

static int run(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  register_lab(make_lab_handler, find_lab_host);
  const std::string bin_dir = find_bin_dir();
  const std::string invoked_as = std::filesystem::path(argc > 0 ? argv[0] : "panal").filename();
  const bool is_compose = invoked_as == "docker-compose";
  const std::string program = invoked_as == "docker" || is_compose ? "docker" : "panal";
  const std::vector<std::string> raw_args(argv + (argc > 0), argv + argc);
  const std::vector<std::string> all_args =
      is_compose ? compose::translate_standalone_args(raw_args) : raw_args;
  if (all_args.size() > 2 && all_args[0] == "__complete" && all_args[1] == "lab")
    return complete_lab({all_args.begin() + 2, all_args.end()});
  if (all_args.size() > 2 && all_args[0] == "__complete" && all_args[1] == "daemon")
    return complete_daemon(bin_dir + "/panald", all_args.back());
  if (!all_args.empty() && all_args[0] == "__complete")
    return complete({all_args.begin() + 1, all_args.end()});
  if (all_args.size() == 2 && all_args[0] == "__reference" && all_args[1] == "markdown")
    return print_text(markdown_reference());
  if (!all_args.empty() && all_args[0] == "__reference")
    return print_text(all_commands_help() + compose::reference_text());

  std::string deprecation_notices;
  const auto global = parse_args(all_args, std::array{global_flags()}, true, deprecation_notices);
  if (!global)
    return report_usage_error(global.error().message, "Usage:  " + program + " [OPTIONS] COMMAND [ARG...]",
                              program, 125);
  if (global->get_list("host").size() > 1)
    return report_usage_error(
        "invalid argument \"" + global->get("host") + "\" for \"-H, --host\" flag: specify only one -H",
        "Usage:  " + program + " [OPTIONS] COMMAND [ARG...]", program, 125);
  // The flag overrides the variable, also for child processes.
  if (global->has("tlsverify") && !global->get_bool("tlsverify")) ::unsetenv("DOCKER_TLS_VERIFY");
  std::vector<std::string> args = global->positional;
  if (global->get_bool("version")) return print_text(version_line() + "\n");
  const bool wants_help = global->get_bool("help") || (!args.empty() && args[0] == "help");
  if (!args.empty() && args[0] == "help") args.erase(args.begin());
  if (args.empty()) return print_text(root_help(program));
  if (wants_help) args.push_back("--help");
  if (args[0] == "daemon") return exec_daemon({args.begin() + 1, args.end()}, bin_dir);
  if (args[0] == "lab")
    return run_lab_command({args.begin() + 1, args.end()}, bin_dir,
                           {global->get("config"), read_connection_options(*global)});

  if (args[0] == "compose") return run_compose_command(args, *global, program, bin_dir);

  const Config config = args[0] == "buildx" ? Config::load(global->get("config")) : Config();
  // Returns only if the plugin is not installed.
  if (args[0] == "buildx") run_plugin(args[0], all_args, config);
  std::vector<std::string> rest = args;
  if (const Command* command = find_command(rest)) {
    std::string raw_args = program;
    for (size_t i = 0; i < args.size() - rest.size(); ++i) raw_args += " " + args[i];
    return run_command(*command, rest, *global, program, raw_args, bin_dir);
  }
  if (!group_description(args[0]).empty() && (args.size() == 1 || args[1].starts_with('-'))) {
    const bool wants_help_text = args.size() > 1 && args[1] == "--help";
    if (args.size() > 1 && !wants_help_text)
      return report_usage_error("unknown flag: " + args[1], "Usage:  " + program + " " + args[0] + " COMMAND",
                                program + " " + args[0], 125);
    std::fputs(group_help(args[0], program).c_str(), wants_help_text ? stdout : stderr);
    return 0;
  }
  run_plugin(args[0], all_args, Config::load(global->get("config")));
  return report_unknown_command(args, program);
}

}  // namespace panal::cli

int main(int argc, char** argv) {
  try {
    const int code = panal::cli::run(argc, argv);
    if (code == 0) panal::cli::flush_or_exit();
    return code;
  } catch (const std::exception& error) {
    // Boost.JSON throws when a response lacks a member or has one of another type.
    panal::cli::print_error(std::string("unexpected error: ") + error.what());
    return 1;
  }
}
