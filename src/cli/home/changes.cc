#include "cli/home/changes.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "cli/compose/operations/converger.h"
#include "cli/format/values.h"
#include "cli/home/capture.h"
#include "cli/home/container_mounts.h"
#include "cli/home/shared_namespaces.h"
#include "compose/absent_resource.h"
#include "compose/deploy/parts.h"

namespace panal::home {

namespace {

using ChangesByService = std::map<std::string, compose::ContainerChanges>;

Result<ChangesByService> preview_release(const compose::Context& ctx, const compose::Project& project,
                                         const HomeRelease& release) {
  compose::UpOptions options{.include_dependencies = false};
  for (const HomeService& service : release.services) {
    options.services.push_back(service.name);
    options.images.pinned[service.name] = service.image_id;
  }
  if (options.services.empty()) return ChangesByService();
  options.images.pull = compose::PullPolicy::kNever;
  return compose::Converger(ctx, compose::make_home_part(project), std::move(options)).preview();
}

bool keeps_all(const compose::ContainerChanges& changes) {
  return changes.recreate.empty() && changes.remove.empty() && changes.create.empty();
}

class ContainerComparison {
 public:
  ContainerComparison(const compose::Context& ctx, const Candidate& candidate, Preparation& out)
      : ctx_(ctx),
        candidate_(candidate),
        survey_(candidate.survey),
        project_(candidate.project),
        current_(candidate.request.is_move || !survey_.previous ? nullptr : &candidate.request.current),
        out_(out) {}

  Result<> run() {
    find_managed_containers();
    TRY(planned_, preview_release(ctx_, project_, out_.release));
    TRYV(find_lost_namespaces());
    for (const HomeService& service : out_.release.services) describe_change(service);
    for (const auto& [name, containers] : managed_)
      if (!out_.release.find(name)) out_.changes.push_back({ContainerAction::kRemove, name});
    TRYV(describe_namespace_users());
    TRYV(find_present());
    out_.is_unchanged =
        current_ && !out_.present && out_.changes.empty() && out_.file_changes.empty() &&
        current_->content == out_.release.content && current_->services == out_.release.services &&
        std::ranges::all_of(out_.release.services, [this](const auto& s) { return is_stable(s); });
    return {};
  }

 private:
  // Another Compose file may use the same project name.
  bool is_own_orphan(const std::string& service) const {
    return !project_.defines_service(service) &&
           std::ranges::find_first_of(survey_.file_sets.at(service), project_.files) !=
               survey_.file_sets.at(service).end();
  }

  void find_managed_containers() {
    for (const auto& [name, containers] : survey_.containers)
      if (project_.find_service(name) || (current_ && current_->find(name)) || is_own_orphan(name))
        managed_[name] = containers;
      else if (!project_.defines_service(name))
        out_.warnings.push_back("the container " + containers.front().name +
                                " comes from another Compose file, and is left alone");
  }

  bool has_changed_files(const std::string& service) const {
    const SentFiles* sent = candidate_.sent;
    return sent && sent->update().restarts(
                       sent->root(), compose::list_mounted_paths(project_, *project_.find_service(service)));
  }

  bool lacks_overlay(const compose::ProjectContainer& container) const {
    const std::vector<std::string>& names = candidate_.content.swarm_services;
    return std::ranges::any_of(std::views::keys(compose::find_overlay_aliases(
                                   project_, {names.begin(), names.end()}, container.service)),
                               [&container](const std::string& network) {
                                 return std::ranges::count(container.networks, network) == 0;
                               });
  }

  void warn_about_replaced_sources(const compose::ProjectContainer& container) {
    for (const std::string& source :
         find_replaced_sources(survey_.details.at(container.id), candidate_.content.root))
      out_.warnings.push_back(
          fmt::format("the container {0} still uses an earlier {1}, which has been replaced: run \"panal "
                      "restart {0}\" on its node",
                      container.name, source));
  }

  bool cannot_restart(const compose::ProjectContainer& container) const {
    return has_unusable_mount_point(survey_.details.at(container.id), candidate_.content.root);
  }

  // A container without a network fails every deployment, and its undo too.
  Result<> find_lost_namespaces() {
    for (const auto& [service, changes] : planned_)
      for (const compose::ProjectContainer& container : changes.keep) {
        TRY(const std::optional<LostNamespace> lost, find_lost_namespace(ctx_, project_, container));
        if (lost && lost->can_rejoin)
          lost_[service] = *lost;
        else if (lost && lost->field == "network_mode")
          return fail(Code::kNotFound, compose::kAbsentResource,
                      fmt::format("service {} shares the network of the container {}, which is not running: "
                                  "start that first",
                                  service, lost->owner));
      }
    return {};
  }

  std::map<std::string, ContainerAction> list_interrupted_containers() const {
    using enum ContainerAction;
    std::map<std::string, ContainerAction> actions;
    for (const ContainerChange& change : out_.changes)
      if (managed_.contains(change.service) &&
          (change.action == kRecreate || change.action == kRestart || change.action == kRemove))
        for (const compose::ProjectContainer& container : managed_.at(change.service))
          actions[container.id] = change.action;
    for (const auto& [service, changes] : planned_)
      for (const compose::ProjectContainer& container : changes.remove) actions[container.id] = kRemove;
    return actions;
  }

  // The deployment itself repairs those of the project.
  Result<> describe_namespace_users() {
    TRY(const auto users, find_stranded_containers(ctx_, list_interrupted_containers()));
    for (const StrandedContainer& user : users)
      if (user.project != project_.name || !managed_.contains(user.service))
        out_.stranded.push_back(user);
      else if (std::ranges::count(out_.changes, user.service, &ContainerChange::service) == 0)
        out_.changes.push_back(
            {user.can_restart ? ContainerAction::kRestart : ContainerAction::kRecreate, user.service});
    return {};
  }

