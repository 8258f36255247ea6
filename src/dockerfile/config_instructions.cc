#include "dockerfile/config_instructions.h"

#include <algorithm>

#include "base/go_number.h"
#include "base/path.h"
#include "base/text.h"
#include "container/oci_spec.h"
#include "network/ipv4.h"
#include "network/subnet.h"

namespace panal {

static Error invalid(std::string message) { return {Code::kInvalid, std::move(message)}; }

// Returns the command that runs instructions in shell form.
static std::vector<std::string> effective_shell(const ContainerConfig& config) {
  return config.shell.empty() ? std::vector<std::string>{"/bin/sh", "-c"} : config.shell;
}

// Joins "/app" and "b/../c" to "/app/c".
static std::string join_path(const std::string& base, const std::string& path) {
  return "/" + clean_path(path.starts_with('/') ? path : base + "/" + path);
}

// Returns the working directory after WORKDIR `path`. An empty path, such as an unset variable, leaves the
// directory as it is.
static std::string next_workdir(const ImageDraft& draft, const std::string& path) {
  std::string current = draft.config.working_dir.empty() ? "/" : draft.config.working_dir;
  if (path.empty()) return current;
  return draft.verbatim_workdir && path.starts_with('/') ? path : join_path(current, path);
}

// Expands "80", "80/udp" or "8000-8005" to keys such as "80/tcp". An address and a host port, as in
// "127.0.0.1:8080:80", are validated and then ignored.
static Result<std::vector<std::string>> exposed_ports(const std::string& text) {
  const std::string quoted_text = text.substr(0, 128);
  const ExposedPort port = split_exposed_port(text);
  if (port.container.empty())
    return fail(invalid("invalid port: \"" + quoted_text + "\": no port specified"));
  const std::string protocol = port.protocol.empty() ? "tcp" : lower(port.protocol);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return fail(
        invalid("invalid port: \"" + quoted_text + "\": invalid proto: " + port.protocol.substr(0, 64)));
  std::string address = port.address;
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  if (!address.empty() && !parse_ip(address))
    return fail(invalid("invalid IP address: " + port.address.substr(0, 64)));
  const auto range = parse_port_range(port.container);
  if (!range) return fail(invalid("invalid containerPort: " + port.container.substr(0, 64)));
  if (!port.host.empty() && !parse_port_range(port.host))
    return fail(invalid("invalid hostPort: " + port.host.substr(0, 64)));
  std::vector<std::string> out;
  for (int number = range->first; number <= range->second; ++number)
    out.push_back(std::to_string(number) + "/" + protocol);
  return out;
}

// Reads an optional flag such as "5s", with Docker's limits.
static Result<> read_duration_flag(int64_t& out, const Instruction& instruction, std::string_view flag) {
  const std::string text = instruction.flag(flag);
  if (text.empty()) return {};
  const auto parsed = parse_duration(text);
  if (!parsed || *parsed < Duration{0})
    return fail(invalid("invalid duration \"" + text.substr(0, 64) + "\" for --" + std::string(flag)));
  if (*parsed != Duration{0} && *parsed < 1ms)
    return fail(invalid("Interval \"" + std::string(flag) + "\" cannot be less than 1ms"));
  out = *parsed / 1ns;
  return {};
}

static Result<> apply_healthcheck(ImageDraft& draft, const Instruction& instruction) {
  HealthConfig health;
  health.test = instruction.args;
  TRYV(read_duration_flag(health.interval, instruction, "interval"));
  TRYV(read_duration_flag(health.timeout, instruction, "timeout"));
  TRYV(read_duration_flag(health.start_period, instruction, "start-period"));
  TRYV(read_duration_flag(health.start_interval, instruction, "start-interval"));
  if (const std::string retries = instruction.flag("retries"); !retries.empty()) {
    const auto n = parse_go_decimal(retries);
    if (!n || *n < 0 || *n > 1'000'000)
      return fail(
          invalid("--retries cannot be negative and must be a number (" + retries.substr(0, 64) + ")"));
    health.retries = static_cast<int>(*n);
  }
  draft.config.healthcheck = std::move(health);
  return {};
}

// All values see the environment as it was before this instruction.
static Result<> apply_env(ImageDraft& draft, const Instruction& instruction, char escape,
                          const Variables& variables) {
  std::vector<std::string> entries;
  for (const auto& [name, value] : instruction.pairs) {
    TRY(const std::string key, expand_word(name, escape, variables));
    TRY(const std::string text, expand_word(value, escape, variables));
    if (key.empty() || key.contains('=')) return fail(invalid("ENV names can not be blank"));
    entries.push_back(key + "=" + text);
  }
  for (const auto& entry : entries) set_env(draft.config.env, entry, /*replace=*/true);
  return {};
}

// Returns the text that an ONBUILD instruction stores in the image's config. It includes the here-documents,
// because builds that use the image have only this text.
static std::string trigger_text(const Instruction& instruction) {
  std::string out = instruction.rest;
  for (const auto& heredoc : instruction.heredocs) out += "\n" + heredoc.content + heredoc.name;
  return out;
}

ExposedPort split_exposed_port(const std::string& text) {
  ExposedPort out;
  const size_t last = text.rfind(':');
  if (last != std::string::npos) {
    const size_t first = last == 0 ? std::string::npos : text.rfind(':', last - 1);
    // If there is only one colon, `first` is npos and `first + 1` wraps around to 0.
    out.host = text.substr(first == std::string::npos ? 0 : first + 1, last - (first + 1));
    out.address = first == std::string::npos ? "" : text.substr(0, first);
  }
  out.container = text.substr(last + 1);
  if (const size_t slash = out.container.find('/'); slash != std::string::npos) {
    out.protocol = out.container.substr(slash + 1);
    out.container.resize(slash);
  }
  return out;
}

Result<> apply_instruction(ImageDraft& draft, const Instruction& instruction, char escape,
                           const Variables& variables) {
  const auto expand = [&](const std::string& text) { return expand_word(text, escape, variables); };
  // The exec form has its own arguments. The shell form becomes the last argument of the shell.
  const auto command = [&]() -> std::vector<std::string> {
    if (instruction.exec_form) return instruction.args;
    auto out = effective_shell(draft.config);
    out.push_back(instruction.rest);
    return out;
  };
  switch (instruction.keyword) {
    case Keyword::kCmd:
      draft.config.cmd = command();
      if (instruction.rest.empty() || draft.config.cmd->empty()) draft.config.cmd = std::nullopt;
      draft.command_set = true;
      return {};
    case Keyword::kEntrypoint:
      // An empty ENTRYPOINT becomes an empty list, which clears the entrypoint of the base image.
      draft.config.entrypoint =
          instruction.rest.empty() || (instruction.exec_form && instruction.args.empty())
              ? std::vector<std::string>{}
              : command();
      // ENTRYPOINT discards a CMD that was inherited from the base image.
      if (!draft.command_set) draft.config.cmd = std::nullopt;
      return {};
    case Keyword::kEnv:
      return apply_env(draft, instruction, escape, variables);
    case Keyword::kLabel:
      for (const auto& [name, value] : instruction.pairs) {
        TRY(const std::string key, expand(name));
        TRY(draft.config.labels[key], expand(value));
      }
      return {};
    case Keyword::kExpose:
      for (const auto& word : instruction.args) {
        TRY(const auto ports, expand_words(word, escape, variables));
        for (const auto& port : ports) {
          TRY(const auto port_keys, exposed_ports(port));
          for (const auto& p : port_keys) draft.config.exposed_ports[p] = {};
        }
      }
      return {};
    case Keyword::kHealthcheck:
      return apply_healthcheck(draft, instruction);
    case Keyword::kMaintainer:
      draft.author = instruction.rest;
      return {};
    case Keyword::kOnbuild:
      draft.config.on_build.push_back(trigger_text(instruction));
      return {};
    case Keyword::kShell:
      draft.config.shell = instruction.args;
      return {};
    case Keyword::kStopsignal: {
      TRY(const std::string signal, expand(instruction.rest));
      TRYV(parse_signal(signal));
      draft.config.stop_signal = signal;
      return {};
    }
    case Keyword::kUser: {
      TRY(draft.config.user, expand(instruction.rest));
      return {};
    }
    case Keyword::kVolume:
      for (const auto& word : instruction.args) {
        // Both forms expand variables, but a path of the JSON form is never split into words.
        std::vector<std::string> paths;
        if (instruction.exec_form) {
          TRY(paths.emplace_back(), expand(word));
        } else {
          TRY(paths, expand_words(word, escape, variables));
        }
        for (const auto& path : paths) {
          if (trim(path).empty()) return fail(invalid("VOLUME specified can not be an empty string"));
          draft.config.volumes[path] = {};
        }
      }
      return {};
    case Keyword::kWorkdir: {
      TRY(const std::string path, expand(instruction.rest));
      draft.config.working_dir = next_workdir(draft, path);
      return {};
    }
    default:
      return fail(invalid(lower(keyword_name(instruction.keyword)) + " is not a valid change command"));
  }
}

Result<> apply_changes(ImageDraft& draft, const std::vector<std::string>& changes) {
  for (const auto& change : changes) {
    TRY(const auto source, read_dockerfile(change, "change"));
    for (const auto& line : source.lines) {
      // A change does not come from a file, so the error omits its location.
      SourceError error;
      const auto instruction = parse_instruction(line, source.escape, SourceFile("change", &error));
      if (!instruction) return fail(instruction.error().code, error.message);
      const Variables env = [&draft](const std::string& name) { return env_value(draft.config.env, name); };
      TRYV(apply_instruction(draft, *instruction, source.escape, env));
    }
  }
  return {};
}

}  // namespace panal
