#include "project/home/proposal.h"

#include <algorithm>

#include "project/state/capture.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

// The plan knows what differs between a container and a release, and the sources know the fields' names.
static void add_changed_fields(const HomeState& home, const Release& release,
                               std::vector<ContainerChange>& changes) {
  const bool replaces = std::ranges::count(changes, ContainerAction::kRecreate, &ContainerChange::action) > 0;
  if (!replaces || !home.is_deployed || home.previous->is_captured || release.is_captured) return;
  const auto before = compose::load_recorded_project(home.previous->inputs),
             after = compose::load_recorded_project(release.inputs);
  for (ContainerChange& change : changes) {
    const YamlNode* earlier = before ? before->find_service(change.service) : nullptr;
    const YamlNode* later = after ? after->find_service(change.service) : nullptr;
    if (change.action != ContainerAction::kRecreate || !earlier || !later) continue;
    for (compose::FieldChange& field : diff_compose_services(*earlier, *later))
      if (field.field != "image") change.fields.push_back(std::move(field));
  }
}

Result<> describe_plan(const HomeState& home, const Goal& goal, const Plan& plan, const Consent& consent,
                       Preparation& out) {
  if (!plan.obstacles.empty()) return fail(plan.obstacles.front());
  out.directory = goal.release.directory;
  for (const auto& [path, step] : plan.files)
    if (step.is_change()) out.file_changes.push_back((step.after.empty() ? "delete " : "write ") + path);
  for (const auto& [service, step] : plan.services)
    if (step.change) out.changes.push_back(*step.change);
  add_changed_fields(home, goal.release, out.changes);
  for (const std::string& service : goal.obsolete)
    if (home.containers.contains(service)) out.changes.push_back({ContainerAction::kRemove, service});
  out.data_changes = plan.data_changes;
  for (const Guest& guest : plan.guests) out.guests.push_back(guest.name);
  out.warnings.insert(out.warnings.end(), plan.warnings.begin(), plan.warnings.end());
  out.consequences.insert(out.consequences.end(), plan.consequences.begin(), plan.consequences.end());
  for (const Consequence& consequence : out.consequences)
    if (!consent.covers(consequence)) out.questions.push_back(consequence.text);
  return {};
}

static bool is_recorded(const PrepareRequest& request, const std::vector<Container>& containers) {
  return std::ranges::all_of(containers, [&request](const Container& container) {
    return std::ranges::binary_search(request.current_containers, container.id);
  });
}

bool is_settled(const Machine& machine, const HomeState& home, const PrepareRequest& request) {
  return std::ranges::all_of(request.current.services, [&](const HomeService& service) {
    const auto is_stable = [&](const Container& container) {
      const std::string health = string_at(container.inspected, {"State", "Health", "Status"});
      return container.is_running() && (health.empty() || health == "healthy") &&
             machine.now() - container.started >= Duration(service.monitor);
    };
    const auto found = home.containers.find(service.name);
    return found == home.containers.end() ||
           (is_recorded(request, found->second) && std::ranges::all_of(found->second, is_stable));
  });
}

static HomeService describe_captured(const std::vector<Container>& containers) {
  HomeService service{.name = containers.front().service, .replicas = 0};
  for (const Container& container : containers) {
    service.image = container.image;
    service.image_id = container.image_id;
    service.fingerprint = sha256_hex(service.fingerprint + container.hash + container.image_id);
    service.replicas += container.is_active() ? 1 : 0;
    service.has_writable_mount |=
        std::ranges::any_of(container.sources, [](const auto& entry) { return entry.second.is_writable; });
  }
  return service;
}

