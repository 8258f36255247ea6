#include "cli/compose/compose.h"

#include <algorithm>
#include <cstdio>

#include "base/suggest.h"
#include "base/text.h"
#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/command/unsupported.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/dry_run.h"

namespace panal::compose {

namespace {

using cli::Flag;
using cli::FlagType;

constexpr Flag kGlobalFlags[] = {
    {"file", 'f', FlagType::kStringList,
     "Compose file, or - for stdin; repeat to merge several (default: compose.yaml or docker-compose.yml)"},
    {"project-name", 'p', FlagType::kString,
     "Name of the project (default: the name in the file, or the directory name)"},
    {"project-directory", 0, FlagType::kString,
     "Base directory for relative paths (default: the directory of the first Compose file)"},
    {"env-file", 0, FlagType::kStringList, "Read variables for interpolation from this file instead of .env"},
    {"profile", 0, FlagType::kStringList,
     "Enable the services of this profile, or of all profiles with \"*\""},
    {"all-resources", 0, FlagType::kBool,
     "Include networks, volumes, secrets and configs that no service uses"},
    {"ansi", 0, FlagType::kString, "When to use colors: never, always or auto (default auto)"},
    {"compatibility", 0, FlagType::kBool, "Use _ instead of - in container names, as Compose 1 does"},
    {"dry-run", 0, FlagType::kBool, "Show what the command would do without changing anything"},
    {"parallel", 0, FlagType::kInt, "Maximum number of concurrent operations (default -1, unlimited)"},
    {"progress", 0, FlagType::kString,
     "Format of the progress output: auto, tty, plain, json or quiet (default auto)"},
    {"verbose", 0, FlagType::kBool, "Has no effect; accepted for compatibility with Docker Compose"},
    {"help", 'h', FlagType::kBool, "Show this help"},
    {"version", 'v', FlagType::kBool, "Show the Compose version"},
};

// These commands need running processes, so --dry-run does not apply.
constexpr std::string_view kNoDryRunCommands[] = {"attach", "exec", "run", "wait", "watch"};

std::string help() {
  const cli::Command root{
      "compose", "", "COMMAND", "Run multi-container applications from Compose files", {kGlobalFlags}};
  std::string out = cli::command_help(root, "panal compose");
  std::string commands = "\nCommands:\n";
  for (const Subcommand& subcommand : subcommands()) {
    std::string name(subcommand.name);
    name.resize(12, ' ');
    commands += "  " + name + std::string(subcommand.help) + "\n";
  }
  out.insert(out.find("\nOptions:"), commands);
  return out + "\nRun 'panal compose COMMAND --help' for more information on a command.\n";
}

// Prints the text to standard error and returns the exit code 1.
int fail_with_message(const std::string& text) {
  std::fprintf(stderr, "%s\n", text.c_str());
  return 1;
}

}  // namespace

cli::Flags global_flags() { return kGlobalFlags; }

std::string reference_text() {
  std::string out = help() + "\n";
  for (const Subcommand& subcommand : subcommands())
    out +=
        cli::command_help(to_cli_command(subcommand), "panal compose " + std::string(subcommand.name)) + "\n";
  return out;
}

// Runs the subcommand for --dry-run, with a client that only simulates changes.
static int run_dry(const Subcommand& subcommand, CommandContext& ctx) {
  if (std::ranges::find(kNoDryRunCommands, subcommand.name) != std::end(kNoDryRunCommands))
    return fail_with_message("--dry-run is not supported with " + std::string(subcommand.name));
  DryRun dry_run(ctx.client);
  ctx.client = dry_run.make_client();
  ctx.dry_run = true;
  const auto result = subcommand.run(ctx);
  return result ? *result : fail_with_message(result.error().message);
}

// Parses the subcommand's arguments, runs it and returns the exit code. `dry_run` is the global --dry-run
// flag, which may also follow the subcommand.
static int run_subcommand(const Subcommand& subcommand, const std::vector<std::string>& argv,
                          CommandContext ctx, bool dry_run) {
  const std::string command_path = "panal compose " + std::string(subcommand.name);
  const cli::Command command = to_cli_command(subcommand);
  const std::vector<cli::Flags> tables = flags_of(subcommand);
  std::string notes;
  auto args = cli::parse_args(argv, tables, subcommand.stops_at_first_arg, notes,
                              "compose " + std::string(subcommand.name));
  if (!args) return fail_with_message(args.error().message + "\n\n" + cli::usage_line(command, command_path));
  if (args->get_bool("help")) {
    std::fputs(cli::command_help(command, command_path).c_str(), stdout);
    return 0;
  }
  if (const std::string count_error = cli::check_argument_count(command, args->positional.size());
      !count_error.empty())
    return fail_with_message("'" + command_path + "' " + count_error + "\n\n" +
                             cli::usage_line(command, command_path));
  ctx.args = std::move(*args);
  if (dry_run || ctx.args.get_bool("dry-run")) return run_dry(subcommand, ctx);
  const auto result = subcommand.run(ctx);
  if (result) return *result;
  const int code = fail_with_message(result.error().message);
  return result.error().is(kBuildInterrupted) ? 130 : code;
}

// Applies the global flags that control output and concurrency, or their COMPOSE_* variables.
static Result<> apply_global_flags(const Args& global, CommandContext& ctx) {
  const auto flag_or_variable = [&](const char* flag, const char* variable) {
    const auto variable_entry = ctx.load_options.environment.find(variable);
    return global.has(flag) || variable_entry == ctx.load_options.environment.end() ? global.get(flag)
                                                                                    : variable_entry->second;
  };
  ctx.ansi = flag_or_variable("ansi", "COMPOSE_ANSI");
  if (!ctx.ansi.empty() && ctx.ansi != "never" && ctx.ansi != "always" && ctx.ansi != "auto")
    return fail(Code::kInvalid,
                "invalid value for --ansi: \"" + ctx.ansi + "\": must be never, always or auto");
  const std::string progress = flag_or_variable("progress", "COMPOSE_PROGRESS");
  constexpr std::string_view kProgressModes[] = {"", "auto", "tty", "plain", "json", "quiet"};
  if (std::ranges::find(kProgressModes, progress) == std::end(kProgressModes))
    return fail(Code::kInvalid, "invalid value for --progress: \"" + progress +
                                    "\": must be auto, tty, plain, json or quiet");
  if (progress == "quiet") ctx.progress = ProgressMode::kQuiet;
  if (progress == "json") ctx.progress = ProgressMode::kJson;
  // Builds run as child processes and detect the terminal themselves.
  if (progress == "plain" || progress == "json" || progress == "quiet")
    ::setenv("BUILDKIT_PROGRESS", progress == "json" ? "rawjson" : progress.c_str(), 1);
  const auto limit = parse_int(flag_or_variable("parallel", "COMPOSE_PARALLEL_LIMIT")).value_or(-1);
  ctx.all_resources = global.get_bool("all-resources");
  ctx.has_parallel_flag = global.has("parallel");
  ctx.max_parallel = limit > 0 ? static_cast<size_t>(limit) : 0;
  if (global.get_bool("compatibility")) ctx.load_options.environment["COMPOSE_COMPATIBILITY"] = "true";
  return {};
}

int run_compose(Context base, const std::vector<std::string>& argv) {
  std::string notes;
  // Parsing stops at the first positional argument, which is the subcommand.
  const auto global =
      cli::parse_args(argv, std::array{cli::Flags(kGlobalFlags)}, /*stop_at_positional=*/true, notes);
  if (!global) return fail_with_message(global.error().message);
  const bool wants_version = global->get_bool("version");
  if (!wants_version && (global->positional.empty() || global->get_bool("help"))) {
    std::fputs(help().c_str(), stdout);
    return 0;
  }
  const std::string name = wants_version ? "version" : global->positional[0];
  const auto subcommand = std::ranges::find(subcommands(), name, &Subcommand::name);
  if (subcommand == subcommands().end()) {
    if (const std::string_view reason = cli::explain_unsupported_command({"compose", name}); !reason.empty())
      return fail_with_message("panal compose " + name + " is not supported: " + std::string(reason));
    std::vector<std::string> known_names;
    for (const Subcommand& candidate : subcommands()) known_names.emplace_back(candidate.name);
    return fail_with_message("unknown command: panal compose " + name + did_you_mean(name, known_names));
  }
  CommandContext ctx{std::move(base), load_options_from(*global)};
  if (const auto applied = apply_global_flags(*global, ctx); !applied)
    return fail_with_message(applied.error().message);
  // The first positional argument is the subcommand's name, unless --version has selected the subcommand.
  const size_t skipped = wants_version ? 0 : 1;
  return run_subcommand(*subcommand,
                        {global->positional.begin() + static_cast<long>(skipped), global->positional.end()},
                        std::move(ctx), global->get_bool("dry-run"));
}

// Recognizes the forms "--file", "--file=x", "-f" and "-fx".
static const cli::Flag* find_spelled_flag(const std::string& arg, cli::Flags known) {
  const std::string name = arg.substr(0, arg.find('='));
  const auto found = std::ranges::find_if(known, [&](const cli::Flag& flag) {
    const bool is_letter = arg.size() > 1 && arg[1] != '-';
    return is_letter ? arg[1] == flag.shorthand : name == "--" + std::string(flag.name);
  });
  return found == known.end() ? nullptr : &*found;
}

static bool takes_next_arg(const cli::Flag& flag, const std::string& arg) {
  const bool has_value = arg.starts_with("--") ? arg.contains('=') : arg.size() > 2;
  return flag.type != cli::FlagType::kBool && !has_value;
}

std::vector<std::string> translate_standalone_args(std::span<const std::string> args) {
  std::vector<std::string> out;
  std::vector<std::string> compose_args = {"compose"};
  size_t pos = 0;
  while (pos < args.size() && args[pos].starts_with('-')) {
    const cli::Flag* flag = find_spelled_flag(args[pos], global_flags());
    const bool is_compose_flag = flag != nullptr;
    if (!is_compose_flag) flag = find_spelled_flag(args[pos], cli::global_flags());
    // Only the flags of `docker` go before "compose". An unknown flag goes to Compose, which rejects it.
    std::vector<std::string>& destination = is_compose_flag || !flag ? compose_args : out;
    const size_t count = flag && takes_next_arg(*flag, args[pos]) ? 2 : 1;
    for (const size_t end = std::min(pos + count, args.size()); pos < end; ++pos)
      destination.push_back(args[pos]);
  }
  out.insert(out.end(), compose_args.begin(), compose_args.end());
  out.insert(out.end(), args.begin() + static_cast<long>(pos), args.end());
  return out;
}

// Returns the services of the project that the command line selects, or none if it cannot be loaded.
static std::set<std::string> service_names(const Args& global, const std::string& subcommand) {
  std::set<std::string> out;
  LoadOptions options = load_options_from(global);
  options.skip_env_resolution = true;
  if (std::ranges::find(options.files, "-") != options.files.end())
    return out;  // Standard input is not available during completion.
  const auto project = load_project(options, read_project_file);
  if (!project) return out;
  for (const YamlNode* services : {&project->section("services"), &project->disabled_services}) {
    for (const YamlEntry& service : services->entries)
      // The arguments of `scale` have the form SERVICE=REPLICAS.
      out.insert(service.key + (subcommand == "scale" ? "=" : ""));
  }
  return out;
}

std::set<std::string> completions(const std::vector<std::string>& arguments, const std::string& last) {
  std::set<std::string> out;
  std::string ignored_notices;
  const bool wants_flags = last.starts_with('-');
  // Parsing stops at the first positional argument, which is the subcommand.
  const auto global =
      cli::parse_args(arguments, std::array{global_flags()}, /*stop_at_positional=*/true, ignored_notices);
  if (!global) return out;
  if (global->positional.empty()) {
    if (wants_flags) return cli::flag_names(std::array{global_flags()});
    for (const Subcommand& subcommand : subcommands()) out.emplace(subcommand.name);
    return out;
  }
  const auto subcommand = std::ranges::find(subcommands(), global->positional[0], &Subcommand::name);
  if (subcommand == subcommands().end()) return out;
  const std::vector<cli::Flags> flags = flags_of(*subcommand);
  if (wants_flags) return cli::flag_names(flags);
  const std::vector<std::string> rest(global->positional.begin() + 1, global->positional.end());
  const auto parsed = cli::parse_args(rest, flags, subcommand->stops_at_first_arg, ignored_notices);
  const bool wants_service =
      parsed &&
      cli::find_placeholder(to_cli_command(*subcommand), parsed->positional.size()).starts_with("SERVICE");
  return wants_service ? service_names(*global, std::string(subcommand->name)) : out;
}

}  // namespace panal::compose
