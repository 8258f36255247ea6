#include "dockerfile/config.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/path.h"
#include "base/text.h"
#include "container/oci_spec.h"
#include "network/address.h"

namespace panal {

static Error bad(std::string message) { return {Code::kInvalid, std::move(message)}; }

// What runs the shell form.
static std::vector<std::string> shell_of(const ContainerConfig& config) {
  return config.shell.empty() ? std::vector<std::string>{"/bin/sh", "-c"} : config.shell;
}

// "/app" and "b/../c" -> "/app/c".
static std::string join_path(const std::string& base, const std::string& path) {
  return "/" + clean_path(path.starts_with('/') ? path : base + "/" + path);
}

// An empty path, such as an unset variable, leaves the directory as it is.
static std::string next_workdir(const ImageDraft& draft, const std::string& path) {
  const std::string current = draft.config.working_dir.empty() ? "/" : draft.config.working_dir;
  if (path.empty()) return current;
  return draft.verbatim_workdir && path.starts_with('/') ? path : join_path(current, path);
}

static bool is_address(const std::string& text) {
  std::array<char, 16> out;
  return ::inet_pton(AF_INET, text.c_str(), out.data()) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), out.data()) == 1;
}

// "80", "80/udp", "8000-8005" -> "80/tcp"... An address and a host's port before it are let pass, and mean
// nothing: "127.0.0.1:8080:80".
static Result<std::vector<std::string>> exposed_ports(const std::string& text) {
  const std::string whole = text.substr(0, 128);
  const ExposedPort port = split_exposed(text);
  if (port.container.empty()) return fail(bad("invalid port: \"" + whole + "\": no port specified"));
  const std::string protocol = port.protocol.empty() ? "tcp" : lower(port.protocol);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return fail(bad("invalid port: \"" + whole + "\": invalid proto: " + port.protocol.substr(0, 64)));
  std::string address = port.address;
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  if (!address.empty() && !is_address(address))
    return fail(bad("invalid IP address: " + port.address.substr(0, 64)));
  const auto range = parse_port_range(port.container);
  if (!range) return fail(bad("invalid containerPort: " + port.container.substr(0, 64)));
  if (!port.host.empty() && !parse_port_range(port.host))
    return fail(bad("invalid hostPort: " + port.host.substr(0, 64)));
  std::vector<std::string> out;
  for (int each = range->first; each <= range->second; ++each)
    out.push_back(std::to_string(each) + "/" + protocol);
  return out;
}

// "5s" or nothing; Docker's bounds.
static Result<> take_duration(int64_t& out, const Instruction& in, std::string_view flag) {
  const std::string text = in.flag(flag);
  if (text.empty()) return {};
  const auto parsed = parse_duration(text);
  if (!parsed || *parsed < Duration{0})
    return fail(bad("invalid duration \"" + text.substr(0, 64) + "\" for --" + std::string(flag)));
  if (*parsed != Duration{0} && *parsed < 1ms)
    return fail(bad("Interval \"" + std::string(flag) + "\" cannot be less than 1ms"));
  out = *parsed / 1ns;
  return {};
}

static Result<> apply_healthcheck(ImageDraft& d, const Instruction& in) {
  HealthConfig h;
  h.test = in.args;
  TRYV(take_duration(h.interval, in, "interval"));
  TRYV(take_duration(h.timeout, in, "timeout"));
  TRYV(take_duration(h.start_period, in, "start-period"));
  TRYV(take_duration(h.start_interval, in, "start-interval"));
  if (const std::string retries = in.flag("retries"); !retries.empty()) {
    const auto n = parse_int(retries);
    if (!n || *n < 0 || *n > 1'000'000)
      return fail(bad("--retries cannot be negative and must be a number (" + retries.substr(0, 64) + ")"));
    h.retries = static_cast<int>(*n);
  }
  d.config.healthcheck = std::move(h);
  return {};
}

// With its here-documents, since whoever builds on the image has only this.
static std::string trigger_text(const Instruction& in) {
  std::string out = in.rest;
  for (const auto& doc : in.heredocs) out += "\n" + doc.content + doc.name;
  return out;
}

