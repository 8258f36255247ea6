#include "cli/completion.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "base/text.h"
#include "cli/command/command.h"
#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/compose/compose.h"
#include "client/config.h"
#include "client/process.h"

namespace panal::cli {

namespace {

// The source of the names that complete a placeholder such as "CONTAINER". `path` is the API endpoint
// that lists the objects, and `field` is the JSON path of the name in each object.
struct NameSource {
  std::string_view placeholder, path;
  std::vector<std::string_view> field;
};

// Returns the API list that provides the names for a placeholder, or null.
const NameSource* find_name_source(std::string_view placeholder) {
  static const NameSource kSources[] = {
      {"CONTAINER", "/containers/json?all=1", {"Names"}},
      {"IMAGE", "/images/json", {"RepoTags"}},
      {"SOURCE_IMAGE", "/images/json", {"RepoTags"}},
      {"NETWORK", "/networks", {"Name"}},
      {"VOLUME", "/volumes", {"Name"}},
      {"SERVICE", "/services", {"Spec", "Name"}},
      {"NODE", "/nodes", {"Description", "Hostname"}},
      {"SECRET", "/secrets", {"Spec", "Name"}},
      {"CONFIG", "/configs", {"Spec", "Name"}},
      {"STACK", "/services", {"Spec", "Labels"}},
      {"PROJECT", "/panal/projects", {"Name"}},
  };
  // A placeholder can have a suffix, as in "CONTAINER...]" or "IMAGE[:TAG]", but not further letters.
  const auto found = std::ranges::find_if(kSources, [&](const NameSource& source) {
    const std::string_view rest = placeholder.substr(std::min(source.placeholder.size(), placeholder.size()));
    return placeholder.starts_with(source.placeholder) &&
           (rest.empty() || !std::isalpha(static_cast<uint8_t>(rest[0])));
  });
  return found == std::end(kSources) ? nullptr : found;
}

// Adds the names in the object's `source.field`. The field is a string, a list of tags or container names
// (which start with a slash), or the labels of a service, which name its stack.
void add_names(std::set<std::string>& out, const Json& object, const NameSource& source) {
  const Json* current = &object;
  for (const auto field : source.field) {
    current = current->is_object() ? current->get_object().if_contains(field) : nullptr;
    if (!current) return;
  }
  if (current->is_string()) out.insert(str(*current));
  if (current->is_object()) out.insert(string_at(*current, {"com.docker.stack.namespace"}));
  if (!current->is_array()) return;
  for (const auto& name : current->get_array()) {
    const std::string text = str(name);
    out.insert(text.starts_with('/') ? text.substr(1) : text);
  }
}

// Adds the names of the daemon's objects that fit the placeholder. It adds nothing if the request fails.
void add_object_names(std::set<std::string>& out, std::string_view placeholder, const Args& global) {
  const NameSource* source = find_name_source(placeholder);
  if (!source) return;
  const client::Config config = client::Config::load(global.get("config"));
  const auto address =
      client::resolve_address(config, {.host = global.get("host"), .context = global.get("context")});
  if (!address) return;
  client::Client client(*address, config.headers(), "");
  const auto response = client.get(std::string(source->path));
  if (!response) return;
  // Only the volume list is wrapped in an object.
  const JsonArray& objects = response->is_array() ? response->get_array() : array_at(*response, {"Volumes"});
  for (const auto& object : objects) add_names(out, object, *source);
}

// Adds the subcommands of `group`, or the top-level commands if `group` is empty.
void add_commands(std::set<std::string>& out, const std::string& group) {
  for (const CommandTable& table : all_commands())
    for (const Command& command : table) {
      const std::string name = group.empty() ? shortest_name(command) : std::string(command.name);
      // The top level has the first word of each command, and one-word aliases such as "ps".
      if (group.empty()) {
        out.insert(std::string(command.name.substr(0, command.name.find(' '))));
        if (!name.contains(' ')) out.insert(name);
      } else if (name.starts_with(group + " ")) {
        out.insert(split(name.substr(group.size() + 1), ' ').front());
      }
    }
  // These three commands are not in the command tables.
  if (group.empty()) out.insert({"daemon", "lab", "compose"});
}

// Shells evaluate completions again, so a name with quotes or dollar signs is not offered.
bool is_shell_safe(const std::string& candidate) {
  return std::ranges::all_of(candidate, [](unsigned char c) {
    return std::isalnum(c) || c >= 0x80 || std::string_view("-_.,:/@=+").contains(static_cast<char>(c));
  });
}

}  // namespace

int complete_daemon(const std::string& program, const std::string& prefix) {
  const auto help = client::capture_output({.argv = {program, "--help"}});
  if (!help) return 1;
  for (const std::string& line : split(help->output, '\n')) {
    const std::string_view text = trim(line);
    // The line may start as in "-H, --host".
    const size_t flag = text.starts_with("--") ? 0 : text.find(", --") + 2;
    // `flag` is 1 if the line has no long flag, because npos + 2 wraps around.
    if (!text.starts_with('-') || flag == 1) continue;
    const std::string_view name = text.substr(flag, text.find_first_of(" =", flag) - flag);
    if (name.starts_with(prefix)) std::printf("%.*s\n", static_cast<int>(name.size()), name.data());
  }

  return 0;
}

int complete(std::vector<std::string> argv) {
  const std::string prefix = argv.empty() ? "" : argv.back();
  if (!argv.empty()) argv.pop_back();
  std::set<std::string> out;
  std::string deprecation_notices;
  auto global =
      parse_args(argv, std::array{global_flags()}, /*stop_at_positional=*/true, deprecation_notices);
  if (!global) return 0;
  std::vector<std::string> rest = global->positional;
  const Command* command = find_command(rest);
  // Compose has its own command table.
  if (!command && !rest.empty() && rest[0] == "compose") {
    out = compose::completions({rest.begin() + 1, rest.end()}, prefix);
  } else if (!command && prefix.starts_with('-')) {
    out = flag_names(std::array{global_flags()});
  } else if (!command) {
    add_commands(out, join(rest, " "));
  } else if (prefix.starts_with('-')) {
    out = flag_names(command->flags);
  } else if (command->name == "completion") {
    out = {"bash", "fish", "zsh"};
  } else {
    // The number of positional arguments so far selects the placeholder in the command's usage line.
    const auto args = parse_args(rest, command->flags, command->stops_at_positional, deprecation_notices);
    if (args) add_object_names(out, find_placeholder(*command, args->positional.size()), *global);
  }
  for (const auto& candidate : out)
    if (!candidate.empty() && candidate.starts_with(prefix) && is_shell_safe(candidate))
      std::puts(candidate.c_str());
  return 0;
}

}  // namespace panal::cli
