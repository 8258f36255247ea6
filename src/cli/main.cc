// panal: the command line. `panal daemon` becomes panald, `panal lab` is the playground, the rest speaks to
// an engine.
#define FMT_HEADER_ONLY  // with it inside, one library less is loaded before anything is done
#include <fmt/format.h>
#include <signal.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/command/session.h"
#include "cli/command/suggest.h"
#include "cli/command/unsupported.h"
#include "cli/commands.h"
#include "cli/completion.h"
#include "cli/compose/compose.h"
#include "cli/compose/standalone.h"
#include "cli/markdown_reference.h"
#include "cli/options/validation.h"
#include "cli/plugins.h"
#include "cli/stack/deploy.h"
#include "cli/system/client_version.h"
#include "cli/terminal/stdio.h"
#include "cli/ui/ui.h"

namespace panal::cli {

/// Other files call it, and would find it in the library.
[[gnu::used]] static std::string (*const kFormat)(fmt::string_view, fmt::format_args) = fmt::vformat;

/// To stdout; the exit code of what succeeds.
static int say(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return 0;
}

static int refuse(const std::string& what, const std::string& usage, const std::string& typed, int code) {
  complain(what + "\n\n" + (usage.empty() ? "" : usage + "\n\n") + "Run '" + typed +
           " --help' for more information");
  return code;
}

static int become_daemon(std::vector<std::string> words, const std::string& folder) {
  std::vector<char*> args = {const_cast<char*>("panald")};
  for (auto& word : words) args.push_back(word.data());
  args.push_back(nullptr);
  ::execv((folder + "/panald").c_str(), args.data());
  std::perror("panal: failed to start panald");
  return 1;
}

/// Commands that end as the unknown word does: for "scale" these are "service scale".
static std::string meant_by(const std::vector<std::string>& words, const std::string& program) {
  const bool in_group = !group_help(words[0]).empty() && words.size() > 1;
  std::vector<std::string> known;
  if (!in_group) known = {"compose", "daemon", "lab"};  // with tables of their own
  const std::string& typed = words[in_group ? 1 : 0];
  for (const Table& table : all_commands())
    for (const Command& command : table) {
      const std::string name = shortest_name(command);
      if (in_group && command.name.starts_with(words[0] + " "))
        known.emplace_back(command.name.substr(words[0].size() + 1));
      if (!in_group && command.name.ends_with(" " + typed))
        return "\nDid you mean '" + program + " " + std::string(command.name) + "'?";
      if (!in_group) known.push_back(name.substr(0, name.find(' ')));
    }
  const std::string near = nearest(typed, known);
  if (near.empty()) return "";
  return "\nDid you mean '" + program + " " + (in_group ? words[0] + " " : "") + near + "'?";
}

static int unknown_command(const std::vector<std::string>& words, const std::string& program) {
  if (const std::string_view why = why_missing(words); !why.empty()) {
    complain(program + " " + words[0] + " is not supported: " + std::string(why));
    return 1;
  }
  const bool in_group = !group_help(words[0]).empty() && words.size() > 1;
  const std::string typed = program + " " + words[0] + (in_group ? " " + words[1] : "");
  return refuse(program + ": unknown command: " + typed + meant_by(words, program),
                in_group ? "Usage:  " + program + " " + words[0] + " COMMAND" : "",
                in_group ? program + " " + words[0] : program, 1);
}

static EngineChoice choice_of(const Args& args) {
  return {args.get("host"),     args.get("context"),   args.on("tls") || args.has("tlsverify"),
          args.on("tlsverify"), args.get("tlscacert"), args.get("tlscert"),
          args.get("tlskey")};
}

static int run_command(const Command& command, std::span<const std::string> words, const Args& global,
                       const std::string& program, const std::string& typed, const std::string& folder) {
  std::string notes;
  const Flag help[] = {{"help", 0, Kind::kSwitch, ""}};
  std::vector<Flags> tables(command.flags.begin(), command.flags.end());
  tables.push_back(help);
  auto args = parse_line(words, tables, command.ends_flags, notes);
  if (!args)
    return refuse(with_reason(command.name, args.error().message), usage_line(command, typed), typed, 125);
  if (args->on("help")) return say(command_help(command, typed));
  if (const auto valid = validate_flags(command, *args); !valid)
    return refuse(valid.error().message, usage_line(command, typed), typed, 125);
  std::fputs(notes.c_str(), stdout);
  if (const std::string wrong = wrong_count(command, args->words.size()); !wrong.empty())
    return refuse(program + ": '" + typed + "' " + wrong, usage_line(command, typed), typed, 1);
  Config config = Config::load(global.get("config"));
  const EngineChoice choice = choice_of(global);
  auto address = choose_engine(config, choice);
  if (address) address->as_docker = program == "docker";
  const bool needs_none = command.name.starts_with("context ") || command.name == "completion";
  if (!address && !needs_none) {
    complain(address.error().message);
    return 1;
  }
  Engine engine(address ? *address : Address{}, config.headers(), environment("DOCKER_API_VERSION"));
  Session session{program,           typed,  folder,           command, std::move(*args),
                  std::move(config), choice, std::move(engine)};
  const auto done = command.run(session);
  if (done) return *done;
  if (output_pipe_broke()) exit_by_sigpipe();
  complain(done.error().message);
  return 1;
}

/// Projects have flags of their own, also before the verb.
static int start_compose(const std::vector<std::string>& words, const Args& global,
                         const std::string& program, const std::string& folder) {
  const Config config = Config::load(global.get("config"));
  const EngineChoice choice = choice_of(global);
  auto address = choose_engine(config, choice);
  if (!address) {
    complain(address.error().message);
    return 1;
  }
  address->as_docker = program == "docker";
  Engine engine(*address, config.headers(), environment("DOCKER_API_VERSION"));
  return run_compose(engine, config, {words.begin() + 1, words.end()},
                     {folder + "/panal", engine_flags(config, choice)});
}

/// Where Panal's programs lie; /proc may be another namespace's.
static std::string own_folder() {
  std::error_code error;
  auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) program = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (error) program = std::filesystem::weakly_canonical(program, error);
  return program.parent_path();
}

