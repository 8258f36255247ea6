#include "project/plan/checkpoints.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "project/model/clients.h"
#include "project/model/requests.h"
#include "project/state/storage.h"

namespace panal::project {

namespace {

using Names = std::set<std::string>;

struct Service {
  enum class Change { kNone, kUpgraded, kNew };
  Change change = Change::kNone;
  const Container* run = nullptr;
  const Container* predecessor = nullptr;  // of a new one: the same service under its earlier name
  Json request = {};
  std::map<std::string, std::string> mounts = {};  // the keys of the writable ones, by target
};

// A writable mount of the project. One inside another is not a part of that.
struct Unit {
  std::string source = {};
  Place place = {};
  Names writers = {}, clients = {};
  std::optional<bool> is_wanted = {};  // by a label
  Names excluded = {};                 // by a label
  std::vector<std::string> kept = {};
  DataSurvey survey = {};
  std::string omission = {};  // why it is left out
};

std::string describe_size(uint64_t bytes) { return human_size(static_cast<double>(bytes)); }

class CheckpointPlanner {
 public:
  CheckpointPlanner(const PlanInput& input, Plan& plan)
      : input_(input),
        machine_(input.machine),
        release_(input.goal.release),
        plan_(plan),
        recorded_(input.goal.base_images.value_or(list_recorded_images(input.home))),
        images_(find_data_images(input.home, recorded_)) {}

  Result<> run() {
    for (const ResolvedService& service : release_.services) add_service(service);
    if (std::ranges::none_of(services_, [this](const auto& entry) { return is_upgraded(entry.first); }))
      return {};
    named_ = find_named_services(release_);
    for (auto& [name, service] : services_) TRYV(add_mounts(service));
    for (const auto& [name, service] : services_) read_label(name, service);

    std::vector<Unit*> linking;
    for (auto& [key, unit] : units_) {
      find_clients(key, unit);
      if (std::ranges::none_of(unit.clients, std::bind_front(&CheckpointPlanner::is_upgraded, this)))
        continue;
      TRYV(examine(unit));
      if (unit.omission.empty() || has_state(unit)) linking.push_back(&unit);
    }
    while (!linking.empty()) TRYV(add_checkpoint(extract_group(linking)));
    return allot_space();
  }

 private:
  bool is_upgraded(const std::string& name) const {
    return services_.at(name).change == Service::Change::kUpgraded;
  }
  bool is_changed(const std::string& name) const {
    return services_.at(name).change != Service::Change::kNone;
  }

  // Returns the last run of a removed service with one of the request's writable mounts, or null.
  const Container* find_predecessor(const Json& request) const {
    for (const std::string& name : input_.goal.obsolete)
      if (const Container* run = input_.home.find_last_run(name))
        for (const auto& [target, mount] : list_mounts(request))
          if (mount.is_writable && run->sources.contains(target) && run->sources.at(target) == mount)
            return run;
    return nullptr;
  }

  void add_service(const ResolvedService& resolved) {
    if (resolved.replicas == 0) return;
    Service& service = services_[resolved.name];
    service.run = input_.home.is_elsewhere ? nullptr : input_.home.find_last_run(resolved.name);
    service.request = parse_request(resolved.request);
    if (!service.run) service.predecessor = find_predecessor(service.request);
    if (!service.run)
      service.change = service.predecessor && service.predecessor->image_id != resolved.image_id
                           ? Service::Change::kUpgraded
                           : Service::Change::kNew;
    else if (images_.at(resolved.name) != resolved.image_id)
      service.change = Service::Change::kUpgraded;
    has_unknown_image_ |= resolved.image_id.empty();
  }

  Result<> add_mounts(Service& service) {
    Mounts mounts = service.run ? service.run->sources : Mounts();
    inherit_volumes(service.request, mounts);
    if (array_at(service.request, {"HostConfig", "VolumesFrom"}).empty()) mounts.clear();
    for (auto& [target, mount] : list_mounts(service.request)) mounts[target] = std::move(mount);
    for (const auto& [target, mount] : mounts) {
      if (!mount.is_writable) continue;
      service.mounts[target];
      TRY(Place place, locate_data(machine_, mount.source));
      const FileStatus status = place.path.empty() ? FileStatus() : machine_.disk.status(place.path);
      const bool has_files = status.is_directory() || status.type == FileType::kRegular;
      if (!place.is_share && (!has_files || is_foreign(place.path))) continue;
      const std::string key = service.mounts[target] = place.is_share ? mount.source : place.path;
      units_.try_emplace(key, mount.source, std::move(place));
    }
    return {};
  }

