// The fields of the objects that are nested in a service. The order is that of Docker Compose, and the config
// hash depends on it.
#pragma once
#include "compose/spec/fields.h"

namespace panal::compose {

inline constexpr Field kMountedFile[] = {
    {.name = "source"},
    {.name = "target"},
    {.name = "uid"},
    {.name = "gid"},
    {.name = "mode", .type = FieldType::kFileMode},
};
inline constexpr Field kBuild[] = {
    {.name = "context", .type = FieldType::kBuildContext},
    {.name = "dockerfile"},
    {.name = "dockerfile_inline"},
    {.name = "entitlements", .type = FieldType::kStringSet},
    {.name = "args", .type = FieldType::kEnvMapping},
    {.name = "provenance", .accepts_numbers = true},
    {.name = "sbom", .accepts_numbers = true},
    {.name = "ssh", .type = FieldType::kSshKeys},
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "cache_from", .type = FieldType::kStringList},
    {.name = "cache_to", .type = FieldType::kStringList},
    {.name = "no_cache", .type = FieldType::kBool},
    {.name = "additional_contexts", .type = FieldType::kBuildContexts},
    {.name = "pull", .type = FieldType::kBool},
    {.name = "extra_hosts", .type = FieldType::kExtraHosts},
    {.name = "isolation"},
    {.name = "network"},
    {.name = "target"},
    {.name = "secrets",
     .type = FieldType::kObjectList,
     .fields = kMountedFile,
     .short_syntax = ShortSyntax::kName},
    {.name = "shm_size", .type = FieldType::kSize},
    {.name = "tags", .type = FieldType::kStringSet},
    {.name = "ulimits", .type = FieldType::kUlimits},
    {.name = "platforms", .type = FieldType::kStringSet},
    {.name = "privileged", .type = FieldType::kBool},
};
inline constexpr Field kHook[] = {
    {.name = "command", .type = FieldType::kCommand, .emit = Emit::kAlways, .is_required = true},
    {.name = "user"},
    {.name = "privileged", .type = FieldType::kBool},
    {.name = "working_dir"},
    {.name = "environment", .type = FieldType::kEnvMapping},
};
inline constexpr Field kWatch[] = {
    {.name = "path", .type = FieldType::kPath, .emit = Emit::kAlways, .is_required = true},
    {.name = "action",
     .allowed_values = "rebuild sync restart sync+restart sync+exec",
     .emit = Emit::kAlways,
     .is_required = true},
    {.name = "target"},
    {.name = "exec", .type = FieldType::kObject, .fields = kHook, .emit = Emit::kAlways},
    {.name = "include", .type = FieldType::kStringSet},
    {.name = "ignore", .type = FieldType::kStringSet},
    {.name = "initial_sync", .type = FieldType::kBool},
};
inline constexpr Field kDevelop[] = {
    {.name = "watch", .type = FieldType::kObjectList, .fields = kWatch},
};
inline constexpr Field kUpdateConfig[] = {
    {.name = "parallelism", .type = FieldType::kInteger, .emit = Emit::kIfSet},
    {.name = "delay", .type = FieldType::kDuration},
    {.name = "failure_action"},
    {.name = "monitor", .type = FieldType::kDuration},
    {.name = "max_failure_ratio", .type = FieldType::kNumber},
    {.name = "order", .allowed_values = "start-first stop-first"},
};
inline constexpr Field kDeviceRequest[] = {
    {.name = "capabilities", .type = FieldType::kStringSet},
    {.name = "driver"},
    {.name = "count", .type = FieldType::kCount},
    {.name = "device_ids", .type = FieldType::kStringSet},
    {.name = "options", .type = FieldType::kMapping},
};
inline constexpr Field kDiscreteResource[] = {
    {.name = "kind", .emit = Emit::kAlways},
    {.name = "value", .type = FieldType::kInteger, .emit = Emit::kAlways},
};
inline constexpr Field kGenericResource[] = {
    {.name = "discrete_resource_spec", .type = FieldType::kObject, .fields = kDiscreteResource},
};
inline constexpr Field kResource[] = {
    {.name = "cpus", .type = FieldType::kNumber},
    {.name = "memory", .type = FieldType::kSize},
    {.name = "pids", .type = FieldType::kInteger},
    {.name = "devices", .type = FieldType::kObjectList, .fields = kDeviceRequest},
    {.name = "generic_resources", .type = FieldType::kObjectList, .fields = kGenericResource},
};
inline constexpr Field kResources[] = {
    {.name = "limits", .type = FieldType::kObject, .fields = kResource},
    {.name = "reservations", .type = FieldType::kObject, .fields = kResource},
};
inline constexpr Field kRestartPolicy[] = {
    {.name = "condition"},
    {.name = "delay", .type = FieldType::kDuration, .emit = Emit::kIfSet},
    {.name = "max_attempts", .type = FieldType::kInteger, .emit = Emit::kIfSet},
    {.name = "window", .type = FieldType::kDuration, .emit = Emit::kIfSet},
};
inline constexpr Field kPreference[] = {
    {.name = "spread"},
};
inline constexpr Field kPlacement[] = {
    {.name = "constraints", .type = FieldType::kStringList},
    {.name = "preferences", .type = FieldType::kObjectList, .fields = kPreference},
    {.name = "max_replicas_per_node", .type = FieldType::kInteger},
};
inline constexpr Field kDeploy[] = {
    {.name = "mode"},
    {.name = "replicas", .type = FieldType::kInteger, .emit = Emit::kIfSet, .is_hashed = false},
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "update_config", .type = FieldType::kObject, .fields = kUpdateConfig},
    {.name = "rollback_config", .type = FieldType::kObject, .fields = kUpdateConfig},
    {.name = "resources", .type = FieldType::kObject, .fields = kResources, .emit = Emit::kAlways},
    {.name = "restart_policy", .type = FieldType::kObject, .fields = kRestartPolicy},
    {.name = "placement", .type = FieldType::kObject, .fields = kPlacement, .emit = Emit::kAlways},
    {.name = "endpoint_mode"},
};
inline constexpr Field kNetworkAttachment[] = {
    {.name = "aliases", .type = FieldType::kStringSet},
    {.name = "driver_opts", .type = FieldType::kMapping},
    {.name = "gw_priority", .type = FieldType::kInteger},
    {.name = "interface_name"},
    {.name = "ipv4_address"},
    {.name = "ipv6_address"},
    {.name = "link_local_ips", .type = FieldType::kStringSet},
    {.name = "mac_address"},
    {.name = "priority", .type = FieldType::kInteger},
};
inline constexpr Field kBind[] = {
    {.name = "selinux", .allowed_values = "z Z"},
    {.name = "propagation"},
    {.name = "create_host_path", .type = FieldType::kBool, .emit = Emit::kIfSet},
    {.name = "recursive", .allowed_values = "enabled disabled writable readonly"},
};
inline constexpr Field kVolumeOptions[] = {
    {.name = "labels", .type = FieldType::kMapping},
    {.name = "nocopy", .type = FieldType::kBool},
    {.name = "subpath"},
};
inline constexpr Field kTmpfs[] = {
    {.name = "size", .type = FieldType::kSize},
    {.name = "mode", .type = FieldType::kFileModeNumber},
};
inline constexpr Field kImageOptions[] = {
    {.name = "subpath"},
};
inline constexpr Field kMount[] = {
    {.name = "type", .allowed_values = "bind volume tmpfs cluster npipe image", .is_required = true},
    {.name = "source"},
    {.name = "target"},
    {.name = "read_only", .type = FieldType::kBool},
    {.name = "consistency"},
    {.name = "bind", .type = FieldType::kObject, .fields = kBind, .is_lenient_in_stacks = true},
    {.name = "volume", .type = FieldType::kObject, .fields = kVolumeOptions, .is_lenient_in_stacks = true},
    {.name = "tmpfs", .type = FieldType::kObject, .fields = kTmpfs, .is_lenient_in_stacks = true},
    {.name = "image", .type = FieldType::kObject, .fields = kImageOptions},
};
}  // namespace panal::compose
