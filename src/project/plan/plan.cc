#include "project/plan/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "compose/absent_resource.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"
#include "project/placement/parts.h"
#include "project/plan/checkpoints.h"
#include "project/plan/data.h"
#include "project/plan/data_return.h"
#include "project/plan/files.h"
#include "project/plan/inputs.h"
#include "project/plan/neighbors.h"

namespace panal::project {

namespace {

namespace label = compose::label;
using compose::FieldChange;

class ContainerPlanner {
 public:
  ContainerPlanner(const PlanInput& input, Plan& plan)
      : input_(input),
        engine_(input.machine.engine),
        home_(input.home),
        release_(input.goal.release),
        plan_(plan),
        writable_(list_writable_sources(input, plan)) {}

  Result<> run() {
    for (const auto& [name, request] : release_.volumes) TRYV(plan_volume(name, parse_request(request)));
    for (const auto& [name, request] : release_.networks) TRYV(plan_network(name, parse_request(request)));
    for (const ResolvedService& service : release_.services) TRYV(plan_service(service));
    for (const ResolvedService& service : release_.services) follow_dependencies(service);
    for (const auto& [reference, id] : input_.goal.intent.tags) {
      TRY(const std::string tagged, engine_.find_image_id(reference));
      TRY(const std::string wanted, engine_.find_image_id(id));
      plan_.tags.erase(reference);
      if (tagged != id && !wanted.empty()) plan_.tags[reference] = id;
    }
    return {};
  }

 private:
  // A volume keeps the options with which it was created, so the service would go on writing to the old
  // place.
  Result<> plan_volume(const std::string& name, const Json& request) {
    TRY(const Json found, engine_.inspect(Resource::kVolume, name));
    if (found.is_null()) plan_.new_volumes.push_back(name);
    if (found.is_null() || !home_.previous || !home_.previous->volumes.contains(name)) return {};
    const auto options = string_map_at(request, {"DriverOpts"});
    if (options != string_map_at(found, {"Options"}) &&
        options != string_map_at(parse_request(home_.previous->volumes.at(name)), {"DriverOpts"}))
      plan_.obstacles.push_back(
          {Code::kConflict,
           "the volume " + name +
               " exists with other driver_opts, and cannot change them: give the new one another name"});
    return {};
  }

  // A network without a config hash cannot be compared, so it stays.
  Result<> plan_network(const std::string& name, const Json& request) {
    TRY(const Json found, engine_.inspect(Resource::kNetwork, name));
    if (found.is_null()) {
      plan_.new_networks.push_back(name);
      return {};
    }
    const std::string key = string_at(found, {"Labels", label::kNetwork}),
                      hash = string_at(found, {"Labels", label::kConfigHash});
    if (const std::string wanted = string_at(request, {"Labels", label::kNetwork}); key != wanted)
      plan_.obstacles.push_back(
          {Code::kConflict, fmt::format("the network {} exists, but was not created as the network {} of a "
                                        "project: declare it as external",
                                        name, wanted)});
    const auto other = release_.other_network_hashes.find(name);
    if (hash.empty() || hash == string_at(request, {"Labels", label::kConfigHash}) ||
        (other != release_.other_network_hashes.end() && hash == other->second))
      return {};
    plan_.replaced_networks.push_back(name);
    TRY(const std::vector<Container> users, engine_.find("network", {name}));
    for (const Container& user : users)
      if (user.is_active() && (user.project != input_.store.project() || user.is_one_off))
        plan_.obstacles.push_back(
            {Code::kConflict, fmt::format("cannot replace the network {}, whose definition has changed, "
                                          "while the container {} uses it",
                                          name, user.name)});
    return {};
  }

  Result<compose::DesiredService> describe_desired(const ResolvedService& service,
                                                   const Json& request) const {
    const std::vector<std::string> hashes = list_config_hashes(service, owner_ids_);
    compose::DesiredService desired{.count = service.replicas,
                                    .hash = hashes.front(),
                                    .compose5_hash = {},
                                    .image_id = service.image_id,
                                    .earlier_hashes = hashes};
    for (const auto& [name, endpoint] : object_at(request, {"NetworkingConfig", "EndpointsConfig"})) {
      // A file may name an external network by its ID.
      TRY(const Json network,
          release_.networks.contains(name) ? Json() : engine_.inspect(Resource::kNetwork, name));
      desired.attachments.networks.push_back({std::string(name), string_at(network, {"Name"})});
      if (has_name(plan_.replaced_networks, name)) desired.recreate = compose::RecreatePolicy::kAlways;
    }
    for (const auto& [target, mount] : list_mounts(request))
      if (!mount.source.empty()) desired.attachments.volumes[target] = mount.source;
    for (const compose::InjectedFile& file : service.files) desired.attachments.files[file.path];
    return desired;
  }

