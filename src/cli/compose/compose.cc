#include "cli/compose/compose.h"

#include <algorithm>
#include <cstdio>

#include "base/suggest.h"
#include "base/text.h"
#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/command/unsupported.h"
#include "cli/compose/containers.h"
#include "cli/compose/dry_run.h"

namespace panal::compose {
namespace {

using cli::Flag;
using cli::Kind;

constexpr Flag kGlobal[] = {
    {"file", 'f', Kind::kList,
     "Compose file, or - for stdin; repeat to merge several (default: compose.yaml or docker-compose.yml)"},
    {"project-name", 'p', Kind::kText,
     "Name of the project (default: the name in the file, or the directory name)"},
    {"project-directory", 0, Kind::kText,
     "Base directory for relative paths (default: the directory of the first Compose file)"},
    {"env-file", 0, Kind::kList, "Read variables for interpolation from this file instead of .env"},
    {"profile", 0, Kind::kList, "Enable the services of this profile, or of all profiles with \"*\""},
    {"all-resources", 0, Kind::kSwitch,
     "Include networks, volumes, secrets and configs that no service uses"},
    {"ansi", 0, Kind::kText, "When to use colors: never, always or auto (default auto)"},
    {"compatibility", 0, Kind::kSwitch, "Use _ instead of - in container names, as Compose 1 does"},
    {"dry-run", 0, Kind::kSwitch, "Show what the command would do without changing anything"},
    {"parallel", 0, Kind::kInteger, "Maximum number of concurrent operations (default -1, unlimited)"},
    {"progress", 0, Kind::kText,
     "Format of the progress output: auto, tty, plain, json or quiet (default auto)"},
    {"help", 'h', Kind::kSwitch, "Show this help"},
    {"version", 'v', Kind::kSwitch, "Show the Compose version"},
};

// What each command has beside its own.
constexpr Flag kEverywhere[] = {
    {"dry-run", 0, Kind::kSwitch, "Show what the command would do without changing anything"},
    {"help", 'h', Kind::kSwitch, "Show this help"},
};
// They are about programs that run, which nobody can rehearse.
constexpr std::string_view kNotRehearsed[] = {"attach", "exec", "run", "wait", "watch"};

std::string help(const std::string& program) {
  const cli::Command all{
      "compose", "", "COMMAND", "Run multi-container applications from Compose files", {kGlobal}};
  std::string out = cli::command_help(all, program + " compose");
  std::string commands = "\nCommands:\n";
  for (const Verb& verb : verbs()) {
    std::string name(verb.name);
    name.resize(12, ' ');
    commands += "  " + name + std::string(verb.help) + "\n";
  }
  out.insert(out.find("\nOptions:"), commands);
  return out + "\nRun '" + program + " compose COMMAND --help' for more information on a command.\n";
}

int refuse(const std::string& text) {
  std::fprintf(stderr, "%s\n", text.c_str());
  return 1;
}

}  // namespace

cli::Command as_command(const Verb& verb) {
  return {verb.name, "", verb.arguments, verb.help, verb.flags, nullptr, verb.ends_flags};
}

std::vector<cli::Flags> flags_of(const Verb& verb) {
  std::vector<cli::Flags> out(verb.flags.begin(), verb.flags.end());
  out.emplace_back(kEverywhere);
  return out;
}

cli::Flags global_flags() { return kGlobal; }

std::string reference() {
  std::string out = help("panal") + "\n";
  for (const Verb& verb : verbs())
    out += cli::command_help(as_command(verb), "panal compose " + std::string(verb.name)) + "\n";
  return out;
}

static int rehearse(const Verb& verb, const Call& call) {
  if (std::ranges::find(kNotRehearsed, verb.name) != std::end(kNotRehearsed))
    return refuse("--dry-run is not supported with " + std::string(verb.name));
  manners().rehearses = true;
  Rehearsal rehearsal(call.api);
  Call rehearsed{rehearsal.api(), call.wish, call.args, call.origin, call.ansi};
  const auto done = verb.run(rehearsed);
  return done ? *done : refuse(done.error().message);
}

static int run_verb(const Verb& verb, const std::vector<std::string>& words, Call call,
                    const std::string& program, bool rehearses) {
  const std::string typed = program + " compose " + std::string(verb.name);
  const cli::Command command = as_command(verb);
  const std::vector<cli::Flags> tables = flags_of(verb);
  std::string notes;
  auto args = cli::parse_line(words, tables, verb.ends_flags, notes);
  if (!args) {
    const std::string name = "compose " + std::string(verb.name);
    return refuse(cli::with_reason(name, args.error().message) + "\n\n" + cli::usage_line(command, typed));
  }
  if (args->on("help")) {
    std::fputs(cli::command_help(command, typed).c_str(), stdout);
    return 0;
  }
  if (const std::string wrong = cli::wrong_count(command, args->words.size()); !wrong.empty())
    return refuse("'" + typed + "' " + wrong + "\n\n" + cli::usage_line(command, typed));
  call.args = std::move(*args);
  if (rehearses || call.args.on("dry-run")) return rehearse(verb, call);
  const auto done = verb.run(call);
  return done ? *done : refuse(done.error().message);
}

// What stands before the command and is about all of it.
static Result<> take_manners(const Args& global, Call& call) {
  const auto chosen = [&](const char* flag, const char* variable) {
    const auto own = call.wish.shell.find(variable);
    return global.has(flag) || own == call.wish.shell.end() ? global.get(flag) : own->second;
  };
  call.ansi = chosen("ansi", "COMPOSE_ANSI");
  if (!call.ansi.empty() && call.ansi != "never" && call.ansi != "always" && call.ansi != "auto")
    return fail(Code::kInvalid,
                "invalid value for --ansi: \"" + call.ansi + "\": must be never, always or auto");
  const std::string progress = chosen("progress", "COMPOSE_PROGRESS");
  constexpr std::string_view kWays[] = {"", "auto", "tty", "plain", "json", "quiet"};
  if (std::ranges::find(kWays, progress) == std::end(kWays))
    return fail(Code::kInvalid, "invalid value for --progress: \"" + progress +
                                    "\": must be auto, tty, plain, json or quiet");
  manners().is_quiet = progress == "quiet";
  manners().tells_json = progress == "json";
  // Builds are programs of their own, and find out about terminals themselves.
  if (progress == "plain" || progress == "json" || progress == "quiet")
    ::setenv("BUILDKIT_PROGRESS", progress == "json" ? "rawjson" : progress.c_str(), 1);
  const auto limit = parse_int(chosen("parallel", "COMPOSE_PARALLEL_LIMIT")).value_or(-1);
  manners().most_at_once = limit > 0 ? static_cast<size_t>(limit) : 0;
  if (global.on("compatibility")) call.wish.shell["COMPOSE_COMPATIBILITY"] = "true";
  return {};
}

int run_compose(const Api& api, const std::vector<std::string>& words, const Origin& origin) {
  const std::string program = origin.program.substr(origin.program.rfind('/') + 1);
  std::string notes;
  const auto global = cli::parse_line(words, std::array{cli::Flags(kGlobal)}, true, notes);
  if (!global) return refuse(global.error().message);
  const bool asks_version = global->on("version");
  if (!asks_version && (global->words.empty() || global->on("help"))) {
    std::fputs(help(program).c_str(), stdout);
    return 0;
  }
  const std::string name = asks_version ? "version" : global->words[0];
  const auto verb = std::ranges::find(verbs(), name, &Verb::name);
  if (verb == verbs().end()) {
    if (const std::string_view why = cli::why_missing({"compose", name}); !why.empty())
      return refuse(program + " compose " + name + " is not supported: " + std::string(why));
    std::vector<std::string> known;
    for (const Verb& each : verbs()) known.emplace_back(each.name);
    return refuse("unknown command: " + program + " compose " + name + did_you_mean(name, known));
  }
  Call call{api, wish_of(*global), {}, origin, {}};
  if (const auto fits = take_manners(*global, call); !fits) return refuse(fits.error().message);
  const size_t own = asks_version ? 0 : 1;
  return run_verb(*verb, {global->words.begin() + static_cast<long>(own), global->words.end()},
                  std::move(call), program, global->on("dry-run"));
}

}  // namespace panal::compose
