#include "cli/completion.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "base/text.h"
#include "cli/command/command.h"
#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/compose/completion.h"
#include "client/config.h"

namespace panal::cli {

namespace {

struct Names {
  std::string_view placeholder, path;
  std::vector<std::string_view> field;
};

/// What the words in capitals of a command's arguments stand for.
const Names* names_of(std::string_view placeholder) {
  static const Names kAll[] = {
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
  };
  const auto found = std::ranges::find_if(kAll, [&](const Names& names) {
    const std::string_view rest = placeholder.substr(std::min(names.placeholder.size(), placeholder.size()));
    return placeholder.starts_with(names.placeholder) &&
           (rest.empty() || !std::isalpha(static_cast<uint8_t>(rest[0])));
  });
  return found == std::end(kAll) ? nullptr : found;
}

void add_names(std::set<std::string>& out, const Json& object, const Names& names) {
  const Json* at = &object;
  for (const auto field : names.field) {
    at = at->is_object() ? at->get_object().if_contains(field) : nullptr;
    if (!at) return;
  }
  if (at->is_string()) out.insert(str(*at));
  if (at->is_object()) out.insert(text_at(*at, {"com.docker.stack.namespace"}));
  if (!at->is_array()) return;
  for (const auto& name : at->get_array()) {
    const std::string text = str(name);
    out.insert(text.starts_with('/') ? text.substr(1) : text);
  }
}

void add_live(std::set<std::string>& out, std::string_view placeholder, const Args& global) {
  const Names* names = names_of(placeholder);
  if (!names) return;
  const Config config = Config::load(global.get("config"));
  const auto address = choose_engine(config, {.host = global.get("host"), .context = global.get("context")});
  if (!address) return;
  Engine engine(*address, config.headers(), "");
  const auto answer = engine.get(std::string(names->path));
  if (!answer) return;
  const JsonArray& all = answer->is_array() ? answer->get_array() : array_at(*answer, {"Volumes"});
  for (const auto& object : all) add_names(out, object, *names);
}

void add_commands(std::set<std::string>& out, const std::string& group) {
  for (const Table& table : all_commands())
    for (const Command& command : table) {
      const std::string name = group.empty() ? shortest_name(command) : std::string(command.name);
      if (group.empty()) {
        out.insert(std::string(command.name.substr(0, command.name.find(' '))));
        if (!name.contains(' ')) out.insert(name);
      } else if (name.starts_with(group + " ")) {
        out.insert(name.substr(group.size() + 1));
      }
    }
  if (group.empty()) out.insert({"daemon", "lab", "compose"});
}

/// Shells read what they are offered once more: a name with quotes or dollars in it is not offered.
bool is_plain(const std::string& word) {
  return std::ranges::all_of(word, [](unsigned char c) {
    return std::isalnum(c) || c >= 0x80 || std::string_view("-_.,:/@=+").contains(static_cast<char>(c));
  });
}

}  // namespace

std::string placeholder_of(const Command& command, size_t number) {
  std::string last;
  size_t at = 0;
  for (auto word : split(command.arguments, ' ')) {
    while (word.starts_with('[')) word.erase(0, 1);
    last = word;
    if (at++ == number) break;
  }
  return at <= number && !command.arguments.contains("...") ? "" : last;
}

std::set<std::string> flag_names(std::span<const Flags> tables) {
  std::set<std::string> out;
  for (const Flags& table : tables)
    for (const Flag& flag : table)
      if (flag.replaced_by.empty()) out.insert("--" + std::string(flag.name));
  return out;
}

int complete_daemon(const std::string& program, const std::string& last) {
  FILE* help = ::popen(("'" + program + "' --help").c_str(), "r");
  if (!help) return 1;
  char line[4096];
  while (std::fgets(line, sizeof line, help)) {
    const std::string_view text = trim(line);
    const size_t flag = text.starts_with("--") ? 0 : text.find(", --") + 2;  // "-H, --host"
    if (!text.starts_with('-') || flag == 1) continue;
    const std::string_view name = text.substr(flag, text.find_first_of(" =", flag) - flag);
    if (name.starts_with(last)) std::printf("%.*s\n", static_cast<int>(name.size()), name.data());
  }
  ::pclose(help);
  return 0;
}

int complete(std::vector<std::string> words) {
  const std::string last = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  std::set<std::string> out;
  std::string notes;
  auto global = parse_line(words, std::array{global_flags()}, true, notes);
  if (!global) return 0;
  std::vector<std::string> rest = global->words;
  const Command* command = find_command(rest);
  if (!rest.empty() && rest[0] == "compose") {
    out = compose::completions({rest.begin() + 1, rest.end()}, last);
  } else if (!command && last.starts_with('-')) {
    out = flag_names(std::array{global_flags()});
  } else if (!command) {
    if (rest.size() <= 1) add_commands(out, rest.empty() ? "" : rest[0]);
  } else if (last.starts_with('-')) {
    out = flag_names(command->flags);
  } else if (command->name == "completion") {
    out = {"bash", "fish", "zsh"};
  } else {
    const auto args = parse_line(rest, command->flags, command->ends_flags, notes);
    if (args) add_live(out, placeholder_of(*command, args->words.size()), *global);
  }
  for (const auto& word : out)
    if (!word.empty() && word.starts_with(last) && is_plain(word)) std::puts(word.c_str());
  return 0;
}

}  // namespace panal::cli
