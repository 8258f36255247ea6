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

static void add_job_command(HostJob& job, const std::string& command) {
  std::vector<std::string> words = split_at_any(command, " \t\"'=:()`<>*");
  for (std::string& word : words) {
    if (word.starts_with('/')) job.paths.insert(clean_absolute_path(word));
    word = program_name(word);
  }
  if (has_word(words, {"echo", "printf", "logger", "Description"})) return;
  if (has_word(words, {"systemctl", "service"}) || command.contains("/etc/init.d/"))
    job.stops_docker |= has_word(words, {"stop"}) && has_word(words, {"docker", "docker.service"});
  else if (has_word(words, {"docker", "docker-compose", "panal"}))
    job.stops_containers |= has_word(words, {"stop", "down", "pause", "drain"});
}

HostJob parse_job(const std::string& file, std::string_view text) {
  HostJob job{.file = file};
  for (const std::string& line : logical_lines(text)) {
    if (line.starts_with('#')) continue;
    HostJob part;
    for (const std::string& command : split_at_any(line.substr(0, line.find(" #")), ";&|"))
      add_job_command(part, command);
    // The lines of a crontab run independently.
    const bool is_scheduled = line.find_first_of("0123456789*@") == 0;
    job.stops_docker |= part.stops_docker && !(is_scheduled && part.stops_containers);
    job.stops_containers |= part.stops_containers && !is_scheduled;
    job.paths.merge(part.paths);
  }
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