  // Returns why a container must be replaced although its definition is the same.
  Result<std::optional<FieldChange>> find_defect(const ResolvedService& service, const Json& request,
                                                 const Container& container) {
    for (const std::string& owner : service.owners)
      if (plan_.services.contains(owner) && plan_.services.at(owner).makes_containers())
        return FieldChange{.field = "shares", .detail = "with " + owner + ", which is replaced"};
    for (const NamespaceKind& kind : kNamespaceKinds) {
      const std::string name = fill_in_owners(find_namespace_owner(request, kind), service, owner_ids_);
      TRY(Json found, name.empty() ? Json() : engine_.inspect(Resource::kContainer, name));
      const Container owner = Container::decode(std::move(found));
      if (!name.empty() && (owner.id != find_namespace_owner(container.inspected, kind) ||
                            has_lost_namespace(container, owner)))
        return FieldChange{.field = kind.field,
                           .detail = "joins " + (owner.id.empty() ? name : owner.name) + " again"};
    }
    // The labels say where the project is.
    const std::string directory = string_at(request, {"Labels", label::kWorkingDir});
    const Disk& disk = input_.machine.disk;
    if (directory != container.directory && disk.identify(directory) != disk.identify(container.directory))
      return FieldChange{"directory", container.directory, directory};
    if (const std::string images = string_at(request, {"Labels", label::kMountedImages});
        !images.empty() && !container.mounted_images.empty() && images != container.mounted_images)
      return FieldChange{.field = "volumes", .detail = "a mounted image has changed"};
    if (has_unusable_mount_point(input_, plan_, container))
      return FieldChange{.field = "volumes", .detail = "a source is of another type"};
    if (!service.files.empty() && engine_.has_other_files(container, decode_injected_files(service)))
      return FieldChange{.field = "configs and secrets"};
    return std::nullopt;
  }

  Result<> plan_service(const ResolvedService& service) {
    static const std::vector<Container> kNone;
    const std::vector<Container>& existing =
        home_.containers.contains(service.name) ? home_.containers.at(service.name) : kNone;
    const Json request = parse_request(service.request);
    TRY(compose::DesiredService desired, describe_desired(service, request));
    ContainerChange change{.service = service.name};
    for (const Container& container : existing) {
      TRY(const std::optional<FieldChange> defect, find_defect(service, request, container));
      if (defect) desired.with_outdated_files.insert(container.id);
      if (defect) change.fields = {*defect};
    }
    const compose::ContainerChanges changes =
        compose::plan_container_changes({existing.begin(), existing.end()}, desired);
    ServiceStep& step = plan_.services[service.name];
    for (const auto& [from, to] :
         {std::pair(&changes.keep, &step.keep), std::pair(&changes.recreate, &step.recreate),
          std::pair(&changes.remove, &step.remove)})
      for (const compose::ProjectContainer& container : *from)
        to->push_back(&*std::ranges::find(existing, container.id, &Container::id));
    step.create = changes.create;
    if (!step.keep.empty()) owner_ids_[service.name] = step.keep.front()->id;

    InputChange inputs = compare_inputs(input_, service, step.keep, writable_, plan_);
    step.inputs = std::move(inputs.versions);
    const auto restarts = [this](const std::string& owner) {
      return plan_.services.contains(owner) && plan_.services.at(owner).stops;
    };
    const bool is_stopped = has_name(input_.goal.stopped, service.name);
    step.stops = !step.keep.empty() &&
                 (is_stopped || !inputs.changed.empty() || std::ranges::any_of(service.owners, restarts));
    if (!inputs.changed.empty())
      change.fields.push_back({.field = "files", .detail = describe_paths(inputs.changed)});
    if (const auto action = choose_action(service, step, is_stopped)) {
      change.action = *action;
      step.change = std::move(change);
      TRYV(check_service(service, request, step));
    }
    return {};
  }

  std::string describe_paths(const std::vector<std::string>& paths) const {
    const std::string first = paths.front().substr(std::min(release_.root.size() + 1, paths.front().size()));
    return paths.size() == 1 ? first : fmt::format("{} and {} more", first, paths.size() - 1);
  }

  // The first row that applies decides.
  static std::optional<ContainerAction> choose_action(const ResolvedService& service, const ServiceStep& step,
                                                      bool is_stopped) {
    using enum ContainerAction;
    const auto lacks_overlay = [&service](const Container* container) {
      return std::ranges::any_of(service.overlays, [&](const auto& overlay) {
        return !has_name(container->networks, overlay.first);
      });
    };
    if (!step.recreate.empty()) return kRecreate;
    if (!step.create.empty()) return step.keep.empty() ? kCreate : kScale;
    if (!step.remove.empty()) return kScale;
    if (is_stopped) return std::nullopt;
    if (!std::ranges::all_of(step.keep, &Container::is_active)) return kStart;
    if (step.stops) return kRestart;
    return std::ranges::any_of(step.keep, lacks_overlay) ? std::optional(kConnect) : std::nullopt;
  }