static int run(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  offer_playground(lab_playground, lab_engine);
  const std::string folder = own_folder();
  const std::string called = std::filesystem::path(argc > 0 ? argv[0] : "panal").filename();
  const bool is_compose = called == "docker-compose";
  const std::string program = called == "docker" || is_compose ? "docker" : "panal";
  const std::vector<std::string> typed(argv + (argc > 0), argv + argc);
  const std::vector<std::string> all = is_compose ? compose::words_of_standalone(typed) : typed;
  if (all.size() > 2 && all[0] == "__complete" && all[1] == "lab")
    return complete_lab({all.begin() + 2, all.end()});
  if (all.size() > 2 && all[0] == "__complete" && all[1] == "daemon")
    return complete_daemon(folder + "/panald", all.back());
  if (!all.empty() && all[0] == "__complete") return complete({all.begin() + 1, all.end()});
  if (all.size() == 2 && all[0] == "__reference" && all[1] == "markdown") return say(markdown_reference());
  if (!all.empty() && all[0] == "__reference") return say(reference() + compose::reference());

  std::string notes;
  const auto global = parse_line(all, std::array{global_flags()}, true, notes);
  if (!global)
    return refuse(global.error().message, "Usage:  " + program + " [OPTIONS] COMMAND [ARG...]", program, 125);
  if (global->all("host").size() > 1)
    return refuse(
        "invalid argument \"" + global->get("host") + "\" for \"-H, --host\" flag: specify only one -H",
        "Usage:  " + program + " [OPTIONS] COMMAND [ARG...]", program, 125);
  // The flag overrides the variable, also for the processes that this one starts.
  if (global->has("tlsverify") && !global->on("tlsverify")) ::unsetenv("DOCKER_TLS_VERIFY");
  std::vector<std::string> words = global->words;
  if (global->on("version")) return say(version_line() + "\n");
  const bool asks = global->on("help") || (!words.empty() && words[0] == "help");
  if (!words.empty() && words[0] == "help") words.erase(words.begin());
  if (words.empty()) return say(front_page(program));
  if (asks) words.push_back("--help");
  if (words[0] == "daemon") return become_daemon({words.begin() + 1, words.end()}, folder);
  if (words[0] == "lab")
    return lab_command({words.begin() + 1, words.end()}, folder, {global->get("config"), choice_of(*global)});

  if (words[0] == "compose") return start_compose(words, *global, program, folder);

  const Config config = words[0] == "buildx" ? Config::load(global->get("config")) : Config();
  if (words[0] == "buildx") run_plugin(words[0], all, config);  // where it is installed
  std::vector<std::string> rest = words;
  if (const Command* command = find_command(rest)) {
    std::string typed = program;
    for (size_t i = 0; i < words.size() - rest.size(); ++i) typed += " " + words[i];
    return run_command(*command, rest, *global, program, typed, folder);
  }
  if (!group_help(words[0]).empty() && (words.size() == 1 || words[1].starts_with('-'))) {
    const bool wanted = words.size() > 1 && words[1] == "--help";
    if (words.size() > 1 && !wanted)
      return refuse("unknown flag: " + words[1], "Usage:  " + program + " " + words[0] + " COMMAND",
                    program + " " + words[0], 125);
    std::fputs(group_page(words[0], program).c_str(), wanted ? stdout : stderr);
    return 0;
  }
  run_plugin(words[0], all, Config::load(global->get("config")));
  return unknown_command(words, program);
}

}  // namespace panal::cli

int main(int argc, char** argv) {
  try {
    const int code = panal::cli::run(argc, argv);
    if (code == 0) panal::cli::flush_or_exit();
    return code;
  } catch (const std::exception& error) {
    // Boost.JSON throws when a response lacks a member or has one of another type.
    panal::cli::complain(std::string("unexpected error: ") + error.what());
    return 1;
  }
}
