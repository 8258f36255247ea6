// Implements the subcommands of `panal lab`.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/completion.h"
#include "cli/format/table.h"
#include "cli/lab_command.h"
#include "lab/exec.h"
#include "lab/image/copy.h"
#include "lab/rootless_holder.h"
#include "lab/site_commands.h"

namespace panal {

namespace {

using Argv = std::vector<std::string>;
using cli::Flag;
using cli::FlagType;

// kHelpOptions describes these flags.
constexpr Flag kUpFlags[] = {{"managers", 0, FlagType::kString, "", "3"},
                             {"workers", 0, FlagType::kString, "", "2"},
                             {"transport", 0, FlagType::kString, ""},
                             {"site", 0, FlagType::kStringList, ""}};
constexpr Flag kAddFlags[] = {{"alone", 0, FlagType::kBool, ""},
                              {"manager", 0, FlagType::kBool, ""},
                              {"site", 0, FlagType::kString, ""}};
constexpr Flag kLoadFlags[] = {{"input", 'i', FlagType::kString, ""}};

int report_error(const Error& error) {
  cli::print_error(error.message);
  return 1;
}

// The column SITE appears only if a node has left the default site.
Result<int> list_nodes(const LabCommandContext& ctx) {
  const LabState& lab = ctx.state;
  const bool shows_sites =
      std::ranges::any_of(lab.nodes(), [](const LabNode& node) { return node.site != kLanSite; });
  cli::TableRows rows = {{"NODE", "ROLE AT START", "ADDRESS", "DAEMON", "SOCKET"}};
  if (shows_sites) rows.back().emplace_back("SITE");
  for (const auto& node : lab.nodes()) {
    rows.push_back({node.name, node.is_manager ? "manager" : "worker", lab.address(node),
                    is_running(node) ? "pid " + std::to_string(node.daemon_pid) : "stopped",
                    lab.api_host(node)});
    if (shows_sites) rows.back().push_back(node.site);
  }
  std::fputs(cli::format_table(rows).c_str(), stdout);
  return 0;
}

// Parses the values of `up --site`, such as "home=node2,node3".
Result<std::vector<LabOptions::Placement>> parse_placements(const Argv& values) {
  std::vector<LabOptions::Placement> placements;
  for (const std::string& value : values) {
    const size_t equals = value.find('=');
    if (equals == std::string::npos || equals + 1 == value.size())
      return cli::invalid_flag_value("--site", value, "must be SITE=NODE[,NODE...]");
    for (const std::string& node : split(value.substr(equals + 1), ','))
      placements.push_back({.site = value.substr(0, equals), .node = node});
  }
  return placements;
}

// A script gets no question, because it may rely on `up` to replace a lab.
bool may_replace_stopped_lab(LabState& lab) {
  if (::isatty(0) == 0 || ::isatty(1) == 0 || !lab.load() ||
      std::ranges::any_of(lab.nodes(), [](const auto& node) { return is_running(node); }))
    return true;
  return cli::confirm("Delete the stopped lab in " + lab.dir() + ", with its images and volumes?");
}

Result<int> lab_up(const LabCommandContext& ctx) {
  TRY(const auto args, parse_lab_flags(ctx.argv, kUpFlags));
  const auto managers = parse_int(args.get("managers"));
  const auto workers = parse_int(args.get("workers"));
  if (!managers || !workers) return report_lab_usage("--managers and --workers must be integers");
  // Lab::up() rejects counts that are out of range, so a huge one must not wrap around to a valid one.
  LabOptions options{.managers = static_cast<int>(std::clamp<int64_t>(*managers, -1, INT16_MAX)),
                     .workers = static_cast<int>(std::clamp<int64_t>(*workers, -1, INT16_MAX)),
                     .transport = args.get("transport")};
  TRY(options.placements, parse_placements(args.get_list("site")));
  if (!may_replace_stopped_lab(ctx.state)) return 1;
  TRYV(ctx.lab.up(options));
  TRY(const int status, list_nodes(ctx));
  if (::isatty(1) != 0) std::puts("\nRun 'panal lab ui' to open the lab in a browser, with a guided tour.");
  return status;
}

Result<int> lab_down(const LabCommandContext& ctx) {
  TRYV(ctx.lab.down());
  return 0;
}

Result<int> add_node(const LabCommandContext& ctx) {
  TRY(const auto args, parse_lab_flags(ctx.argv, kAddFlags));
  NodeOptions options{.is_manager = args.get_bool("manager"), .is_standalone = args.get_bool("alone")};
  if (args.has("site")) options.site = args.get("site");
  TRY(const std::string name, ctx.lab.add(options));
  std::puts(name.c_str());
  return 0;
}

Result<int> exec_on_node(const LabCommandContext& ctx) {
  const Argv& argv = ctx.argv;
  const bool has_separator = argv.size() > 1 && argv[1] == "--";
  const Argv command(argv.begin() + (has_separator ? 2 : 1), argv.end());
  if (command.empty()) return report_lab_usage("usage: panal lab exec NODE COMMAND [ARG...]");
  return run_on_node(ctx.state, ctx.bin_dir, argv[0], command);
}

Result<int> show_node_log(const LabCommandContext& ctx) {
  TRY(const LabNode node, ctx.state.find(ctx.argv[0]));
  TRY(const std::string text, read_file(ctx.state.log_path(node), 64 << 20));
  std::fputs(text.c_str(), stdout);
  return 0;
}

// Returns the API address of a reachable node, preferably a manager.
Result<std::string> reachable_daemon_host(const LabState& lab) {
  const auto node = LabSwarm(lab).find_reachable_node();
  if (!node) return fail(Code::kUnavailable, "no lab node is running; start one with `panal lab start NODE`");
  return lab.api_host(*node);
}

// Returns a client for the daemon that the global flags and the environment select. Fails if that is a node
// of this lab, as it is in a node's shell.
Result<ImageSource> host_image_source(const LabState& lab, const GlobalOptions& globals) {
  client::Config config = client::Config::load(globals.config_dir);
  TRY(const client::Address address, client::resolve_address(config, globals.connection));
  if (lab.owns_api_host(address.host))
    return fail(Code::kInvalid,
                "cannot load images from inside a lab node; run `panal lab load` in a shell on the host");
  client::Client client(address, config.headers(), client::get_env("DOCKER_API_VERSION"));
  return ImageSource{std::move(config), std::move(client)};
}

// Loads the images into one node. The other nodes fetch them from it when a service needs them.
Result<int> load_images(const LabCommandContext& ctx) {
  TRY(const auto args, parse_lab_flags(ctx.argv, kLoadFlags));
  // Exactly one of --input and a list of images is required.
  if (args.has("input") != args.positional.empty())
    return report_lab_usage(
        "usage: panal lab load IMAGE...   Copy images from the host's daemon\n       panal lab load -i FILE  "
        "  Load an archive created by `panal save`");
  TRY(const std::string host, reachable_daemon_host(ctx.state));
  // The client sends no extra headers and negotiates the API version.
  client::Client target({.host = host}, {}, "");
  if (args.has("input")) {
    TRYV(load_image_file(args.get("input"), target));
    return 0;
  }
  TRY(ImageSource source, host_image_source(ctx.state, ctx.globals));
  TRYV(copy_images(source, args.positional, target, ctx.state.dir()));
  return 0;
}

// Replaces this process with `panal ui`, connected to a node of the lab.
Result<int> open_ui(const LabCommandContext& ctx) {
  const LabState& lab = ctx.state;
  TRY(const std::string host, reachable_daemon_host(lab));
  Argv command_line = {ctx.bin_dir + "/panal", "--host", host, "ui", "--lab", lab.name()};
  command_line.insert(command_line.end(), ctx.argv.begin(), ctx.argv.end());
  std::vector<char*> argv;
  for (auto& arg : command_line) argv.push_back(arg.data());
  argv.push_back(nullptr);
  ::execv(argv[0], argv.data());
  return fail(sys_error(errno, "exec", command_line[0]));
}

// Adapts an action on one node to a subcommand without output.
template <class F>
auto node_command(F action) {
  return [action](const LabCommandContext& ctx) -> Result<int> {
    TRYV(action(ctx.lab, ctx.argv[0]));
    return 0;
  };
}

struct LabCommand {
  std::string_view name, arguments, help;
  std::function<Result<int>(const LabCommandContext&)> run;
  std::string_view flags = "";