  void describe_change(const HomeService& service) {
    const compose::ContainerChanges& changes = planned_.at(service.name);
    ContainerChange change{.service = service.name};
    if (!changes.recreate.empty()) {
      change.action = ContainerAction::kRecreate;
      change.fields = describe_fields(service, changes.recreate.front());
    } else if (changes.keep.empty() && !changes.create.empty()) {
      change = {ContainerAction::kCreate, service.name, service.image};
    } else if (std::ranges::any_of(changes.keep, [this](const auto& kept) { return cannot_restart(kept); })) {
      change.action = ContainerAction::kRecreate;
      change.fields = {{.field = "volumes", .detail = "a source is of another type"}};
    } else if (const auto lost = lost_.find(service.name); lost != lost_.end()) {
      change.action = ContainerAction::kRecreate;
      change.fields = {{.field = lost->second.field, .detail = "joins " + lost->second.owner + " again"}};
    } else if (!keeps_all(changes)) {
      change.action = ContainerAction::kScale;
    } else if (!std::ranges::all_of(changes.keep, &compose::ProjectContainer::is_active)) {
      change.action = ContainerAction::kStart;
    } else if (!changes.keep.empty() && has_changed_files(service.name)) {
      change.action = ContainerAction::kRestart;
    } else if (!changes.keep.empty() && lacks_overlay(changes.keep.front())) {
      change.action = ContainerAction::kConnect;
    } else {
      for (const compose::ProjectContainer& container : changes.keep) warn_about_replaced_sources(container);
      return;
    }
    out_.changes.push_back(std::move(change));
  }

  std::vector<compose::FieldChange> describe_fields(const HomeService& service,
                                                    const compose::ProjectContainer& container) const {
    const YamlNode* before = survey_.previous_project && current_ && !survey_.previous->containers
                                 ? survey_.previous_project->find_service(service.name)
                                 : nullptr;
    auto fields = before ? compose::diff_compose_services(*before, *project_.find_service(service.name))
                         : std::vector<compose::FieldChange>();
    std::erase_if(fields, [](const compose::FieldChange& change) { return change.field == "image"; });
    const client::ContainerDetails& running = survey_.details.at(container.id);
    if (running.image != service.image)
      fields.push_back({"image", running.image, service.image});
    else if (running.image_id != service.image_id)
      fields.push_back({.field = "image", .detail = "new content"});
    return fields;
  }

  bool is_stable(const HomeService& service) const {
    return std::ranges::all_of(
        planned_.at(service.name).keep, [&](const compose::ProjectContainer& container) {
          const client::ContainerDetails& details = survey_.details.at(container.id);
          return container.is_running() && (details.health.empty() || details.health == "healthy") &&
                 details.started && cli::wall_time_now() - *details.started >= Duration(service.monitor) &&
                 is_recorded(container);
        });
  }

  bool is_recorded(const compose::ProjectContainer& container) const {
    return std::ranges::binary_search(candidate_.request.current_containers, container.id);
  }

  // Returns the services whose containers are not those of the release that a deployment would return to.
  std::set<std::string> find_differing_services() const {
    std::set<std::string> differing;
    std::optional<ChangesByService> compared;
    for (const auto& [name, containers] : managed_) {
      if (current_ && current_->find(name) &&
          std::ranges::all_of(containers, [this](const auto& container) { return is_recorded(container); }))
        continue;
      if (!compared && current_ && survey_.previous_project && !survey_.previous->containers)
        compared = preview_release(ctx_, *survey_.previous_project, *current_).value_or(ChangesByService());
      const ChangesByService& changes = !current_ ? planned_ : compared ? *compared : compared.emplace();
      if (!changes.contains(name) || !keeps_all(changes.at(name)) || (!current_ && has_changed_files(name)))
        differing.insert(name);
    }
    return differing;
  }

  Result<> find_present() {
    if (managed_.empty() && !current_) return {};
    const HomeRelease& reference = current_ ? *current_ : out_.release;
    compose::ReleaseContent content = current_ ? *survey_.previous : candidate_.content;
    const std::set<std::string> differing = find_differing_services();
    const bool are_files_same = std::exchange(content.manifest, survey_.ledger.manifest) == content.manifest;
    if (differing.empty() && are_files_same && current_) return {};

    HomeRelease present = reference;
    const bool is_whole = current_ || managed_.size() == reference.services.size();
    if (!differing.empty() || !is_whole) {
      TRY(present.services, capture_containers(ctx_, project_, managed_, content));
      for (HomeService& service : present.services)
        if (const HomeService* same = reference.find(service.name)) {
          service.monitor = same->monitor;
          if (!differing.contains(service.name)) service.fingerprint = same->fingerprint;
        }
    }
    if (!current_) {
      TRY(content, compose::relocate(content, survey_.former_directory, survey_.directory));
    }
    present.content = encode_json(content);
    out_.present = std::move(present);
    return {};
  }

  const compose::Context& ctx_;
  const Candidate& candidate_;
  const HomeSurvey& survey_;
  const compose::Project& project_;
  const HomeRelease* const current_;  // null unless it is at this home
  Preparation& out_;
  compose::ContainersByService managed_;
  ChangesByService planned_;
  std::map<std::string, LostNamespace> lost_;  // by service
};

}  // namespace

Result<> compare_containers(const compose::Context& ctx, const Candidate& candidate, Preparation& out) {
  return ContainerComparison(ctx, candidate, out).run();
}

}  // namespace panal::home
