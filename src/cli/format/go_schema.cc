#include "cli/format/go_schema.h"

#include <map>

#include "base/text.h"

namespace panal::cli {

// API 1.51. Each entry is a struct's name and its fields in order; indented lines continue an entry. A field
// is NAME[=JSON-KEY][:TYPE], and a string by default. `+` marks an embedded struct and `?` means omitempty.
static constexpr std::string_view kSchema = R"(
Empty
blkiodev.ThrottleDevice Path Rate:number
blkiodev.WeightDevice Path Weight:number
cli.Client ?Platform:*types.PlatformName ?Version ?APIVersion=ApiVersion ?DefaultAPIVersion ?GitCommit
  ?GoVersion ?Os ?Arch ?BuildTime Context
cli.ClientInfo Debug:bool +Client:cli.Client Plugins:[]any Warnings:[]string
cli.Info +Info:system.Info ?ServerErrors:[]string ?ClientInfo:*cli.ClientInfo ?ClientErrors:[]string
cli.Version Client:cli.Client Server:*types.Version
container.Config Hostname Domainname User AttachStdin:bool AttachStdout:bool AttachStderr:bool
  ?ExposedPorts:{}Empty Tty:bool OpenStdin:bool StdinOnce:bool Env:[]string Cmd:[]string
  ?Healthcheck:*dockerspec.HealthcheckConfig ?ArgsEscaped:bool Image Volumes:{}Empty WorkingDir
  Entrypoint:[]string ?NetworkDisabled:bool ?MacAddress OnBuild:[]string Labels:{}string ?StopSignal
  ?StopTimeout:*number ?Shell:[]string
container.ContainerJSONBase ID=Id Created Path Args:[]string State:*container.State Image ResolvConfPath
  HostnamePath HostsPath LogPath Name RestartCount:number Driver Platform MountLabel ProcessLabel
  AppArmorProfile ExecIDs:[]string HostConfig:*container.HostConfig GraphDriver:storage.DriverData
  ?SizeRw:*number ?SizeRootFs:*number
container.DefaultNetworkSettings EndpointID Gateway GlobalIPv6Address GlobalIPv6PrefixLen:number IPAddress
  IPPrefixLen:number IPv6Gateway MacAddress
container.DeviceMapping PathOnHost PathInContainer CgroupPermissions
container.DeviceRequest Driver Count:number DeviceIDs:[]string Capabilities:[][]string Options:{}string
container.Health Status FailingStreak:number Log:[]*container.HealthcheckResult
container.HealthcheckResult Start:time End:time ExitCode:number Output
container.HostConfig Binds:[]string ContainerIDFile LogConfig:container.LogConfig NetworkMode
  PortBindings:{}[]nat.PortBinding RestartPolicy:container.RestartPolicy AutoRemove:bool VolumeDriver
  VolumesFrom:[]string ConsoleSize:[]number ?Annotations:{}string CapAdd:[]string CapDrop:[]string
  CgroupnsMode DNS=Dns:[]string DNSOptions=DnsOptions:[]string DNSSearch=DnsSearch:[]string
  ExtraHosts:[]string GroupAdd:[]string IpcMode Cgroup Links:[]string OomScoreAdj:number PidMode
  Privileged:bool PublishAllPorts:bool ReadonlyRootfs:bool SecurityOpt:[]string ?StorageOpt:{}string
  ?Tmpfs:{}string UTSMode UsernsMode ShmSize:number ?Sysctls:{}string ?Runtime Isolation
  +Resources:container.Resources ?Mounts:[]mount.Mount MaskedPaths:[]string ReadonlyPaths:[]string
  ?Init:*bool
container.InspectResponse +ContainerJSONBase:container.ContainerJSONBase Mounts:[]container.MountPoint
  Config:*container.Config NetworkSettings:*container.NetworkSettings
  ?ImageManifestDescriptor:*ocispec.Descriptor
container.LogConfig Type Config:{}string
container.MountPoint ?Type ?Name Source Destination ?Driver Mode RW:bool Propagation
container.NetworkSettings +NetworkSettingsBase:container.NetworkSettingsBase
  +DefaultNetworkSettings:container.DefaultNetworkSettings Networks:{}*network.EndpointSettings
container.NetworkSettingsBase Bridge SandboxID SandboxKey Ports:{}[]nat.PortBinding HairpinMode:bool
  LinkLocalIPv6Address LinkLocalIPv6PrefixLen:number SecondaryIPAddresses:[]network.Address
  SecondaryIPv6Addresses:[]network.Address
container.Resources CPUShares=CpuShares:number Memory:number NanoCPUs=NanoCpus:number CgroupParent
  BlkioWeight:number BlkioWeightDevice:[]*blkiodev.WeightDevice
  BlkioDeviceReadBps:[]*blkiodev.ThrottleDevice BlkioDeviceWriteBps:[]*blkiodev.ThrottleDevice
  BlkioDeviceReadIOps:[]*blkiodev.ThrottleDevice BlkioDeviceWriteIOps:[]*blkiodev.ThrottleDevice
  CPUPeriod=CpuPeriod:number CPUQuota=CpuQuota:number CPURealtimePeriod=CpuRealtimePeriod:number
  CPURealtimeRuntime=CpuRealtimeRuntime:number CpusetCpus CpusetMems Devices:[]container.DeviceMapping
  DeviceCgroupRules:[]string DeviceRequests:[]container.DeviceRequest ?KernelMemory:number
  ?KernelMemoryTCP:number MemoryReservation:number MemorySwap:number MemorySwappiness:*number
  OomKillDisable:*bool PidsLimit:*number Ulimits:[]*units.Ulimit CPUCount=CpuCount:number
  CPUPercent=CpuPercent:number IOMaximumIOps:number IOMaximumBandwidth:number
container.RestartPolicy Name MaximumRetryCount:number
container.State Status Running:bool Paused:bool Restarting:bool OOMKilled:bool Dead:bool Pid:number
  ExitCode:number Error StartedAt FinishedAt ?Health:*container.Health
dockerspec.DockerOCIImageConfig +ImageConfig:ocispec.ImageConfig
  +DockerOCIImageConfigExt:dockerspec.DockerOCIImageConfigExt
dockerspec.DockerOCIImageConfigExt ?Healthcheck:*dockerspec.HealthcheckConfig ?OnBuild:[]string
  ?Shell:[]string
dockerspec.HealthcheckConfig ?Test:[]string ?Interval:duration ?Timeout:duration ?StartPeriod:duration
  ?StartInterval:duration ?Retries:number
events.Actor ID Attributes:{}string
events.Message ?Status=status ?ID=id ?From=from Type Action Actor:events.Actor ?Scope=scope
  ?Time=time:number ?TimeNano=timeNano:number
image.InspectResponse ID=Id RepoTags:[]string RepoDigests:[]string Parent Comment ?Created ?Container
  ?ContainerConfig:*container.Config DockerVersion Author Config:*dockerspec.DockerOCIImageConfig
  Architecture ?Variant Os ?OsVersion Size:number ?VirtualSize:number GraphDriver:storage.DriverData
  RootFS:image.RootFS Metadata:image.Metadata ?Descriptor:*ocispec.Descriptor ?Manifests:[]any
image.Metadata ?LastTagTime:time
image.RootFS ?Type ?Layers:[]string
mount.BindOptions ?Propagation ?NonRecursive:bool ?CreateMountpoint:bool ?ReadOnlyNonRecursive:bool
  ?ReadOnlyForceRecursive:bool
mount.Driver ?Name ?Options:{}string
mount.ImageOptions ?Subpath
mount.Mount ?Type ?Source ?Target ?ReadOnly:bool ?Consistency ?BindOptions:*mount.BindOptions
  ?VolumeOptions:*mount.VolumeOptions ?ImageOptions:*mount.ImageOptions ?TmpfsOptions:*mount.TmpfsOptions
  ?ClusterOptions:*any
mount.TmpfsOptions ?SizeBytes:number ?Mode:mode ?Options:[][]string
mount.VolumeOptions ?NoCopy:bool ?Labels:{}string ?Subpath ?DriverConfig:*mount.Driver
nat.PortBinding HostIP=HostIp HostPort
network.Address Addr PrefixLen:number
network.ConfigReference Network
network.EndpointIPAMConfig ?IPv4Address ?IPv6Address ?LinkLocalIPs:[]string
network.EndpointResource Name EndpointID MacAddress IPv4Address IPv6Address
network.EndpointSettings IPAMConfig:*network.EndpointIPAMConfig Links:[]string Aliases:[]string MacAddress
  DriverOpts:{}string GwPriority:number NetworkID EndpointID Gateway IPAddress IPPrefixLen:number
  IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen:number DNSNames:[]string
network.IPAM Driver Options:{}string Config:[]network.IPAMConfig
network.IPAMConfig ?Subnet ?IPRange ?Gateway ?AuxAddress=AuxiliaryAddresses:{}string
network.Inspect Name ID=Id Created:time Scope Driver EnableIPv4:bool EnableIPv6:bool IPAM:network.IPAM
  Internal:bool Attachable:bool Ingress:bool ConfigFrom:network.ConfigReference ConfigOnly:bool
  Containers:{}network.EndpointResource Options:{}string Labels:{}string ?Peers:[]network.PeerInfo
  ?Services:{}network.ServiceInfo
network.PeerInfo Name IP
network.ServiceInfo VIP Ports:[]string LocalLBIndex:number Tasks:[]network.Task
network.Task Name EndpointID EndpointIP Info:{}string
ocispec.Descriptor MediaType=mediaType Digest=digest Size=size:number ?URLs=urls:[]string
  ?Annotations=annotations:{}string ?Data=data:bytes ?Platform=platform:*ocispec.Platform
  ?ArtifactType=artifactType
ocispec.ImageConfig ?User ?ExposedPorts:{}Empty ?Env:[]string ?Entrypoint:[]string ?Cmd:[]string
  ?Volumes:{}Empty ?WorkingDir ?Labels:{}string ?StopSignal ?ArgsEscaped:bool
ocispec.Platform Architecture=architecture OS=os ?OSVersion=os.version ?OSFeatures=os.features:[]string
  ?Variant=variant
registry.IndexInfo Name Mirrors:[]string Secure:bool Official:bool
registry.ServiceConfig ?AllowNondistributableArtifactsCIDRs:[]*string
  ?AllowNondistributableArtifactsHostnames:[]string InsecureRegistryCIDRs:[]*string
  IndexConfigs:{}*registry.IndexInfo Mirrors:[]string
storage.DriverData Data:{}string Name
swarm.Annotations ?Name Labels:{}string
swarm.AppArmorOpts ?Mode
swarm.CAConfig ?NodeCertExpiry:duration ?ExternalCAs:[]*swarm.ExternalCA ?SigningCACert ?SigningCAKey
  ?ForceRotate:number
swarm.ClusterInfo ID +Meta:swarm.Meta Spec:swarm.Spec TLSInfo:swarm.TLSInfo RootRotationInProgress:bool
  DefaultAddrPool:[]string SubnetSize:number DataPathPort:number
swarm.Config ID +Meta:swarm.Meta Spec:swarm.ConfigSpec
swarm.ConfigReference ?File:*swarm.ConfigReferenceFileTarget ?Runtime:*Empty ConfigID ConfigName
swarm.ConfigReferenceFileTarget Name UID GID Mode:mode
swarm.ConfigSpec +Annotations:swarm.Annotations ?Data:bytes ?Templating:*swarm.Driver
swarm.ContainerSpec ?Image ?Labels:{}string ?Command:[]string ?Args:[]string ?Hostname ?Env:[]string ?Dir
  ?User ?Groups:[]string ?Privileges:*swarm.Privileges ?Init:*bool ?StopSignal ?TTY:bool ?OpenStdin:bool
  ?ReadOnly:bool ?Mounts:[]mount.Mount ?StopGracePeriod:*duration ?Healthcheck:*dockerspec.HealthcheckConfig
  ?Hosts:[]string ?DNSConfig:*swarm.DNSConfig ?Secrets:[]*swarm.SecretReference
  ?Configs:[]*swarm.ConfigReference ?Isolation ?Sysctls:{}string ?CapabilityAdd:[]string
  ?CapabilityDrop:[]string ?Ulimits:[]*units.Ulimit ?OomScoreAdj:number
swarm.ContainerStatus ContainerID PID:number ExitCode:number
swarm.CredentialSpec Config File Registry
swarm.DNSConfig ?Nameservers:[]string ?Search:[]string ?Options:[]string
swarm.DiscreteGenericResource ?Kind ?Value:number
swarm.DispatcherConfig ?HeartbeatPeriod:duration
swarm.Driver ?Name ?Options:{}string
swarm.EncryptionConfig AutoLockManagers:bool
swarm.Endpoint ?Spec:swarm.EndpointSpec ?Ports:[]swarm.PortConfig ?VirtualIPs:[]swarm.EndpointVirtualIP
swarm.EndpointSpec ?Mode ?Ports:[]swarm.PortConfig
swarm.EndpointVirtualIP ?NetworkID ?Addr
swarm.EngineDescription ?EngineVersion ?Labels:{}string ?Plugins:[]swarm.PluginDescription
swarm.ExternalCA Protocol URL ?Options:{}string CACert
swarm.GenericResource ?NamedResourceSpec:*swarm.NamedGenericResource
  ?DiscreteResourceSpec:*swarm.DiscreteGenericResource
swarm.IPAMConfig ?Subnet ?Range ?Gateway
swarm.IPAMOptions ?Driver:swarm.Driver ?Configs:[]swarm.IPAMConfig
swarm.Info NodeID NodeAddr LocalNodeState ControlAvailable:bool Error RemoteManagers:[]swarm.Peer
  ?Nodes:number ?Managers:number ?Cluster:*swarm.ClusterInfo ?Warnings:[]string
swarm.JobStatus JobIteration:swarm.Version ?LastExecution:time
swarm.Limit ?NanoCPUs:number ?MemoryBytes:number ?Pids:number
swarm.ManagerStatus ?Leader:bool ?Reachability ?Addr
swarm.Meta ?Version:swarm.Version ?CreatedAt:time ?UpdatedAt:time
swarm.NamedGenericResource ?Kind ?Value
swarm.Network ID +Meta:swarm.Meta ?Spec:swarm.NetworkSpec ?DriverState:swarm.Driver
  ?IPAMOptions:*swarm.IPAMOptions
swarm.NetworkAttachment ?Network:swarm.Network ?Addresses:[]string
swarm.NetworkAttachmentConfig ?Target ?Aliases:[]string ?DriverOpts:{}string
swarm.NetworkAttachmentSpec ContainerID
swarm.NetworkSpec +Annotations:swarm.Annotations ?DriverConfiguration:*swarm.Driver ?IPv6Enabled:bool
  ?Internal:bool ?Attachable:bool ?Ingress:bool ?IPAMOptions:*swarm.IPAMOptions
  ?ConfigFrom:*network.ConfigReference ?Scope
swarm.Node ID +Meta:swarm.Meta ?Spec:swarm.NodeSpec ?Description:swarm.NodeDescription
  ?Status:swarm.NodeStatus ?ManagerStatus:*swarm.ManagerStatus
swarm.NodeDescription ?Hostname ?Platform:swarm.Platform ?Resources:swarm.Resources
  ?Engine:swarm.EngineDescription ?TLSInfo:swarm.TLSInfo ?CSIInfo:[]any
swarm.NodeSpec +Annotations:swarm.Annotations ?Role ?Availability
swarm.NodeStatus ?State ?Message ?Addr
swarm.OrchestrationConfig ?TaskHistoryRetentionLimit:*number
swarm.Peer NodeID Addr
swarm.Placement ?Constraints:[]string ?Preferences:[]swarm.PlacementPreference ?MaxReplicas:number
  ?Platforms:[]swarm.Platform
swarm.PlacementPreference Spread:*swarm.SpreadOver
swarm.Platform ?Architecture ?OS
swarm.PluginDescription ?Type ?Name
swarm.PortConfig ?Name ?Protocol ?TargetPort:number ?PublishedPort:number ?PublishMode
swarm.PortStatus ?Ports:[]swarm.PortConfig
swarm.Privileges CredentialSpec:*swarm.CredentialSpec SELinuxContext:*swarm.SELinuxContext
  ?Seccomp:*swarm.SeccompOpts ?AppArmor:*swarm.AppArmorOpts NoNewPrivileges:bool
swarm.RaftConfig ?SnapshotInterval:number ?KeepOldSnapshots:*number ?LogEntriesForSlowFollowers:number
  ElectionTick:number HeartbeatTick:number
swarm.ReplicatedJob ?MaxConcurrent:*number ?TotalCompletions:*number
swarm.ReplicatedService ?Replicas:*number
swarm.ResourceRequirements ?Limits:*swarm.Limit ?Reservations:*swarm.Resources
swarm.Resources ?NanoCPUs:number ?MemoryBytes:number ?GenericResources:[]swarm.GenericResource
swarm.RestartPolicy ?Condition ?Delay:*duration ?MaxAttempts:*number ?Window:*duration
swarm.SELinuxContext Disable:bool User Role Type Level
swarm.SeccompOpts ?Mode ?Profile:bytes
swarm.Secret ID +Meta:swarm.Meta Spec:swarm.SecretSpec
swarm.SecretReference File:*swarm.SecretReferenceFileTarget SecretID SecretName
swarm.SecretReferenceFileTarget Name UID GID Mode:mode
swarm.SecretSpec +Annotations:swarm.Annotations ?Data:bytes ?Driver:*swarm.Driver ?Templating:*swarm.Driver
swarm.Service ID +Meta:swarm.Meta ?Spec:swarm.ServiceSpec ?PreviousSpec:*swarm.ServiceSpec
  ?Endpoint:swarm.Endpoint ?UpdateStatus:*swarm.UpdateStatus ?ServiceStatus:*swarm.ServiceStatus
  ?JobStatus:*swarm.JobStatus
swarm.ServiceMode ?Replicated:*swarm.ReplicatedService ?Global:*Empty ?ReplicatedJob:*swarm.ReplicatedJob
  ?GlobalJob:*Empty
swarm.ServiceSpec +Annotations:swarm.Annotations ?TaskTemplate:swarm.TaskSpec ?Mode:swarm.ServiceMode
  ?UpdateConfig:*swarm.UpdateConfig ?RollbackConfig:*swarm.UpdateConfig
  ?Networks:[]swarm.NetworkAttachmentConfig ?EndpointSpec:*swarm.EndpointSpec
swarm.ServiceStatus RunningTasks:number DesiredTasks:number CompletedTasks:number
swarm.Spec +Annotations:swarm.Annotations ?Orchestration:swarm.OrchestrationConfig ?Raft:swarm.RaftConfig
  ?Dispatcher:swarm.DispatcherConfig ?CAConfig:swarm.CAConfig ?TaskDefaults:swarm.TaskDefaults
  ?EncryptionConfig:swarm.EncryptionConfig
swarm.SpreadOver SpreadDescriptor
swarm.TLSInfo ?TrustRoot ?CertIssuerSubject:bytes ?CertIssuerPublicKey:bytes
swarm.Task ID +Meta:swarm.Meta +Annotations:swarm.Annotations ?Spec:swarm.TaskSpec ?ServiceID ?Slot:number
  ?NodeID ?Status:swarm.TaskStatus ?DesiredState ?NetworksAttachments:[]swarm.NetworkAttachment
  ?GenericResources:[]swarm.GenericResource ?JobIteration:*swarm.Version Volumes:[]swarm.VolumeAttachment
swarm.TaskDefaults ?LogDriver:*swarm.Driver
swarm.TaskSpec ?ContainerSpec:*swarm.ContainerSpec ?PluginSpec:*any
  ?NetworkAttachmentSpec:*swarm.NetworkAttachmentSpec ?Resources:*swarm.ResourceRequirements
  ?RestartPolicy:*swarm.RestartPolicy ?Placement:*swarm.Placement ?Networks:[]swarm.NetworkAttachmentConfig
  ?LogDriver:*swarm.Driver ForceUpdate:number ?Runtime
swarm.TaskStatus ?Timestamp:time ?State ?Message ?Err ?ContainerStatus:*swarm.ContainerStatus
  ?PortStatus:swarm.PortStatus
swarm.UpdateConfig Parallelism:number ?Delay:duration ?FailureAction ?Monitor:duration
  MaxFailureRatio:number Order
swarm.UpdateStatus ?State ?StartedAt:*time ?CompletedAt:*time ?Message
swarm.Version ?Index:number
swarm.VolumeAttachment ?ID ?Source ?Target
system.Commit ID ?Expected
system.ContainerdInfo ?Address Namespaces:system.ContainerdNamespaces
system.ContainerdNamespaces Containers Plugins
system.DeviceInfo Source ID
system.FirewallInfo Driver ?Info:[][]string
system.Info ID Containers:number ContainersRunning:number ContainersPaused:number ContainersStopped:number
  Images:number Driver DriverStatus:[][]string ?SystemStatus:[][]string Plugins:system.PluginsInfo
  MemoryLimit:bool SwapLimit:bool ?KernelMemory:bool ?KernelMemoryTCP:bool CPUCfsPeriod=CpuCfsPeriod:bool
  CPUCfsQuota=CpuCfsQuota:bool CPUShares:bool CPUSet:bool PidsLimit:bool IPv4Forwarding:bool Debug:bool
  NFd:number OomKillDisable:bool NGoroutines:number SystemTime LoggingDriver CgroupDriver ?CgroupVersion
  NEventsListener:number KernelVersion OperatingSystem OSVersion OSType Architecture IndexServerAddress
  RegistryConfig:*registry.ServiceConfig NCPU:number MemTotal:number
  GenericResources:[]swarm.GenericResource DockerRootDir HTTPProxy=HttpProxy HTTPSProxy=HttpsProxy NoProxy
  Name Labels:[]string ExperimentalBuild:bool ServerVersion Runtimes:{}system.RuntimeWithStatus
  DefaultRuntime Swarm:swarm.Info LiveRestoreEnabled:bool Isolation InitBinary
  ContainerdCommit:system.Commit RuncCommit:system.Commit InitCommit:system.Commit SecurityOptions:[]string
  ?ProductLicense ?DefaultAddressPools:[]system.NetworkAddressPool ?FirewallBackend:*system.FirewallInfo
  CDISpecDirs:[]string ?DiscoveredDevices:[]system.DeviceInfo ?Containerd:*system.ContainerdInfo
  Warnings:[]string
system.NetworkAddressPool Base Size:number
system.PluginsInfo Volume:[]string Network:[]string Authorization:[]string Log:[]string
system.Runtime ?Path=path ?Args=runtimeArgs:[]string ?Type=runtimeType ?Options=options:{}any
system.RuntimeWithStatus +Runtime:system.Runtime ?Status=status:{}string
types.ComponentVersion Name Version ?Details:{}string
types.PlatformName Name
types.Version ?Platform:types.PlatformName ?Components:[]types.ComponentVersion Version
  APIVersion=ApiVersion ?MinAPIVersion GitCommit GoVersion Os Arch ?KernelVersion ?Experimental:bool
  ?BuildTime
units.Ulimit Name Hard:number Soft:number
volume.UsageData RefCount:number Size:number
volume.Volume ?ClusterVolume:*any ?CreatedAt Driver Labels:{}string Mountpoint Name Options:{}string Scope
  ?Status:{}any ?UsageData:*volume.UsageData
)";

static GoField parse_field(std::string_view text) {
  GoField out{.is_embedded = text.starts_with('+'), .omits_empty = text.starts_with('?')};
  if (out.is_embedded || out.omits_empty) text.remove_prefix(1);
  const size_t colon = text.find(':');
  out.type = colon == text.npos ? "string" : text.substr(colon + 1);
  text = text.substr(0, colon);
  const size_t equals = text.find('=');
  out.name = text.substr(0, equals);
  out.key = equals == text.npos ? text : text.substr(equals + 1);
  return out;
}

const std::vector<GoField>* go_fields(std::string_view type) {
  static const auto kTypes = [] {
    std::map<std::string, std::vector<GoField>, std::less<>> out;
    std::vector<GoField>* current = nullptr;
    for (const std::string& line : split(trim(kSchema), '\n')) {
      const std::vector<std::string> items = split(trim(line), ' ');
      const bool continues = line.starts_with(' ');
      if (!continues) current = &out[items[0]];
      for (size_t i = continues ? 0 : 1; i < items.size(); ++i) current->push_back(parse_field(items[i]));
    }
    return out;
  }();
  const auto found = kTypes.find(type);
  return found == kTypes.end() ? nullptr : &found->second;
}

}  // namespace panal::cli
