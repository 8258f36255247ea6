// panal lab: the playground's commands.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/commands.h"
#include "cli/completion.h"
#include "lab/image/copy.h"
#include "lab/lab.h"

namespace panal {

namespace {

struct Call {
  Lab& lab;
  Words words;  // after the command's name
  const Surroundings& around;
};

Result<int> list(const Call& call) {
  const Lab& lab = call.lab;
  std::vector<std::vector<std::string>> rows = {{"NODE", "ROLE AT START", "ADDRESS", "DAEMON", "SOCKET"}};
  for (const auto& n : lab.nodes())
    rows.push_back({n.name, n.manager ? "manager" : "worker", lab.address(n),
                    lab.alive(n) ? "pid " + std::to_string(n.daemon) : "stopped", "unix://" + lab.socket(n)});
  print_table(rows);
  return 0;
}

Result<int> up(const Call& call) {
  TRY(const auto args, parse_flags(call.words, {{"managers"}, {"workers"}}));
  const auto managers = parse_int(args.get("managers", "3"));
  const auto workers = parse_int(args.get("workers", "2"));
  if (!managers || !workers) return usage("--managers and --workers must be integers");
  TRYV(call.lab.up(static_cast<int>(*managers), static_cast<int>(*workers)));
  TRY(const int status, list(call));
  if (::isatty(1) != 0) std::puts("\nRun 'panal lab ui' to open the lab in a browser, with a guided tour.");
  return status;
}

Result<int> down(const Call& call) {
  TRYV(call.lab.down());
  return 0;
}

Result<int> add(const Call& call) {
  TRY(const auto args, parse_flags(call.words, {{"manager", 0, true}, {"alone", 0, true}}));
  TRY(const std::string name, call.lab.add({.manager = args.on("manager"), .alone = args.on("alone")}));
  std::puts(name.c_str());
  return 0;
}

Result<int> exec(const Call& call) {
  const Words& words = call.words;
  const bool marked = words.size() > 1 && words[1] == "--";
  const Words command(words.begin() + (marked ? 2 : 1), words.end());
  if (command.empty()) return usage("usage: panal lab exec NODE COMMAND [ARG...]");
  return call.lab.exec(words[0], command);
}

Result<int> logs(const Call& call) {
  TRY(const LabNode node, call.lab.find(call.words[0]));
  TRY(const std::string text, read_file(call.lab.log(node), 64 << 20));
  std::fputs(text.c_str(), stdout);
  return 0;
}

/// The socket of a node that speaks for the playground.
Result<std::string> speaking_engine(const Lab& lab) {
  const auto node = lab.speaker();
  if (!node) return fail(Code::kUnavailable, "no lab node is running; start one with `panal lab start NODE`");
  return "unix://" + lab.socket(*node);
}

Result<ImageSource> source_beside(const Lab& lab, const Surroundings& around) {
  cli::Config config = cli::Config::load(around.config);
  TRY(const cli::Address address, cli::choose_engine(config, around.engine));
  if (address.host.starts_with("unix://" + lab.folder() + "/"))
    return fail(Code::kInvalid,
                "cannot load images from inside a lab node; run `panal lab load` in a shell on the host");
  cli::Engine engine(address, config.headers(), cli::environment("DOCKER_API_VERSION"));
  return ImageSource{std::move(config), std::move(engine)};
}

/// One node gets them: the others take them from there when a service needs them.
Result<int> load(const Call& call) {
  TRY(const auto args, parse_flags(call.words, {{"input", 'i'}}));
  if (args.has("input") != args.words.empty())
    return usage(
        "usage: panal lab load IMAGE...   Copy images from the host's daemon\n       panal lab load -i FILE  "
        "  Load an archive created by `panal save`");
  TRY(const std::string host, speaking_engine(call.lab));
  cli::Engine target({.host = host}, {}, "");
  if (args.has("input")) {
    TRYV(load_image_file(args.get("input"), target));
    return 0;
  }
  TRY(ImageSource source, source_beside(call.lab, call.around));
  TRYV(copy_images(source, args.words, target, call.lab.folder()));
  return 0;
}

/// The page needs an engine that has it: here that of the playground itself.
Result<int> ui(const Call& call) {
  const Lab& lab = call.lab;
  TRY(const std::string host, speaking_engine(lab));
  Words all = {lab.program(), "--host", host, "ui", "--lab", lab.name()};
  all.insert(all.end(), call.words.begin(), call.words.end());
  std::vector<char*> argv;
  for (auto& word : all) argv.push_back(word.data());
  argv.push_back(nullptr);
  ::execv(argv[0], argv.data());
  return fail(sys_error(errno, "exec", all[0]));
}

/// For what has nothing to say when it is done.
template <class F>
auto quietly(F act) {
  return [act](const Call& call) -> Result<int> {
    TRYV(act(call.lab, call.words[0]));
    return 0;
  };
}

struct Verb {
  std::string_view name, arguments, help;
  std::function<Result<int>(const Call&)> run;
  std::string_view flags = "";

