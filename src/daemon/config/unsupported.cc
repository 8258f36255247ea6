#include "daemon/config/unsupported.h"

#include <algorithm>

#include "base/text.h"

namespace panal {
namespace {

using enum ForeignSetting::Otherwise;

constexpr ForeignSetting kForeign[] = {
    // Without them containers or the machine would be open where the configuration closes them.
    {"default-gateway", "default-gateway", SettingKind::kText, "", kRefused,
     "container traffic would not be routed through that gateway"},
    {"default-gateway-v6", "default-gateway-v6", SettingKind::kText, "", kRefused,
     "container traffic would not be routed through that gateway"},
    {"authorization-plugins", "authorization-plugin", SettingKind::kList, "", kRefused,
     "Panal does not run plugins, so requests would not be authorized"},
    {"selinux-enabled", "selinux-enabled", SettingKind::kSwitch, "", kRefused,
     "containers would run without SELinux labels"},
    {"rootless", "rootless", SettingKind::kSwitch, "", kRefused, "containers would run with root privileges"},
    // The remaining settings only cause a warning.
    {"restart", "restart", SettingKind::kSwitch, "true", kNoEffect, "restart policies always apply", 'r'},
    {"network-diagnostic-port", "network-diagnostic-port", SettingKind::kNumber, "", kNoEffect,
     "Panal has no diagnostic server; use panal doctor"},
    {"min-api-version", "", SettingKind::kFileOnly, "\"1.24\"", kNoEffect,
     "Panal always serves API 1.24 and later"},
    {"storage-driver", "storage-driver", SettingKind::kText, "\"overlay2\"", kNoEffect,
     "Panal supports only overlay2", 's'},
    {"storage-opts", "storage-opt", SettingKind::kList, "", kNoEffect,
     "these options apply to other storage drivers"},
    {"userland-proxy", "userland-proxy", SettingKind::kSwitch, "false", kNoEffect,
     "Panal publishes ports with nftables and has no userland proxy"},
    {"userland-proxy-path", "userland-proxy-path", SettingKind::kText, "", kNoEffect,
     "Panal has no userland proxy"},
    {"firewall-backend", "firewall-backend", SettingKind::kText, "\"nftables\"", kNoEffect,
     "Panal supports only nftables"},
    {"bridge-accept-fwmark", "bridge-accept-fwmark", SettingKind::kText, "", kNoEffect,
     "Panal does not accept packets by firewall mark"},
    {"allow-direct-routing", "allow-direct-routing", SettingKind::kSwitch, "", kNoEffect,
     "containers are reachable only through published ports"},
    {"network-control-plane-mtu", "network-control-plane-mtu", SettingKind::kNumber, "1500", kNoEffect, ""},
    {"exec-opts", "exec-opt", SettingKind::kList, "[\"native.cgroupdriver=cgroupfs\"]", kNoEffect,
     "the cgroup driver is cgroupfs"},
    {"containerd", "containerd", SettingKind::kText, "", kNoEffect, "Panal does not use containerd"},
    {"containerd-namespace", "containerd-namespace", SettingKind::kText, "", kNoEffect,
     "Panal does not use containerd"},
    {"containerd-plugins-namespace", "containerd-plugins-namespace", SettingKind::kText, "", kNoEffect,
     "Panal does not use containerd"},
    {"cri-containerd", "cri-containerd", SettingKind::kSwitch, "", kNoEffect,
     "Panal does not use containerd"},
    {"cpu-rt-period", "cpu-rt-period", SettingKind::kNumber, "", kNoEffect,
     "set this option on each container instead"},
    {"cpu-rt-runtime", "cpu-rt-runtime", SettingKind::kNumber, "", kNoEffect,
     "set this option on each container instead"},
    {"builder", "", SettingKind::kFileOnly, "", kNoEffect,
     "Panal does not prune the build cache automatically; run panal builder prune"},
    {"init-path", "init-path", SettingKind::kText, "", kNoEffect, "Panal always uses tini"},
    {"oom-score-adjust", "oom-score-adjust", SettingKind::kNumber, "", kNoEffect,
     "set OOMScoreAdjust in the systemd unit instead"},
    {"raw-logs", "raw-logs", SettingKind::kSwitch, "", kNoEffect, "the daemon's log is never colored"},
    {"swarm-default-advertise-addr", "swarm-default-advertise-addr", SettingKind::kText, "", kNoEffect,
     "pass --advertise-addr to swarm init or swarm join instead"},
    {"allow-nondistributable-artifacts", "allow-nondistributable-artifacts", SettingKind::kList, "",
     kNoEffect, ""},
    // Other names of settings that Panal has: nothing is left of them here.
    {"proxies", "", SettingKind::kFileOnly, "", kNoEffect, ""},
    {"host-gateway-ip", "", SettingKind::kText, "", kNoEffect, ""},
};

std::unexpected<Error> refused(const std::string& what, std::string_view why) {
  return fail(Code::kUnsupported, what + " is not supported: " + std::string(why));
}

class Settler {
 public:
  explicit Settler(JsonObject& values) : values_(values) {}
  Result<std::vector<std::string>> run();

