// Objects inside of services, in the order in which Docker Compose writes them: hashes depend on it.
#pragma once
#include "compose/spec/fields.h"

namespace panal::compose {

inline constexpr Field kMountedFile[] = {
    {.name = "source"},
    {.name = "target"},
    {.name = "uid"},
    {.name = "gid"},
    {.name = "mode", .form = Form::kMode},
};
inline constexpr Field kBuild[] = {
    {.name = "context", .form = Form::kContext},
    {.name = "dockerfile"},
    {.name = "dockerfile_inline"},
    {.name = "entitlements", .form = Form::kTexts},
    {.name = "args", .form = Form::kVariables},
    {.name = "provenance", .takes_numbers = true},
    {.name = "sbom", .takes_numbers = true},
    {.name = "ssh", .form = Form::kKeys},
    {.name = "labels", .form = Form::kPairs},
    {.name = "cache_from", .form = Form::kList},
    {.name = "cache_to", .form = Form::kList},
    {.name = "no_cache", .form = Form::kBool},
    {.name = "additional_contexts", .form = Form::kContexts},
    {.name = "pull", .form = Form::kBool},
    {.name = "extra_hosts", .form = Form::kHosts},
    {.name = "isolation"},
    {.name = "network"},
    {.name = "target"},
    {.name = "secrets", .form = Form::kObjects, .fields = kMountedFile, .short_form = Short::kName},
    {.name = "shm_size", .form = Form::kSize},
    {.name = "tags", .form = Form::kTexts},
    {.name = "ulimits", .form = Form::kLimits},
    {.name = "platforms", .form = Form::kTexts},
    {.name = "privileged", .form = Form::kBool},
};
inline constexpr Field kHook[] = {
    {.name = "command", .form = Form::kCommand, .kept = Kept::kAlways, .is_needed = true},
    {.name = "user"},
    {.name = "privileged", .form = Form::kBool},
    {.name = "working_dir"},
    {.name = "environment", .form = Form::kVariables},
};
inline constexpr Field kWatch[] = {
    {.name = "path", .form = Form::kPath, .kept = Kept::kAlways, .is_needed = true},
    {.name = "action",
     .words = "rebuild sync restart sync+restart sync+exec",
     .kept = Kept::kAlways,
     .is_needed = true},
    {.name = "target"},
    {.name = "exec", .form = Form::kObject, .fields = kHook, .kept = Kept::kAlways},
    {.name = "include", .form = Form::kTexts},
    {.name = "ignore", .form = Form::kTexts},
    {.name = "initial_sync", .form = Form::kBool},
};
inline constexpr Field kDevelop[] = {
    {.name = "watch", .form = Form::kObjects, .fields = kWatch},
};
inline constexpr Field kRollout[] = {
    {.name = "parallelism", .form = Form::kWhole, .kept = Kept::kGiven},
    {.name = "delay", .form = Form::kDuration},
    {.name = "failure_action"},
    {.name = "monitor", .form = Form::kDuration},
    {.name = "max_failure_ratio", .form = Form::kNumber},
    {.name = "order", .words = "start-first stop-first"},
};
inline constexpr Field kDeviceRequest[] = {
    {.name = "capabilities", .form = Form::kTexts}, {.name = "driver"},
    {.name = "count", .form = Form::kCount},        {.name = "device_ids", .form = Form::kTexts},
    {.name = "options", .form = Form::kPairs},
};
inline constexpr Field kDiscrete[] = {
    {.name = "kind", .kept = Kept::kAlways},
    {.name = "value", .form = Form::kWhole, .kept = Kept::kAlways},
};
inline constexpr Field kGenericResource[] = {
    {.name = "discrete_resource_spec", .form = Form::kObject, .fields = kDiscrete},
};
inline constexpr Field kResource[] = {
    {.name = "cpus", .form = Form::kNumber},
    {.name = "memory", .form = Form::kSize},
    {.name = "pids", .form = Form::kWhole},
    {.name = "devices", .form = Form::kObjects, .fields = kDeviceRequest},
    {.name = "generic_resources", .form = Form::kObjects, .fields = kGenericResource},
};
inline constexpr Field kResources[] = {
    {.name = "limits", .form = Form::kObject, .fields = kResource},
    {.name = "reservations", .form = Form::kObject, .fields = kResource},
};
inline constexpr Field kRestartPolicy[] = {
    {.name = "condition"},
    {.name = "delay", .form = Form::kDuration, .kept = Kept::kGiven},
    {.name = "max_attempts", .form = Form::kWhole, .kept = Kept::kGiven},
    {.name = "window", .form = Form::kDuration, .kept = Kept::kGiven},
};
inline constexpr Field kPreference[] = {
    {.name = "spread"},
};
inline constexpr Field kPlacement[] = {
    {.name = "constraints", .form = Form::kList},
    {.name = "preferences", .form = Form::kObjects, .fields = kPreference},
    {.name = "max_replicas_per_node", .form = Form::kWhole},
};
inline constexpr Field kDeploy[] = {
    {.name = "mode"},
    {.name = "replicas", .form = Form::kWhole, .kept = Kept::kGiven, .is_hashed = false},
    {.name = "labels", .form = Form::kPairs},
    {.name = "update_config", .form = Form::kObject, .fields = kRollout},
    {.name = "rollback_config", .form = Form::kObject, .fields = kRollout},
    {.name = "resources", .form = Form::kObject, .fields = kResources, .kept = Kept::kAlways},
    {.name = "restart_policy", .form = Form::kObject, .fields = kRestartPolicy},
    {.name = "placement", .form = Form::kObject, .fields = kPlacement, .kept = Kept::kAlways},
    {.name = "endpoint_mode"},
};
inline constexpr Field kMembership[] = {
    {.name = "aliases", .form = Form::kTexts},
    {.name = "driver_opts", .form = Form::kPairs},
    {.name = "gw_priority", .form = Form::kWhole},
    {.name = "interface_name"},
    {.name = "ipv4_address"},
    {.name = "ipv6_address"},
    {.name = "link_local_ips", .form = Form::kTexts},
    {.name = "mac_address"},
    {.name = "priority", .form = Form::kWhole},
};
inline constexpr Field kBind[] = {
    {.name = "selinux", .words = "z Z"},
    {.name = "propagation"},
    {.name = "create_host_path", .form = Form::kBool, .kept = Kept::kGiven},
    {.name = "recursive", .words = "enabled disabled writable readonly"},
};
inline constexpr Field kVolumeOptions[] = {
    {.name = "labels", .form = Form::kPairs},
    {.name = "nocopy", .form = Form::kBool},
    {.name = "subpath"},
};
inline constexpr Field kTmpfs[] = {
    {.name = "size", .form = Form::kSize},
    {.name = "mode", .form = Form::kModeNumber},
};
inline constexpr Field kImageOptions[] = {
    {.name = "subpath"},
};
inline constexpr Field kMount[] = {
    {.name = "type", .words = "bind volume tmpfs cluster npipe image", .is_needed = true},
    {.name = "source"},
    {.name = "target"},
    {.name = "read_only", .form = Form::kBool},
    {.name = "consistency"},
    {.name = "bind", .form = Form::kObject, .fields = kBind, .is_open_in_stacks = true},
    {.name = "volume", .form = Form::kObject, .fields = kVolumeOptions, .is_open_in_stacks = true},
    {.name = "tmpfs", .form = Form::kObject, .fields = kTmpfs, .is_open_in_stacks = true},
    {.name = "image", .form = Form::kObject, .fields = kImageOptions},
};
}  // namespace panal::compose
