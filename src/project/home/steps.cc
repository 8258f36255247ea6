#include "project/home/steps.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"
#include "project/placement/parts.h"
#include "project/plan/neighbors.h"
#include "sys/tls/sha256_digest.h"

namespace panal::project {

// As in Compose, a container has this name while another one has its own.
static std::string name_temporarily(const std::string& id, const std::string& name) {
  return id.substr(0, 12) + "_" + name;
}

Result<> prepare_writes(const Machine& machine, const Store& store, const Release& release,
                        const Plan& plan) {
  std::set<std::string> lacking;
  for (const auto& [path, step] : plan.files) {
    if (step.saves_copy) {
      if (machine.disk.read_version(path) != step.before)
        return fail(Code::kConflict, path + " is being changed");
      TRYV(machine.disk.save(store.name_saved_copy(path, step.before), machine.disk.content_of(path)));
    }
    if (step.is_change() && !step.after.empty() && !store.has_content(digest_of(step.after)))
      lacking.insert(digest_of(step.after));
  }
  for (const auto& [path, encoded] : release.inputs.contents)
    if (const std::string text = base64_decode(encoded).value_or("");
        !lacking.empty() && lacking.erase(sha256_hex(text)) > 0)
      TRYV(store.add_content(sha256_hex(text), bytes_of(text)));
  return lacking.empty() ? Result<>{}
                         : fail(Code::kNotFound, "the node no longer has the files of that revision");
}

// Only root can enter the data root, so a private file there stays readable for every user of a container
// that mounts it.
static FileAccess choose_new_access(const Machine& machine, const Ledger& ledger, const std::string& path) {
  if (is_within(path, machine.data_root)) return {};
  if (const auto known = ledger.private_files.find(path); known != ledger.private_files.end())
    return known->second;
  return path.ends_with(".env") ? FileAccess{.mode = 0600} : FileAccess();
}

Result<> finish_writes(const Machine& machine, const Store& store, Ledger& ledger) {
  if (ledger.pending.empty()) return {};
  Result<> result;
  // A removed file may make room for a directory.
  for (const bool is_removal : {true, false})
    for (const auto& [path, version] : ledger.pending) {
      if (version.empty() != is_removal) continue;
      const Result<> written = is_removal ? machine.disk.remove(ledger.root, path)
                                          : machine.disk.write(ledger.root, path, kind_of(version),
                                                               store.content(digest_of(version)),
                                                               choose_new_access(machine, ledger, path));
      // Whatever stays is still Panal's, so the undo may replace it.
      if (!written && ledger.files.contains(path))
        ledger.files[path].version = machine.disk.read_version(path);
      if (result) result = written;
    }
  ledger.pending.clear();
  TRYV(store.write_ledger(ledger));
  return result;
}

ContainerSteps::ContainerSteps(const Machine& machine, const std::string& project, const HomeState& home,
                               const Goal& goal, const Plan& plan)
    : engine_(machine.engine),
      home_(home),
      goal_(goal),
      plan_(plan),
      lifecycle_(make_lifecycle(project, goal.release)) {
  for (const auto& [service, containers] : home.containers) owner_ids_[service] = containers.front().id;
}

std::vector<Container> ContainerSteps::list_obsolete() const {
  std::vector<Container> obsolete;
  for (const auto& [service, containers] : home_.containers)
    if (std::ranges::count(goal_.obsolete, service) > 0)
      obsolete.insert(obsolete.end(), containers.begin(), containers.end());
  return obsolete;
}

Result<> ContainerSteps::set_obsolete_aside() {
  const std::vector<Container> obsolete = list_obsolete();
  TRYV(engine_.stop(lifecycle_, obsolete));
  for (const Container& container : obsolete)
    for (const ResolvedService& service : goal_.release.services)
      if (name_container(service, container.number) == container.name)
        TRYV(engine_.rename(container.id, name_temporarily(container.id, container.name)));
  return {};
}

Result<> ContainerSteps::remove_obsolete() {
  const std::vector<Container> obsolete = list_obsolete();
  TRYV(engine_.stop(lifecycle_, obsolete));
  for (const Container& container : obsolete) TRYV(engine_.remove(Resource::kContainer, container.id));
  return {};
}

// The containers on a replaced network then lack it, so they are replaced too.
Result<> ContainerSteps::provide_resources() {
  for (const std::string& name : plan_.new_volumes)
    TRYV(engine_.create(Resource::kVolume, parse_request(goal_.release.volumes.at(name)).get_object()));
  for (const std::string& name : plan_.replaced_networks) {
    TRY(std::vector<Container> users, engine_.list_containers(lifecycle_.name));
    std::erase_if(users,
                  [&name](const Container& user) { return std::ranges::count(user.networks, name) == 0; });
    TRYV(engine_.stop(lifecycle_, users));
    for (const Container& user : users) TRYV(engine_.disconnect(name, user.id));
    TRYV(engine_.remove(Resource::kNetwork, name));
  }
  for (const std::vector<std::string>* names : {&plan_.replaced_networks, &plan_.new_networks})
    for (const std::string& name : *names)
      TRYV(engine_.create(Resource::kNetwork, parse_request(goal_.release.networks.at(name)).get_object()));
  return {};
}

Result<> ContainerSteps::converge(const std::vector<std::string>& services) {
  if (services.empty()) return {};
  TRYV(provide_resources());
  std::vector<Container> stopping;
  for (const auto& [name, step] : plan_.services)
    for (const Container* container : step.keep)
      if (step.stops && std::ranges::count(services, name) > 0) stopping.push_back(*container);
  TRYV(engine_.stop(lifecycle_, stopping));
  for (const ResolvedService& service : goal_.release.services)
    if (std::ranges::count(services, service.name) > 0)
      TRYV(converge(service, plan_.services.at(service.name)));
  for (const auto& [id, name] : std::exchange(late_names_, {})) TRYV(engine_.rename(id, name));
  return {};
}

Result<> ContainerSteps::converge(const ResolvedService& service, const ServiceStep& step) {
  for (const Container* container : step.remove) {
    TRYV(engine_.stop(lifecycle_, {*container}));
    TRYV(engine_.remove(Resource::kContainer, container->id));
  }
  std::map<int, std::string> ids;  // by number
  for (const Container* container : step.keep) {
    ids[container->number] = container->id;
    const std::string name = name_container(service, container->number);
    if (container->name == name_temporarily(container->name, name) && !engine_.rename(container->id, name))
      late_names_[container->id] = name;
    TRYV(join_overlays(service, container->id, container->networks));
  }
  for (const Container* container : step.recreate) {
    TRY(ids[container->number], create(service, container->number, container));
  }
  for (const int number : step.create) {
    TRY(ids[number], create(service, number, nullptr));
  }
  if (!ids.empty()) owner_ids_[service.name] = ids.begin()->second;
  return {};
}

// The old container keeps running if the engine rejects the new one.
Result<std::string> ContainerSteps::create(const ResolvedService& service, int number,
                                           const Container* replaced) {
  const Container* earlier = replaced ? replaced
                             : home_.containers.contains(service.name) || number > 1
                                 ? nullptr
                                 : home_.find_last_run(service.name);
  const std::string name = name_container(service, number);
  JsonObject request = make_request(service, number, owner_ids_, earlier ? earlier->sources : Mounts());
  if (replaced)
    edit_object(request["Labels"], {})[compose::label::kReplaces] =
        service.name + "-" + std::to_string(number);
  TRY(std::string id, engine_.create_container(
                          request, replaced ? name_temporarily(replaced->id, name) : name, service.platform));
  if (!service.files.empty()) TRYV(engine_.inject(id, decode_injected_files(service)));
  if (replaced) {
    TRYV(engine_.stop(lifecycle_, {*replaced}));
    TRYV(engine_.remove(Resource::kContainer, replaced->id));
    if (!engine_.rename(id, name)) late_names_[id] = name;
  }
  TRYV(join_overlays(service, id, {}));
  return id;
}

Result<> ContainerSteps::join_overlays(const ResolvedService& service, const std::string& id,
                                       const std::vector<std::string>& attached) {
  for (const auto& [network, aliases] : service.overlays)
    if (std::ranges::count(attached, network) == 0)
      TRYV(engine_.connect(network, id, {{"Aliases", to_json(aliases)}}));
  const Json request = parse_request(service.request);
  const JsonObject& endpoints = object_at(request, {"NetworkingConfig", "EndpointsConfig"});
  for (const auto& [network, endpoint] : endpoints) {
    const std::string overlay = std::string(network) + compose::kOverlaySuffix;
    if (std::ranges::count(attached, overlay) > 0 && !service.overlays.contains(overlay) &&
        !endpoints.contains(overlay))
      TRYV(engine_.disconnect(overlay, id));
  }
  return {};
}

Result<> ContainerSteps::start(const std::vector<std::string>& services) {
  return services.empty() ? Result<>{} : engine_.start(lifecycle_, services);
}

Result<> rejoin_guests(Engine& engine, std::vector<Guest>& guests) {
  Result<> result;
  const auto inspect = [&engine](const std::string& name) {
    return Container::decode(engine.inspect(Resource::kContainer, name).value_or(nullptr));
  };
  std::erase_if(guests, [&](const Guest& entry) {
    const Container guest = inspect(entry.id), owner = inspect(entry.owner);
    if (guest.id.empty() || !owner.is_running()) return guest.id.empty();
    std::string former = owner.id;
    for (const NamespaceKind& kind : kNamespaceKinds)
      if (const std::string id = find_namespace_owner(guest.inspected, kind);
          !id.empty() && inspect(id).id.empty())
        former = id;
    const bool is_intact = former == owner.id && guest.is_running() && !has_lost_namespace(guest, owner);
    const Result<> joined = is_intact ? Result<>{} : engine.rejoin(guest.id, former, owner.id);
    // If the owner has just exited, that is the failure to report.
    if (!joined && result && inspect(owner.id).is_running())
      result = fail(wrap("restart " + guest.name, joined.error()));
    return joined.has_value() && !is_intact;
  });
  return result;
}

}  // namespace panal::project