 private:
  void no_effect(const std::string& what, std::string_view why) {
    std::string text = to_utf8(what.substr(0, 200)) + " has no effect";
    if (!why.empty()) text += ": " + std::string(why);
    warnings_.push_back(std::move(text));
  }
  Result<> settle(const ForeignSetting& setting);
  Result<> refuse_lost_limits() const;
  void settle_log_driver();
  void settle_features();
  Result<> spread_proxies();
  Result<> spread_gateway();

  JsonObject& values_;
  std::vector<std::string> warnings_;
};

Result<> Settler::settle(const ForeignSetting& s) {
  const Json* value = values_.if_contains(s.key);
  if (!value || value->is_null()) return {};
  if (s.only[0] ? dump(*value) == s.only : is_blank(*value)) return {};
  const std::string what = std::string(s.key) + "=" + go_text(*value);
  if (s.otherwise == kRefused) return refused(what, s.why);
  no_effect(what, s.why);
  values_.erase(s.key);
  return {};
}

// Settings of which a part protects.
Result<> Settler::refuse_lost_limits() const {
  if (const Json* options = values_.if_contains("storage-opts"); options && options->is_array())
    for (const auto& option : options->get_array())
      if (option.is_string() && str(option).starts_with("overlay2.size="))
        return refused("storage-opts=" + str(option),
                       "the writable layers of containers would have no size limit");
  const Json* builder = values_.if_contains("builder");
  const Json* rights =
      builder && builder->is_object() ? builder->get_object().if_contains("entitlements") : nullptr;
  const Json* host =
      rights && rights->is_object() ? rights->get_object().if_contains("network-host") : nullptr;
  if (host && host->is_bool() && !host->get_bool())
    return refused("builder.entitlements.network-host=false",
                   "builds would still be able to use the host's network");
  return {};
}

void Settler::settle_log_driver() {
  const Json* driver = values_.if_contains("log-driver");
  if (!driver || !driver->is_string()) return;
  const std::string name = str(*driver);
  if (std::ranges::none_of(std::initializer_list<const char*>{"awslogs", "gcplogs", "splunk"},
                           [&](const char* known) { return name == known; }))
    return;
  no_effect("log-driver=" + name, "Panal does not support this driver and uses json-file instead");
  values_.erase("log-driver");
  values_.erase("log-opts");  // they are that driver's
}

void Settler::settle_features() {
  const Json* features = values_.if_contains("features");
  if (!features || !features->is_object()) return;
  for (const auto& [name, on] : features->get_object())
    if (name != "cdi" && !is_blank(on)) no_effect("feature " + std::string(name), "");
}

// In the file they stand below a name of their own.
Result<> Settler::spread_proxies() {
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

// Its older name is for one address.
Result<> Settler::spread_gateway() {
  const Json* found = values_.if_contains("host-gateway-ip");
  if (!found) return {};
  if (values_.contains("host-gateway-ips"))
    return fail(Code::kInvalid, "host-gateway-ip and host-gateway-ips cannot be used together");
  const Json address = *found;
  if (!is_blank(address)) values_["host-gateway-ips"] = JsonArray{address};
  values_.erase("host-gateway-ip");
  return {};
}

Result<std::vector<std::string>> Settler::run() {
  TRYV(spread_proxies());
  TRYV(spread_gateway());
  TRYV(refuse_lost_limits());
  settle_log_driver();
  settle_features();
  for (const auto& setting : kForeign) TRYV(settle(setting));
  return std::move(warnings_);
}

}  // namespace

std::span<const ForeignSetting> foreign_settings() { return kForeign; }

Result<std::vector<std::string>> settle_foreign_settings(JsonObject& values) { return Settler(values).run(); }

std::string go_text(const Json& value) {
  if (value.is_string()) return str(value);
  if (!value.is_array()) return dump(value);
  std::vector<std::string> parts;
  for (const auto& item : value.get_array()) parts.push_back(go_text(item));
  return "[" + join(parts, " ") + "]";
}

}  // namespace panal
