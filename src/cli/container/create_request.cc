#include "cli/container/create_request.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/fd.h"
#include "cli/container/device_options.h"
#include "cli/options/addresses.h"
#include "cli/options/health.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/network.h"
#include "cli/options/ports.h"
#include "cli/options/resources.h"

namespace panal::cli {

namespace {

constexpr const char* kDockerSocket = "/var/run/docker.sock";

std::unexpected<Error> bad(const std::string& why) { return fail(Code::kInvalid, why); }

void copy_texts(const Args& args, JsonObject& into,
                std::initializer_list<std::pair<const char*, const char*>> all) {
  for (const auto& [flag, key] : all)
    if (args.has(flag)) into[key] = args.get(flag);
}
void copy_lists(const Args& args, JsonObject& into,
                std::initializer_list<std::pair<const char*, const char*>> all) {
  for (const auto& [flag, key] : all)
    if (args.has(flag)) into[key] = texts(args.all(flag));
}

/// Which streams this client wants: those of -a, else all that are there.
Result<> add_streams(const Args& args, JsonObject& body) {
  bool in = false, out = false, err = false;
  for (const auto& name : args.all("attach")) {
    const std::string stream = lower(name);
    if (stream != "stdin" && stream != "stdout" && stream != "stderr")
      return bad("invalid argument \"" + name +
                 "\" for \"-a, --attach\" flag: valid streams are STDIN, STDOUT and STDERR");
    in |= stream == "stdin";
    out |= stream == "stdout";
    err |= stream == "stderr";
  }
  if (!args.has("attach") && !args.on("detach")) out = err = true;
  const bool open = args.on("interactive");
  in |= open && !args.on("detach");
  body["AttachStdin"] = in;
  body["AttachStdout"] = out;
  body["AttachStderr"] = err;
  body["Tty"] = args.on("tty");
  body["OpenStdin"] = open;
  body["StdinOnce"] = open && in;
  return {};
}

bool has_nonzero_health_flag(const Args& args) {
  for (const char* flag :
       {"health-interval", "health-timeout", "health-start-period", "health-start-interval"})
    if (nanoseconds_of(args.get(flag)) != 0) return true;
  return !args.get("health-cmd").empty() || args.number("health-retries") != 0;
}

Result<> add_program(const Session& s, JsonObject& body) {
  const Args& args = s.args;
  body["Image"] = args.words[0];
  if (args.words.size() > 1) body["Cmd"] = texts({args.words.begin() + 1, args.words.end()});
  if (args.has("entrypoint")) body["Entrypoint"] = JsonArray{Json(args.get("entrypoint"))};
  copy_texts(args, body,
             {{"hostname", "Hostname"},
              {"domainname", "Domainname"},
              {"user", "User"},
              {"workdir", "WorkingDir"},
              {"stop-signal", "StopSignal"}});
  if (args.has("stop-timeout")) body["StopTimeout"] = args.number("stop-timeout");
  TRY(const auto env, variables(args, "env", true));
  auto all = env;
  for (const auto& [key, value] : proxy_variables(s.config, s.engine.address().host))
    if (std::ranges::none_of(env, [&](const auto& e) { return e.substr(0, e.find('=')) == key; }))
      all.push_back(key + "=" + value);
  const bool names_config =
      std::ranges::any_of(env, [](const auto& e) { return e.starts_with("DOCKER_CONFIG="); });
  if (args.on("use-api-socket") && !names_config)
    all.push_back("DOCKER_CONFIG=" + std::string(kConfigInContainer));
  if (!all.empty()) body["Env"] = texts(all);
  TRY(JsonObject labels, pairs(args, "label", "label-file"));
  if (!labels.empty()) body["Labels"] = labels;
  JsonObject health;
  // For a container, a zero value is the same as an absent flag.
  const bool disables = args.on("no-healthcheck") && !has_nonzero_health_flag(args);
  if (disables)
    health["Test"] = JsonArray{"NONE"};
  else
    TRYV(change_health(args, health));
  if (!is_blank(health)) body["Healthcheck"] = health;
  return {};
}

/// Of the engine that this program speaks to, as the engine's machine has it.
std::string socket_of(const Address& engine) {
  constexpr std::string_view kUnix = "unix://";
  return engine.host.starts_with(kUnix) ? engine.host.substr(kUnix.size()) : kDockerSocket;
}

Result<> check_volume(const std::string& text) {
  if (text.empty()) return bad("invalid empty volume spec");
  const std::vector<std::string> sections = split(text, ':');
  if (std::ranges::any_of(sections, &std::string::empty))
    return bad("invalid spec: " + text + ": empty section between colons");
  if (sections.size() > 3) return bad("invalid spec: " + text + ": too many colons");
  return {};
}

// "./data:/data" is meant from here; a path alone is a volume without a name.
Result<> add_mounts(const Session& s, JsonObject& body, JsonObject& host) {
  const Args& args = s.args;
  JsonArray binds, mounts;
  JsonObject volumes, tmpfs;
  std::set<std::string> seen;
  for (const std::string& text : args.all("volume")) {
    TRYV(check_volume(text));
    if (!seen.insert(text).second) continue;
    const size_t colon = text.find(':');
    if (colon == text.npos)
      volumes[absolute_source(text)] = JsonObject{};
    else
      binds.emplace_back(absolute_source(text.substr(0, colon)) + text.substr(colon));
  }
  for (const auto& text : args.all("tmpfs")) {
    const size_t colon = text.find(':');
    tmpfs[text.substr(0, colon)] = colon == text.npos ? "" : text.substr(colon + 1);
  }
  for (const auto& text : args.all("mount")) {
    auto mount = parse_mount(text);
    if (!mount)
      return bad("invalid argument \"" + text + "\" for \"--mount\" flag: " + mount.error().message);
    mounts.push_back(std::move(*mount));
  }
  if (args.on("use-api-socket"))
    mounts.push_back(
        JsonObject{{"Type", "bind"}, {"Source", socket_of(s.engine.address())}, {"Target", kDockerSocket}});
  if (!binds.empty()) host["Binds"] = binds;
  if (!mounts.empty()) host["Mounts"] = mounts;
  if (!tmpfs.empty()) host["Tmpfs"] = tmpfs;
  if (!volumes.empty()) body["Volumes"] = volumes;
  copy_lists(args, host, {{"volumes-from", "VolumesFrom"}});
  copy_texts(args, host, {{"volume-driver", "VolumeDriver"}});
  return {};
}

Result<> add_ports(const Args& args, JsonObject& body, JsonObject& host) {
  JsonObject bindings, exposed;
  for (const auto& text : args.all("publish")) TRYV(publish(text, bindings, exposed));
  for (const auto& text : args.all("expose")) TRYV(expose(text, exposed));
  if (!bindings.empty()) host["PortBindings"] = bindings;
  if (!exposed.empty()) body["ExposedPorts"] = exposed;
  if (args.on("publish-all")) host["PublishAllPorts"] = true;
  return {};
}

bool is_own(const std::string& network) {  // one that somebody made
  return network != "default" && network != "bridge" && network != "host" && network != "none" &&
         !network.starts_with("container:");
}

JsonObject endpoint(const NetworkWish& wish) {
  JsonObject out, ipam;
  if (!wish.ip.empty()) ipam["IPv4Address"] = wish.ip;
  if (!wish.ip6.empty()) ipam["IPv6Address"] = wish.ip6;
  if (!wish.link_local.empty()) ipam["LinkLocalIPs"] = texts(wish.link_local);
  if (!ipam.empty()) out["IPAMConfig"] = ipam;
  if (!wish.aliases.empty()) out["Aliases"] = texts(wish.aliases);
  if (!wish.mac.empty()) out["MacAddress"] = wish.mac;
  if (!wish.options.empty()) out["DriverOpts"] = wish.options;
  if (wish.gateway_priority) out["GwPriority"] = wish.gateway_priority;
  return out;
}

// What stands in flags of its own belongs to the first network.
Result<> add_networks(const Args& args, JsonObject& body, JsonObject& host) {
  std::vector<NetworkWish> wishes;
  for (const auto& text : args.all("network")) {
    auto wish = parse_network(text);
    if (!wish)
      return bad("invalid argument \"" + text + "\" for \"--network\" flag: " + wish.error().message);
    wishes.push_back(std::move(*wish));
  }
  if (wishes.empty()) wishes.push_back({.name = "default"});
  NetworkWish& first = wishes[0];
  for (const auto& [flag, field] :
       {std::pair{"ip", &NetworkWish::ip}, {"ip6", &NetworkWish::ip6}, {"mac-address", &NetworkWish::mac}}) {
    if (!args.has(flag)) continue;
    if (!(first.*field).empty())
      return bad("conflicting options: cannot specify both --" + std::string(flag) + " and per-network " +
                 flag);
    first.*field = args.get(flag);
  }
  for (const auto& alias : args.all("network-alias")) first.aliases.push_back(alias);
  for (const auto& ip : args.all("link-local-ip")) first.link_local.push_back(ip);
  const bool mixed = std::ranges::any_of(wishes, [](const auto& w) { return !is_own(w.name); });
  if (wishes.size() > 1 && mixed)
    return bad("conflicting options: cannot attach both user-defined and non-user-defined network-modes");
  if (!first.aliases.empty() && !is_own(first.name))
    return bad("network-scoped aliases are only supported for user-defined networks");
  JsonObject endpoints;
  for (const auto& wish : wishes) {
    if (endpoints.contains(wish.name))
      return bad("network \"" + wish.name + "\" is specified multiple times");
    endpoints[wish.name] = endpoint(wish);
  }
  if (args.has("link")) {
    host["Links"] = texts(args.all("link"));
    if (is_own(first.name)) endpoints[first.name].get_object()["Links"] = texts(args.all("link"));
  }
  host["NetworkMode"] = first.name;
  const bool shares_network = first.name.starts_with("container:") || first.name == "host";
  if (!shares_network || !is_blank(endpoints))
    body["NetworkingConfig"] = JsonObject{{"EndpointsConfig", endpoints}};
  return {};
}

Result<> add_security(const Args& args, JsonObject& host) {
  JsonArray options;
  for (const auto& text : args.all("security-opt")) {
    std::string option = text;
    const size_t sign = text.find_first_of("=:");
    // A profile is a file of this machine; the engine gets its text.
    const std::string file = sign == text.npos ? "" : text.substr(sign + 1);
    if (file.empty() && !text.starts_with("no-new-privileges") && text != "writable-cgroups" &&
        text != "disable")
      return bad("invalid --security-opt: \"" + text + "\"");
    if (text.starts_with("seccomp") && !file.empty() && file != "unconfined" && file != "builtin") {
      auto profile = read_file(file);
      if (!profile) return bad("opening seccomp profile (" + file + ") failed: " + profile.error().message);
      TRY(const Json json, parse_json(*profile));
      option = "seccomp=" + dump(json);
    } else if (text == "systempaths=unconfined") {
      host["MaskedPaths"] = JsonArray{};
      host["ReadonlyPaths"] = JsonArray{};
      continue;
    }
    options.push_back(Json(option));
  }
  if (!options.empty()) host["SecurityOpt"] = options;
  return {};
}

Result<> add_host_pairs(const Args& args, JsonObject& host) {
  for (const auto& [flag, key] :
       {std::pair{"sysctl", "Sysctls"}, {"storage-opt", "StorageOpt"}, {"annotation", "Annotations"}}) {
    TRY(const JsonObject all, pairs(args, flag));
    if (!all.empty()) host[key] = all;
  }
  if (args.has("log-driver") || args.has("log-opt")) {
    TRY(const JsonObject options, pairs(args, "log-opt"));
    if (args.get("log-driver") == "none" && !options.empty())
      return bad("invalid logging opts for driver none");
    host["LogConfig"] = JsonObject{{"Type", args.get("log-driver")}, {"Config", options}};
  }
  JsonArray limits, hosts;
  std::map<std::string, Json> by_name;  // The last limit of a type wins.
  for (const auto& text : args.all("ulimit")) {
    TRY(Json limit, parse_ulimit(text));
    by_name[text.substr(0, text.find('='))] = std::move(limit);
  }
  for (const auto& [name, limit] : by_name) limits.push_back(limit);
  for (const std::string& text : args.all("add-host")) {
    TRY(const ExtraHost extra, parse_extra_host(text));
    hosts.emplace_back(extra.name + ":" + extra.address);
  }
  if (!limits.empty()) host["Ulimits"] = limits;
  if (!hosts.empty()) host["ExtraHosts"] = hosts;
  return {};
}

Result<> check_modes(const Args& args) {
  const std::string pull = args.get("pull");
  if (pull != "always" && pull != "missing" && pull != "never")
    return bad("invalid pull option: '" + pull + "': must be one of \"always\", \"missing\" or \"never\"");
  const int64_t swappiness = args.number("memory-swappiness");
  if (swappiness < -1 || swappiness > 100)
    return bad("invalid value: " + std::to_string(swappiness) + ". Valid memory swappiness range is 0-100");
  for (const auto& [flag, name] :
       {std::pair{"pid", "PID"}, {"uts", "UTS"}, {"userns", "USER"}, {"cgroupns", "CGROUP"}}) {
    const std::string mode = args.get(flag);
    const bool joins = mode.starts_with("container:") && mode != "container:";
    const bool is_valid = mode.empty() || mode == "host" || (joins && std::string_view(flag) == "pid") ||
                          (mode == "private" && std::string_view(flag) == "cgroupns");
    if (!is_valid) return bad("--" + std::string(flag) + ": invalid " + name + " mode");
  }
  return {};
}

Result<JsonObject> host_config(const Session& s, JsonObject& body) {
  const Args& args = s.args;
  winsize size{};
  if (::isatty(1)) (void)::ioctl(1, TIOCGWINSZ, &size);  // Zero means that the size is unknown.
  JsonObject host{{"ConsoleSize", JsonArray{size.ws_row, size.ws_col}},
                  {"MemorySwappiness", args.number("memory-swappiness")}};
  TRYV(add_resources(args, host));
  TRY(host["RestartPolicy"], restart_policy(args.get("restart")));
  if (args.on("rm") && args.get("restart") != "no" && !args.get("restart").empty())
    return bad("conflicting options: cannot specify both --restart and --rm");
  for (const auto& [flag, key] : {std::pair{"rm", "AutoRemove"},
                                  {"privileged", "Privileged"},
                                  {"read-only", "ReadonlyRootfs"},
                                  {"oom-kill-disable", "OomKillDisable"},
                                  {"init", "Init"}})
    if (args.has(flag)) host[key] = args.on(flag);
  copy_texts(args, host,
             {{"cgroup-parent", "CgroupParent"},
              {"cgroupns", "CgroupnsMode"},
              {"ipc", "IpcMode"},
              {"pid", "PidMode"},
              {"uts", "UTSMode"},
              {"userns", "UsernsMode"},
              {"runtime", "Runtime"},
              {"isolation", "Isolation"},
              {"cidfile", "ContainerIDFile"}});
  copy_lists(args, host,
             {{"dns", "Dns"},
              {"dns-option", "DnsOptions"},
              {"dns-search", "DnsSearch"},
              {"group-add", "GroupAdd"},
              {"device-cgroup-rule", "DeviceCgroupRules"}});
  for (const auto& [flag, key] : {std::pair{"oom-score-adj", "OomScoreAdj"},
                                  {"cpu-count", "CpuCount"},
                                  {"cpu-percent", "CpuPercent"},
                                  {"io-maxiops", "IOMaximumIOps"}})
    if (args.has(flag)) host[key] = args.number(flag);
  for (const auto& [flag, key] :
       {std::pair{"shm-size", "ShmSize"}, {"io-maxbandwidth", "IOMaximumBandwidth"}})
    if (args.has(flag)) host[key] = bytes_of(args.get(flag));
  for (const auto& [flag, key] : {std::pair{"cap-add", "CapAdd"}, {"cap-drop", "CapDrop"}}) {
    std::set<std::string> names;
    for (const auto& name : args.all(flag)) names.insert(capability(name));
    if (!names.empty()) host[key] = texts({names.begin(), names.end()});
  }
  TRYV(add_devices(args, host));
  TRYV(add_mounts(s, body, host));
  TRYV(add_ports(args, body, host));
  TRYV(add_networks(args, body, host));
  TRYV(add_security(args, host));
  TRYV(add_host_pairs(args, host));
  return host;
}

}  // namespace

std::map<std::string, std::string> proxy_variables(const Config& config, const std::string& host) {
  std::map<std::string, std::string> out;
  JsonObject proxies = object_at(config.values(), {"proxies", host});
  if (proxies.empty()) proxies = object_at(config.values(), {"proxies", "default"});
  for (const auto& [key, name] : {std::pair{"httpProxy", "HTTP_PROXY"},
                                  {"httpsProxy", "HTTPS_PROXY"},
                                  {"noProxy", "NO_PROXY"},
                                  {"ftpProxy", "FTP_PROXY"},
                                  {"allProxy", "ALL_PROXY"}}) {
    const Json* value = proxies.if_contains(key);
    if (!value || str(*value).empty()) continue;
    out[name] = str(*value);
    out[lower(name)] = str(*value);
  }
  return out;
}

Result<JsonObject> create_body(const Session& s) {
  JsonObject body;
  TRYV(check_modes(s.args));
  TRYV(add_streams(s.args, body));
  TRYV(add_program(s, body));
  TRY(JsonObject host, host_config(s, body));
  body["HostConfig"] = host;
  return body;
}

}  // namespace panal::cli
