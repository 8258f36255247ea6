#include "daemon/config/options.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/fd.h"
#include "base/go_number.h"
#include "base/json.h"
#include "base/json_syntax_error.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "daemon/config/unsupported.h"
#include "model/container_json.h"

namespace panal {
template <class A>
void fields(A& a, AddressPool& pool) {
  a("base", pool.base);
  a("size", pool.size);
}
template <class A>
void fields(A& a, RuntimeOptions& options) {
  a("BinaryName", options.binary_name);
  a("Root", options.root);
  a("SystemdCgroup", options.systemd_cgroup);
}
template <class A>
void fields(A& a, RuntimeSetting& runtime) {
  a("path", runtime.path);
  a("runtimeArgs", runtime.args);
  a("args", runtime.nvidia_args);
  a("runtimeType", runtime.type);
  a("options", runtime.options);
}
template <class A>
static void network_fields(A& a, DaemonOptions& options) {
  a("bridge", options.bridge);
  a("bip", options.bip);
  a("bip6", options.bip6);
  a("fixed-cidr", options.fixed_cidr);
  a("mtu", options.mtu);
  a("icc", options.icc);
  a("ip", options.ip);
  a("ip-masq", options.ip_masq);
  a("iptables", options.iptables);
  a("ip6tables", options.ip6tables);
  a("ip-forward", options.ip_forward);
  a("ip-forward-no-drop", options.ip_forward_no_drop);
  a("allow-direct-routing", options.allow_direct_routing);
  a("default-address-pools", options.default_address_pools);
  a("ipv6", options.ipv6);
  a("fixed-cidr-v6", options.fixed_cidr_v6);
  a("default-network-opts", options.default_network_opts);
  a("host-gateway-ips", options.host_gateway_ips);
}
template <class A>
static void registry_fields(A& a, DaemonOptions& options) {
  a("registry-mirrors", options.registry_mirrors);
  a("insecure-registries", options.insecure_registries);
  a("max-concurrent-downloads", options.max_concurrent_downloads);
  a("max-concurrent-uploads", options.max_concurrent_uploads);
  a("max-download-attempts", options.max_download_attempts);
  a("http-proxy", options.http_proxy);
  a("https-proxy", options.https_proxy);
  a("no-proxy", options.no_proxy);
}
template <class A>
void service_device_fields(A& a, DaemonOptions& options) {
  a("service-devices", options.service_devices);
  a("service-shared-devices", options.service_shared_devices);
  a("service-device-cgroup-rules", options.service_device_cgroup_rules);
  a("service-privileged", options.service_privileged);
}
template <class A>
void fields(A& a, DaemonOptions& options) {
  a("hosts", options.hosts);
  a("group", options.group);
  a("tls", options.tls);
  a("tlsverify", options.tlsverify);
  a("allow-plain-tcp", options.allow_plain_tcp);
  a("history", options.history);
  a("tlscacert", options.tlscacert);
  a("tlscert", options.tlscert);
  a("tlskey", options.tlskey);
  a("data-root", options.data_root);
  a("docker-mounts", options.docker_mounts);
  a("exec-root", options.exec_root);
  a("pidfile", options.pidfile);
  a("node-name", options.node_name);
  a("labels", options.labels);
  a("node-generic-resources", options.node_generic_resources);
  a("debug", options.debug);
  a("experimental", options.experimental);
  a("log-level", options.log_level);
  a("log-format", options.log_format);
  a("metrics-addr", options.metrics_addr);
  a("users-addr", options.users_addr);
  a("live-restore", options.live_restore);
  a("shutdown-timeout", options.shutdown_timeout_seconds);
  a("disk-watermark", options.disk_watermark_percent);
  a("swarm-transport", options.swarm_transport);
  a("volume-rate", options.volume_rate);
  a("log-driver", options.log_driver);
  a("log-opts", options.log_opts);
  a("limit-logs", options.limit_logs);
  a("dns", options.dns);
  a("dns-opts", options.dns_opts);
  a("dns-search", options.dns_search);
  a("default-ulimits", options.default_ulimits);
  a("runtimes", options.runtimes);
  a("default-runtime", options.default_runtime);
  a("default-ipc-mode", options.default_ipc_mode);
  a("default-cgroupns-mode", options.default_cgroupns_mode);
  a("init", options.init);
  a("userns-remap", options.userns_remap);
  a("cdi-spec-dirs", options.cdi_spec_dirs);
  a("seccomp-profile", options.seccomp_profile);
  a("no-new-privileges", options.no_new_privileges);
  a("features", options.features);
  a("default-shm-size", options.default_shm_size);
  a("cgroup-parent", options.cgroup_parent);
  network_fields(a, options);
  registry_fields(a, options);
  service_device_fields(a, options);
}

namespace {

std::unexpected<Error> bad_argument(const std::string& value, const Setting& setting,
                                    const std::string& reason) {
  const std::string name =
      (setting.shorthand ? std::string("-") + setting.shorthand + ", " : "") + "--" + setting.flag;
  return fail(Code::kInvalid, "invalid argument \"" + value + "\" for \"" + name + "\" flag: " + reason);
}

Result<std::pair<std::string, std::string>> split_key_value(const std::string& text, const Setting& setting) {
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    return bad_argument(text, setting, "invalid syntax: " + text + ": missing \"=\"");
  return std::pair{text.substr(0, equals), text.substr(equals + 1)};
}

Result<bool> parse_bool_flag(const std::string& text, const Setting& setting) {
  const std::string lowered = lower(text);
  if (lowered == "true" || lowered == "1" || lowered == "t") return true;
  if (lowered == "false" || lowered == "0" || lowered == "f") return false;
  return bad_argument(text, setting, "strconv.ParseBool: parsing \"" + text + "\": invalid syntax");
}

// Each returns the value of `key`, which starts empty.
JsonObject& object_for(JsonObject& values, std::string_view key) {
  return values.emplace(key, JsonObject{}).first->value().get_object();
}
JsonArray& array_for(JsonObject& values, std::string_view key) {
  return values.emplace(key, JsonArray{}).first->value().get_array();
}

// Adds a value of the form "NAME" or "NAME=false".
Result<> add_named_bool(JsonObject& values, const Setting& setting, const std::string& text) {
  const size_t equals = text.find('=');
  TRY(const bool enabled,
      parse_bool_flag(equals == std::string::npos ? "true" : text.substr(equals + 1), setting));
  object_for(values, setting.key)[text.substr(0, equals)] = enabled;
  return {};
}

// Stores a flag's value under its configuration key. Lists and maps accumulate the values of repeated flags.
Result<> add_flag_value(JsonObject& values, const Setting& setting, const std::string& text) {
  switch (setting.kind) {
    case SettingKind::kBool: {
      TRY(values[setting.key], parse_bool_flag(text, setting));
      return {};
    }
    case SettingKind::kBoolMap:
      return add_named_bool(values, setting, text);
    case SettingKind::kNumber: {
      const auto number = parse_go_integer(text);
      if (!number)
        return bad_argument(text, setting, "strconv.ParseInt: parsing \"" + text + "\": invalid syntax");
      values[setting.key] = *number;
      return {};
    }
    case SettingKind::kString:
      values[setting.key] = text;
      return {};
    case SettingKind::kList:
      array_for(values, setting.key).push_back(Json(text));
      return {};
    case SettingKind::kMap: {
      TRY(auto pair, split_key_value(text, setting));
      object_for(values, setting.key)[pair.first] = pair.second;
      return {};
    }
    case SettingKind::kDriverOptions: {  // DRIVER=KEY=VALUE
      TRY(const auto driver, split_key_value(text, setting));
      TRY(const auto option, split_key_value(driver.second, setting));
      object_for(object_for(values, setting.key), driver.first)[option.first] = option.second;
      return {};
    }
    case SettingKind::kPools: {  // base=CIDR,size=BITS
      JsonObject pool;
      for (const auto& part : split(text, ',')) {
        TRY(auto pair, split_key_value(lower(part), setting));
        const auto size = parse_go_decimal(pair.second);
        if (pair.first == "base")
          pool["base"] = pair.second;
        else if (pair.first == "size" && size)
          pool["size"] = *size;
        else
          return bad_argument(text, setting, "unexpected key '" + pair.first + "' in '" + part + "'");
      }
      array_for(values, setting.key).push_back(pool);
      return {};
    }
    case SettingKind::kUlimits: {  // NAME=SOFT[:HARD]
      TRY(auto pair, split_key_value(text, setting));
      const auto numbers = split(pair.second, ':');
      const auto soft = parse_go_decimal(numbers[0]), hard = parse_go_decimal(numbers.back());
      if (!soft || !hard || numbers.size() > 2)
        return bad_argument(text, setting, "invalid ulimit argument: " + text);
      object_for(values, setting.key)[pair.first] =
          JsonObject{{"Name", pair.first}, {"Soft", *soft}, {"Hard", *hard}};
      return {};
    }
    case SettingKind::kFileOnly:
      break;
  }
  return {};
}

struct Flag {
  std::string name;  // including the dashes
  std::optional<std::string> value;
  std::string rest;  // the rest of a flag group: "-l=debug" for "-Dl=debug"
};

// Accepts "--name", "--name=value", "-n", "-n=value" and "-nvalue".
Flag split_flag(const std::string& arg) {
  if (arg.starts_with("--")) {
    const size_t equals = arg.find('=');
    if (equals == std::string::npos) return {arg};
    return {arg.substr(0, equals), arg.substr(equals + 1)};
  }
  if (!arg.starts_with('-') || arg.size() <= 2) return {arg};
  const std::string name = arg.substr(0, 2);
  if (arg[2] == '=') return {name, arg.substr(3)};
  const auto setting = find_setting_by_flag(name);
  // The rest of the argument is the value of a flag that takes one, and otherwise more flags.
  if (setting && setting->kind != SettingKind::kBool) return {name, arg.substr(2)};
  return {name, std::nullopt, "-" + arg.substr(2)};
}

// Returns the member for a flag that selects an action instead of a setting, or null.
bool* action_flag(const std::string& name, DaemonOptions& options) {
  if (name == "--help" || name == "-h") return &options.help;
  if (name == "--version" || name == "-v") return &options.version;
  if (name == "--validate") return &options.validate;
  if (name == "--remove-firewall-rules") return &options.remove_firewall_rules;
  return nullptr;
}

// Stores settings in `values`, and the flags that only concern this invocation in `options`.
Result<> parse_flags(std::vector<std::string> args, JsonObject& values, DaemonOptions& options) {
  for (const auto& arg : args)
    if (to_utf8(arg) != arg) return fail(Code::kInvalid, "argument is not valid UTF-8: " + to_utf8(arg));
  for (size_t i = 0; i < args.size();) {
    Flag flag = split_flag(args[i]);
    // In a group of short flags, the next iteration parses the rest of the same argument.
    if (flag.rest.empty())
      ++i;
    else
      args[i] = flag.rest;
    if (bool* const action = action_flag(flag.name, options)) {
      const auto enabled = parse_bool(flag.value.value_or("true"));
      if (!enabled) return fail(Code::kInvalid, "the value of " + flag.name + " must be true or false");
      *action = *enabled;
      continue;
    }
    const bool is_config_file = flag.name == "--config-file";
    const auto setting = is_config_file ? std::nullopt : find_setting_by_flag(flag.name);
    if (!is_config_file && !setting) {
      if (flag.name.starts_with('-')) return fail(Code::kInvalid, "unknown flag: " + flag.name);
      return fail(Code::kInvalid, "\"panal daemon\" accepts no arguments");
    }
    if (!flag.value && setting && setting->kind == SettingKind::kBool) flag.value = "true";
    if (!flag.value && i >= args.size()) return fail(Code::kInvalid, "flag needs an argument: " + flag.name);
    if (!flag.value) flag.value = args[i++];
    if (is_config_file) {
      options.config_file = *flag.value;
      options.is_config_file_explicit = true;
    } else {
      TRYV(add_flag_value(values, *setting, *flag.value));
    }
  }
  return {};
}

// Parses a file that was written by hand. An error names the line, and the two most common mistakes.
Result<Json> parse_config_json(std::string_view text) {
  auto json = parse_json(text);
  if (json) return json;
  size_t offset = json_syntax_error_offset(text);
  const std::string_view before = text.substr(0, text.substr(0, offset).find_last_not_of(" \t\r\n") + 1);
  const std::string_view rest = text.substr(offset);
  std::string message = json.error().message;
  if (rest.starts_with("//") || rest.starts_with("/*") || rest.starts_with('#')) {
    message = "invalid JSON: comments are not allowed";
  } else if (before.ends_with(',') && (rest.starts_with('}') || rest.starts_with(']'))) {
    message = fmt::format("invalid JSON: a comma is not allowed before '{}'", rest[0]);
    offset = before.size();
  }
  const auto line = std::ranges::count(text.substr(0, offset), '\n') + 1;
  return fail(Code::kInvalid, fmt::format("{} (line {})", message, line));
}

// Reads the configuration file, and rejects unknown keys and those that `flags` also sets. Only the default
// file may be missing.
Result<JsonObject> read_config(const DaemonOptions& options, const JsonObject& flags) {
  auto text = read_file(options.config_file, 1 << 20);
  if (!text) {
    if (text.error().code == Code::kNotFound && !options.is_config_file_explicit) return JsonObject{};
    return std::unexpected(text.error());
  }
  TRY(const std::string decoded, decode_text_file(*text));
  if (trim(decoded).empty()) return JsonObject{};
  if (const std::string location = locate_invalid_utf8(decoded); !location.empty())
    return fail(Code::kInvalid, location + " is not valid UTF-8: save the file with UTF-8 encoding");
  TRY(Json json, parse_config_json(decoded));
  if (!json.is_object()) return fail(Code::kInvalid, "the configuration must be a JSON object");
  std::vector<std::string> unknown, conflicts;
  for (const auto& [key, value] : json.get_object()) {
    const auto setting = find_setting_by_key(sv(boost::json::string(key)));
    if (!setting && !find_setting_by_flag("--" + std::string(key)))
      unknown.emplace_back(key);
    else if (flags.contains(key))
      conflicts.push_back(std::string(key) + ": (from flag: " + format_setting_value(flags.at(key)) +
                          ", from file: " + format_setting_value(value) + ")");
  }
  if (!unknown.empty())
    return fail(Code::kInvalid,
                "the following directives don't match any configuration option: " + join(unknown, ", "));
  if (!conflicts.empty())
    return fail(Code::kInvalid,
                "the following directives are specified both as a flag and in the configuration file: " +
                    join(conflicts, ", "));
  return json.get_object();
}

// Converts the paths from --add-runtime NAME=PATH to the objects that the configuration file uses.
void expand_runtime_paths(JsonObject& values) {
  Json* runtimes = values.if_contains("runtimes");
  if (!runtimes || !runtimes->is_object()) return;
  for (auto& [name, runtime] : runtimes->get_object())
    if (runtime.is_string()) runtime = JsonObject{{"path", str(runtime)}};
}

// Builds validated options from `flags` and the configuration file. `invocation` provides the path of the
// file and the flags that are not settings, such as --validate.
Result<DaemonOptions> merge_with_config_file(const DaemonOptions& invocation, JsonObject flags) {
  auto file = read_config(invocation, flags);
  if (!file)
    return fail(
        wrap("unable to configure the Panal daemon with file " + invocation.config_file, file.error()));
  JsonObject values = std::move(*file);
  for (const auto& [key, value] : flags) values[key] = value;
  TRY(std::vector<std::string> warnings, filter_unsupported_settings(values));
  expand_runtime_paths(values);
  // These settings accept a size such as "64m", but the decoder expects a number of bytes.
  for (const char* key : {"default-shm-size", "volume-rate"}) {
    Json* size = values.if_contains(key);
    if (!size || !size->is_string()) continue;
    const auto bytes = parse_bytes(str(*size));
    if (!bytes) return fail(Code::kInvalid, "invalid size: '" + str(*size) + "'");
    *size = *bytes;
  }
  TRY(DaemonOptions options, from_json<DaemonOptions>(values));
  options.config_file = invocation.config_file;
  options.is_config_file_explicit = invocation.is_config_file_explicit;
  options.validate = invocation.validate;
  options.remove_firewall_rules = invocation.remove_firewall_rules;
  options.flags_json = dump(flags);
  options.warnings = std::move(warnings);
  TRYV(normalize_options(options));
  return options;
}

}  // namespace

log::Level DaemonOptions::level() const {
  if (debug || log_level == "debug") return log::Level::kDebug;
  return log_level == "info"   ? log::Level::kInfo
         : log_level == "warn" ? log::Level::kWarn
                               : log::Level::kError;
}

Result<DaemonOptions> parse_options(const std::vector<std::string>& args) {
  DaemonOptions invocation;
  JsonObject flags;
  TRYV(parse_flags(args, flags, invocation));
  if (invocation.help || invocation.version) return invocation;
  return merge_with_config_file(invocation, std::move(flags));
}

Result<DaemonOptions> reread_options(const DaemonOptions& current) {
  TRY(Json flags, parse_json(current.flags_json));
  return merge_with_config_file(current, flags.get_object());
}

}  // namespace panal