Result<> find_present(const Machine& machine, const Store& store, const HomeState& home, const Goal& goal,
                      const Plan& plan, const PrepareRequest& request, Preparation& out) {
  const bool is_adoption = !home.is_deployed || home.is_elsewhere;
  const HomeRelease& reference = is_adoption ? out.release : request.current;
  std::set<std::string> names, differing;
  std::optional<Plan> to_current;
  for (const auto& [name, containers] : home.containers) {
    if (!goal.release.find(name) && std::ranges::count(goal.obsolete, name) == 0) continue;
    names.insert(name);
    if (!is_adoption && reference.find(name) && is_recorded(request, containers)) continue;
    if (!is_adoption && !to_current) {
      TRY(to_current, make_plan(machine, store, home,
                                {.release = *home.previous, .file_users = std::vector<std::string>()}));
    }
    const auto& steps = (is_adoption ? plan : *to_current).services;
    if (!steps.contains(name) || steps.at(name).makes_containers() || !steps.at(name).remove.empty() ||
        (is_adoption && steps.at(name).stops))
      differing.insert(name);
  }
  if (names.empty() || (!is_adoption && differing.empty())) return {};

  Release present = is_adoption ? goal.release
                                : read_earlier_release(store, home, request.current).value_or(*home.previous);
  out.present = reference;
  if (!differing.empty() || names.size() != reference.services.size()) {
    TRY(present, capture_release(machine, home, names, present, goal.release));
    out.present->services.clear();
    for (const std::string& name : names) {
      HomeService& service = out.present->services.emplace_back(describe_captured(home.containers.at(name)));
      if (const HomeService* same = reference.find(name)) {
        service.monitor = same->monitor;
        if (!differing.contains(name)) service.fingerprint = same->fingerprint;
      }
    }
  }
  // A rollback to the adopted containers returns the files that the deployment replaces. In another
  // directory, those are all that they have.
  const bool is_adopted_in_place = is_adoption && home.directory == goal.release.directory;
  std::vector<std::string> replaced;
  for (const auto& [path, step] : plan.files)
    if (step.is_change() && is_adopted_in_place) replaced.push_back(path);
  for (auto& [path, file] : observe_files(machine.disk, replaced)) present.files[path] = std::move(file);
  // The files have moved with the directory.
  if (!present.files.empty()) {
    TRY(present.manifest,
        request.is_dry_run ? digest_manifest(present.files) : store_files(machine, store, present.files));
  }
  ReleaseOrigin origin = decode_json<ReleaseOrigin>(reference.origin).value_or(ReleaseOrigin());
  origin.manifest = present.manifest;
  origin.images.clear();
  for (const HomeService& service : out.present->services) origin.images.push_back(service.image_id);
  out.present->content = encode_json(present);
  out.present->origin = encode_json(origin);
  return {};
}

Result<> leave_intent(const Store& store, HomeAction action, const PrepareRequest& request,
                      const Preparation& out, Intent intent) {
  if (request.is_dry_run || !out.questions.empty() || out.is_unchanged) return {};
  if (!request.is_move) intent.previous = request.current;
  intent.accepted = out.consequences;
  std::vector<std::string> origins = request.kept_origins;
  origins.push_back(out.release.origin);
  if (out.present) origins.push_back(out.present->origin);
  for (const std::string& text : origins)
    if (const auto origin = decode_json<ReleaseOrigin>(text)) {
      intent.manifests.push_back(origin->manifest);
      intent.images.insert(intent.images.end(), origin->images.begin(), origin->images.end());
    }
  return store.write_intent(action, out.release, intent);
}

Result<Release> read_earlier_release(const Store& store, const HomeState& home, const HomeRelease& stored) {
  TRY(Release release, read_release(stored));
  TRY(release.files, store.read_manifest(release.manifest));
  return relocate(std::move(release), home.directory, home.list_mounted_paths());
}

Result<> check_has_image(const Engine& engine, const ResolvedService& service, const HomeRelease& stored) {
  TRY(const std::string id, engine.find_image_id(service.image_id));
  if (!id.empty()) return {};
  const HomeService* named = stored.find(service.name);
  return fail(Code::kNotFound, "the node no longer has the image " +
                                   (named ? named->image : service.image_id) + " of service " + service.name);
}

std::vector<std::string> list_stopped_services(const HomeRelease& stored) {
  std::vector<std::string> names;
  for (const HomeService& service : stored.services)
    if (service.replicas == 0) names.push_back(service.name);
  return names;
}

}  // namespace panal::project