  // A project may have its directory in /etc.
  bool is_foreign(const std::string& path) const {
    return !path.starts_with(release_.directory + "/") && is_system_path(machine_, path);
  }

  void read_label(const std::string& name, const Service& service) {
    for (const std::string& text : split(string_at(service.request, {"Labels", kCheckpointLabel}), ',')) {
      const std::string entry(trim(text));
      if (entry.empty()) continue;
      const bool excludes = entry.starts_with('-');
      const std::string path = clean_absolute_path(entry.substr(excludes ? 1 : 0));
      const std::pair<const std::string, std::string>* mount = nullptr;
      for (const auto& candidate : service.mounts)
        if (is_within(path, candidate.first)) mount = &candidate;
      if (!mount || (!excludes && mount->first != path)) {
        if (service.run)
          plan_.obstacles.push_back(
              {Code::kInvalid, fmt::format("service {}: the label {} has \"{}\", which is no writable mount "
                                           "in its container: write \"/data\" or \"-/data/cache\"",
                                           name, kCheckpointLabel, entry)});
      } else if (const auto unit = units_.find(mount->second); unit != units_.end()) {
        if (mount->first == path)
          unit->second.is_wanted = !excludes && unit->second.is_wanted.value_or(true);
        else
          unit->second.excluded.insert(clean_path(path.substr(mount->first.size())));
      }
    }
  }

  void find_clients(const std::string& key, Unit& unit) const {
    for (const auto& [name, service] : services_)
      for (const auto& [target, other] : service.mounts)
        if (other == key || (other.starts_with('/') && is_within(key, other))) unit.writers.insert(name);
    unit.clients = unit.writers;
    for (const auto& [name, service] : services_)
      if (std::ranges::find_first_of(named_.at(name), unit.writers) != named_.at(name).end())
        unit.clients.insert(name);
  }

  // The project's own files never return with data.
  std::vector<std::string> list_kept(const Unit& unit) const {
    const std::string& path = unit.place.path;
    std::vector<std::string> paths = machine_.mover.list_mount_points(path);
    for (const auto& [key, other] : units_) paths.push_back(key);
    const Result<Place> root = machine_.mover.locate(release_.root);
    const std::string real_root = root ? root->path : release_.root;
    for (const auto& [input, content] : release_.inputs.contents)
      paths.push_back(is_within(input, release_.root) ? real_root + input.substr(release_.root.size())
                                                      : input);
    paths.push_back(real_root + "/.git");
    paths.push_back(clean_absolute_path(unit.place.top + "/" + kCheckpointsName));
    std::vector<std::string> kept(unit.excluded.begin(), unit.excluded.end());
    for (const std::string& other : paths)
      if (other.starts_with(path + "/")) kept.push_back(other.substr(path.size() + 1));
    return kept;
  }

  // The first reason that applies leaves the mount out.
  Result<> examine(Unit& unit) {
    if (unit.place.is_share) {
      unit.omission = "it is not on a local disk";
    } else {
      unit.kept = list_kept(unit);
      unit.survey = survey_data(machine_.disk, unit.place.path, unit.kept,
                                unit.is_wanted == true  ? Extent::kWhole
                                : has_application(unit) ? Extent::kUpToDatabaseLimit
                                                        : Extent::kUpToLimit);
      for (const auto* paths : {&unit.survey.mount_points, &unit.survey.restore_files})
        unit.kept.insert(unit.kept.end(), paths->begin(), paths->end());
      TRY(unit.omission, find_omission(unit));
    }
    const bool is_copied = unit.omission.empty();
    if (unit.survey.is_large && !unit.is_wanted && has_state(unit))
      plan_.consequences.push_back(
          {ConsequenceKind::kOther, "checkpoint:" + unit.source,
           fmt::format(
               "{} is too large for a checkpoint, so the data cannot return if the upgrade fails. The "
               "label {} can include it, or leave out its large subdirectories.",
               unit.source, kCheckpointLabel)});
    std::vector<std::string> without(unit.excluded.begin(), unit.excluded.end());
    without.insert(without.end(), unit.survey.mount_points.begin(), unit.survey.mount_points.end());
    plan_.data_changes.push_back(
        {is_copied ? DataChange::Action::kCopy : DataChange::Action::kLeaveOut, unit.source,
         unit.survey.size_bytes,
         is_copied && !without.empty() ? "without " + join(without, ", ") : unit.omission});
    return {};
  }

