#include "cli/compose/operations/containers.h"

#include <algorithm>
#include <tuple>

#include "base/path.h"
#include "base/text.h"
#include "client/networks.h"
#include "client/volumes.h"
#include "compose/plan/labels.h"

namespace panal::compose {

client::Filters project_filter(const std::string& project) {
  return client::Filters().add("label", label::kProject + "=" + project);
}

std::string label_value(const client::StringMap& labels, const std::string& name) {
  const auto found = labels.find(name);
  return found == labels.end() ? "" : found->second;
}

ProjectContainer to_project_container(const client::ContainerSummary& summary) {
  const auto value_of = [&](const std::string& name) { return label_value(summary.labels, name); };
  ProjectContainer out{.id = summary.id,
                       .service = value_of(label::kService),
                       .hash = value_of(label::kConfigHash),
                       .version = value_of(label::kVersion),
                       .image_id = value_of(label::kImage),
                       .state = summary.state,
                       .number = static_cast<int>(parse_int(value_of(label::kContainerNumber)).value_or(0)),
                       .is_one_off = value_of(label::kOneOff) == "True",
                       .dependencies = parse_depends_on_label(value_of(label::kDependsOn)),
                       .created = summary.created,
                       .networks = summary.networks,
                       .mounted_images = value_of(label::kMountedImages)};
  for (const client::ContainerMount& mount : summary.mounts)
    out.mounts[clean_absolute_path(mount.destination)] = mount.name.empty() ? mount.source : mount.name;
  for (const std::string& name : summary.names)
    if (!name.contains('/')) out.name = name;  // The other names are link aliases, such as "web/db".
  return out;
}

Result<std::vector<ProjectContainer>> list_project_containers(const Context& ctx, const std::string& project,
                                                              const std::string& volume) {
  client::Filters filters = project_filter(project);
  if (!volume.empty()) filters.add("volume", volume);
  TRY(const auto summaries, ctx.client.containers().list({.all = true, .filters = filters}));
  std::vector<ProjectContainer> out;
  for (const client::ContainerSummary& summary : summaries) {
    ProjectContainer container = to_project_container(summary);
    // A container without a config hash was not created by Compose, even if it inherited other labels from
    // its image.
    if (!container.hash.empty()) out.push_back(std::move(container));
  }
  std::ranges::sort(out, [](const ProjectContainer& a, const ProjectContainer& b) {
    return std::tie(a.service, a.number, a.name) < std::tie(b.service, b.number, b.name);
  });
  return out;
}

ContainersByService group_by_service(const std::vector<ProjectContainer>& containers) {
  ContainersByService out;
  for (const ProjectContainer& container : containers)
    if (!container.is_one_off) out[container.service].push_back(container);
  return out;
}

Result<ContainersByService> list_containers_by_service(const Context& ctx, const std::string& project) {
  TRY(const std::vector<ProjectContainer> containers, list_project_containers(ctx, project));
  return group_by_service(containers);
}

Result<std::vector<ProjectContainer>> list_service_containers(const Context& ctx, const std::string& project,
                                                              const std::string& service) {
  TRY(ContainersByService containers, list_containers_by_service(ctx, project));
  return std::move(containers[service]);
}

Result<std::vector<ProjectResource>> list_project_networks(const Context& ctx, const std::string& project) {
  TRY(const auto networks, ctx.client.networks().list(project_filter(project)));
  std::vector<ProjectResource> out;
  for (const client::NetworkSummary& network : networks)
    out.push_back({network.name, label_value(network.labels, label::kNetwork)});
  return out;
}

Result<std::vector<ProjectResource>> list_project_volumes(const Context& ctx, const std::string& project) {
  TRY(const auto volumes, ctx.client.volumes().list(project_filter(project)));
  std::vector<ProjectResource> out;
  for (const client::VolumeSummary& volume : volumes)
    out.push_back({volume.name, label_value(volume.labels, label::kVolume)});
  return out;
}

Result<std::map<std::string, std::string>> list_anonymous_volumes(const Context& ctx, const std::string& id) {
  TRY(const client::ContainerDetails container, ctx.client.containers().inspect(id));
  std::map<std::string, std::string> out;
  for (const client::ContainerMount& mount : container.mounts) {
    // The daemon names an anonymous volume with 64 hexadecimal digits.
    if (mount.name.size() == 64 && mount.name.find_first_not_of("0123456789abcdef") == std::string::npos)
      out[mount.destination] = mount.name;
  }
  return out;
}

}  // namespace panal::compose
