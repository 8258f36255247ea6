#include "migration/host_text.h"

#include <algorithm>
#include <span>

#include "base/path.h"
#include "base/text.h"

namespace panal::migration {

static bool has_word(std::span<const std::string> words, std::initializer_list<std::string_view> wanted) {
  return std::ranges::find_first_of(words, wanted) != words.end();
}

static std::pair<std::string, std::string> split_assignment(std::string_view line) {
  const size_t equals = line.find('=');
  if (equals == std::string_view::npos) return {};
  return {std::string(trim(line.substr(0, equals))), std::string(trim(line.substr(equals + 1)))};
}

// Joins continued lines.
static std::vector<std::string> logical_lines(std::string_view text) {
  std::vector<std::string> lines;
  for (const std::string& line : split(text, '\n')) {
    if (lines.empty() || !lines.back().ends_with('\\') || lines.back().starts_with('#'))
      lines.emplace_back();
    else
      lines.back().back() = ' ';
    lines.back() += trim(line);
  }
  return lines;
}

static void set_unit_property(HostUnit& unit, const std::string& key, const std::string& value) {
  const std::vector<std::string> words = split(value, ' ');
  const bool names_docker = has_word(words, {"docker.service", "docker.socket"});
  if (key == "Id") unit.name = value;
  if (key == "ActiveState") unit.is_active = value == "active";
  if (key == "UnitFileState") unit.is_enabled = value == "enabled";
  if (key == "MainPID") unit.main_pid = parse_int(value).value_or(0);
  if (key == "ExecStop" || key == "ExecStopPost") unit.has_stop_command |= !value.empty();
  if (key == "Requires" || key == "PartOf") unit.stops_with_docker |= names_docker;
  if (key == "Requires") unit.requires_docker_socket = has_word(words, {"docker.socket"});
  if (key == "BindsTo" || key == "Requisite") unit.needs_active_docker |= names_docker;
}

std::vector<HostUnit> parse_units(std::string_view text) {
  std::vector<HostUnit> units(1);
  for (const std::string& line : split(text, '\n')) {
    if (line.empty()) units.emplace_back();
    const auto [key, value] = split_assignment(line);
    set_unit_property(units.back(), key, value);
  }
  std::erase_if(units, [](const HostUnit& unit) {
    return has_word({&unit.name, 1}, {"", "docker.service", "docker.socket", "panal.service"});
  });
  return units;
}

std::vector<UnitDirective> parse_directives(std::string_view text) {
  std::vector<UnitDirective> directives;
  std::string file;
  for (const std::string& line : logical_lines(text)) {
    if (glob_match("# /*/systemd/*.conf", line) || glob_match("# /*.service", line) ||
        glob_match("# /*.socket", line))
      file = line.substr(2);
    const auto [key, value] = split_assignment(line);
    if (key.empty() || key.starts_with('#') || key.starts_with(';')) continue;
    if (value.empty())
      std::erase_if(directives, [&key](const UnitDirective& earlier) { return earlier.key == key; });
    else
      directives.push_back({file, key, value});
  }
  return directives;
}

static std::string program_name(const std::string& word) { return word.substr(word.rfind('/') + 1); }

static std::vector<std::string> split_at_any(std::string text, std::string_view separators) {
  std::ranges::replace_if(text, [separators](char c) { return separators.contains(c); }, '\n');
  std::vector<std::string> parts = split(text, '\n');
  std::erase(parts, "");
  return parts;
}

static bool is_docker_unit(const std::string& word) {
  // The last is what remains of docker.{service,socket} and of docker.*.
  return has_word({&word, 1}, {"docker", "docker.service", "docker.socket", "docker."});
}

// Returns the words of a command or a directive that may name the units on which it acts.
static std::vector<std::string> find_unit_arguments(const std::vector<std::string>& words) {
  for (auto word = words.begin(); word != words.end(); ++word) {
    const std::span rest(word + 1, words.end());
    // The program may be in a variable of the same name, or have a prefix of systemd's.
    std::string program = lower(program_name(*word));
    program.erase(0, program.find_first_not_of("$-+!@\\"));
    const std::span name(&program, 1);
    if (has_word(name, {"echo", "printf", "logger", "description"})) break;
    if (word->contains("/init.d/")) return {program_name(*word)};
    if (has_word(name, {"systemctl", "deb-systemd-invoke", "conflicts", "propagatesstopto"}))
      return {rest.begin(), rest.end()};
    // These take the unit and then the verb, unlike an assignment to a variable of that name.
    if (has_word(name, {"service", "invoke-rc.d"}) && rest.size() >= 2) return {rest[0]};
  }
  return {};
}

// Whether the command assigns a variable or begins a loop.
static bool sets_variable(std::string_view command) {
  const std::vector<std::string> words = split_at_any(std::string(command), " \t");
  return !words.empty() && !command.contains("$(") && !command.starts_with("Exec") &&
         (words[0].contains('=') ||
          has_word({words.data(), 1}, {"for", "declare", "export", "local", "readonly"}));
}

// `directory` is the working directory, which a command may change.
static void add_paths(const std::vector<std::string>& words, std::string& directory,
                      std::set<std::string>& paths) {
  for (size_t i = 0; i < words.size(); ++i) {
    // A prefix of systemd's may precede a program.
    const std::string word = words[i].substr(std::min(words[i].find_first_not_of("-+!@"), words[i].size()));
    if (word.starts_with("./")) paths.insert(clean_absolute_path(directory + "/" + word));
    if (!word.starts_with('/')) continue;
    paths.insert(clean_absolute_path(word));
    if (i > 0 && has_word({&words[i - 1], 1}, {"cd", "WorkingDirectory"})) directory = word;
  }
}

HostJob parse_job(const std::string& file, std::string_view text) {
  HostJob job{.file = file};
  std::string directory = file.substr(0, file.rfind('/'));
  bool has_variable_unit = false, has_docker_value = false;
  for (const std::string& line : logical_lines(text)) {
    if (line.starts_with('#')) continue;
    for (std::string command : split_at_any(line.substr(0, line.find(" #")), ";&|")) {
      // This turns ${NAME} into $NAME.
      for (size_t at; (at = command.find("${")) != std::string::npos;) command.erase(at + 1, 1);
      const std::vector<std::string> words = split_at_any(command, " \t\"'=:,()[]{}`<>*");
      add_paths(words, directory, job.paths);
      for (const std::string& unit : find_unit_arguments(words)) {
        job.uses_docker_unit |= is_docker_unit(unit);
        has_variable_unit |= unit.starts_with('$');
      }
      has_docker_value |= sets_variable(command) && std::ranges::any_of(words, is_docker_unit);
    }
  }
  job.uses_docker_unit |= has_variable_unit && has_docker_value;
  return job;
}

bool is_attached_client(const HostUnit& unit, const std::vector<std::string>& arguments) {
  if (arguments.size() < 2) return false;
  // Compose 1 is a Python script.
  const std::string program =
      program_name(arguments[program_name(arguments[0]).starts_with("python") ? 1 : 0]);
  if (!has_word({&program, 1}, {"docker", "docker-compose", "panal"})) return false;
  if (has_word(arguments, {"migrate", "exec"})) return false;
  if (has_word(arguments, {"up"})) return !has_word(arguments, {"-d", "--detach", "--wait"});
  // A log shipper harms no container when it ends.
  if (has_word(arguments, {"logs"})) return unit.has_stop_command;
  return has_word(arguments, {"run", "start", "attach", "wait"});
}

}  // namespace panal::migration
