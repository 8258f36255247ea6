#include "cli/home/converge.h"

#include <algorithm>

#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/startup.h"
#include "cli/format/values.h"
#include "cli/home/capture.h"
#include "cli/home/container_mounts.h"
#include "cli/home/file_update.h"
#include "cli/home/shared_namespaces.h"
#include "cli/service/failure_report.h"
#include "client/images.h"
#include "client/networks.h"
#include "compose/deploy/parts.h"

namespace panal::home {

namespace {

using compose::ProjectContainer;
using ServiceNames = std::vector<std::string>;

bool has_name(const ServiceNames& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

// Without a service that the leader has named, it takes the first container that shows a failure.
std::string read_failure_output(const compose::Context& ctx, const stacks::HomeOrder& order) {
  for (const ProjectContainer& container :
       compose::list_project_containers(ctx, order.project).value_or(std::vector<ProjectContainer>())) {
    const auto details = ctx.client.containers().inspect(container.id);
    if (!details || container.is_one_off) continue;
    const bool shows_failure = details->exit_code != 0 || details->health == "unhealthy";
    const bool is_set_aside =
        !order.release.find(container.service) && !has_name(order.obsolete, container.service);
    if (order.failed_service.empty() ? !shows_failure || is_set_aside
                                     : container.service != order.failed_service)
      continue;
    std::vector<std::string> lines =
        cli::read_last_lines(details->has_tty, [&](const auto& options, const client::BodySink& sink) {
          return ctx.client.containers().logs(container.id, options, sink);
        });
    if (details->health == "unhealthy" && !trim(details->health_output).empty())
      lines.push_back("The last health check: " + to_utf8(trim(details->health_output).substr(0, 500)));
    return join(lines, "\n") + (lines.empty() ? "" : "\n");
  }
  return {};
}

class OrderRunner {
 public:
  OrderRunner(const compose::Context& ctx, const ProjectStore& store, const stacks::HomeOrder& order)
      : ctx_(ctx), store_(store), order_(order) {}

  Result<> run() {
    TRY(const Fd lock, store_.lock());
    TRY(ledger_, store_.read_ledger());
    if (!ledger_.pending.empty()) {
      TRY(const Fd files_lock, store_.lock_files(ledger_.root));
      TRYV(finish_file_update(store_, ledger_));
    }
    TRYV(load());
    TRYV(check_images());
    switch (order_.action) {
      case HomeAction::kDeploy:
        TRYV(begin_deployment());
        TRYV(set_obsolete_aside());
        return converge();
      case HomeAction::kPrune:
        return remove_obsolete();
      case HomeAction::kRestore:
        if (content_.manifest != ledger_.manifest) TRYV(update_files(compose::FileDirection::kBack));
        TRYV(remove_obsolete());
        return converge();
      case HomeAction::kReturn:
        TRYV(converge());
        return start(order_.resumed);
    }
    return {};
  }

 private:
  Result<> load() {
    project_.name = order_.project;
    if (order_.release.content.empty()) return {};
    TRY(content_, decode_json<compose::ReleaseContent>(order_.release.content));
    // A revision must find its data where the project is now.
    TRY(const DirectoryClaim claim, store_.read_claim());
    TRY(content_, compose::relocate(content_, content_.directory, claim.directory));
    TRY(origin_, decode_json<compose::ReleaseOrigin>(order_.release.origin));
    TRY(project_, compose::load_recorded_project(content_.inputs));
    // Captured containers have their own copies of the files that a start would inject.
    if (content_.containers)
      for (YamlEntry& service : project_.model.at("services").entries)
        for (const std::string_view section : {"configs", "secrets"}) service.value.erase(section);
    return {};
  }

  // Nothing is stopped for a release that cannot start.
  Result<> check_images() const {
    for (const std::string& name : order_.services) {
      const HomeService* service = order_.release.find(name);
      const auto image = ctx_.client.images().inspect_raw(service->image_id);
      if (!image && image.error().code == Code::kNotFound)
        return fail(Code::kNotFound,
                    "the node no longer has the image " + service->image + " of service " + name);
      TRYV(image);
    }
    return {};
  }

  Result<std::vector<ProjectContainer>> list_containers(const ServiceNames& services) const {
    TRY(std::vector<ProjectContainer> containers, compose::list_project_containers(ctx_, project_.name));
    std::erase_if(containers, [&services](const ProjectContainer& container) {
      return container.is_one_off || !has_name(services, container.service);
    });
    return containers;
  }

  // ---- Files

  Result<> begin_deployment() {
    if (ledger_.deployment == order_.deployment) return {};
    ledger_.deployment = order_.deployment;
    ledger_.begun = cli::wall_time_now().time_since_epoch().count();
    return origin_.is_sent ? update_files(compose::FileDirection::kForward) : store_.write_ledger(ledger_);
  }

  Result<> update_files(compose::FileDirection direction) {
    const bool is_forward = direction == compose::FileDirection::kForward;
    TRY(const DirectoryClaim claim, store_.read_claim());
    if (is_forward) ledger_.root = content_.root;
    FileTarget target{.root = ledger_.root, .directory = claim.directory, .direction = direction};
    TRY(target.manifest, store_.read_manifest(content_.manifest));
    TRY(compose::FileManifest seeds, store_.read_manifest(is_forward ? origin_.seeds : ""));
    target.manifest.merge(seeds);
    TRY(const Fd files_lock, store_.lock_files(target.root));
    TRY(const FileUpdate update, plan_file_update(target, ledger_));

    TRY(const auto containers, compose::list_project_containers(ctx_, project_.name));
    for (const ProjectContainer& container : containers) {
      const YamlNode* service = project_.find_service(container.service);
      std::vector<std::string> mounted =
          service ? compose::list_mounted_paths(project_, *service) : ServiceNames();
      for (const auto& [path, source] : container.mounts) mounted.push_back(source);
      if (container.is_active() && !container.is_one_off && update.restarts(target.root, mounted))
        ledger_.stale_containers.push_back(container.id);
    }
    TRYV(begin_file_update(store_, update, ledger_));
    ledger_.manifest = content_.manifest;
    TRYV(store_.write_ledger(ledger_));
    return finish_file_update(store_, ledger_);
  }

  Result<> stop_stale_containers() {
    if (ledger_.stale_containers.empty()) return {};
    TRY(const auto all, compose::list_project_containers(ctx_, project_.name));
    std::vector<ProjectContainer> stale;
    for (const std::string& id : std::exchange(ledger_.stale_containers, {})) {
      const auto found = std::ranges::find(all, id, &ProjectContainer::id);
      if (found != all.end() && has_name(order_.services, found->service))
        stale.push_back(*found);
      else if (found != all.end())
        ledger_.stale_containers.push_back(id);
    }
    // A container in the namespace of one that restarts would lose its network.
    for (const ProjectContainer& container : all)
      if (const YamlNode* service = project_.find_service(container.service);
          service && !container.is_one_off)
        for (const std::string& owner : compose::namespace_owners(*service))
          if (std::ranges::count(stale, owner, &ProjectContainer::service) > 0 &&
              std::ranges::count(stale, container.id, &ProjectContainer::id) == 0)
            stale.push_back(container);
    TRYV(compose::stop_dependents_first(ctx_, project_, stale, {}));
    return store_.write_ledger(ledger_);
  }

  // ---- Obsolete services

  // An undo starts the same containers again, with their anonymous volumes.
  Result<> set_obsolete_aside() const {
    if (order_.obsolete.empty()) return {};
    TRY(const auto containers, list_containers(order_.obsolete));
    TRYV(compose::stop_dependents_first(ctx_, project_, containers, {}));
    for (const ProjectContainer& container : containers)
      for (const HomeService& service : order_.release.services)
        if (compose::service_container_name(project_, service.name, container.number) == container.name)
          TRYV(ctx_.client.containers().rename(
              container.id, container.id.substr(0, compose::kReplacedIdLength) + "_" + container.name));
    return {};
  }

  Result<> remove_obsolete() const {
    TRY(const auto containers, list_containers(order_.obsolete));
    TRYV(compose::stop_dependents_first(ctx_, project_, containers, {}));
    TRYV(compose::remove_containers(ctx_, containers));
    if (!order_.release.content.empty()) return {};
    TRY(const auto networks, compose::list_project_networks(ctx_, project_.name));
    // As with `compose down`, a network stays while another container uses it.
    for (const compose::ProjectResource& network : networks)
      (void)ctx_.client.networks().remove(network.name);
    return {};
  }

  // ---- The release

  Result<> create(const ServiceNames& services, compose::RecreatePolicy policy) const {
    compose::UpOptions options{
        .services = services, .include_dependencies = false, .recreate = policy, .is_deployment = true};
    for (const HomeService& service : order_.release.services)
      options.images.pinned[service.name] = service.image_id;
    TRYV(compose::Converger(ctx_, compose::make_home_part(project_), std::move(options)).create_resources());
    return join_overlays();
  }

  Result<> converge() {
    if (order_.services.empty()) return {};
    TRYV(content_.containers ? restore_containers(ctx_, project_, content_, order_.services)
                             : create(order_.services, compose::RecreatePolicy::kIfChanged));
    TRYV(stop_stale_containers());
    if (!content_.containers) TRYV(recreate_unusable_containers());
    return start(order_.services);
  }

  Result<bool> is_unusable(const ProjectContainer& container) const {
    TRY(const std::optional<LostNamespace> lost, find_lost_namespace(ctx_, project_, container));
    if (lost && lost->can_rejoin) return true;
    if (container.mounts.empty()) return false;
    TRY(const client::ContainerDetails details, ctx_.client.containers().inspect(container.id));
    return has_unusable_mount_point(details, content_.root);
  }

  Result<> recreate_unusable_containers() const {
    TRY(const auto containers, list_containers(order_.services));
    ServiceNames services;
    for (const ProjectContainer& container : containers) {
      if (has_name(services, container.service)) continue;
      TRY(const bool must_recreate, is_unusable(container));
      if (must_recreate) services.push_back(container.service);
    }
    return services.empty() ? Result<>{} : create(services, compose::RecreatePolicy::kAlways);
  }

  Result<> join_overlays() const {
    const std::set<std::string> in_swarm(content_.swarm_services.begin(), content_.swarm_services.end());
    TRY(const auto containers, list_containers(order_.services));
    for (const ProjectContainer& container : containers) {
      const auto overlays = compose::find_overlay_aliases(project_, in_swarm, container.service);
      for (const auto& [network, aliases] : overlays)
        if (!has_name(container.networks, network))
          TRYV(ctx_.client.networks().connect(network, container.id, {{"Aliases", to_json(aliases)}}));
      for (const YamlEntry& network : project_.section("networks").entries)
        if (const std::string name = network.value.text_of("name") + compose::kOverlaySuffix;
            has_name(container.networks, name) && !overlays.contains(name))
          TRYV(ctx_.client.networks().disconnect(name, container.id, /*force=*/true));
    }
    return {};
  }

  // The leader repeats an order that a restart of the daemon has interrupted.
  bool has_finished_in_deployment(const ProjectContainer& container) const {
    if (order_.action != HomeAction::kDeploy || container.state != "exited") return false;
    const auto details = ctx_.client.containers().inspect(container.id);
    return details && details->exit_code == 0 && project_.awaited_services.contains(container.service) &&
           details->started && details->started->time_since_epoch().count() >= ledger_.begun;
  }

  Result<> start(ServiceNames services) const {
    TRY(const auto containers, list_containers(services));
    std::erase_if(services, [&](const std::string& name) {
      const HomeService* service = order_.release.find(name);
      const auto container = std::ranges::find(containers, name, &ProjectContainer::service);
      return container == containers.end() || has_name(order_.withheld, name) ||
             (service && service->replicas == 0) || has_finished_in_deployment(*container);
    });
    if (services.empty()) return {};
    // The labels of captured containers have their dependencies.
    compose::Project labeled;
    labeled.name = project_.name;
    TRY(const compose::Selection selection,
        compose::select_targets(
            content_.containers ? labeled : project_,
            {.kind = compose::SelectionKind::kStart, .services = services, .follows_dependencies = false},
            {.containers = containers}));
    return compose::start_services(ctx_, project_, {.services = selection.services});
  }

  const compose::Context& ctx_;
  const ProjectStore& store_;
  const stacks::HomeOrder& order_;
  FileLedger ledger_;
  compose::ReleaseContent content_;
  compose::ReleaseOrigin origin_;
  compose::Project project_;
};

}  // namespace

stacks::HomeResult carry_out_order(const compose::Context& ctx, const ProjectStore& store,
                                   const stacks::HomeOrder& order) {
  stacks::HomeResult result;
  if (order.action == HomeAction::kRestore) result.output = read_failure_output(ctx, order);
  if (const Result<> done = OrderRunner(ctx, store, order).run(); !done)
    result.error = to_utf8(done.error().message);
  return result;
}

}  // namespace panal::home
