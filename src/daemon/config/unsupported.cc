#include "daemon/config/unsupported.h"

#include <algorithm>

#include "base/json_path.h"
#include "base/text.h"

namespace panal {
namespace {

using enum UnsupportedSetting::Action;

constexpr UnsupportedSetting kUnsupportedSettings[] = {
    // Ignoring these settings would weaken the isolation that the configuration requests.
    {"default-gateway", "default-gateway", SettingKind::kString, "", kReject,
     "container traffic would not be routed through that gateway"},
    {"default-gateway-v6", "default-gateway-v6", SettingKind::kString, "", kReject,
     "container traffic would not be routed through that gateway"},
    {"authorization-plugins", "authorization-plugin", SettingKind::kList, "", kReject,
     "Panal does not run plugins, so requests would not be authorized"},
    {"selinux-enabled", "selinux-enabled", SettingKind::kBool, "", kReject,
     "containers would run without SELinux labels"},
    {"rootless", "rootless", SettingKind::kBool, "", kReject, "containers would run with root privileges"},
    // The remaining settings only cause a warning.
    {"restart", "restart", SettingKind::kBool, "true", kWarn, "restart policies always apply", 'r'},
    {"network-diagnostic-port", "network-diagnostic-port", SettingKind::kNumber, "", kWarn,
     "Panal has no diagnostic server; use panal doctor"},
    {"min-api-version", "", SettingKind::kFileOnly, "\"1.24\"", kWarn,
     "Panal always serves API 1.24 and later"},
    {"storage-driver", "storage-driver", SettingKind::kString, "\"overlay2\"", kWarn,
     "Panal supports only overlay2", 's'},
    {"storage-opts", "storage-opt", SettingKind::kList, "", kWarn,
     "these options apply to other storage drivers"},
    {"userland-proxy", "userland-proxy", SettingKind::kBool, "false", kWarn,
     "Panal publishes ports with nftables and has no userland proxy"},
    {"userland-proxy-path", "userland-proxy-path", SettingKind::kString, "", kWarn,
     "Panal has no userland proxy"},
    {"firewall-backend", "firewall-backend", SettingKind::kString, "\"nftables\"", kWarn,
     "Panal supports only nftables"},
    {"bridge-accept-fwmark", "bridge-accept-fwmark", SettingKind::kString, "", kWarn,
     "Panal does not accept packets by firewall mark"},
    {"network-control-plane-mtu", "network-control-plane-mtu", SettingKind::kNumber, "1500", kWarn, ""},
    {"exec-opts", "exec-opt", SettingKind::kList, "[\"native.cgroupdriver=cgroupfs\"]", kWarn,
     "the cgroup driver is cgroupfs"},
    {"containerd", "containerd", SettingKind::kString, "", kWarn, "Panal does not use containerd"},
    {"containerd-namespace", "containerd-namespace", SettingKind::kString, "", kWarn,
     "Panal does not use containerd"},
    {"containerd-plugins-namespace", "containerd-plugins-namespace", SettingKind::kString, "", kWarn,
     "Panal does not use containerd"},
    {"cri-containerd", "cri-containerd", SettingKind::kBool, "", kWarn, "Panal does not use containerd"},
    {"cpu-rt-period", "cpu-rt-period", SettingKind::kNumber, "", kWarn,
     "set this option on each container instead"},
    {"cpu-rt-runtime", "cpu-rt-runtime", SettingKind::kNumber, "", kWarn,
     "set this option on each container instead"},
    {"builder", "", SettingKind::kFileOnly, "", kWarn,
     "Panal does not prune the build cache automatically; run panal builder prune"},
    {"init-path", "init-path", SettingKind::kString, "", kWarn, "Panal always uses tini"},
    {"oom-score-adjust", "oom-score-adjust", SettingKind::kNumber, "", kWarn,
     "set OOMScoreAdjust in the systemd unit instead"},
    {"raw-logs", "raw-logs", SettingKind::kBool, "", kWarn, "the daemon's log is never colored"},
    {"swarm-default-advertise-addr", "swarm-default-advertise-addr", SettingKind::kString, "", kWarn,
     "pass --advertise-addr to swarm init or swarm join instead"},
    {"allow-nondistributable-artifacts", "allow-nondistributable-artifacts", SettingKind::kList, "", kWarn,
     ""},
    {"default-stop-timeout", "default-stop-timeout", SettingKind::kNumber, "10", kWarn,
     "set --stop-timeout on each container instead"},
    {"nri-opts", "nri-opts", SettingKind::kList, "", kWarn, "Panal does not run NRI plugins"},
    {"allow-backup-get", "allow-backup-get", SettingKind::kBool, "false", kWarn, "backups always need POST"},
    {"deprecated-key-path", "", SettingKind::kFileOnly, "", kWarn, ""},
    // These are aliases of supported settings, and are rewritten before this table is applied.
    {"proxies", "", SettingKind::kFileOnly, "", kWarn, ""},
    {"host-gateway-ip", "", SettingKind::kString, "", kWarn, ""},
};

std::unexpected<Error> unsupported_error(const std::string& subject, std::string_view reason) {
  return fail(Code::kUnsupported, subject + " is not supported: " + std::string(reason));
}

class UnsupportedSettingFilter {
 public:
  explicit UnsupportedSettingFilter(JsonObject& values) : values_(values) {}
  Result<std::vector<std::string>> run();

