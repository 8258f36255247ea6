#include "access/service_policy.h"

#include <fmt/core.h>

#include <algorithm>

#include "access/bind_policy.h"
#include "access/denials.h"
#include "access/dns_policy.h"
#include "access/earlier_specs.h"
#include "access/object_policy.h"
#include "access/route_effects.h"
#include "access/route_policy.h"
#include "access/task_policy.h"
#include "access/volume_names.h"
#include "base/port_range.h"
#include "base/text.h"
#include "image/reference.h"
#include "model/cluster_json.h"
#include "model/project_jobs.h"
#include "model/workload_verdict.h"
#include "swarm/control/services.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/spec/backup_label.h"

namespace panal::access {

static constexpr std::string_view kServiceLabels[] = {
    "com.docker.stack.image", "panal.rebalance",       "panal.autoscale",        "panal.schedule",
    "panal.follow-tag",       "panal.volume-affinity", "panal.snapshot.pre",     "panal.snapshot.post",
    "panal.backup",           kBackedUpBindsLabel,     "panal.backup.max-pause", kCheckPortsLabel,
    kBackupExcludeLabel,      kBackupSpoolLabel,       kStoppedReplicasLabel};
static constexpr std::string_view kContainerLabels[] = {"panal.backup",           kBackedUpBindsLabel,
                                                        "panal.backup.max-pause", kCheckPortsLabel,
                                                        kBackupExcludeLabel,      kBackupSpoolLabel};

static Result<> check_service_labels(const Rights& rights, const ServiceSpec& spec, const Labels& labels,
                                     std::span<const std::string_view> allowed) {
  Denials denials;
  Labels others = labels;
  std::erase_if(others, [](const auto& label) { return is_http_route_label(label.first); });
  denials.add(check_labels(rights, others, allowed));
  denials.add(check_routes(rights, spec, labels));
  return denials.result();
}

static Result<> check_identity(const Rights& rights, const ServiceSpec& spec, const Service* current) {
  const std::string stack = stack_of(spec.labels);
  if (current && !rights.sees(*current)) return rights.deny_without_admin("a service of another stack");
  if (stack.empty())
    return rights.deny(fmt::format("the service {} needs the label {}={}", spec.name, kStackLabel,
                                   *rights.grants().stacks.begin()));
  // A service that an admin has put into the stack keeps its name.
  if (current && stack_of(current->spec.labels) == stack) return {};
  return check_new_name(rights, "service", spec.name, spec.labels);
}

static Result<> check_ports(const Rights& rights, const std::vector<PortConfig>& ports) {
  Denials denials;
  for (const PortConfig& port : ports) {
    if (port.published == 0)
      denials.add(rights.deny(fmt::format(
          "port {} needs a published port that is granted, instead of a random one", port.target)));
    const auto contains = [number = int64_t{port.published}](const std::string& grant) {
      const auto range = PortRange::parse(grant);
      return range && range->first <= number && number <= range->last;
    };
    if (port.published != 0 && std::ranges::none_of(rights.grants().ports, contains))
      denials.add(rights.deny(fmt::format("the published port {}", port.published), "port",
                              std::to_string(port.published)));
  }
  return denials.result();
}

static std::vector<std::string> images_of(const TaskSpec& task) {
  std::vector<std::string> images = {task.container.image};
  for (const Mount& mount : task.container.mounts)
    if (mount.type == "image") images.push_back(mount.source);
  return images;
}

static bool names_tag(const TaskSpec& task, const ImageRef& tag) {
  return std::ranges::any_of(images_of(task), [&tag](const std::string& image) {
    const auto ref = parse_tagged_reference(image);
    return ref && ref->familiar_name() == tag.familiar_name() && (tag.tag.empty() || ref->tag == tag.tag);
  });
}

static bool has_image_name(const Rights& rights, const ImageRef& ref) {
  const std::string name = ref.familiar_name();
  const auto covers = [&name](const std::string& grant) {
    return grant.ends_with('*') ? name.starts_with(grant.substr(0, grant.size() - 1)) : name == grant;
  };
  return (ref.domain == "docker.io" && rights.owns(rights.stack_of_name(name, "-_/"))) ||
         std::ranges::any_of(rights.grants().images, covers);
}

// A tag that another stack runs cannot move, so naming another user's tag would block that user's builds.
static Result<> check_image_use(const Rights& rights, const std::string& image, const Service* current) {
  const auto ref = parse_tagged_reference(image);
  if (!ref || ref->tag.empty() || has_image_name(rights, *ref) ||
      (current && names_tag(current->spec.task, *ref)))
    return {};
  // A stack named "grafana" must not keep others from the public images of that publisher.
  if (ref->domain == "docker.io" && ref->familiar_name().contains('/')) return {};
  for (const auto& [name, user] : rights.users().users)
    if (user.role == UserRole::kDeploy && has_image_name({&user, rights.users(), &rights.store()}, *ref))
      return rights.deny(
          fmt::format("the tag {0}:{1} belongs to another user: use {0}@DIGEST, or tag the image with a name "
                      "that starts with {2}-",
                      ref->familiar_name(), ref->tag, *rights.grants().stacks.begin()));
  return {};
}

Result<> check_service(const Rights& rights, ServiceSpec& spec, const Service* current) {
  if (!rights.is_limited()) return {};
  TRYV(check_identity(rights, spec, current));
  Denials denials;
  denials.add(check_service_labels(rights, spec, spec.labels, kServiceLabels));
  denials.add(check_service_labels(rights, spec, spec.task.container.labels, kContainerLabels));
  denials.add(check_ports(rights, spec.ports));
  if (auto confinement = check_task(rights, spec))
    spec.task.confinement = std::move(*confinement);
  else
    denials.add(fail(confinement.error()));
  denials.add(check_route_effects(rights, current ? current->spec.labels : Labels(), spec.labels));
  denials.add(check_route_effects(rights, current ? current->spec.task.container.labels : Labels(),
                                  spec.task.container.labels));
  denials.add(check_dns_names(rights, spec, current));
  for (const std::string& image : images_of(spec.task)) denials.add(check_image_use(rights, image, current));
  denials.add(check_backed_up_binds(rights, spec, current));
  for (const NetworkAttachment& network : spec.task.networks)
    for (const std::string& alias : network.aliases) denials.add(check_alias(rights, alias));
  for (const Mount& mount : spec.task.container.mounts)
    if (mount.type == "volume") denials.add(check_volume_control(rights, mount.source, spec.name));
  return denials.result();
}

// Leaves out the notation, and what the daemon adds to a spec.
static std::string comparable_spec(const Store& store, ServiceSpec spec) {
  spec.task.placement.image_platforms.clear();
  spec.task.confinement = {};
  spec.sent_sections.reset();
  return encode_json(control::with_network_ids(store, std::move(spec)));
}

Result<> admit_service(const Rights& rights, ServiceSpec& spec, const Service* current) {
  Result<> checked = check_service(rights, spec, current);
  if (checked || !current || !rights.sees(*current) ||
      comparable_spec(rights.store(), spec) != comparable_spec(rights.store(), current->spec))
    return checked;
  spec.task.confinement = current->spec.task.confinement;
  return {};
}

void inherit_confinement(const TaskSpec& current, TaskSpec& next) {
  for (const Mount& mount : next.container.mounts) {
    const auto limit = current.confinement.by_target.find(mount.target);
    const auto is_same = [&mount](const Mount& old) {
      return old.target == mount.target && old.type == mount.type && old.source == mount.source &&
             old.driver_name == mount.driver_name && old.driver_options == mount.driver_options;
    };
    if (limit != current.confinement.by_target.end() &&
        std::ranges::any_of(current.container.mounts, is_same))
      next.confinement.by_target.insert(*limit);
  }
}

// A task of the user's stack exceeds the user's rights if an admin has given it something that the user could
// not. One of another stack does so only with access to its host, because the admin has chosen to share.
static Result<> check_within_rights(const Rights& rights, const ServiceSpec& spec) {
  if (!rights.owns(stack_of(spec.labels))) return check_host_access(rights, spec);
  TRYV(check_task(rights, spec));
  return {};
}

// Adds what the user has tried to the first denial of a service with more rights.
static Error explain_control(const std::string& what, Error denial) {
  denial.message = split(denial.message, '\n').front();
  denial.message.insert(denial.message.find(": ") + 2, what + ", which has more rights: ");
  return denial;
}

Result<> check_task_control(const Rights& rights, const ClusterTask& task) {
  if (!rights.is_limited()) return {};
  ServiceSpec spec;
  spec.name = task.service_name;
  spec.labels[kStackLabel] = rights.stack_of_task(task);
  spec.task = task.spec;
  if (const auto checked = check_task(rights, spec); !checked)
    return fail(explain_control("access to a task of " + spec.name, checked.error()));
  for (const Mount& mount : spec.task.container.mounts)
    if (mount.type == "volume") TRYV(check_volume_control(rights, mount.source, spec.name));
  return {};
}

static std::unexpected<Error> deny_volume(const Rights& rights, const std::string& volume,
                                          const ServiceSpec& spec, const std::string& description,
                                          const Error& cause) {
  if (rights.owns(stack_of(spec.labels)))
    return fail(explain_control("the volume " + volume + " is mounted by " + description, cause));
  return rights.deny_without_admin("a service of another stack with access to its host mounts the volume " +
                                   volume + ", now or after a rollback");
}

Result<> check_volume_control(const Rights& rights, const std::string& volume,
                              const std::string& through_service) {
  if (!rights.is_limited() || volume.empty()) return {};
  const auto mounts_it = [&](const std::string& service, const Labels& labels, const TaskSpec& task) {
    return std::ranges::any_of(task.container.mounts, [&](const Mount& mount) {
      return mount.type == "volume" && can_name_volume(rights.store(), service, labels, mount.source, volume);
    });
  };
  const auto is_claimed = [&](const Mount& mount) {
    return (names_volume(rights.store(), mount.source, volume) ||
            names_volume(rights.store(), volume, mount.source)) &&
           mount.volume_labels.contains(kStackLabel) && !rights.owns(stack_of(mount.volume_labels));
  };
  for (const auto& [id, service] : rights.store().services) {
    const ServiceSpec& spec = service.spec;
    if (!mounts_it(spec.name, spec.labels, spec.task)) continue;
    if (std::ranges::any_of(spec.task.container.mounts, is_claimed))
      return rights.deny_without_admin("the volume " + volume + " belongs to another stack");
    const auto checked =
        spec.name == through_service ? check_earlier_spec(rights, spec) : check_within_rights(rights, spec);
    if (!checked) return deny_volume(rights, volume, spec, spec.name, checked.error());
  }
  for (const EarlierSpec& earlier : find_earlier_specs(rights.store(), mounts_it))
    if (const auto checked = check_earlier_spec(rights, earlier.spec); !checked)
      return deny_volume(rights, volume, earlier.spec, earlier.description, checked.error());
  return {};
}

Result<> check_content_control(const Rights& rights, Kind kind, const std::string& name) {
  const auto mounts_it = [&](const std::string&, const Labels&, const TaskSpec& task) {
    return std::ranges::count(kind == Kind::kSecret ? task.container.secrets : task.container.configs, name,
                              &NamedReference::name) > 0;
  };
  const std::string what = fmt::format("the {} {} is mounted by ", name_of(kind), name);
  for (const EarlierSpec& earlier : find_earlier_specs(rights.store(), mounts_it)) {
    const auto checked = check_earlier_spec(rights, earlier.spec);
    if (checked) continue;
    if (!rights.owns(stack_of(earlier.spec.labels)))
      return rights.deny_without_admin(what + "a service of another stack");
    return fail(explain_control(what + earlier.description, checked.error()));
  }
  return {};
}

// ---- Images

static std::set<std::string> registries_of(const TaskSpec& task) {
  std::set<std::string> domains;
  for (const std::string& image : images_of(task))
    domains.insert(parse_reference(image).value_or(ImageRef{}).domain);
  return domains;
}

bool may_reuse_credentials(const Rights& rights, const TaskSpec& stored, const TaskSpec& next) {
  return !rights.is_limited() || std::ranges::includes(registries_of(stored), registries_of(next));
}

Result<> check_image_name(const Rights& rights, const std::string& reference) {
  if (!rights.is_limited()) return {};
  // Without a tag, a push or a pull is about all tags of the repository.
  TRY(const ImageRef ref, parse_reference(reference));
  const std::string name = ref.familiar_name();
  if (!has_image_name(rights, ref))
    return rights.deny(fmt::format("the image name {} does not start with {}- and is not granted", name,
                                   *rights.grants().stacks.begin()),
                       "image", name);

  // Even a pinned service follows its tag with `service update --force`.
  for (const auto& [id, service] : rights.store().services) {
    if (!names_tag(service.spec.task, ref) && !(service.previous && names_tag(service.previous->task, ref)))
      continue;
    if (!rights.sees(service))
      return rights.deny("another stack runs the image " + reference +
                         ", now or after a rollback: use another tag");
    if (const auto checked = check_within_rights(rights, service.spec); !checked)
      return fail(
          explain_control("the image " + reference + " is run by " + service.spec.name, checked.error()));
  }
  const auto runs_it = [&ref](const std::string&, const Labels&, const TaskSpec& task) {
    return names_tag(task, ref);
  };
  for (const EarlierSpec& earlier : find_earlier_specs(rights.store(), runs_it)) {
    const auto checked = check_earlier_spec(rights, earlier.spec);
    if (checked) continue;
    if (!rights.owns(stack_of(earlier.spec.labels)))
      return rights.deny_without_admin("another stack can return to the image " + reference);
    return fail(
        explain_control("the image " + reference + " is run by " + earlier.description, checked.error()));
  }
  return {};
}

}  // namespace panal::access
