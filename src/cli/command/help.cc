#include "cli/command/help.h"

#include <unistd.h>

#include <algorithm>

#include "base/text.h"
#include "cli/command/examples.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

static constexpr Flag kGlobalFlags[] = {
    {"config", 0, FlagType::kString,
     "Directory of the client's configuration and credentials (default ~/.docker)"},
    {"context", 'c', FlagType::kString, "Connect to the daemon of this context instead of the current one"},
    {"debug", 'D', FlagType::kBool, "Enable debug output in CLI plugins; built-in commands ignore it"},
    {"help", 'h', FlagType::kBool, "Show this help"},
    {"host", 'H', FlagType::kString,
     "Address of the daemon: unix://PATH, tcp://HOST:PORT or ssh://USER@HOST (default: DOCKER_HOST, or the "
     "current context)"},
    {"log-level", 'l', FlagType::kString, "Log level of CLI plugins: debug, info, warn, error or fatal",
     "info"},
    {"tls", 0, FlagType::kBool, "Connect with TLS, without verifying the daemon's certificate"},
    {"tlscacert", 0, FlagType::kString, "CA certificate for verifying the daemon (default ~/.docker/ca.pem)"},
    {"tlscert", 0, FlagType::kString, "Client certificate for TLS (default ~/.docker/cert.pem)"},
    {"tlskey", 0, FlagType::kString, "Private key of the client certificate (default ~/.docker/key.pem)"},
    {"tlsverify", 0, FlagType::kBool, "Connect with TLS and verify the daemon's certificate"},
    {"version", 'v', FlagType::kBool, "Show the client version"},
};

Flags global_flags() { return kGlobalFlags; }

static std::string_view type_name(FlagType type) {
  switch (type) {
    case FlagType::kBool:
      return "";
    case FlagType::kString:
      return " string";
    case FlagType::kStringList:
      return " list";
    case FlagType::kCommaList:
      return " strings";
    case FlagType::kInt:
      return " int";
    case FlagType::kUint:
      return " uint";
    case FlagType::kDuration:
      return " duration";
    case FlagType::kBytes:
      return " bytes";
    case FlagType::kCpus:
      return " decimal";
    case FlagType::kFloat:
      return " float";
    case FlagType::kFilter:
      return " filter";
  }
  return "";
}

// Wraps a description that starts at `column` to the width of the terminal. Redirected output is not
// wrapped, so that grep finds each entry on one line.
static std::string wrap_description(std::string_view text, size_t column) {
  // If fewer columns than this are left for the text, it is not wrapped either.
  constexpr size_t kMinWidth = 24;
  const size_t columns = ::isatty(1) ? static_cast<size_t>(terminal_size().columns) : 0;
  if (columns < column + kMinWidth) return std::string(text);
  const size_t width = columns - column - 1;
  std::string out;
  while (text.size() > width) {
    size_t end = text.rfind(' ', width);
    if (end == std::string_view::npos) end = text.find(' ');  // A word is longer than the line.
    if (end == std::string_view::npos) break;
    out += std::string(text.substr(0, end)) + "\n" + std::string(column, ' ');
    text.remove_prefix(end + 1);
  }
  return out + std::string(text);
}

// Appends a line with two columns. `width` is that of the left one, without the indent of two spaces and the
// gap of three.
static void add_row(std::string& out, const std::string& left, size_t width, std::string_view right) {
  std::string start = "  " + left;
  start.resize(std::max(width, left.size()) + 5, ' ');
  out += start + wrap_description(right, start.size()) + "\n";
}

std::vector<const Flag*> visible_flags(std::span<const Flags> flag_sets) {
  std::vector<const Flag*> out;
  for (const Flags& table : flag_sets)
    for (const Flag& flag : table)
      if (flag.replaced_by.empty()) out.push_back(&flag);
  std::ranges::sort(out, {}, &Flag::name);
  return out;
}

std::string flag_syntax(const Flag& flag) {
  const std::string shorthand = flag.shorthand ? "-" + std::string(1, flag.shorthand) + ", " : "";
  return shorthand + "--" + std::string(flag.name) + std::string(type_name(flag.type));
}

std::string flag_description(const Flag& flag) {
  return std::string(flag.help) +
         (flag.default_value.empty() ? "" : " (default " + std::string(flag.default_value) + ")");
}

// Returns the lines of the "Options" section. Flags without a shorthand are indented, so that the long names
// line up.
static std::string format_flags(std::span<const Flags> flag_sets) {
  const auto aligned = [](const Flag& flag) { return (flag.shorthand ? "" : "    ") + flag_syntax(flag); };
  const std::vector<const Flag*> flags = visible_flags(flag_sets);
  size_t width = 0;
  for (const Flag* flag : flags) width = std::max(width, aligned(*flag).size());
  std::string out;
  for (const Flag* flag : flags) add_row(out, aligned(*flag), width, flag_description(*flag));
  return out;
}

static bool has_flags(const Command& command) {
  return std::ranges::any_of(command.flags, [](const Flags& table) { return !table.empty(); });
}

std::string usage_line(const Command& command, const std::string& command_path) {
  return "Usage:  " + command_path + (has_flags(command) ? " [OPTIONS]" : "") +
         (command.arguments.empty() ? "" : " " + std::string(command.arguments));
}