 private:
  void warn_no_effect(const std::string& subject, std::string_view reason) {
    std::string text = to_utf8(subject.substr(0, 200)) + " has no effect";
    if (!reason.empty()) text += ": " + std::string(reason);
    warnings_.push_back(std::move(text));
  }
  Result<> filter_setting(const UnsupportedSetting& setting);
  Result<> reject_unenforced_limits() const;
  void filter_log_driver();
  void warn_about_features();
  void filter_flag_names();
  Result<> flatten_proxies();
  Result<> migrate_host_gateway_ip();

  JsonObject& values_;
  std::vector<std::string> warnings_;
};

// Fails or warns if the configuration uses this unsupported setting. After a warning, the setting is removed.
Result<> UnsupportedSettingFilter::filter_setting(const UnsupportedSetting& setting) {
  const Json* value = values_.if_contains(setting.key);
  if (!value || value->is_null()) return {};
  // A value is harmless if it matches what Panal does anyway, or if it leaves the feature off.
  if (setting.accepted_value[0] ? dump(*value) == setting.accepted_value : is_blank(*value)) return {};
  const std::string subject = std::string(setting.key) + "=" + format_setting_value(*value);
  if (setting.action == kReject) return unsupported_error(subject, setting.reason);
  warn_no_effect(subject, setting.reason);
  values_.erase(setting.key);
  return {};
}

// The file has an object, and each flag a list of options such as "enable,plugin-path=/opt/nri".
bool enables_nri(const Json& options) {
  if (options.is_object()) return find_at(options, {"enable"}) && !is_blank(*find_at(options, {"enable"}));
  if (!options.is_array()) return false;
  for (const Json& flag : options.get_array())
    for (const std::string& option : split(format_setting_value(flag), ','))
      if (option == "enable" || (option.starts_with("enable=") && parse_bool(option.substr(7)) != false))
        return true;
  return false;
}

// Rejects the restrictions inside settings that otherwise only cause a warning.
Result<> UnsupportedSettingFilter::reject_unenforced_limits() const {
  if (const Json* options = values_.if_contains("storage-opts"); options && options->is_array())
    for (const auto& option : options->get_array())
      if (option.is_string() && str(option).starts_with("overlay2.size="))
        return unsupported_error("storage-opts=" + str(option),
                                 "the writable layers of containers would have no size limit");
  if (const Json* nri = values_.if_contains("nri-opts"); nri && enables_nri(*nri))
    return unsupported_error("nri-opts.enable=true", "NRI plugins would not check or adjust containers");
  const Json* builder = values_.if_contains("builder");
  const Json* network_host = builder ? find_at(*builder, {"entitlements", "network-host"}) : nullptr;
  if (network_host && network_host->is_bool() && !network_host->get_bool())
    return unsupported_error("builder.entitlements.network-host=false",
                             "builds would still be able to use the host's network");
  return {};
}

// Removes a log driver that only Docker has, with a warning, so that the default driver applies.
void UnsupportedSettingFilter::filter_log_driver() {
  const Json* driver = values_.if_contains("log-driver");
  if (!driver || !driver->is_string()) return;
  const std::string name = str(*driver);
  if (name != "awslogs" && name != "gcplogs" && name != "splunk") return;
  warn_no_effect("log-driver=" + name, "Panal does not support this driver and uses json-file instead");
  values_.erase("log-driver");
  values_.erase("log-opts");  // The options belong to that driver.
}

// Warns about each enabled entry of "features", except for "buildkit" and "cdi".
void UnsupportedSettingFilter::warn_about_features() {
  const Json* features = values_.if_contains("features");
  if (!features || !features->is_object()) return;
  for (const auto& [name, enabled] : features->get_object())
    if (name != "buildkit" && name != "cdi" && !is_blank(enabled))
      warn_no_effect("feature " + std::string(name), "");
}

// dockerd ignores a key that is only the name of a flag, such as "registry-mirror", so working files have
// them.
void UnsupportedSettingFilter::filter_flag_names() {
  for (const auto& [name, value] : JsonObject(values_)) {
    const auto setting = find_setting_by_flag("--" + std::string(name));
    if (!setting || find_setting_by_key(std::string(name))) continue;
    warn_no_effect(std::string(name), "in the configuration file, the key is " + std::string(setting->key));
    values_.erase(name);
  }
}

// Moves the members of the "proxies" object to the top level.
Result<> UnsupportedSettingFilter::flatten_proxies() {
  const Json* found = values_.if_contains("proxies");
  if (!found || found->is_null()) return {};
  if (!found->is_object()) return fail(Code::kInvalid, "proxies must be an object");
  const JsonObject proxies = found->get_object();
  for (const auto& [name, value] : proxies) {
    if (name != "http-proxy" && name != "https-proxy" && name != "no-proxy")
      return fail(Code::kInvalid,
                  "the following directives don't match any configuration option: " + std::string(name));
    if (!values_.contains(name)) values_[name] = value;
  }
  values_.erase("proxies");
  return {};
}

// Converts the older "host-gateway-ip" setting, which holds one address, to "host-gateway-ips".
Result<> UnsupportedSettingFilter::migrate_host_gateway_ip() {
  const Json* found = values_.if_contains("host-gateway-ip");
  if (!found) return {};
  if (values_.contains("host-gateway-ips"))
    return fail(Code::kInvalid, "host-gateway-ip and host-gateway-ips cannot be used together");
  const Json address = *found;
  if (!is_blank(address)) values_["host-gateway-ips"] = JsonArray{address};
  values_.erase("host-gateway-ip");
  return {};
}

Result<std::vector<std::string>> UnsupportedSettingFilter::run() {
  filter_flag_names();
  TRYV(flatten_proxies());
  TRYV(migrate_host_gateway_ip());
  // This check precedes the loop below, which removes the settings that it inspects.
  TRYV(reject_unenforced_limits());
  filter_log_driver();
  warn_about_features();
  for (const auto& setting : kUnsupportedSettings) TRYV(filter_setting(setting));
  return std::move(warnings_);
}

}  // namespace

std::span<const UnsupportedSetting> unsupported_settings() { return kUnsupportedSettings; }

Result<std::vector<std::string>> filter_unsupported_settings(JsonObject& values) {
  return UnsupportedSettingFilter(values).run();
}

std::string format_setting_value(const Json& value) {
  if (value.is_string()) return str(value);
  if (!value.is_array()) return dump(value);
  std::vector<std::string> items;
  for (const auto& item : value.get_array()) items.push_back(format_setting_value(item));
  return "[" + join(items, " ") + "]";
}

}  // namespace panal
