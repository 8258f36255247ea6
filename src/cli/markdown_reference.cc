#include "cli/markdown_reference.h"

#include <algorithm>

#include "base/text.h"
#include "cli/command/examples.h"
#include "cli/command/help.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/compose.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr std::string_view kIntroduction = R"(# CLI reference

<!-- Generated with: build/bin/panal __reference markdown > docs/reference/cli.md -->

This page lists the commands and options of `panal`. `panal COMMAND --help` prints the same text. The options of `panal daemon` are in [Daemon settings](daemon.md), and the commands of `panal lab` are in [Use a lab](../guides/lab.md).

A `duration` is a number with a unit, such as `500ms`, `30s` or `1h30m`. A value in `bytes` takes the suffixes `k`, `m` and `g`. You can repeat an option of the type `list`, `strings` or `filter`, and `strings` also takes values separated by commas. To turn off a switch whose default is true, write `--NAME=false`.

)";

using FlagList = std::vector<const Flag*>;

struct ReferenceEntry {
  Command command;
  std::string name;          // the full name, such as "container ls"
  std::string command_path;  // the shortest spelling, such as "panal ps"
};

struct ReferenceSection {
  std::string name;
  std::string introduction;
  std::vector<ReferenceEntry> entries;
};

std::string escape_markdown(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("|*<$~").contains(c)) out += '\\';
    out += c;
  }
  return out;
}

std::string options_table(const FlagList& flags) {
  if (flags.empty()) return "";
  std::string out = "\n| Option | Description |\n|---|---|\n";
  for (const Flag* flag : flags)
    out += "| `" + flag_syntax(*flag) + "` | " + escape_markdown(flag_description(*flag)) + " |\n";
  return out;
}

FlagList flags_except(FlagList flags, const FlagList& others) {
  std::erase_if(flags, [&](const Flag* flag) { return std::ranges::find(others, flag) != others.end(); });
  return flags;
}

std::string heading_link(const std::string& text, std::string heading) {
  std::ranges::replace(heading, ' ', '-');
  return "[" + text + "](#" + heading + ")";
}

// Returns the options table of a command. If the command shares most of a long list of options with an
// earlier one, the text links to that command and lists only the differences.
std::string format_options(const ReferenceEntry& entry, std::span<const ReferenceEntry> earlier) {
  constexpr size_t kMinShared = 10;
  const FlagList flags = visible_flags(entry.command.flags);
  for (const ReferenceEntry& other : earlier) {
    const FlagList other_flags = visible_flags(other.command.flags);
    const FlagList missing = flags_except(other_flags, flags);
    const FlagList additional = flags_except(flags, other_flags);
    // A link is used only if the shared options number at least kMinShared, and no fewer than the missing or
    // the additional ones.
    if (flags.size() - additional.size() < std::max({kMinShared, missing.size(), additional.size()}))
      continue;
    std::vector<std::string> names;
    for (const Flag* flag : missing) names.push_back("`--" + std::string(flag->name) + "`");
    return "\nIt takes the options of " + heading_link("`" + other.command_path + "`", other.command_path) +
           (names.empty() ? "" : ", except " + join(names, ", ")) +
           (additional.empty() ? ".\n" : ". It also takes:\n") + options_table(additional);
  }
  return options_table(flags);
}

// Returns a sentence that lists the command's other names, or an empty string if it has none.
std::string format_aliases(const ReferenceEntry& entry) {
  std::vector<std::string> names = split(entry.command.aliases, ',');
  names.insert(names.begin(), entry.name);
  std::vector<std::string> others;
  for (const std::string& name : names) {
    const std::string alias(trim(name));
    if (!alias.empty() && "panal " + alias != entry.command_path) others.push_back("`" + alias + "`");
  }
  if (others.empty()) return "";
  return (others.size() == 1 ? " Alias: " : " Aliases: ") + join(others, ", ") + ".";
}

std::string format_entry(const ReferenceEntry& entry, std::span<const ReferenceEntry> earlier) {
  const Command& command = entry.command;
  std::string out = "\n### " + entry.command_path + "\n\n" + escape_markdown(command.help) + ".";
  if (const std::string_view note = find_note(entry.name); !note.empty()) out += " " + escape_markdown(note);
  if (!command.arguments.empty()) out += " Arguments: `" + std::string(command.arguments) + "`.";
  out += format_aliases(entry) + "\n";
  std::string examples;
  for (const Example& example : find_examples(entry.name))
    examples +=
        "# " + std::string(example.description) + "\n$ " + format_example(example, entry.command_path) + "\n";
  if (!examples.empty()) out += "\n```console\n" + examples + "```\n";
  return out + format_options(entry, earlier);
}

ReferenceSection compose_section() {
  ReferenceSection out;
  out.name = "compose";
  out.introduction =
      "\nThese options go between `compose` and the command. See also [Compose](compose.md).\n" +
      options_table(visible_flags(std::array{compose::global_flags()}));
  for (const compose::Subcommand& verb : compose::subcommands()) {
    const std::string name = "compose " + std::string(verb.name);
    out.entries.push_back({compose::to_cli_command(verb), name, "panal " + name});
  }
  return out;
}

// One section for each group of commands, in the order of the tables. Commands without a group come last.
std::vector<ReferenceSection> reference_sections() {
  std::vector<ReferenceSection> out;
  ReferenceSection other{"other", "", {}};
  for (const CommandTable& table : all_commands())
    for (const Command& command : table) {
      const ReferenceEntry entry{command, std::string(command.name), "panal " + shortest_name(command)};
      const std::string group = entry.name.substr(0, entry.name.find(' '));
      if (group == entry.name) {
        other.entries.push_back(entry);
        continue;
      }
      auto section = std::ranges::find(out, group, &ReferenceSection::name);
      if (section == out.end()) section = out.insert(section, ReferenceSection{group, "", {}});
      section->entries.push_back(entry);
    }
  out.push_back(compose_section());
  out.push_back(std::move(other));
  return out;
}

}  // namespace

std::string markdown_reference() {
  std::vector<std::string> links;
  std::string body;
  for (const ReferenceSection& section : reference_sections()) {
    links.push_back(heading_link(section.name, section.name + " commands"));
    const std::string title = section.name == "ui" ? "UI" : capitalize(section.name);
    body += "\n## " + title + " commands\n" + section.introduction;
    const std::span<const ReferenceEntry> entries = section.entries;
    for (size_t i = 0; i < entries.size(); ++i) body += format_entry(entries[i], entries.first(i));
  }
  return std::string(kIntroduction) + "Commands: " + join(links, ", ") +
         ".\n\n## Global options\n\nThese options go before the command.\n" +
         options_table(visible_flags(std::array{global_flags()})) + body;
}

}  // namespace panal::cli
