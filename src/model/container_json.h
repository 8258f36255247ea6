// The JSON encoding of model/container.h, with the Docker API's keys. Include this header only in .cc files.
//
// Each fields() function both reads and writes, and A::kReading gives the direction. opt() omits an empty
// value when it writes, and reject() fails when it reads a field that Panal does not support.
#pragma once
#include "base/json.h"
#include "model/container.h"

namespace panal {

template <class A>
void fields(A&, Empty&) {}

template <class A>
void fields(A& a, HealthConfig& h) {
  a.opt("Test", h.test);
  a.opt("Interval", h.interval);
  a.opt("Timeout", h.timeout);
  a.opt("Retries", h.retries);
  a.opt("StartPeriod", h.start_period);
  a.opt("StartInterval", h.start_interval);
}

template <class A>
void fields(A& a, ContainerConfig& c) {
  a("Hostname", c.hostname);
  a("Domainname", c.domainname);
  a("User", c.user);
  a("AttachStdin", c.attach_stdin);
  a("AttachStdout", c.attach_stdout);
  a("AttachStderr", c.attach_stderr);
  a.opt("ExposedPorts", c.exposed_ports);
  a("Tty", c.tty);
  a("OpenStdin", c.open_stdin);
  a("StdinOnce", c.stdin_once);
  a("Env", c.env);
  a("Cmd", c.cmd);
  a.opt("Healthcheck", c.healthcheck);
  a("Image", c.image);
  a("Volumes", c.volumes);
  a("WorkingDir", c.working_dir);
  a("Entrypoint", c.entrypoint);
  a("Labels", c.labels);
  a.opt("StopSignal", c.stop_signal);
  a.opt("StopTimeout", c.stop_timeout);
  a.opt("Shell", c.shell);
  a.opt("OnBuild", c.on_build);
  a.opt("NetworkDisabled", c.network_disabled);
}

template <class A>
void fields(A& a, PortBinding& p) {
  a("HostIp", p.host_ip);
  a("HostPort", p.host_port);
}
template <class A>
void fields(A& a, RestartPolicy& r) {
  a("Name", r.name);
  a("MaximumRetryCount", r.maximum_retry_count);
}
template <class A>
void fields(A& a, Ulimit& u) {
  a("Name", u.name);
  a("Soft", u.soft);
  a("Hard", u.hard);
}
template <class A>
void fields(A& a, Device& d) {
  a("PathOnHost", d.path_on_host);
  a("PathInContainer", d.path_in_container);
  a("CgroupPermissions", d.cgroup_permissions);
}
template <class A>
void fields(A& a, DeviceRequest& r) {
  a("Driver", r.driver);
  a("Count", r.count);
  a.opt("DeviceIDs", r.device_ids);
  a.opt("Capabilities", r.capabilities);
  a.opt("Options", r.options);
}
template <class A>
void fields(A& a, WeightDevice& w) {
  a("Path", w.path);
  a("Weight", w.weight);
}
template <class A>
void fields(A& a, ThrottleDevice& t) {
  a("Path", t.path);
  a("Rate", t.rate);
}
template <class A>
void blkio_fields(A& a, BlkioLimits& b) {
  a("BlkioWeight", b.weight);
  a("BlkioWeightDevice", b.weights);
  a("BlkioDeviceReadBps", b.read_bps);
  a("BlkioDeviceWriteBps", b.write_bps);
  a("BlkioDeviceReadIOps", b.read_iops);
  a("BlkioDeviceWriteIOps", b.write_iops);
}
template <class A>
void fields(A& a, LogConfig& l) {
  a("Type", l.type);
  a("Config", l.config);
}

struct MountBindOptions {
  Mount& mount;
};
template <class A>
void fields(A& a, MountBindOptions& o) {
  a.opt("Propagation", o.mount.propagation);
  a.opt("NonRecursive", o.mount.non_recursive);
  a.opt("CreateMountpoint", o.mount.create_mountpoint);
  a.opt("ReadOnlyNonRecursive", o.mount.ro_non_recursive);
  a.opt("ReadOnlyForceRecursive", o.mount.ro_force_recursive);
}
struct MountDriver {
  Mount& mount;
};
template <class A>
void fields(A& a, MountDriver& o) {
  a.opt("Name", o.mount.driver_name);
  a.opt("Options", o.mount.driver_options);
}
struct MountVolumeOptions {
  Mount& mount;
};
template <class A>
void fields(A& a, MountVolumeOptions& o) {
  MountDriver driver{o.mount};
  a.opt("NoCopy", o.mount.no_copy);
  a.opt("Labels", o.mount.volume_labels);
  a.opt("DriverConfig", driver);
  a.opt("Subpath", o.mount.subpath);
}
struct MountImageOptions {
  Mount& mount;
};
template <class A>
void fields(A& a, MountImageOptions& o) {
  a.opt("Subpath", o.mount.image_subpath);
}
struct MountTmpfsOptions {
  Mount& mount;
};
template <class A>
void fields(A& a, MountTmpfsOptions& o) {
  a.opt("SizeBytes", o.mount.tmpfs_size_bytes);
  a.opt("Mode", o.mount.tmpfs_mode);
  a.opt("Options", o.mount.tmpfs_options);
}
template <class A>
void fields(A& a, Mount& m) {
  MountBindOptions bind{m};
  MountVolumeOptions volume{m};
  MountTmpfsOptions tmpfs{m};
  MountImageOptions image{m};
  a("Type", m.type);
  a.opt("Source", m.source);
  a("Target", m.target);
  a.opt("ReadOnly", m.read_only);
  a.opt("Consistency", m.consistency);
  a.opt("BindOptions", bind);
  a.opt("VolumeOptions", volume);
  a.opt("TmpfsOptions", tmpfs);
  a.opt("ImageOptions", image);
  a.reject("ClusterOptions");
}

template <class A>
void fields(A& a, HostConfig& h) {
  a("Binds", h.binds);
  a("ContainerIDFile", h.container_id_file);
  a("LogConfig", h.log_config);
  a("NetworkMode", h.network_mode);
  a("PortBindings", h.port_bindings);
  a("RestartPolicy", h.restart_policy);
  a("AutoRemove", h.auto_remove);
  a.opt("ConsoleSize", h.console_size);
  a("CapAdd", h.cap_add);
  a("CapDrop", h.cap_drop);
  a("CgroupnsMode", h.cgroupns_mode);
  a("Dns", h.dns);
  a("DnsOptions", h.dns_options);
  a("DnsSearch", h.dns_search);
  a("ExtraHosts", h.extra_hosts);
  a("GroupAdd", h.group_add);
  a("IpcMode", h.ipc_mode);
  a("OomScoreAdj", h.oom_score_adj);
  a("PidMode", h.pid_mode);
  a("Privileged", h.privileged);
  a("PublishAllPorts", h.publish_all_ports);
  a("ReadonlyRootfs", h.readonly_rootfs);
  a("SecurityOpt", h.security_opt);
  a("UTSMode", h.uts_mode);
  a("ShmSize", h.shm_size);
  a.opt("Sysctls", h.sysctls);
  a.opt("Tmpfs", h.tmpfs);
  a("Runtime", h.runtime);
  a("Isolation", h.isolation);
  a("CpuShares", h.cpu_shares);
  a("Memory", h.memory);
  a("NanoCpus", h.nano_cpus);
  a("CpuPeriod", h.cpu_period);
  a("CpuQuota", h.cpu_quota);
  a("CpusetCpus", h.cpuset_cpus);
  a("CpusetMems", h.cpuset_mems);
  a("Devices", h.devices);
  a("MemoryReservation", h.memory_reservation);
  a("MemorySwap", h.memory_swap);
  a.opt("MemorySwappiness", h.memory_swappiness);
  a("OomKillDisable", h.oom_kill_disable);
  a.opt("PidsLimit", h.pids_limit);
  a("Ulimits", h.ulimits);
  a.opt("Mounts", h.mounts);
  a.opt("Init", h.init);
  a.opt("MaskedPaths", h.masked_paths);
  a.opt("ReadonlyPaths", h.readonly_paths);
  a("VolumeDriver", h.volume_driver);
  a("VolumesFrom", h.volumes_from);
  a("Links", h.links);
  a("UsernsMode", h.userns_mode);
  a("CgroupParent", h.cgroup_parent);
  a("DeviceRequests", h.device_requests);
  a("DeviceCgroupRules", h.device_cgroup_rules);
  a.opt("Annotations", h.annotations);
  a("CpuRealtimePeriod", h.cpu_rt_period);
  a("CpuRealtimeRuntime", h.cpu_rt_runtime);
  blkio_fields(a, h.blkio);
  a.opt("StorageOpt", h.storage_opt);
  for (const char* name :
       {"Cgroup", "KernelMemoryTCP", "CpuCount", "CpuPercent", "IOMaximumIOps", "IOMaximumBandwidth"})
    a.reject(name);
}

template <class A>
void fields(A& a, EndpointIpam& i) {
  a.opt("IPv4Address", i.ipv4_address);
  a.opt("IPv6Address", i.ipv6_address);
  a.opt("LinkLocalIPs", i.link_local_ips);
}
template <class A>
void fields(A& a, Endpoint& e) {
  // The keys that start with "Panal" are only for the stored record. API responses omit them.
  a("IPAMConfig", e.ipam);
  a("Aliases", e.aliases);
  a("NetworkID", e.network_id);
  a("EndpointID", e.endpoint_id);
  a("Gateway", e.gateway);
  if constexpr (A::kReading) {
    a("PanalIndex", e.index);
    a("PanalMac", e.requested_mac);
  } else {
    a("PanalIndex", e.index);
    a.opt("PanalMac", e.requested_mac);
  }
  a.opt("PanalAttachment", e.attachment);
  a.opt("PanalLastAddress", e.previous_address);
  a.opt("PanalLastAddress6", e.previous_address6);
  a("IPAddress", e.ip_address);
  a("IPPrefixLen", e.ip_prefix_len);
  a("MacAddress", e.mac_address);
  a.opt("DNSNames", e.dns_names);
  a("IPv6Gateway", e.gateway6);
  a("GlobalIPv6Address", e.ip6_address);
  a("GlobalIPv6PrefixLen", e.ip6_prefix_len);
  a("GwPriority", e.gateway_priority);
  a.opt("Links", e.links);
  a.opt("DriverOpts", e.driver_opts);
}

// Stored records hold times as Unix nanoseconds.
template <class A>
void time_field(A& a, std::string_view key, WallTime& time) {
  int64_t ns = time.time_since_epoch().count();
  a(key, ns);
  if (A::kReading) time = WallTime(Duration(ns));
}
template <class A>
void optional_time_field(A& a, std::string_view key, WallTime& time) {
  if (A::kReading || time != WallTime{}) time_field(a, key, time);
}

PANAL_JSON(extern, HealthConfig)
PANAL_JSON(extern, ContainerConfig)
PANAL_JSON(extern, Mount)
PANAL_JSON(extern, LogConfig)
PANAL_JSON(extern, HostConfig)
PANAL_JSON(extern, Endpoint)

}  // namespace panal