  Result<std::string> find_omission(const Unit& unit) const {
    if (unit.is_wanted == false) return std::string("the label ") + kCheckpointLabel + " excludes it";
    if (unit.survey.is_large && unit.is_wanted != true)
      return fmt::format("it is too large, unless the label {} names it", kCheckpointLabel);
    // Programs on the host fill such a directory, and an undo would take their files away.
    const bool is_inbox = unit.source.starts_with('/') && !unit.survey.has_files && !has_database(unit);
    if (is_inbox && unit.is_wanted != true) return "it is empty";
    if (unit.place.top == unit.place.path && !machine_.disk.status(unit.place.path).is_directory())
      return "it is a mount point";
    TRY(const std::vector<Container> writers, machine_.engine.find("panal.writes", {unit.place.path}));
    for (const Container& writer : writers) {
      const bool is_other_project = !writer.project.empty() && writer.project != input_.store.project();
      const bool is_task = writer.is_active() && !writer.label("com.docker.swarm.task.id").empty();
      TRY(const bool is_user,
          uses_data(machine_, writer, {.path = unit.place.path, .kept = unit.kept}, Use::kWrites));
      if (is_user && (is_other_project || is_task))
        return "the container " + writer.name + " writes to it too";
    }
    return "";
  }

  bool is_server(const std::string& name, const Unit& unit) const {
    return is_database_image(string_at(services_.at(name).request, {"Image"})) ||
           (unit.survey.has_server_database && unit.writers.size() == 1);
  }

  bool has_database(const Unit& unit) const {
    return unit.survey.has_database ||
           std::ranges::any_of(unit.writers, [&](const std::string& name) { return is_server(name, unit); });
  }

  // An image such as Nextcloud's keeps its own files, with their version, in its working directory.
  bool has_application(const Unit& unit) const {
    for (const std::string& name : unit.writers) {
      const Service& service = services_.at(name);
      if (!service.run || !is_upgraded(name)) continue;
      const std::string directory =
          clean_absolute_path(string_at(service.run->inspected, {"Config", "WorkingDir"}));
      const auto mount = service.mounts.find(directory);
      if (mount != service.mounts.end() && mount->second == unit.place.path) return true;
    }
    return false;
  }

  // Whether the earlier version may refuse what the new one has written there.
  bool has_state(const Unit& unit) const { return has_database(unit) || has_application(unit); }

  // Removes the first mount from the list, and all that a changed service or a writer links to it.
  std::vector<Unit*> extract_group(std::vector<Unit*>& units) const {
    std::vector<Unit*> group = {units.front()};
    units.erase(units.begin());
    for (size_t next = 0; next < group.size(); ++next)
      for (const std::string& client : group[next]->clients)
        std::erase_if(units, [&](Unit* unit) {
          const bool writes = group[next]->writers.contains(client) || unit->writers.contains(client);
          const bool is_linked = (is_changed(client) || writes) && unit->clients.contains(client);
          if (is_linked) group.push_back(unit);
          return is_linked;
        });
    return group;
  }

  // Whether anything but the project's own containers can connect to the service.
  Result<bool> is_exposed(const std::string& name) const {
    const Json& request = services_.at(name).request;
    const auto is_route = [](const auto& label) {
      return label.key().starts_with("panal.ingress") || label.key().starts_with("traefik.http") ||
             label.key().starts_with("traefik.tcp");
    };
    if (std::ranges::any_of(object_at(request, {"Labels"}), is_route) ||
        !release_.find(name)->overlays.empty())
      return true;
    if (!object_at(request, {"HostConfig", "PortBindings"}).empty() ||
        string_at(request, {"HostConfig", "NetworkMode"}) == "host")
      return true;
    const Container* run = services_.at(name).run;
    TRY(const std::vector<Container> neighbors, run && !run->networks.empty()
                                                    ? machine_.engine.find("network", run->networks)
                                                    : std::vector<Container>());
    return std::ranges::any_of(neighbors, [this](const Container& other) {
      return other.is_active() && other.project != input_.store.project();
    });
  }

  // A database server only keeps the promises of its clients, unless it is the application.
  Result<Names> find_databases(const std::vector<Unit*>& group) const {
    Names databases;
    for (const Unit* unit : group)
      for (const std::string& name : unit->writers) {
        const auto names_it = [&name](const auto& entry) { return entry.second.contains(name); };
        if (!is_server(name, *unit) || std::ranges::none_of(named_, names_it)) continue;
        TRY(const bool is_open, is_exposed(name));
        if (!is_open) databases.insert(name);
      }
    return databases;
  }