  Result<> check_service(const ResolvedService& service, const Json& request, ServiceStep& step) {
    // A container without a network fails every deployment, and its undo too.
    for (const NamespaceKind& kind : kNamespaceKinds) {
      const std::string name = find_namespace_owner(request, kind);
      if (name.empty() || !service.owners.empty()) continue;
      TRY(Json owner, engine_.inspect(Resource::kContainer, name));
      if (!Container::decode(std::move(owner)).is_running())
        plan_.obstacles.push_back(
            {Code::kNotFound,
             fmt::format(
                 "service {} shares the {} of the container {}, which is not running: start that first",
                 service.name, kind.name, name),
             &compose::kAbsentResource});
    }
    const std::string reference = string_at(request, {"Image"});
    if (step.change->action == ContainerAction::kCreate) step.change->image = reference;
    if (step.recreate.empty()) return {};
    const Container& old = *step.recreate.front();
    for (const std::string& network : old.networks)
      if (is_connected_by_hand(service, request, network))
        plan_.consequences.push_back(
            {ConsequenceKind::kLosesNetwork, service.name + ":" + network,
             fmt::format("The service {} leaves the network {}, which the Compose file does not name.",
                         service.name, network)});
    return old.image == reference && old.image_id == service.image_id
               ? Result<>{}
               : plan_image(service, reference, old, *step.change);
  }

  bool is_connected_by_hand(const ResolvedService& service, const Json& request,
                            const std::string& network) const {
    const auto names_it = [&network](const Json& some) {
      return find_at(some, {"NetworkingConfig", "EndpointsConfig", network}) ||
             string_at(some, {"HostConfig", "NetworkMode"}) == network;
    };
    const bool has_source = home_.previous && !home_.previous->is_captured;
    const ResolvedService* earlier = has_source ? home_.previous->find(service.name) : nullptr;
    if (names_it(request) || (earlier && names_it(parse_request(earlier->request)))) return false;
    // The project's own networks come and go with its file.
    const bool is_own =
        network.starts_with(input_.store.project() + "_") || network.ends_with(compose::kOverlaySuffix);
    return !is_own && string_at(home_.containers.at(service.name).front().inspected,
                                {"HostConfig", "NetworkMode"}) != network;
  }

  // A tag that Panal has moved follows the service back.
  Result<> plan_image(const ResolvedService& service, const std::string& reference, const Container& old,
                      ContainerChange& change) {
    FieldChange& field = change.fields.emplace_back("image", old.image, reference);
    if (old.image != reference) return {};
    for (const auto& [text, id] :
         {std::pair(&field.before, &old.image_id), std::pair(&field.after, &service.image_id)}) {
      TRY(const Json image, id->empty() ? Json() : engine_.inspect(Resource::kImage, *id));
      const std::string version = string_at(image, {"Config", "Labels", "org.opencontainers.image.version"});
      *text += id->empty() ? " (new)"
                           : fmt::format(" ({}{}{:.12})", version, version.empty() ? "" : ", ",
                                         id->substr(id->find(':') + 1));
    }
    TRY(const std::string tagged, engine_.find_image_id(reference));
    if (tagged == old.image_id && home_.ledger.images.contains(tagged) && !service.image_id.empty())
      plan_.tags[reference] = service.image_id;
    return {};
  }

  // As in Compose, `restart: true` in `depends_on` restarts a service with its dependency.
  void follow_dependencies(const ResolvedService& service) {
    ServiceStep& step = plan_.services.at(service.name);
    if (step.keep.empty() || step.stops) return;
    for (const compose::Dependency& dependency : step.keep.front()->dependencies) {
      const auto other = plan_.services.find(dependency.service);
      if (!dependency.restart || other == plan_.services.end()) continue;
      if (other->second.recreate.empty() && !other->second.stops) continue;
      step.stops = true;
      if (!step.change) step.change = {ContainerAction::kRestart, service.name};
    }
  }

  const PlanInput& input_;
  const Engine& engine_;
  const HomeState& home_;
  const Release& release_;
  Plan& plan_;
  const std::vector<std::string> writable_;
  OwnerIds owner_ids_;  // of the containers that stay
};

}  // namespace

Result<Plan> make_plan(const Machine& machine, const Store& store, const HomeState& home, const Goal& goal) {
  const PlanInput input{machine, store, home, goal};
  Plan plan{.ledger = relocate(home.ledger, goal.release.directory)};
  if (goal.release.directory.empty()) return plan;
  plan.ledger.directory = goal.release.directory;
  plan.ledger.root = goal.release.root;
  plan_files(input, plan);
  TRYV(ContainerPlanner(input, plan).run());
  TRYV(plan_data(input, plan));
  TRYV(plan_neighbors(input, plan));
  if (goal.takes_checkpoints) TRYV(plan_checkpoints(input, plan));
  TRYV(plan_data_return(input, plan));
  return plan;
}

}  // namespace panal::project
