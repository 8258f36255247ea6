#include "access/field_table.h"

#include "access/denials.h"
#include "base/json_path.h"
#include "base/text.h"

namespace panal::access {

namespace {

struct FieldRow {
  std::string_view parent;
  FieldClass field_class;
  std::string_view keys;  // separated by spaces
};

using enum FieldClass;

// The daemon derives ImagePlatforms, HostDevices, HTTPNetwork, ReadAPI, Confinement and SentSections.
constexpr FieldRow kFieldRows[] = {
    {"Service", kChecked, "Name Labels Networks"},  // The codec moves Networks to TaskTemplate.
    {"Service", kFree, "SentSections"},
    {"Service.Mode", kFree,
     "Replicated.Replicas Global GlobalJob ReplicatedJob.MaxConcurrent ReplicatedJob.TotalCompletions"},
    {"Service.UpdateConfig", kFree, "Parallelism Delay FailureAction Monitor MaxFailureRatio Order"},
    {"Service.RollbackConfig", kFree, "Parallelism Delay FailureAction Monitor MaxFailureRatio Order"},
    {"Service.EndpointSpec", kFree, "Mode Ports.Name Ports.Protocol Ports.TargetPort Ports.PublishMode"},
    {"Service.EndpointSpec", kChecked, "Ports.PublishedPort"},

    {"Service.TaskTemplate", kFree, "ForceUpdate"},
    {"Service.TaskTemplate", kChecked,
     "Runtime HTTPNetwork Confinement Networks.Target Networks.Aliases LogDriver.Name LogDriver.Options"},
    {"Service.TaskTemplate", kAdmin, "HostDevices ReadAPI Networks.DriverOpts"},
    {"Service.TaskTemplate.RestartPolicy", kFree, "Condition Delay MaxAttempts Window"},
    {"Service.TaskTemplate.Placement", kFree,
     "Constraints Preferences.Spread.SpreadDescriptor MaxReplicas Platforms.Architecture Platforms.OS "
     "ImagePlatforms"},
    {"Service.TaskTemplate.Resources", kFree,
     "Limits.NanoCPUs Limits.MemoryBytes Limits.Pids Reservations.NanoCPUs Reservations.MemoryBytes "
     "Reservations.Pids SwapBytes MemorySwappiness"},
    {"Service.TaskTemplate.Resources", kAdmin, "Reservations.GenericResources"},

    {"Service.TaskTemplate.ContainerSpec", kFree,
     "Image Command Args Hostname Env Dir User Groups TTY OpenStdin ReadOnly StopSignal StopGracePeriod "
     "Hosts "
     "Init CapabilityDrop DNSConfig.Nameservers DNSConfig.Search DNSConfig.Options"},
    {"Service.TaskTemplate.ContainerSpec", kChecked,
     "Labels Sysctls CapabilityAdd OomScoreAdj Ulimits.Name Ulimits.Soft Ulimits.Hard"},
    {"Service.TaskTemplate.ContainerSpec", kAdmin, "Isolation"},
    {"Service.TaskTemplate.ContainerSpec.Healthcheck", kFree,
     "Test Interval Timeout Retries StartPeriod StartInterval"},
    {"Service.TaskTemplate.ContainerSpec.Privileges", kFree, "NoNewPrivileges"},
    {"Service.TaskTemplate.ContainerSpec.Privileges", kChecked, "Seccomp.Mode AppArmor.Mode"},
    {"Service.TaskTemplate.ContainerSpec.Privileges", kAdmin, "Seccomp.Profile SELinuxContext.Disable"},
    {"Service.TaskTemplate.ContainerSpec.Secrets", kFree, "SecretName File.UID File.GID File.Mode"},
    {"Service.TaskTemplate.ContainerSpec.Secrets", kChecked, "SecretID File.Name"},
    {"Service.TaskTemplate.ContainerSpec.Configs", kFree, "ConfigName File.UID File.GID File.Mode"},
    {"Service.TaskTemplate.ContainerSpec.Configs", kChecked, "ConfigID File.Name"},
    {"Service.TaskTemplate.ContainerSpec.Mounts", kFree,
     "ReadOnly Consistency BindOptions.NonRecursive BindOptions.ReadOnlyNonRecursive "
     "BindOptions.ReadOnlyForceRecursive VolumeOptions.NoCopy VolumeOptions.Subpath ImageOptions.Subpath "
     "TmpfsOptions.SizeBytes TmpfsOptions.Mode"},
    {"Service.TaskTemplate.ContainerSpec.Mounts", kChecked,
     "Type Source Target BindOptions.Propagation VolumeOptions.Labels VolumeOptions.DriverConfig.Name "
     "VolumeOptions.DriverConfig.Options TmpfsOptions.Options"},
    {"Service.TaskTemplate.ContainerSpec.Mounts", kAdmin, "BindOptions.CreateMountpoint"},

    {"Volume", kChecked, "Name Driver DriverOpts Labels"},

    // Addresses are reserved for admins, because the ingress proxy routes to the subnets that it joins.
    {"Network", kFree, "Id Scope Created Internal Attachable EnableIPv4 EnableIPv6"},
    {"Network", kChecked, "Name Driver Options Labels"},
    {"Network", kAdmin, "Ingress Pools UnusedPools IpamOptions Bridge Vni Borrowed ConfigOnly ConfigFrom"},

    {"Build", kFree,
     "dockerfile dockerfile_text target cache_from args labels no_cache no_cache_stages pull quiet squash "
     "keep_image platform auths"},
    {"Build", kChecked, "tags network"},
    {"Build", kAdmin, "remote allow_host_network keep_containers keep_failed_containers"},
    // The other fields of HostConfig have no row.
    {"Build.host", kFree,
     "Memory MemorySwap CpuShares CpuPeriod CpuQuota CpusetCpus CpusetMems ShmSize ExtraHosts"},
};

// The names under which users know the fields that only an admin may set.
constexpr std::pair<std::string_view, std::string_view> kFamiliarNames[] = {
    {"HostDevices", "devices or privileged mode"},
    {"ReadAPI", "the label panal.api"},
    {"Pools", "a subnet"},
    {"remote", "a remote build context"},
    {"allow_host_network", "network.host"},
    {"DriverOpts", "driver_opts of a network"}};

std::string describe_field(const std::string& path) {
  const std::string field = path.substr(path.find('.') + 1);
  for (const auto& [key, name] : kFamiliarNames)
    if (path.ends_with(key)) return std::string(name) + " (field " + field + ")";
  return "the field " + field;
}

}  // namespace

std::optional<FieldClass> classify_field(const std::string& path) {
  static const std::map<std::string, FieldClass> kByPath = [] {
    std::map<std::string, FieldClass> by_path;
    for (const FieldRow& row : kFieldRows)
      for (const std::string& key : split(row.keys, ' '))
        by_path[std::string(row.parent) + "." + key] = row.field_class;
    return by_path;
  }();
  const auto found = kByPath.find(path);
  return found == kByPath.end() ? std::nullopt : std::optional(found->second);
}

Result<> check_fields(const Rights& rights, const std::string& path, const Json& value) {
  const std::optional<FieldClass> field_class = classify_field(path);
  if (!rights.is_limited() || (field_class && field_class != kAdmin)) return {};
  const bool is_set = value.is_array()    ? !value.get_array().empty()
                      : value.is_object() ? !value.get_object().empty()
                                          : !is_blank(value);
  if (is_set && (field_class || value.is_primitive())) return rights.deny_without_admin(describe_field(path));
  Denials denials;
  for (const Json& item : array_at(value, {})) denials.add(check_fields(rights, path, item));
  for (const auto& [key, member] : object_at(value, {}))
    denials.add(check_fields(rights, path + "." + std::string(key), member));
  return denials.result();
}

}  // namespace panal::access
