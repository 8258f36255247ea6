#include "migration/settings.h"

#include "base/json_path.h"
#include "base/text.h"

namespace panal::migration {

// Removes these flags, all of which take a value, and returns the values.
static std::vector<std::string> take_flags(std::vector<std::string>& flags,
                                           std::initializer_list<std::string_view> names) {
  std::vector<std::string> values, others;
  for (size_t i = 0; i < flags.size(); ++i) {
    const std::string& flag = flags[i];
    const size_t end = flag.starts_with("--") ? std::min(flag.find('='), flag.size()) : 2;
    if (std::ranges::count(names, flag.substr(0, end)) == 0)
      others.push_back(flag);
    else if (end < flag.size())
      values.push_back(flag.substr(flag[end] == '=' ? end + 1 : end));
    else if (++i < flags.size())
      values.push_back(flags[i]);
  }
  flags = std::move(others);
  return values;
}

std::vector<std::string> Settings::values(const std::string& key,
                                          std::initializer_list<std::string_view> flag_names) const {
  std::vector<std::string> remaining = flags;
  std::vector<std::string> found = take_flags(remaining, flag_names);
  if (const Json* setting = file.if_contains(key)) {
    if (setting->is_string()) found.push_back(str(*setting));
    std::ranges::move(strings_at(*setting, {}), std::back_inserter(found));
  }
  return found;
}

std::string Settings::value(const std::string& key, const std::string& fallback) const {
  const std::vector<std::string> found = values(key, {"--" + key});
  return found.empty() || found[0].empty() ? fallback : found[0];
}

bool Settings::is_turned_off(const std::string& key) const {
  const std::string prefix = "--" + key + "=";
  return string_at(file, {key}) == "false" || std::ranges::any_of(flags, [&prefix](const std::string& flag) {
           return flag.starts_with(prefix) && parse_bool(flag.substr(prefix.size())) == false;
         });
}

static bool is_default_socket(const std::string& host) {
  return host.starts_with("fd://") || host == "unix://" || host == "unix:///var/run/docker.sock" ||
         host == "unix:///run/docker.sock";
}

std::string docker_socket_of(const Settings& docker) {
  const std::vector<std::string> hosts = docker.values("hosts", {"-H", "--host"});
  if (std::ranges::none_of(hosts, is_default_socket))
    for (const std::string& host : hosts)
      if (host.starts_with("unix://")) return host.substr(7);
  return "/run/docker.sock";
}

// Panal's unit passes a --host flag, so further addresses must be flags, too.
static void convert_hosts(const Settings& docker, Settings& out) {
  const auto is_enabled = [&docker](const std::string& key) {
    return bool_at(docker.file, {key}) || std::ranges::count(docker.flags, "--" + key) > 0 ||
           std::ranges::count(docker.flags, "--" + key + "=true") > 0;
  };
  for (const std::string& host : docker.values("hosts", {"-H", "--host"})) {
    if (is_default_socket(host)) continue;
    out.flags.push_back("--host=" + host);
    if (!host.starts_with("unix://") && !is_enabled("tls") && !is_enabled("tlsverify"))
      out.file["allow-plain-tcp"] = true;
  }
}

// A proxy is usually set in the environment of Docker's unit.
static void convert_proxies(const Settings& docker, const std::vector<std::string>& environment,
                            Settings& out) {
  for (const std::string& variable : environment) {
    const size_t equals = variable.find('=');
    std::string key = lower(variable.substr(0, equals));
    if (key != "http_proxy" && key != "https_proxy" && key != "no_proxy") continue;
    std::ranges::replace(key, '_', '-');
    if (equals == std::string::npos || !docker.value(key, "").empty()) continue;
    Json& proxies = out.file["proxies"];
    (proxies.is_object() ? proxies.get_object() : proxies.emplace_object())
        .emplace(key, variable.substr(equals + 1));
  }
}

Result<Settings> convert_settings(const Settings& docker, const std::vector<std::string>& environment,
                                  const Settings& panal) {
  Settings out = docker;
  // These name Docker's own files and components.
  for (const char* key : {"hosts", "data-root", "graph", "exec-root", "pidfile", "storage-driver",
                          "exec-opts", "containerd", "containerd-namespace", "containerd-plugins-namespace",
                          "cri-containerd", "init-path", "userland-proxy-path"})
    out.file.erase(key);
  take_flags(out.flags,
             {"-H", "--host", "--config-file", "--data-root", "-g", "--graph", "--exec-root", "-p",
              "--pidfile", "-s", "--storage-driver", "--exec-opt", "--containerd", "--containerd-namespace",
              "--containerd-plugins-namespace", "--init-path", "--userland-proxy-path"});
  std::erase_if(out.flags, [](const std::string& flag) { return flag.starts_with("--feature=containerd-"); });
  if (Json* features = out.file.if_contains("features"); features && features->is_object())
    features->get_object().erase("containerd-snapshotter");
  if (string_at(out.file, {"bridge"}) == "docker0") out.file.erase("bridge");
  convert_hosts(docker, out);
  convert_proxies(docker, environment, out);

  for (const auto& [key, value] : panal.file) out.file[key] = value;
  out.file.erase("data-root");
  // The installer has chosen this setting for a new machine. A migrated one keeps logs as Docker did.
  out.file.erase("limit-logs");
  std::vector<std::string> own_flags = panal.flags;
  std::erase(own_flags, "--limit-logs");
  take_flags(own_flags, {"--data-root"});
  out.flags.insert(out.flags.end(), own_flags.begin(), own_flags.end());
  // The installers of earlier releases wrote it, and dockerd would reject it.
  out.file.erase("allow-backup-get");
  for (const std::string& flag : out.flags)
    if (flag.empty() || flag.find_first_of(" \t\r\n\"'\\$`") != std::string::npos)
      return fail(Code::kUnsupported,
                  "the argument '" + flag + "' of dockerd has spaces or special characters");
  return out;
}

std::vector<std::string> parse_options_file(std::string_view text) {
  constexpr std::string_view kPrefix = "PANAL_OPTIONS=";
  std::vector<std::string> flags;
  for (std::string line : split(text, '\n')) {
    if (!line.starts_with(kPrefix)) continue;
    std::erase_if(line, [](char c) { return c == '"' || c == '\'' || c == '\r'; });
    flags = split(line.substr(kPrefix.size()), ' ');
  }
  std::erase(flags, "");
  return flags;
}

std::string format_options_file(const std::vector<std::string>& flags) {
  return "PANAL_OPTIONS=\"" + join(flags, " ") + "\"\n";
}

}  // namespace panal::migration