// Returns the name under which examples and notes are stored, such as "compose up". Compose's command table
// has the names without the prefix "compose".
static std::string full_name(const Command& command, const std::string& command_path) {
  return (command_path.contains(" compose ") ? "compose " : "") + std::string(command.name);
}

static std::string format_examples(std::string_view name, const std::string& command_path) {
  std::string out;
  for (const Example& example : find_examples(name)) {
    out += "  # " + std::string(example.description) + "\n";
    out += "  $ " + format_example(example, command_path) + "\n";
  }
  return out.empty() ? "" : "\nExamples:\n" + out;
}

std::string command_help(const Command& command, const std::string& command_path) {
  const std::string name = full_name(command, command_path);
  std::string out = usage_line(command, command_path) + "\n\n" + std::string(command.help) + "\n";
  if (const std::string_view note = find_note(name); !note.empty())
    out += "\n" + wrap_description(note, 0) + "\n";
  if (!command.aliases.empty()) {
    const std::string program = command_path.substr(0, command_path.find(' ')) + " ";
    out += "\nAliases:\n  " + program + std::string(command.name);
    for (const auto& alias : split(command.aliases, ',')) out += ", " + program + std::string(trim(alias));
    out += "\n";
  }
  out += format_examples(name, command_path);
  if (has_flags(command)) out += "\nOptions:\n" + format_flags(command.flags);
  return out;
}

std::string group_help(std::string_view group, const std::string& program) {
  const std::string name = program + " " + std::string(group);
  std::string out =
      "Usage:  " + name + " COMMAND\n\n" + std::string(group_description(group)) + "\n\nCommands:\n";
  for (const CommandTable& table : all_commands())
    for (const Command& command : table)
      if (command.name.starts_with(std::string(group) + " "))
        add_row(out, std::string(command.name.substr(group.size() + 1)), 11, command.help);
  return out + "\nRun '" + name + " COMMAND --help' for more information on a command.\n";
}

// Returns the description of each word that can follow the program's name.
static std::map<std::string, std::string_view> top_level_commands() {
  std::map<std::string, std::string_view> out = {
      {"compose", "Run multi-container applications from Compose files"},
      {"daemon", "Run the Panal daemon in the foreground"},
      {"lab", "Run a test swarm of several nodes on this machine"},
  };
  for (const CommandTable& table : all_commands())
    for (const Command& command : table) {
      const std::string group(command.name.substr(0, command.name.find(' ')));
      if (command.name.contains(' ')) out.emplace(group, group_description(group));
      const std::string name = shortest_name(command);
      if (!name.contains(' ')) out.emplace(name, command.help);
    }
  return out;
}

std::string root_help(const std::string& program) {
  constexpr std::pair<std::string_view, std::string_view> kSections[] = {
      {"Common commands", "run ps logs exec stop rm build pull images compose"},
      {"Run services on a swarm", "deploy git swarm node service stack ingress secret config"},
      {"Manage access", "user audit"},
      {"Monitor and troubleshoot", "status timeline top ui doctor alerts stats events inspect info version"},
      {"Work with containers",
       "container create start restart kill pause unpause attach wait rename update port cp diff export "
       "commit"},
      {"Work with images and registries",
       "image builder login logout push tag search history save load import rmi"},
      {"Manage networks and storage", "network volume backup system"},
      {"Set up", "install migrate uninstall daemon lab context completion"},
  };
  std::string out =
      "Usage:  " + program +
      " [OPTIONS] COMMAND\n\nA container engine and cluster orchestrator that is compatible with Docker\n";
  // A command that no section lists is shown under "Other commands".
  auto remaining = top_level_commands();
  for (const auto& [title, names] : kSections) {
    out += "\n" + std::string(title) + ":\n";
    for (const std::string& name : split(names, ' '))
      if (const auto entry = remaining.extract(name)) add_row(out, name, 11, entry.mapped());
  }
  if (!remaining.empty()) out += "\nOther commands:\n";
  for (const auto& [name, description] : remaining) add_row(out, name, 11, description);
  return out + "\nOptions:\n" + format_flags(std::array{global_flags()}) + "\nRun '" + program +
         " COMMAND --help' for more information on a command.\n";
}

std::string all_commands_help() {
  std::string out;
  for (const CommandTable& table : all_commands())
    for (const Command& command : table)
      out += command_help(command, "panal " + shortest_name(command)) + "\n";
  return out;
}

std::string find_placeholder(const Command& command, size_t index) {
  std::string placeholder;
  size_t position = 0;
  for (auto token : split(command.arguments, ' ')) {
    while (token.starts_with('[')) token.erase(0, 1);
    placeholder = token;
    if (position++ == index) break;
  }
  // If `index` is beyond the last placeholder, that one applies only if the command is variadic.
  return position <= index && !command.arguments.contains("...") ? "" : placeholder;
}

std::set<std::string> flag_names(std::span<const Flags> flag_sets) {
  std::set<std::string> out;
  for (const Flags& flag_set : flag_sets)
    for (const Flag& flag : flag_set)
      if (flag.replaced_by.empty()) out.insert("--" + std::string(flag.name));
  return out;
}

}  // namespace panal::cli