  bool needs_node() const { return arguments.starts_with("NODE"); }
  bool takes_images() const { return arguments.starts_with("IMAGE"); }
};

const std::vector<Verb>& verbs() {
  static const std::vector<Verb> kAll = {
      {"up", "[--managers N] [--workers N]", "Create the lab and start its swarm", up,
       "--managers --workers"},
      {"ls", "", "List the nodes with their addresses and API sockets", list},
      {"add", "[--manager] [--alone]", "Add a node to the lab", add, "--alone --manager"},
      {"rm", "NODE", "Remove a node from the swarm and delete it",
       quietly([](Lab& lab, const std::string& node) { return lab.remove(node); })},
      {"load", "IMAGE... | -i FILE", "Load images from the host's daemon or from an archive", load,
       "--input"},
      {"exec", "NODE COMMAND [ARG...]",
       "Run a command on a node, or on \"switch\", a client outside the swarm", exec},
      {"shell", "NODE", "Open a shell on a node, with DOCKER_HOST set to its daemon",
       [](const Call& call) { return call.lab.shell(call.words[0]); }},
      {"logs", "NODE", "Show the log of a node's daemon", logs},
      {"stop", "NODE", "Stop a node's daemon; its containers keep running",
       quietly([](Lab& lab, const std::string& node) { return lab.stop(node, SIGTERM); })},
      {"kill", "NODE", "Simulate a power loss by killing a node's daemon and containers",
       quietly([](Lab& lab, const std::string& node) { return lab.stop(node, SIGKILL); })},
      {"start", "NODE", "Start a stopped or killed node",
       quietly([](Lab& lab, const std::string& node) { return lab.start(node); })},
      {"cut", "NODE", "Simulate a network failure by disconnecting a node",
       quietly([](Lab& lab, const std::string& node) { return lab.link(node, false); })},
      {"heal", "NODE", "Reconnect a node that was disconnected with \"cut\"",
       quietly([](Lab& lab, const std::string& node) { return lab.link(node, true); })},
      {"ui", "", "Open the lab in the web UI, with a guided tour", ui,
       "--no-browser --port --show --show-key"},
      {"down", "", "Stop the lab and delete its data", down},
  };
  return kAll;
}

constexpr std::string_view kHelpIntroduction = R"(Usage:  panal lab [--name NAME] COMMAND

Run a test swarm of several nodes on this machine

A lab requires root and has no access to other networks. It includes a web server that listens
on port 3000 as the images saludos:1, saludos:2 and saludos:3, which crashes at startup.

Examples:
  # Start a lab with one manager and two workers
  $ panal lab up --managers 1 --workers 2
  # Open a shell on its first node
  $ panal lab shell node1

Commands:
)";

constexpr std::string_view kHelpOptions = R"(
Options:
      --name string    Name of the lab; put it before the command (default lab)
      --managers int   Number of managers that "up" creates (default 3)
      --workers int    Number of workers that "up" creates (default 2)
      --manager        Make the node that "add" creates a manager instead of a worker
      --alone          Do not join the node that "add" creates to the swarm
  -i, --input string   Archive from which "load" reads images

"panal lab ui" accepts the options of "panal ui".
)";

std::string help() {
  constexpr size_t kDescriptionColumn = 38;
  std::string out(kHelpIntroduction);
  for (const Verb& verb : verbs()) {
    std::string line = "  " + std::string(verb.name) + " " + std::string(verb.arguments);
    line.resize(std::max(line.size() + 1, kDescriptionColumn), ' ');
    out += line + std::string(verb.help) + "\n";
  }
  return out + std::string(kHelpOptions);
}

/// Whether the help flag replaces the command or directly follows it. A later one may belong to `exec`'s
/// command.
bool requests_help(const Words& words) {
  const auto is_help = [&](size_t i) {
    return i < words.size() && (words[i] == "--help" || words[i] == "-h");
  };
  return words.empty() || is_help(0) || is_help(1);
}

const Verb* verb_of(const std::string& word) {
  const auto found = std::ranges::find(verbs(), word, &Verb::name);
  return found == verbs().end() ? nullptr : &*found;
}

std::string take_name(Words& words) {
  if (words.size() < 2 || words[0] != "--name") return "lab";
  const std::string name = words[1];
  words.erase(words.begin(), words.begin() + 2);
  return name;
}

}  // namespace

int lab_command(const Words& given, const std::string& bin_dir, const Surroundings& around) {
  Words words = given;
  const std::string name = take_name(words);
  if (!valid_name(name, 1))
    return usage("\"" + name + "\" is not a valid lab name: it must match [a-zA-Z0-9][a-zA-Z0-9_.-]*");
  if (requests_help(words)) {
    std::fputs(help().c_str(), stdout);
    return 0;
  }
  const Verb* verb = verb_of(words[0]);
  words.erase(words.begin());
  if (!verb || (verb->needs_node() && words.empty())) return usage(help());
  if (::geteuid() != 0)
    return report(
        {Code::kForbidden,
         "panal lab must run as root, because it creates network namespaces and runs containers; use sudo"});
  Lab lab(name, bin_dir);
  if (verb->name != "up" && verb->name != "down")
    if (const auto loaded = lab.load(); !loaded) return report(loaded.error());
  const auto status = verb->run({lab, words, around});
  return status ? *status : report(status.error());
}

int complete_lab(Words words) {
  const std::string last = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  const std::string name = take_name(words);
  std::vector<std::string> out;
  const Verb* verb = words.empty() ? nullptr : verb_of(words[0]);
  if (words.empty()) {
    for (const Verb& one : verbs()) out.emplace_back(one.name);
  } else if (verb && last.starts_with('-')) {
    out = split(verb->flags, ' ');
  } else if (verb && verb->needs_node() && words.size() == 1) {
    Lab lab(name, "");
    (void)lab.load();
    for (const auto& node : lab.nodes()) out.push_back(node.name);
  } else if (verb && verb->takes_images() && !words.back().starts_with('-')) {
    return cli::complete({"rmi", last});
  }
  for (const auto& word : out)
    if (!word.empty() && word.starts_with(last)) std::puts(word.c_str());
  return 0;
}

}  // namespace panal
