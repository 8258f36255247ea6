#include "cli/container/create_request.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/fd.h"
#include "cli/container/device_options.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/network.h"
#include "cli/options/ports.h"
#include "cli/options/runtime.h"
#include "model/container_json.h"

namespace panal::cli {

namespace {

constexpr const char* kDockerSocket = "/var/run/docker.sock";

std::unexpected<Error> invalid(const std::string& message) { return fail(Code::kInvalid, message); }

void copy_string_flags(const Args& args, JsonObject& object,
                       std::initializer_list<std::pair<const char*, const char*>> mapping) {
  for (const auto& [flag, key] : mapping)
    if (args.has(flag)) object[key] = args.get(flag);
}
void copy_list_flags(const Args& args, JsonObject& object,
                     std::initializer_list<std::pair<const char*, const char*>> mapping) {
  for (const auto& [flag, key] : mapping)
    if (args.has(flag)) object[key] = to_json_array(args.get_list(flag));
}

// Selects the streams to attach: those that --attach names, or stdout and stderr unless the container is
// detached.
Result<> add_streams(const Args& args, JsonObject& body) {
  bool attach_stdin = false, attach_stdout = false, attach_stderr = false;
  for (const auto& name : args.get_list("attach")) {
    const std::string stream = lower(name);
    if (stream != "stdin" && stream != "stdout" && stream != "stderr")
      return invalid_flag_value("-a, --attach", name, "valid streams are STDIN, STDOUT and STDERR");
    attach_stdin |= stream == "stdin";
    attach_stdout |= stream == "stdout";
    attach_stderr |= stream == "stderr";
  }
  if (!args.has("attach") && !args.get_bool("detach")) attach_stdout = attach_stderr = true;
  const bool open_stdin = args.get_bool("interactive");
  attach_stdin |= open_stdin && !args.get_bool("detach");
  body["AttachStdin"] = attach_stdin;
  body["AttachStdout"] = attach_stdout;
  body["AttachStderr"] = attach_stderr;
  body["Tty"] = args.get_bool("tty");
  body["OpenStdin"] = open_stdin;
  // StdinOnce makes the daemon close the container's stdin when the attached client disconnects.
  body["StdinOnce"] = open_stdin && attach_stdin;
  return {};
}

bool has_nonzero_health_flag(const Args& args) {
  for (const char* flag :
       {"health-interval", "health-timeout", "health-start-period", "health-start-interval"})
    if (flag_nanoseconds(args.get(flag)) != 0) return true;
  return !args.get("health-cmd").empty() || args.get_int("health-retries") != 0;
}

// Sets the top-level fields of the request that describe the process: its image, command, user, environment,
// labels and health check.
Result<> add_process_config(const Session& session, JsonObject& body) {
  const Args& args = session.args;
  body["Image"] = args.positional[0];
  if (args.positional.size() > 1)
    body["Cmd"] = to_json_array({args.positional.begin() + 1, args.positional.end()});
  if (args.has("entrypoint")) body["Entrypoint"] = JsonArray{Json(args.get("entrypoint"))};
  copy_string_flags(args, body,
                    {{"hostname", "Hostname"},
                     {"domainname", "Domainname"},
                     {"user", "User"},
                     {"workdir", "WorkingDir"},
                     {"stop-signal", "StopSignal"}});
  if (args.has("stop-timeout")) body["StopTimeout"] = args.get_int("stop-timeout");
  TRY(const auto env, collect_env(args, "env", /*keep_unset=*/true));
  // The proxy settings in config.json supply the variables that the user has not set.
  auto full_env = env;
  for (const auto& [key, value] : client::proxy_variables(session.config, session.client.address().host))
    if (std::ranges::none_of(env, [&](const auto& entry) { return entry.substr(0, entry.find('=')) == key; }))
      full_env.push_back(key + "=" + value);
  const bool sets_docker_config =
      std::ranges::any_of(env, [](const auto& entry) { return entry.starts_with("DOCKER_CONFIG="); });
  // With --use-api-socket, the client copies the user's credentials to this directory after the creation.
  if (args.get_bool("use-api-socket") && !sets_docker_config)
    full_env.push_back("DOCKER_CONFIG=" + std::string(kContainerConfigDir));
  if (!full_env.empty()) body["Env"] = to_json_array(full_env);
  TRY(JsonObject labels, collect_key_values(args, "label", "label-file"));
  if (!labels.empty()) body["Labels"] = labels;
  HealthConfig health;
  // For a container, a zero value is the same as an absent flag. With a nonzero health flag, --no-healthcheck
  // is left to apply_health_flags(), which reports the conflict.
  const bool disables_health_check = args.get_bool("no-healthcheck") && !has_nonzero_health_flag(args);
  if (disables_health_check)
    health.test = {"NONE"};
  else
    TRYV(apply_health_flags(args, health));
  // Without the field, the image's health check applies.
  if (health != HealthConfig{}) body["Healthcheck"] = to_json(health);
  return {};
}

// Returns the path of the API socket on the daemon's host.
// A remote daemon's socket path is unknown, so Docker's default is assumed.
std::string daemon_socket_path(const client::Address& address) {
  constexpr std::string_view kUnix = "unix://";
  return address.host.starts_with(kUnix) ? address.host.substr(kUnix.size()) : kDockerSocket;
}

Result<> validate_volume(const std::string& text) {
  if (text.empty()) return invalid("invalid empty volume spec");
  const std::vector<std::string> sections = split(text, ':');
  if (std::ranges::any_of(sections, &std::string::empty))
    return invalid("invalid spec: " + text + ": empty section between colons");
  if (sections.size() > 3) return invalid("invalid spec: " + text + ": too many colons");
  return {};
}

// Applies --volume, --tmpfs, --mount, --volumes-from and --volume-driver, and mounts the socket for
// --use-api-socket. In --volume, a source such as "./data" is relative to the working directory, and a path
// without a source is an anonymous volume.
Result<> add_mounts(const Session& session, JsonObject& body, JsonObject& host) {
  const Args& args = session.args;
  JsonArray binds, mounts;
  JsonObject volumes, tmpfs;
  std::set<std::string> seen;
  for (const std::string& text : args.get_list("volume")) {
    TRYV(validate_volume(text));
    if (!seen.insert(text).second) continue;
    const size_t colon = text.find(':');
    if (colon == text.npos)
      volumes[resolve_relative_source(text)] = JsonObject{};
    else
      binds.emplace_back(resolve_relative_source(text.substr(0, colon)) + text.substr(colon));
  }
  for (const auto& text : args.get_list("tmpfs")) {
    const size_t colon = text.find(':');
    tmpfs[text.substr(0, colon)] = colon == text.npos ? "" : text.substr(colon + 1);
  }
  for (const auto& text : args.get_list("mount")) {
    auto mount = parse_mount(text);
    if (!mount) return invalid_flag_value("--mount", text, mount.error().message);
    mounts.push_back(to_json(*mount));
  }
  if (args.get_bool("use-api-socket"))
    mounts.push_back(JsonObject{{"Type", "bind"},
                                {"Source", daemon_socket_path(session.client.address())},
                                {"Target", kDockerSocket}});
  if (!binds.empty()) host["Binds"] = binds;
  if (!mounts.empty()) host["Mounts"] = mounts;
  if (!tmpfs.empty()) host["Tmpfs"] = tmpfs;
  if (!volumes.empty()) body["Volumes"] = volumes;
  copy_list_flags(args, host, {{"volumes-from", "VolumesFrom"}});
  copy_string_flags(args, host, {{"volume-driver", "VolumeDriver"}});
  return {};
}

Result<> add_ports(const Args& args, JsonObject& body, JsonObject& host) {
  JsonObject bindings, exposed;
  for (const auto& text : args.get_list("publish")) TRYV(add_published_port(text, bindings, exposed));
  for (const auto& text : args.get_list("expose")) TRYV(add_exposed_port(text, exposed));
  if (!bindings.empty()) host["PortBindings"] = bindings;
  if (!exposed.empty()) body["ExposedPorts"] = exposed;
  if (args.get_bool("publish-all")) host["PublishAllPorts"] = true;
  return {};
}

bool is_user_defined_network(const std::string& network) {
  return network != "default" && network != "bridge" && network != "host" && network != "none" &&
         !network.starts_with("container:");
}

JsonObject make_endpoint_settings(const NetworkAttachmentOptions& attachment) {
  JsonObject out, ipam;
  if (!attachment.ip.empty()) ipam["IPv4Address"] = attachment.ip;
  if (!attachment.ip6.empty()) ipam["IPv6Address"] = attachment.ip6;
  if (!attachment.link_local_ips.empty()) ipam["LinkLocalIPs"] = to_json_array(attachment.link_local_ips);
  if (!ipam.empty()) out["IPAMConfig"] = ipam;
  if (!attachment.aliases.empty()) out["Aliases"] = to_json_array(attachment.aliases);
  if (!attachment.mac.empty()) out["MacAddress"] = attachment.mac;
  if (!attachment.driver_options.empty()) out["DriverOpts"] = attachment.driver_options;
  if (attachment.gateway_priority) out["GwPriority"] = attachment.gateway_priority;
  return out;
}

// Sets the network mode, the links and one endpoint for each --network. Flags such as --ip and
// --network-alias apply to the first network.
Result<> add_networks(const Args& args, JsonObject& body, JsonObject& host) {
  std::vector<NetworkAttachmentOptions> attachments;
  for (const auto& text : args.get_list("network")) {
    auto attachment = parse_network(text);
    if (!attachment) return invalid_flag_value("--network", text, attachment.error().message);
    attachments.push_back(std::move(*attachment));
  }
  if (attachments.empty()) attachments.push_back({.name = "default"});
  NetworkAttachmentOptions& first = attachments[0];
  for (const auto& [flag, field] : {std::pair{"ip", &NetworkAttachmentOptions::ip},
                                    {"ip6", &NetworkAttachmentOptions::ip6},
                                    {"mac-address", &NetworkAttachmentOptions::mac}}) {
    if (!args.has(flag)) continue;
    if (!(first.*field).empty())
      return invalid("conflicting options: cannot specify both --" + std::string(flag) + " and per-network " +
                     flag);
    first.*field = args.get(flag);
  }
  for (const auto& alias : args.get_list("network-alias")) first.aliases.push_back(alias);
  for (const auto& ip : args.get_list("link-local-ip")) first.link_local_ips.push_back(ip);
  const bool has_builtin_network = std::ranges::any_of(
      attachments, [](const auto& attachment) { return !is_user_defined_network(attachment.name); });
  if (attachments.size() > 1 && has_builtin_network)
    return invalid("conflicting options: cannot attach both user-defined and non-user-defined network-modes");
  if (!first.aliases.empty() && !is_user_defined_network(first.name))
    return invalid("network-scoped aliases are only supported for user-defined networks");
  JsonObject endpoints;
  for (const auto& attachment : attachments) {
    if (endpoints.contains(attachment.name))
      return invalid("network \"" + attachment.name + "\" is specified multiple times");
    endpoints[attachment.name] = make_endpoint_settings(attachment);
  }
  if (args.has("link")) {
    host["Links"] = to_json_array(args.get_list("link"));
    // On a user-defined network, links are a setting of the endpoint.
    if (is_user_defined_network(first.name))
      endpoints[first.name].get_object()["Links"] = to_json_array(args.get_list("link"));
  }
  host["NetworkMode"] = first.name;
  // A container that shares a network namespace has no endpoint, so only explicit settings are sent for it.
  const bool shares_network = first.name.starts_with("container:") || first.name == "host";
  if (!shares_network || !is_blank(endpoints))
    body["NetworkingConfig"] = JsonObject{{"EndpointsConfig", endpoints}};
  return {};
}

// Applies --security-opt. Each value has the form KEY=VALUE or the older KEY:VALUE.
Result<> add_security_options(const Args& args, JsonObject& host) {
  JsonArray options;
  for (const auto& text : args.get_list("security-opt")) {
    std::string option = text;
    const size_t separator = text.find_first_of("=:");
    // This is the option's value. For seccomp, it names a local file, whose content the client sends.
    const std::string file = separator == text.npos ? "" : text.substr(separator + 1);
    // Only these three options are valid without a value.
    if (file.empty() && !text.starts_with("no-new-privileges") && text != "writable-cgroups" &&
        text != "disable")
      return invalid("invalid --security-opt: \"" + text + "\"");
    if (text.starts_with("seccomp") && !file.empty() && file != "unconfined" && file != "builtin") {
      auto profile = read_file(file);
      if (!profile)
        return invalid("opening seccomp profile (" + file + ") failed: " + profile.error().message);
      TRY(const Json json, parse_json(*profile));
      option = "seccomp=" + dump(json);
    } else if (text == "systempaths=unconfined") {
      // The daemon has no such option. Empty lists turn off its default masked and read-only paths.
      host["MaskedPaths"] = JsonArray{};
      host["ReadonlyPaths"] = JsonArray{};
      continue;
    }
    options.push_back(Json(option));
  }
  if (!options.empty()) host["SecurityOpt"] = options;
  return {};
}

// Applies --sysctl, --storage-opt, --annotation, --log-driver, --log-opt, --ulimit and --add-host.
Result<> add_host_options(const Args& args, JsonObject& host) {
  for (const auto& [flag, key] :
       {std::pair{"sysctl", "Sysctls"}, {"storage-opt", "StorageOpt"}, {"annotation", "Annotations"}}) {
    TRY(const JsonObject values, collect_key_values(args, flag));
    if (!values.empty()) host[key] = values;
  }
  if (args.has("log-driver") || args.has("log-opt")) {
    TRY(const JsonObject options, collect_key_values(args, "log-opt"));
    if (args.get("log-driver") == "none" && !options.empty())
      return invalid("invalid logging opts for driver none");
    host["LogConfig"] = JsonObject{{"Type", args.get("log-driver")}, {"Config", options}};
  }
  JsonArray ulimits, hosts;
  std::map<std::string, Json> by_name;  // The last limit of a type wins.
  for (const auto& text : args.get_list("ulimit")) {
    TRY(const Ulimit ulimit, parse_ulimit(text));
    by_name[ulimit.name] = to_json(ulimit);
  }
  for (const auto& [name, ulimit] : by_name) ulimits.push_back(ulimit);
  for (const std::string& text : args.get_list("add-host")) {
    TRY(const ExtraHost extra, parse_extra_host(text));
    hosts.emplace_back(extra.name + ":" + extra.address);
  }
  if (!ulimits.empty()) host["Ulimits"] = ulimits;
  if (!hosts.empty()) host["ExtraHosts"] = hosts;
  return {};
}

// Checks the values of --pull, --memory-swappiness, --pid, --uts, --userns and --cgroupns.
Result<> validate_modes(const Args& args) {
  const std::string pull = args.get("pull");
  if (pull != "always" && pull != "missing" && pull != "never")
    return invalid("invalid pull option: '" + pull +
                   "': must be one of \"always\", \"missing\" or \"never\"");
  // The flag's default, -1, selects the host's setting.
  const int64_t swappiness = args.get_int("memory-swappiness");
  if (swappiness < -1 || swappiness > 100)
    return invalid("invalid value: " + std::to_string(swappiness) +
                   ". Valid memory swappiness range is 0-100");
  for (const auto& [flag, name] :
       {std::pair{"pid", "PID"}, {"uts", "UTS"}, {"userns", "USER"}, {"cgroupns", "CGROUP"}}) {
    const std::string mode = args.get(flag);
    const bool joins_container = mode.starts_with("container:") && mode != "container:";
    const bool is_valid = mode.empty() || mode == "host" ||
                          (joins_container && std::string_view(flag) == "pid") ||
                          (mode == "private" && std::string_view(flag) == "cgroupns");
    if (!is_valid) return invalid("--" + std::string(flag) + ": invalid " + name + " mode");
  }
  return {};
}

// Returns the HostConfig. It also adds volumes, exposed ports and endpoints to `body`, because the API keeps
// those outside the HostConfig.
Result<JsonObject> make_host_config(const Session& session, JsonObject& body) {
  const Args& args = session.args;
  winsize size{};
  if (::isatty(1)) (void)::ioctl(1, TIOCGWINSZ, &size);  // Zero means that the size is unknown.
  JsonObject host{{"ConsoleSize", JsonArray{size.ws_row, size.ws_col}},
                  {"MemorySwappiness", args.get_int("memory-swappiness")}};
  TRYV(add_resources(args, host));
  TRY(host["RestartPolicy"], parse_restart_policy(args.get("restart")));
  if (args.get_bool("rm") && args.get("restart") != "no" && !args.get("restart").empty())
    return invalid("conflicting options: cannot specify both --restart and --rm");
  for (const auto& [flag, key] : {std::pair{"rm", "AutoRemove"},
                                  {"privileged", "Privileged"},
                                  {"read-only", "ReadonlyRootfs"},
                                  {"oom-kill-disable", "OomKillDisable"},
                                  {"init", "Init"}})
    if (args.has(flag)) host[key] = args.get_bool(flag);
  copy_string_flags(args, host,
                    {{"cgroup-parent", "CgroupParent"},
                     {"cgroupns", "CgroupnsMode"},
                     {"ipc", "IpcMode"},
                     {"pid", "PidMode"},
                     {"uts", "UTSMode"},
                     {"userns", "UsernsMode"},
                     {"runtime", "Runtime"},
                     {"isolation", "Isolation"},
                     {"cidfile", "ContainerIDFile"}});
  copy_list_flags(args, host,
                  {{"dns", "Dns"},
                   {"dns-option", "DnsOptions"},
                   {"dns-search", "DnsSearch"},
                   {"group-add", "GroupAdd"},
                   {"device-cgroup-rule", "DeviceCgroupRules"}});
  for (const auto& [flag, key] : {std::pair{"oom-score-adj", "OomScoreAdj"},
                                  {"cpu-count", "CpuCount"},
                                  {"cpu-percent", "CpuPercent"},
                                  {"io-maxiops", "IOMaximumIOps"}})
    if (args.has(flag)) host[key] = args.get_int(flag);
  for (const auto& [flag, key] :
       {std::pair{"shm-size", "ShmSize"}, {"io-maxbandwidth", "IOMaximumBandwidth"}})
    if (args.has(flag)) host[key] = flag_bytes(args.get(flag));
  for (const auto& [flag, key] : {std::pair{"cap-add", "CapAdd"}, {"cap-drop", "CapDrop"}}) {
    std::set<std::string> names;
    for (const auto& name : args.get_list(flag)) names.insert(normalize_capability(name));
    if (!names.empty()) host[key] = to_json_array({names.begin(), names.end()});
  }
  TRYV(add_devices(args, host));
  TRYV(add_mounts(session, body, host));
  TRYV(add_ports(args, body, host));
  TRYV(add_networks(args, body, host));
  TRYV(add_security_options(args, host));
  TRYV(add_host_options(args, host));
  return host;
}

}  // namespace

Result<JsonObject> make_create_body(const Session& session) {
  JsonObject body;
  TRYV(validate_modes(session.args));
  TRYV(add_streams(session.args, body));
  TRYV(add_process_config(session, body));
  TRY(JsonObject host, make_host_config(session, body));
  body["HostConfig"] = host;
  return body;
}

}  // namespace panal::cli
