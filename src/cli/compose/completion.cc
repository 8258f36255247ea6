#include "cli/compose/completion.h"

#include <algorithm>

#include "cli/command/parse.h"
#include "cli/completion.h"
#include "cli/compose/compose.h"

namespace panal::compose {

// Of the project that a command here would be about; of none if its files are not right.
static std::set<std::string> service_names(const Args& global, const std::string& verb) {
  std::set<std::string> out;
  const Wish wish = wish_of(global);
  if (std::ranges::find(wish.files, "-") != wish.files.end())
    return out;  // it is not there before the line is whole
  const auto project = load_project(wish, read_file);
  if (!project) return out;
  for (const YamlNode* services : {&project->section("services"), &project->disabled}) {
    for (const YamlEntry& service : services->entries) out.insert(service.key + (verb == "scale" ? "=" : ""));
  }
  return out;
}

std::set<std::string> completions(const std::vector<std::string>& words, const std::string& last) {
  std::set<std::string> out;
  std::string notes;
  const bool wants_flags = last.starts_with('-');
  const auto global = cli::parse_line(words, std::array{global_flags()}, true, notes);
  if (!global) return out;
  if (global->words.empty()) {
    if (wants_flags) return cli::flag_names(std::array{global_flags()});
    for (const Verb& verb : verbs()) out.emplace(verb.name);
    return out;
  }
  const auto verb = std::ranges::find(verbs(), global->words[0], &Verb::name);
  if (verb == verbs().end()) return out;
  const std::vector<cli::Flags> flags = flags_of(*verb);
  if (wants_flags) return cli::flag_names(flags);
  const std::vector<std::string> rest(global->words.begin() + 1, global->words.end());
  const auto args = cli::parse_line(rest, flags, verb->ends_flags, notes);
  const bool wants_service =
      args && cli::placeholder_of(as_command(*verb), args->words.size()).starts_with("SERVICE");
  return wants_service ? service_names(*global, std::string(verb->name)) : out;
}

}  // namespace panal::compose