ExposedPort split_exposed(const std::string& text) {
  ExposedPort out;
  const size_t last = text.rfind(':');
  if (last != std::string::npos) {
    const size_t first = last == 0 ? std::string::npos : text.rfind(':', last - 1);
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

Result<> apply_instruction(ImageDraft& d, const Instruction& in, char escape, const Variables& variables) {
  const auto expand = [&](const std::string& text) { return expand_word(text, escape, variables); };
  const auto command = [&]() -> std::vector<std::string> {
    if (in.exec_form) return in.args;
    auto out = shell_of(d.config);
    out.push_back(in.rest);
    return out;
  };
  switch (in.word) {
    case Word::kCmd:
      d.config.cmd = command();
      if (in.rest.empty() || d.config.cmd->empty()) d.config.cmd = std::nullopt;
      d.command_set = true;
      return {};
    case Word::kEntrypoint:
      d.config.entrypoint =
          in.rest.empty() || (in.exec_form && in.args.empty()) ? std::vector<std::string>{} : command();
      if (!d.command_set) d.config.cmd = std::nullopt;
      return {};
    case Word::kEnv:
      // All values see the environment as it was before this instruction.
      for (std::vector<std::pair<std::string, std::string>> done; const auto& [name, value] : in.pairs) {
        TRY(std::string key, expand(name));
        TRY(std::string text, expand(value));
        if (key.empty() || key.find('=') != std::string::npos) return fail(bad("ENV names can not be blank"));
        done.emplace_back(std::move(key), std::move(text));
        if (done.size() < in.pairs.size()) continue;
        for (const auto& [k, v] : done) set_env(d.config.env, k + "=" + v, true);
      }
      return {};
    case Word::kLabel:
      for (const auto& [name, value] : in.pairs) {
        TRY(const std::string key, expand(name));
        TRY(d.config.labels[key], expand(value));
      }
      return {};
    case Word::kExpose:
      for (const auto& word : in.args) {
        TRY(const auto ports, expand_words(word, escape, variables));
        for (const auto& port : ports) {
          TRY(const auto each, exposed_ports(port));
          for (const auto& p : each) d.config.exposed_ports[p] = {};
        }
      }
      return {};
    case Word::kHealthcheck:
      return apply_healthcheck(d, in);
    case Word::kMaintainer:
      d.author = in.rest;
      return {};
    case Word::kOnbuild:
      d.config.on_build.push_back(trigger_text(in));
      return {};
    case Word::kShell:
      d.config.shell = in.args;
      return {};
    case Word::kStopsignal: {
      TRY(const std::string signal, expand(in.rest));
      TRYV(parse_signal(signal));
      d.config.stop_signal = signal;
      return {};
    }
    case Word::kUser: {
      TRY(d.config.user, expand(in.rest));
      return {};
    }
    case Word::kVolume:
      for (const auto& word : in.args) {
        Result<std::vector<std::string>> paths = std::vector<std::string>{word};
        if (!in.exec_form) paths = expand_words(word, escape, variables);
        if (!paths) return fail(paths.error());
        for (const auto& path : *paths) {
          if (trim(path).empty()) return fail(bad("VOLUME specified can not be an empty string"));
          d.config.volumes[path] = {};
        }
      }
      return {};
    case Word::kWorkdir: {
      TRY(const std::string path, expand(in.rest));
      d.config.working_dir = next_workdir(d, path);
      return {};
    }
    default:
      return fail(bad(lower(word_name(in.word)) + " is not a valid change command"));
  }
}

Result<> apply_changes(ImageDraft& draft, const std::vector<std::string>& changes) {
  for (const auto& change : changes) {
    TRY(const auto source, read_dockerfile(change, "change"));
    for (const auto& line : source.lines) {
      auto in = parse_instruction(line, source.escape, "change");
      if (!in) {
        auto error = in.error();  // "change:1: " says nothing here
        if (error.message.starts_with("change:"))
          error.message = error.message.substr(error.message.find(": ") + 2);
        return fail(std::move(error));
      }
      const Variables env = [&draft](const std::string& name) { return env_value(draft.config.env, name); };
      TRYV(apply_instruction(draft, *in, source.escape, env));
    }
  }
  return {};
}

}  // namespace panal