  // A service may have the database's address in a file of its own. One that names an upgraded service, or
  // that such a one names, is a proxy or a helper of that.
  bool may_use_unseen(const std::string& name, const Names& databases, const Names& upgraded) const {
    const Json& request = services_.at(name).request;
    const auto is_related = [&](const std::string& other) {
      return named_.at(name).contains(other) || named_.at(other).contains(name);
    };
    const auto is_beside = [&](const std::string& database) {
      return std::ranges::any_of(
          object_at(request, {"NetworkingConfig", "EndpointsConfig"}), [&](const auto& network) {
            return find_at(services_.at(database).request,
                           {"NetworkingConfig", "EndpointsConfig", network.key()}) != nullptr;
          });
    };
    if (is_changed(name) || databases.contains(name) || is_database_image(string_at(request, {"Image"})))
      return false;
    return std::ranges::none_of(upgraded, is_related) && std::ranges::any_of(databases, is_beside);
  }

  Result<> add_checkpoint(const std::vector<Unit*>& group) {
    TRY(const Names databases, find_databases(group));
    DataSet set{.databases = {databases.begin(), databases.end()}};
    Names upgraded, others;
    for (const Unit* unit : group) {
      if (unit->omission.empty())
        set.copies.push_back({unit->source, unit->place.path, "", unit->kept, unit->survey.size_bytes});
      set.must_stay |= !unit->omission.empty();
      for (const std::string& name : unit->clients) {
        if (services_.at(name).run) set.images[name] = images_.at(name);
        set.newer_images[name] = release_.find(name)->image_id;
        // A proxy promises only what the upgraded service behind it does.
        const auto is_direct = [&](const std::string& writer) {
          return writer == name ||
                 (named_.at(name).contains(writer) && (!is_changed(writer) || databases.contains(writer)));
        };
        if (is_changed(name))
          upgraded.insert(name);
        else if (!databases.contains(name) && std::ranges::any_of(unit->writers, is_direct))
          others.insert(name);
      }
    }
    for (const auto& [name, service] : services_)
      if (may_use_unseen(name, databases, upgraded)) others.insert(name);
    for (const std::string& name : upgraded)
      if (const Container* earlier = services_.at(name).predecessor)
        set.images[earlier->service] = earlier->image_id;
    set.upgraded.assign(upgraded.begin(), upgraded.end());
    set.others.assign(others.begin(), others.end());
    set.was_working = has_working_clients(set, input_.home, machine_.now());
    if (!set.copies.empty()) plan_.checkpoints.push_back(std::move(set));
    return {};
  }

  // An image that has yet to be built or pulled may turn out to be the same.
  Result<> allot_space() {
    TRY(const DataSets sets, read_data_sets(machine_.disk, input_.store));
    std::map<std::string, std::pair<const Place*, uint64_t>> needs;  // by the top of the file system
    for (DataSet& planned : plan_.checkpoints) {
      const DataSets replaceable = list_replaceable(sets, planned, recorded_, input_.home, machine_.now());
      for (const DataSet& set : replaceable) planned.replaced.push_back(set.id);
      for (const DataCopy& copy : planned.copies) {
        uint64_t reused = 0;
        for (const DataSet& set : replaceable)
          if (const auto earlier = std::ranges::find(set.copies, copy.path, &DataCopy::path);
              earlier != set.copies.end())
            reused = std::min(earlier->size_bytes, copy.size_bytes);
        const Place& place = units_.at(copy.path).place;
        auto& [first, bytes] = needs.try_emplace(place.top, &place, 0).first->second;
        bytes += place.has_reflinks ? 0 : copy.size_bytes - reused;
      }
    }
    for (const auto& [top, need] : needs)
      if (need.second > need.first->free_bytes && !has_unknown_image_)
        plan_.obstacles.push_back(
            {Code::kConflict,
             fmt::format("the checkpoint before the upgrade needs {} on the disk of {}, which has room for "
                         "{}: make room, see \"panal stack data ls\", or upgrade with --no-checkpoint",
                         describe_size(need.second), need.first->path,
                         describe_size(need.first->free_bytes))});
    return {};
  }

  const PlanInput& input_;
  const Machine& machine_;
  const Release& release_;
  Plan& plan_;
  const Images recorded_, images_;
  std::map<std::string, Service> services_;
  std::map<std::string, Names> named_;
  std::map<std::string, Unit> units_;  // by path, or by source for a share
  bool has_unknown_image_ = false;
};

}  // namespace

Result<> plan_checkpoints(const PlanInput& input, Plan& plan) { return CheckpointPlanner(input, plan).run(); }

}  // namespace panal::project
