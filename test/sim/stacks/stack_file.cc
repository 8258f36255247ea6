#include "sim/stacks/stack_file.h"

#include <fmt/format.h>

#include "base/text.h"
#include "sim/alerts/operator.h"
#include "swarm/control/lookup.h"
#include "swarm/http_ingress/route.h"
#include "swarm/volumes/declared_options.h"

namespace panal::sim {

static constexpr uint32_t kShopPublishedPort = 8080;
static constexpr std::string_view kKeepPrefix = "daily:";

std::vector<ShopRole> StackFile::dependencies_of(ShopRole role) const {
  if (role == ShopRole::kMigration) return {ShopRole::kDatabase};
  return role == ShopRole::kWeb ? layout.web_dependencies : std::vector<ShopRole>();
}

static Mount shop_volume_mount(int kept_snapshots) {
  Mount mount;
  mount.type = "volume";
  mount.source = kShopVolume;
  mount.target = "/data";
  mount.driver_name = kClusterVolumeDriver;
  mount.driver_options = {{"keep", fmt::format("{}{}", kKeepPrefix, kept_snapshots)}};
  return mount;
}

ServiceSpec StackFile::spec_of(ShopRole role) const {
  const Entry& entry = services.at(role);
  ServiceSpec spec = simple_service(entry.name, entry.image);
  spec.labels[kStackLabel] = kShopStack;
  spec.replicas = entry.replicas;
  spec.task.restart = {.condition = entry.restart, .delay = Duration(500ms).count()};
  if (entry.is_job)
    spec.mode = ServiceMode::kReplicatedJob;
  else
    spec.update = spec.rollback = UpdateConfig{.monitor = kShopMonitor.count()};

  ContainerSpec& container = spec.task.container;
  std::vector<std::string>& constraints = spec.task.placement.constraints;
  if (!entry.variable.empty()) container.env = {entry.variable};
  if (entry.image.starts_with(kUnplaceableProgram)) constraints.emplace_back("node.hostname==none");
  if (role == ShopRole::kDatabase) {
    if (layout.data) container.mounts = {*layout.data};
    if (!layout.data_hostname.empty()) constraints.push_back("node.hostname==" + layout.data_hostname);
    if (layout.rolls_database_back) spec.update->failure_action = FailureAction::kRollback;
  } else if (role == ShopRole::kFiles) {
    container.mounts = {shop_volume_mount(kept_snapshots)};
  } else if (role == ShopRole::kWeb) {
    container.secrets = {{.file_name = "key", .name = kMountedSecret}};
    if (layout.has_port) spec.ports = {{.target = kServerPort, .published = kShopPublishedPort}};
    if (layout.has_route)
      spec.labels[kHttpIngressLabel] = fmt::format("shop.example.com port={}", kServerPort);
  } else if (role == ShopRole::kWorker) {
    constraints.push_back("node.labels." + kWorkerNodeLabel + "==yes");
  }
  return spec;
}

static std::string describe_shop(const std::vector<ServiceSpec>& specs,
                                 const std::map<std::string, std::string>& secrets, int kept_snapshots) {
  std::vector<std::string> parts;
  parts.reserve(specs.size() + secrets.size());
  for (const ServiceSpec& spec : specs)
    parts.push_back(fmt::format("{}={}{}{}", spec.name, spec.task.container.image,
                                is_job(spec.mode) ? "(job)" : fmt::format("x{}", spec.replicas),
                                join(spec.task.container.env, ",")));
  std::ranges::sort(parts);
  for (const auto& [name, content] : secrets) parts.push_back(name + "=" + content);
  return fmt::format("{} keep={}", join(parts, " "), kept_snapshots);
}

std::string StackFile::describe() const {
  std::vector<ServiceSpec> specs;
  specs.reserve(services.size());
  for (const auto& [role, entry] : services) specs.push_back(spec_of(role));
  return describe_shop(specs, secrets, kept_snapshots);
}

int count_kept_snapshots(const Store& store) {
  return static_cast<int>(
      effective_volume_options(store, *store.volume_by_name(kShopVolume)).keep.at(0).count);
}

std::string describe_stored_stack(const Store& store) {
  std::map<std::string, std::string> secrets;
  for (const std::string& name : {kMountedSecret, kUnmountedSecret})
    secrets[name] = (*control::find_secret(store, Kind::kSecret, name))->data;
  std::vector<ServiceSpec> specs;
  for (const std::string& id : store.indexes.services_by_stack(kShopStack)) {
    const ServiceSpec& spec = specs.emplace_back(store.service(id)->spec);
    for (const NamedReference& secret : spec.task.container.secrets)
      if (const std::string& mounted = store.secrets.at(secret.id).data; mounted != secrets[secret.name])
        secrets[spec.name + "/" + secret.name] = mounted;
  }
  const std::string& keep = store.volume_by_name(kShopVolume)->driver_options.at("keep");
  return describe_shop(specs, secrets, std::stoi(keep.substr(kKeepPrefix.size())));
}

}  // namespace panal::sim