  bool needs_node() const { return arguments.starts_with("NODE"); }
  // Whether the argument at this index is a site.
  bool takes_site_at(size_t index) const {
    const Argv words = split(arguments, ' ');
    return index < words.size() && words[index] == "SITE";
  }
  // The other commands use only the lab's files and sockets, and some need the host's network.
  bool needs_namespaces() const {
    return name != "ls" && name != "logs" && name != "load" && name != "site ls" && name != "ui";
  }
  bool takes_images() const { return arguments.starts_with("IMAGE"); }
};

const std::vector<LabCommand>& lab_commands() {
  static const std::vector<LabCommand> kCommands = {
      {"up", "[OPTIONS]", "Create the lab and start its swarm", lab_up,
       "--managers --site --transport --workers"},
      {"ls", "", "List the nodes with their addresses and API sockets", list_nodes},
      {"add", "[OPTIONS]", "Add a node to the lab", add_node, "--alone --manager --site"},
      {"rm", "NODE", "Remove a node from the swarm and delete it",
       node_command([](Lab& lab, const std::string& node) { return lab.remove(node); })},
      {"load", "IMAGE... | -i FILE", "Load images from the host's daemon or from an archive", load_images,
       "--input"},
      {"exec", "NODE COMMAND [ARG...]", "Run a command on a node, or as a client on \"switch\" or at a site",
       exec_on_node},
      {"shell", "NODE", "Open a shell on a node, with DOCKER_HOST set to its daemon",
       [](const LabCommandContext& ctx) { return run_shell_on_node(ctx.state, ctx.bin_dir, ctx.argv[0]); }},
      {"logs", "NODE", "Show the log of a node's daemon", show_node_log},
      {"stop", "NODE", "Stop a node's daemon; its containers keep running",
       node_command([](Lab& lab, const std::string& node) { return lab.stop(node, SIGTERM); })},
      {"kill", "NODE", "Simulate a power loss by killing a node's daemon and containers",
       node_command([](Lab& lab, const std::string& node) { return lab.stop(node, SIGKILL); })},
      {"start", "NODE", "Start a stopped or killed node",
       node_command([](Lab& lab, const std::string& node) { return lab.start(node); })},
      {"cut", "NODE", "Simulate a network failure by disconnecting a node",
       node_command([](Lab& lab, const std::string& node) { return lab.set_link(node, LinkState::kDown); })},
      {"heal", "NODE", "Reconnect a node that was disconnected with \"cut\"",
       node_command([](Lab& lab, const std::string& node) { return lab.set_link(node, LinkState::kUp); })},
      {"site add", "NAME [OPTIONS]", "Add a site, which is a network behind a NAT router", add_lab_site,
       "--mtu --nat --no-fragments --no-udp"},
      {"site ls", "", "List the sites with their nodes", list_lab_sites},
      {"site rm", "SITE", "Remove a site that has no nodes", remove_lab_site},
      {"move", "NODE SITE", "Move a node to a site, where it gets a new address", move_lab_node},
      {"ui", "", "Open the lab in the web UI, with a guided tour", open_ui,
       "--no-browser --port --show --show-key"},
      {"down", "", "Stop the lab and delete its data", lab_down},
  };
  return kCommands;
}

constexpr std::string_view kHelpIntroduction = R"(Usage:  panal lab [--name NAME] COMMAND

Run a test swarm of several nodes on this machine

A lab has no access to other networks, and needs root only if user namespaces are unavailable.
It includes a web server that listens on port 3000 as the images saludos:1, saludos:2 and
saludos:3, which crashes at startup.

Examples:
  # Start a lab with one manager and two workers
  $ panal lab up --managers 1 --workers 2
  # Open a shell on its first node
  $ panal lab shell node1
  # Start a lab with a public manager and two workers behind NAT
  $ panal lab up --managers 1 --transport wireguard --site public=node1 --site home=node2,node3

Commands:
)";

constexpr std::string_view kHelpOptions = R"(
Options:
      --name string        Name of the lab; put it before the command (default lab)

Options of "up":
      --managers int       Number of managers (default 3)
      --workers int        Number of workers (default 2)
      --transport string   Transport between the nodes: plain or wireguard (default plain)
      --site list          Start nodes at a site (SITE=NODE[,NODE...]); a site other than
                           "lan" and "public" is created behind a plain NAT

Options of "add":
      --manager            Make the node a manager instead of a worker
      --alone              Do not join the node to the swarm
      --site string        Site at which the node starts (default lan)

Options of "load":
  -i, --input string       Read the images from this archive

Options of "site add":
      --nat string         Source ports that the router uses: plain keeps them, and random picks
                           a new one for each destination (default plain)
      --mtu int            Largest packet that the router forwards whole, in bytes (default 1500)
      --no-fragments       Silently drop fragments and packets that exceed the MTU
      --no-udp             Drop all UDP packets to and from other sites

"panal lab ui" accepts the options of "panal ui".
)";

