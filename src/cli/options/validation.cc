#include "cli/options/validation.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/host_port.h"
#include "cli/command/parse.h"
#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/network.h"
#include "cli/options/ports.h"
#include "cli/options/runtime.h"

namespace panal::cli {

namespace {

Result<> require(bool condition, const std::string& message) {
  if (!condition) return fail(Code::kInvalid, message);
  return {};
}

// Turns a parser into a check by discarding the parsed value.
template <auto kParse>
Result<> check_parses(const std::string& value) {
  TRYV(kParse(value));
  return {};
}

Result<> check_ip_address(const std::string& value) {
  return require(is_ip(value), "IP address is not correctly formatted: " + value);
}

Result<> check_label(const std::string& value) {
  return require(!trim(value.substr(0, value.find('='))).empty(),
                 "invalid label '" + value + "': empty name");
}

Result<> check_env(const std::string& value) {
  return require(!value.empty() && value[0] != '=', "invalid environment variable: " + value);
}

Result<> check_key_value(const std::string& value) {
  return require(value.contains('=') && value[0] != '=', "expected NAME=VALUE");
}

Result<> check_link(const std::string& value) {
  return require(!value.empty() && std::ranges::count(value, ':') < 2, "bad format for links: " + value);
}

// Allows only the sysctls that belong to a namespace, because the others would change the host.
Result<> check_sysctl(const std::string& value) {
  constexpr std::string_view kPrefixes[] = {"net.",       "fs.mqueue.",        "kernel.msg", "kernel.sem",
                                            "kernel.shm", "kernel.domainname", "user."};
  std::string name = value.substr(0, value.find('='));
  std::ranges::replace(name, '/', '.');
  const auto matches = [&](std::string_view prefix) { return name.starts_with(prefix); };
  return require(value.contains('=') && std::ranges::any_of(kPrefixes, matches),
                 "sysctl '" + value + "' is not allowed");
}

// Checks the shape "TYPE MAJOR:MINOR PERMISSIONS", such as "c 42:* rwm".
Result<> check_device_rule(const std::string& value) {
  const std::vector<std::string> fields = split(value, ' ');
  return require(fields.size() == 3 && fields[0].size() == 1 && fields[1].contains(':'),
                 "invalid device cgroup format '" + value + "'");
}

Result<> check_placement_preference(const std::string& value) {
  return require(value.starts_with("spread="), "expected spread=LABEL, such as spread=node.labels.zone");
}

Result<> check_non_negative_duration(const std::string& value) {
  return require(flag_nanoseconds(value) >= 0, "duration cannot be negative");
}

// Checks a --secret or --config value: a plain name, or KEY=VALUE fields that include the source.
Result<> check_file_reference(const std::string& value) {
  constexpr std::string_view kKeys[] = {"source", "src", "target", "uid", "gid", "mode"};
  if (!value.contains('=')) return {};
  TRY(const auto fields, split_csv_fields(value));
  bool has_source = false;
  for (const std::string& field : fields) {
    const std::string key = lower(field.substr(0, field.find('=')));
    TRYV(require(std::ranges::find(kKeys, key) != std::end(kKeys), "invalid field: " + key));
    has_source |= key == "source" || key == "src";
  }
  return require(has_source, "source is required");
}

struct Rule {
  std::string_view group;  // the first word of the command's name
  std::string_view flags;  // separated by spaces
  Result<> (*check)(const std::string& value);
};

constexpr Rule kRules[] = {
    {"container", "dns", check_ip_address},
    {"container", "label", check_label},
    {"container", "env", check_env},
    {"container", "link", check_link},
    {"container", "sysctl", check_sysctl},
    {"container", "device-cgroup-rule", check_device_rule},
    {"container", "add-host", check_parses<parse_extra_host>},
    {"container", "ulimit", check_parses<parse_ulimit>},
    {"network", "label", check_label},
    {"network", "link", check_link},
    {"volume", "label", check_label},
    {"secret", "label", check_label},
    {"config", "label", check_label},
    {"service", "label label-add container-label container-label-add", check_label},
    {"service", "env env-add", check_env},
    {"service", "dns dns-add", check_ip_address},
    {"service", "host host-add", check_parses<parse_extra_host>},
    {"service", "mount mount-add", check_parses<parse_mount>},
    {"service", "network network-add", check_parses<parse_network>},
    {"service", "publish publish-add publish-rm", check_parses<parse_service_port>},
    {"service", "ulimit ulimit-add", check_parses<parse_ulimit>},
    {"service", "secret secret-add config config-add", check_file_reference},
    {"service", "generic-resource generic-resource-add", check_key_value},
    {"service", "placement-pref placement-pref-add placement-pref-rm", check_placement_preference},
    {"service", "health-interval health-timeout health-start-period health-start-interval",
     check_non_negative_duration},
};

// Returns a flag's name as error messages show it, such as "-e, --env".
std::string display_name(const Command& command, const std::string& name) {
  const char shorthand = find_flag(command.flags, name)->shorthand;
  return shorthand ? fmt::format("-{}, --{}", shorthand, name) : "--" + name;
}

}  // namespace

Result<> validate_flags(const Command& command, const Args& args) {
  const std::string_view group = command.name.substr(0, command.name.find(' '));
  for (const Rule& rule : kRules) {
    if (rule.group != group) continue;
    for (const std::string& flag : split(rule.flags, ' '))
      for (const std::string& value : args.get_list(flag))
        if (const auto valid = rule.check(value); !valid)
          return invalid_flag_value(display_name(command, flag), value, valid.error().message);
  }
  return {};
}

}  // namespace panal::cli
