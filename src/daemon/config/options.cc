#include "daemon/config/options.h"

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "daemon/config/unsupported.h"
#include "model/container_json.h"

namespace panal {
template <class A>
void fields(A& a, AddressPool& p) {
  a("base", p.base);
  a("size", p.size);
}
template <class A>
void fields(A& a, RuntimeOptions& o) {
  a("BinaryName", o.binary_name);
  a("Root", o.root);
  a("SystemdCgroup", o.systemd_cgroup);
}
template <class A>
void fields(A& a, RuntimeSetting& r) {
  a("path", r.path);
  a("runtimeArgs", r.args);
  a("args", r.own_args);
  a("runtimeType", r.type);
  a("options", r.options);
}
template <class A>
static void network_fields(A& a, DaemonOptions& o) {
  a("bridge", o.bridge);
  a("bip", o.bip);
  a("bip6", o.bip6);
  a("fixed-cidr", o.fixed_cidr);
  a("mtu", o.mtu);
  a("icc", o.icc);
  a("ip", o.ip);
  a("ip-masq", o.ip_masq);
  a("iptables", o.iptables);
  a("ip6tables", o.ip6tables);
  a("ip-forward", o.ip_forward);
  a("ip-forward-no-drop", o.ip_forward_no_drop);
  a("default-address-pools", o.default_address_pools);
  a("ipv6", o.ipv6);
  a("fixed-cidr-v6", o.fixed_cidr_v6);
  a("default-network-opts", o.default_network_opts);
  a("host-gateway-ips", o.host_gateway_ips);
}
template <class A>
static void registry_fields(A& a, DaemonOptions& o) {
  a("registry-mirrors", o.registry_mirrors);
  a("insecure-registries", o.insecure_registries);
  a("max-concurrent-downloads", o.max_concurrent_downloads);
  a("max-concurrent-uploads", o.max_concurrent_uploads);
  a("max-download-attempts", o.max_download_attempts);
  a("http-proxy", o.http_proxy);
  a("https-proxy", o.https_proxy);
  a("no-proxy", o.no_proxy);
}
template <class A>
void fields(A& a, DaemonOptions& o) {
  a("hosts", o.hosts);
  a("group", o.group);
  a("tls", o.tls);
  a("tlsverify", o.tlsverify);
  a("allow-plain-tcp", o.allow_plain_tcp);
  a("tlscacert", o.tlscacert);
  a("tlscert", o.tlscert);
  a("tlskey", o.tlskey);
  a("data-root", o.data_root);
  a("docker-mounts", o.docker_mounts);
  a("exec-root", o.exec_root);
  a("pidfile", o.pidfile);
  a("node-name", o.node_name);
  a("labels", o.labels);
  a("node-generic-resources", o.node_generic_resources);
  a("debug", o.debug);
  a("experimental", o.experimental);
  a("log-level", o.log_level);
  a("log-format", o.log_format);
  a("metrics-addr", o.metrics_addr);
  a("live-restore", o.live_restore);
  a("shutdown-timeout", o.shutdown_timeout_seconds);
  a("disk-watermark", o.disk_watermark_percent);
  a("log-driver", o.log_driver);
  a("log-opts", o.log_opts);
  a("dns", o.dns);
  a("dns-opts", o.dns_opts);
  a("dns-search", o.dns_search);
  a("default-ulimits", o.default_ulimits);
  a("runtimes", o.runtimes);
  a("default-runtime", o.default_runtime);
  a("default-ipc-mode", o.default_ipc_mode);
  a("default-cgroupns-mode", o.default_cgroupns_mode);
  a("init", o.init);
  a("userns-remap", o.userns_remap);
  a("cdi-spec-dirs", o.cdi_spec_dirs);
  a("seccomp-profile", o.seccomp_profile);
  a("no-new-privileges", o.no_new_privileges);
  a("features", o.features);
  a("default-shm-size", o.default_shm_size);
  a("cgroup-parent", o.cgroup_parent);
  network_fields(a, o);
  registry_fields(a, o);
}

namespace {

std::unexpected<Error> bad_argument(const std::string& value, const Setting& n, const std::string& why) {
  const std::string name = (n.letter ? std::string("-") + n.letter + ", " : "") + "--" + n.flag;
  return fail(Code::kInvalid, "invalid argument \"" + value + "\" for \"" + name + "\" flag: " + why);
}

Result<std::pair<std::string, std::string>> key_and_value(const std::string& text, const Setting& n) {
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    return bad_argument(text, n, "invalid syntax: " + text + ": missing \"=\"");
  return std::pair{text.substr(0, equals), text.substr(equals + 1)};
}

Result<bool> parse_switch(const std::string& text, const Setting& n) {
  const std::string word = lower(text);
  if (word == "true" || word == "1" || word == "t") return true;
  if (word == "false" || word == "0" || word == "f") return false;
  return bad_argument(text, n, "strconv.ParseBool: parsing \"" + text + "\": invalid syntax");
}

// "NAME" or "NAME=false".
Result<> take_named_switch(JsonObject& values, const Setting& n, const std::string& text) {
  const size_t equals = text.find('=');
  TRY(const bool on, parse_switch(equals == std::string::npos ? "true" : text.substr(equals + 1), n));
  if (!values.contains(n.key)) values[n.key] = JsonObject{};
  values[n.key].get_object()[text.substr(0, equals)] = on;
  return {};
}

/// A flag's value, added to what the same flag has said before.
Result<> take_flag(JsonObject& values, const Setting& n, const std::string& text) {
  switch (n.kind) {
    case SettingKind::kSwitch: {
      TRY(values[n.key], parse_switch(text, n));
      return {};
    }
    case SettingKind::kSwitches:
      return take_named_switch(values, n, text);
    case SettingKind::kNumber: {
      const auto number = parse_int(text);
      if (!number) return bad_argument(text, n, "strconv.ParseInt: parsing \"" + text + "\": invalid syntax");
      values[n.key] = *number;
      return {};
    }
    case SettingKind::kText:
      values[n.key] = text;
      return {};
    case SettingKind::kList:
      if (!values.contains(n.key)) values[n.key] = JsonArray{};
      values[n.key].get_array().push_back(Json(text));
      return {};
    case SettingKind::kMap: {
      TRY(auto pair, key_and_value(text, n));
      if (!values.contains(n.key)) values[n.key] = JsonObject{};
      values[n.key].get_object()[pair.first] = pair.second;
      return {};
    }
    case SettingKind::kDriverOptions: {
      TRY(const auto driver, key_and_value(text, n));
      TRY(const auto option, key_and_value(driver.second, n));
      if (!values.contains(n.key)) values[n.key] = JsonObject{};
      JsonObject& drivers = values[n.key].get_object();
      if (!drivers.contains(driver.first)) drivers[driver.first] = JsonObject{};
      drivers[driver.first].get_object()[option.first] = option.second;
      return {};
    }
    case SettingKind::kPools: {
      JsonObject pool;
      for (const auto& part : split(text, ',')) {
        TRY(auto pair, key_and_value(part, n));
        const auto size = parse_int(pair.second);
        if (pair.first == "base")
          pool["base"] = pair.second;
        else if (pair.first == "size" && size)
          pool["size"] = *size;
        else
          return bad_argument(text, n, "unexpected key '" + pair.first + "' in '" + part + "'");
      }
      if (!values.contains(n.key)) values[n.key] = JsonArray{};
      values[n.key].get_array().push_back(pool);
      return {};
    }
    case SettingKind::kUlimits: {
      TRY(auto pair, key_and_value(text, n));
      const auto numbers = split(pair.second, ':');
      const auto soft = parse_int(numbers[0]), hard = parse_int(numbers.back());
      if (!soft || !hard || numbers.size() > 2)
        return bad_argument(text, n, "invalid ulimit argument: " + text);
      if (!values.contains(n.key)) values[n.key] = JsonObject{};
      values[n.key].get_object()[pair.first] =
          JsonObject{{"Name", pair.first}, {"Soft", *soft}, {"Hard", *hard}};
      return {};
    }
    case SettingKind::kFileOnly:
      break;
  }
  return {};
}

struct Flag {
  std::string name;  // with its dashes
  std::optional<std::string> value;
  std::string rest;  // of a group of short flags: "-l=debug" in "-Dl=debug"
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
  const auto setting = setting_of_flag(name);
  if (setting && setting->kind != SettingKind::kSwitch) return {name, arg.substr(2)};
  return {name, std::nullopt, "-" + arg.substr(2)};
}

// Returns the member for a flag that selects an action instead of a setting, or null.
bool* action_flag(const std::string& name, DaemonOptions& o) {
  if (name == "--help" || name == "-h") return &o.help;
  if (name == "--version" || name == "-v") return &o.version;
  if (name == "--validate") return &o.validate;
  if (name == "--remove-firewall-rules") return &o.remove_firewall_rules;
  return nullptr;
}

/// Fills `values` with settings, `o` with what concerns this call only.
Result<> read_flags(std::vector<std::string> args, JsonObject& values, DaemonOptions& o) {
  for (const auto& arg : args)
    if (to_utf8(arg) != arg) return fail(Code::kInvalid, "argument is not valid UTF-8: " + to_utf8(arg));
  for (size_t i = 0; i < args.size();) {
    Flag flag = split_flag(args[i]);
    if (flag.rest.empty())
      ++i;
    else
      args[i] = flag.rest;
    if (bool* const action = action_flag(flag.name, o)) {
      *action = true;
      continue;
    }
    const bool file = flag.name == "--config-file";
    const auto setting = file ? std::nullopt : setting_of_flag(flag.name);
    if (!file && !setting) {
      if (flag.name.starts_with('-')) return fail(Code::kInvalid, "unknown flag: " + flag.name);
      return fail(Code::kInvalid, "\"panal daemon\" accepts no arguments");
    }
    if (!flag.value && setting && setting->kind == SettingKind::kSwitch) flag.value = "true";
    if (!flag.value && i >= args.size()) return fail(Code::kInvalid, "flag needs an argument: " + flag.name);
    if (!flag.value) flag.value = args[i++];
    if (file) {
      o.config_file = *flag.value;
      o.config_file_named = true;
    } else {
      TRYV(take_flag(values, *setting, *flag.value));
    }
  }
  return {};
}

Result<JsonObject> read_config(const DaemonOptions& o, const JsonObject& flags) {
  auto text = read_file(o.config_file, 1 << 20);
  if (!text) {
    if (text.error().code == Code::kNotFound && !o.config_file_named) return JsonObject{};
    return std::unexpected(text.error());
  }
  TRY(const std::string plain, plain_text(*text));
  const std::string_view body = trim(plain);
  if (body.empty()) return JsonObject{};
  if (const std::string place = foreign_byte(plain); !place.empty())
    return fail(Code::kInvalid, place + " is not valid UTF-8: save the file with UTF-8 encoding");
  TRY(Json json, parse_json(body));
  if (!json.is_object()) return fail(Code::kInvalid, "the configuration must be a JSON object");
  std::vector<std::string> unknown, conflicts;
  for (const auto& [key, value] : json.get_object()) {
    const auto setting = setting_of_key(sv(boost::json::string(key)));
    if (!setting)
      unknown.emplace_back(key);
    else if (flags.contains(key))
      conflicts.push_back(std::string(key) + ": (from flag: " + go_text(flags.at(key)) +
                          ", from file: " + go_text(value) + ")");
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

// --add-runtime NAME=PATH.
void name_programs(JsonObject& values) {
  Json* runtimes = values.if_contains("runtimes");
  if (!runtimes || !runtimes->is_object()) return;
  for (auto& [name, runtime] : runtimes->get_object())
    if (runtime.is_string()) runtime = JsonObject{{"path", str(runtime)}};
}

Result<DaemonOptions> with_file(const DaemonOptions& call, JsonObject flags) {
  JsonObject values;
  auto file = read_config(call, flags);
  if (!file)
    return fail(wrap("unable to configure the Panal daemon with file " + call.config_file, file.error()));
  values = std::move(*file);
  for (const auto& [key, value] : flags) values[key] = value;
  TRY(std::vector<std::string> warnings, settle_foreign_settings(values));
  name_programs(values);
  if (Json* size = values.if_contains("default-shm-size"); size && size->is_string()) {
    const auto bytes = parse_bytes(str(*size));
    if (!bytes) return fail(Code::kInvalid, "invalid size: '" + str(*size) + "'");
    *size = *bytes;
  }
  TRY(DaemonOptions o, from_json<DaemonOptions>(values));
  o.config_file = call.config_file;
  o.config_file_named = call.config_file_named;
  o.validate = call.validate;
  o.remove_firewall_rules = call.remove_firewall_rules;
  o.flags = dump(flags);
  o.warnings = std::move(warnings);
  TRYV(check_options(o));
  return o;
}

}  // namespace

log::Level DaemonOptions::level() const {
  if (debug || log_level == "debug") return log::Level::kDebug;
  return log_level == "info"   ? log::Level::kInfo
         : log_level == "warn" ? log::Level::kWarn
                               : log::Level::kError;
}

Result<DaemonOptions> parse_options(const std::vector<std::string>& args) {
  DaemonOptions call;
  JsonObject flags;
  TRYV(read_flags(args, flags, call));
  if (call.help || call.version) return call;
  return with_file(call, std::move(flags));
}

Result<DaemonOptions> reread_options(const DaemonOptions& now) {
  TRY(Json flags, parse_json(now.flags));
  return with_file(now, flags.get_object());
}

}  // namespace panal