std::string help() {
  constexpr size_t kDescriptionColumn = 31;
  std::string out(kHelpIntroduction);
  for (const LabCommand& command : lab_commands()) {
    std::string line = "  " + std::string(command.name) + " " + std::string(command.arguments);
    line.resize(std::max(line.size() + 1, kDescriptionColumn), ' ');
    out += line + std::string(command.help) + "\n";
  }
  return out + std::string(kHelpOptions);
}

// Whether the first argument is the help flag. A later one may belong to `exec`'s command.
bool requests_help(const Argv& argv) { return !argv.empty() && (argv[0] == "--help" || argv[0] == "-h"); }

// Removes the one or two words of a command's name from `argv`. Returns null if they name no command.
const LabCommand* take_lab_command(Argv& argv) {
  std::string name;
  for (int word = 0; word < 2 && !argv.empty() && !requests_help(argv); ++word) {
    name += (name.empty() ? "" : " ") + argv.front();
    argv.erase(argv.begin());
    const auto found = std::ranges::find(lab_commands(), name, &LabCommand::name);
    if (found != lab_commands().end()) return &*found;
  }
  return nullptr;
}

// Returns the words that can follow `words` in the name of a command.
Argv complete_command_name(const Argv& words) {
  const std::string prefix = words.empty() ? "" : join(words, " ") + " ";
  Argv out;
  for (const LabCommand& command : lab_commands()) {
    if (!command.name.starts_with(prefix)) continue;
    std::string next = split(command.name.substr(prefix.size()), ' ').front();
    if (std::ranges::find(out, next) == out.end()) out.push_back(std::move(next));
  }
  return out;
}

// Removes a leading "--name NAME" from `argv` and returns the name, or the default name.
std::string take_lab_name(Argv& argv) {
  if (argv.size() < 2 || argv[0] != "--name") return "lab";
  const std::string name = argv[1];
  argv.erase(argv.begin(), argv.begin() + 2);
  return name;
}

}  // namespace

int run_lab_command(const Argv& raw_args, const std::string& bin_dir, const GlobalOptions& globals) {
  const Argv arguments = take_scope_arguments(raw_args);
  Argv argv = arguments;
  const std::string name = take_lab_name(argv);
  if (!is_valid_name(name, 1))
    return report_lab_usage("\"" + name +
                            "\" is not a valid lab name: it must match [a-zA-Z0-9][a-zA-Z0-9_.-]*");
  const bool is_empty = argv.empty();
  const LabCommand* command = take_lab_command(argv);
  if (is_empty || requests_help(argv)) {
    std::fputs(help().c_str(), stdout);
    return 0;
  }
  if (!command || (command->needs_node() && argv.empty())) return report_lab_usage(help());
  const bool is_root = ::geteuid() == 0;
  LabState state(name);
  Lab lab(state, bin_dir);
  // An ordinary user's `down` must not seem to remove a lab of root's.
  const bool needs_lab =
      command->name != "up" && (command->name != "down" || !(is_root || exists(state.dir())));
  if (needs_lab)
    if (const auto loaded = state.load(); !loaded) return report_error(loaded.error());
  std::optional<HolderLease> lease;
  if (!is_root && command->needs_namespaces()) {
    auto joined = HolderLease::join(bin_dir, arguments);
    if (!joined) return report_error(joined.error());
    lease.emplace(std::move(*joined));
  }
  const auto status = command->run({state, lab, bin_dir, argv, globals});
  return status ? *status : report_error(status.error());
}

// Prints the shell completions for the last argument, which is the word that the user is typing.
int complete_lab(Argv argv) {
  const std::string last = argv.empty() ? "" : argv.back();
  if (!argv.empty()) argv.pop_back();
  const std::string name = take_lab_name(argv);
  std::vector<std::string> out;
  // take_lab_command() removes the command's name from `argv`, so `words` keeps a copy.
  const Argv words = argv;
  const LabCommand* command = take_lab_command(argv);
  LabState lab(name);
  (void)lab.load();  // A lab that does not exist has no nodes to complete.
  if (!command) {
    out = complete_command_name(words);
  } else if (last.starts_with('-')) {
    out = split(command->flags, ' ');
  } else if (command->needs_node() && argv.empty()) {
    for (const auto& node : lab.nodes()) out.push_back(node.name);
  } else if (command->takes_site_at(argv.size())) {
    for (const auto& site : lab.sites()) out.push_back(site.name);
  } else if (command->takes_images() && !words.back().starts_with('-')) {
    // The completion of `rmi` lists the images of the host's daemon.
    return cli::complete({"rmi", last});
  }
  for (const auto& arg : out)
    if (!arg.empty() && arg.starts_with(last)) std::puts(arg.c_str());
  return 0;
}

}  // namespace panal
