#include "project/plan/data.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "project/model/requests.h"
#include "project/plan/inputs.h"

namespace panal::project {

namespace {

// A directory with more entries has data, and these are enough to show how recent that is.
constexpr size_t kMaxExaminedEntries = 2000;
constexpr Duration kFileTimeGranularity = 2s;

struct Storage {
  enum class State { kAbsent, kEmpty, kFilled, kRemote /* a share, a plugin's or a cluster volume */ };
  State state = State::kAbsent;
  std::string path = {};

  bool has_data() const { return state >= State::kFilled; }
};

// Where a service has had its data.
struct Earlier {
  Mounts mounts = {};
  const Container* run = nullptr;  // that has used them
  bool is_elsewhere = false;       // They are on another node, or may be.
  std::string project = {};        // if they belong to another one
};

class DataPlanner {
 public:
  DataPlanner(const PlanInput& input, Plan& plan)
      : input_(input),
        disk_(input.machine.disk),
        home_(input.home),
        release_(input.goal.release),
        plan_(plan) {
    for (const ResolvedService& service : release_.services)
      for (const auto& [target, mount] : list_mounts(parse_request(service.request)))
        mounted_.insert(mount.source);
    for (const auto& [name, data] : release_.swarm_data)
      for (const auto& [target, mount] : data.mounts) mounted_.insert(mount.source);
  }

  Result<> run() {
    for (const ResolvedService& service : release_.services) TRYV(check_at_home(service));
    for (const auto& [name, data] : release_.swarm_data) TRYV(check_in_swarm(name, data));
    return {};
  }

 private:
  // The files that Panal has written are no data.
  Storage examine_path(const std::string& path) const {
    const auto& records = home_.ledger.files;
    const auto find_data = [&](const std::string& found, const FileStatus& status) {
      const bool is_sent = records.contains(found) && records.at(found).version == disk_.read_version(found);
      return status.is_directory() || is_placeholder(found) || is_sent ? Disk::Walk::kEnter
                                                                       : Disk::Walk::kStop;
    };
    if (!disk_.exists(path)) return {Storage::State::kAbsent, path};
    const bool is_empty = disk_.walk(path, kMaxExaminedEntries + records.size(), find_data);
    return {is_empty ? Storage::State::kEmpty : Storage::State::kFilled, path};
  }

  Result<Storage> examine(const Mount& mount) const {
    if (mount.source.empty()) return Storage();
    if (mount.is_path()) return examine_path(mount.source);
    TRY(const Json volume, input_.machine.engine.inspect(Resource::kVolume, mount.source));
    const Json request =
        release_.volumes.contains(mount.source) ? parse_request(release_.volumes.at(mount.source)) : Json();
    const Json options =
        volume.is_null() ? object_at(request, {"DriverOpts"}) : object_at(volume, {"Options"});
    if (const std::string device = string_at(options, {"device"}); string_at(options, {"o"}).contains("bind"))
      return examine_path(clean_absolute_path(device + "/" + mount.subpath));
    const std::string driver = string_at(volume.is_null() ? request : volume, {"Driver"});
    if (!options.get_object().empty() || (!driver.empty() && driver != "local"))
      return Storage{Storage::State::kRemote};
    return volume.is_null()
               ? Storage()
               : examine_path(clean_absolute_path(string_at(volume, {"Mountpoint"}) + "/" + mount.subpath));
  }

  WallTime find_last_change(const std::string& path) const {
    WallTime last;
    disk_.walk(path, kMaxExaminedEntries, [&last](const std::string&, const FileStatus& status) {
      if (!status.is_directory()) last = std::max(last, status.modified);
      return Disk::Walk::kEnter;
    });
    return last;
  }

  // A new service may be a removed one under another name, and a new project may be another project.
  Earlier find_earlier(const std::string& service) const {
    const std::optional<Release>& previous = home_.previous;
    const Container* run = home_.is_elsewhere ? nullptr : home_.find_last_run(service);
    if (previous && previous->swarm_data.contains(service) && !home_.containers.contains(service))
      return {.mounts = previous->swarm_data.at(service).mounts, .is_elsewhere = true};
    if (run) return {run->sources, run};
    if (const ResolvedService* known = previous ? previous->find(service) : nullptr)
      return {.mounts = list_mounts(parse_request(known->request)), .is_elsewhere = home_.is_elsewhere};
    if (home_.predecessor_runs.contains(service))
      return {.mounts = home_.predecessor_runs.at(service).sources, .project = home_.predecessor};
    return {};
  }

  Mounts find_mounts_of_removed_services(const Mounts& targets) const {
    Mounts mounts;
    for (const std::string& service : input_.goal.obsolete)
      for (const auto& [target, mount] : find_earlier(service).mounts)
        if (targets.contains(target) && !mounted_.contains(mount.source)) mounts[target] = mount;
    return mounts;
  }

  void add(ConsequenceKind kind, const std::string& service, const std::string& target,
           const std::string& cause, std::string_view content = "nothing") {
    plan_.consequences.push_back(
        {kind, service + ":" + target,
         fmt::format("The service {} starts with {} at {}, because {}.", service, content, target, cause)});
  }

  static std::string describe(const Mount& mount) {
    return mount.source.empty()   ? "a new anonymous volume"
           : mount.is_anonymous() ? "the anonymous volume " + mount.source
                                  : mount.location();
  }

  // A container also inherits the anonymous volume of a later image that was undone or rolled back.
  bool has_used(const Container& run, const std::string& target) const {
    const auto mount = run.sources.find(target);
    if (mount == run.sources.end() || !mount->second.is_anonymous()) return mount != run.sources.end();
    const Json image = input_.machine.engine.inspect(Resource::kImage, run.image_id).value_or(nullptr);
    return image.is_null() ||
           std::ranges::any_of(object_at(image, {"Config", "Volumes"}), [&mount](const auto& entry) {
             return clean_absolute_path(entry.key()) == mount->first;
           });
  }

  Result<> check_at_home(const ResolvedService& service) {
    const ServiceStep& step = plan_.services.at(service.name);
    Json request = parse_request(service.request);
    Earlier earlier = find_earlier(service.name);
    const Mounts written = list_mounts(request);
    if (earlier.run) inherit_volumes(request, earlier.mounts);
    Mounts now = list_mounts(request);
    TRY(const Json image, step.makes_containers() && !service.image_id.empty()
                              ? input_.machine.engine.inspect(Resource::kImage, service.image_id)
                              : Json());
    std::vector<std::string> new_volumes;
    for (const auto& [path, empty] : object_at(image, {"Config", "Volumes"})) {
      const std::string target = clean_absolute_path(path);
      if (find_at(request, {"HostConfig", "Tmpfs", target})) continue;
      const bool is_anonymous = now.try_emplace(target, "", true).first->second.is_anonymous();
      const bool is_in_file = !release_.is_captured && written.contains(target);
      if (is_anonymous && !is_in_file && earlier.run && !has_used(*earlier.run, target))
        new_volumes.push_back(target);
    }
    if (earlier.mounts.empty() && !earlier.run) earlier.mounts = find_mounts_of_removed_services(now);

    const bool starts = step.change && step.change->action != ContainerAction::kConnect;
    const bool borrows_mounts = !array_at(request, {"HostConfig", "VolumesFrom"}).empty();
    bool has_data = false;
    for (const auto& [target, mount] : earlier.mounts) {
      const Mount* next = now.contains(target) ? &now.at(target) : nullptr;
      // A read-only mount may be dropped, or get the project's own files. It must only not become empty.
      const bool matters = mount.is_writable ? next || !borrows_mounts
                                             : next && list_below(release_.files, next->source).empty();
      if (!starts || !matters || !may_hold_data(disk_, {mount.source, true}, release_.root)) continue;
      TRY(const Storage old, earlier.is_elsewhere ? Storage{Storage::State::kRemote} : examine(mount));
      TRY(const Storage coming, next && !old.has_data() ? examine(*next) : Storage());
      has_data |= mount.is_writable && (old.has_data() || coming.has_data());
      TRYV(check_mount(service.name, earlier, target, old, now));
    }
    for (const std::string& target : new_volumes)
      if (has_data && !borrows_mounts)
        add(ConsequenceKind::kAbandonsData, service.name, target,
            "its new image declares a volume there, and may keep its data in that: mount a volume at that "
            "path",
            now.at(target).source.empty() ? "nothing" : "older data");
    for (const auto& [target, mount] : now)
      if (const FileStatus status =
              mount.is_path() && mount.is_writable ? disk_.target_status(mount.source) : FileStatus();
          status.is_directory())
        plan_.ledger.inodes[mount.source] = status.inode;
    return {};
  }

  // A directory that was emptied in its place is still the same, unlike the mount point of an absent disk.
  bool is_replaced(const Earlier& earlier, const std::string& target, const Storage& old) const {
    const FileStatus status = disk_.target_status(old.path);
    if (!status.is_directory()) return false;
    if (earlier.run && earlier.run->is_running()) return is_source_replaced(disk_, *earlier.run, target);
    const auto& inodes = home_.ledger.inodes;
    return inodes.contains(old.path) && inodes.at(old.path) != status.inode;
  }

  bool has_vanished(const Earlier& earlier, const std::string& target, const Storage& old) const {
    if (old.has_data() || old.path.empty() || !earlier.project.empty()) return false;
    const auto is_sent = [this](const std::string& path) { return !release_.files.at(path).is_observed; };
    if (old.state == Storage::State::kAbsent)
      return std::ranges::none_of(list_below(release_.files, old.path), is_sent);
    return is_replaced(earlier, target, old);
  }

  // The first row that applies decides.
  Result<> check_mount(const std::string& service, const Earlier& earlier, const std::string& target,
                       const Storage& old, const Mounts& mounts) {
    using enum ConsequenceKind;
    const Mount* now = mounts.contains(target) ? &mounts.at(target) : nullptr;
    const Mount& mount = earlier.mounts.at(target);
    const bool is_same = now && now->location() == mount.location();
    const bool had_data = old.has_data() || has_vanished(earlier, target, old);
    TRY(const Storage next, now ? examine(*now) : Storage());
    if (!now) {
      const auto moved =
          std::ranges::find(mounts, mount.source, [](const auto& entry) { return entry.second.source; });
      if (had_data && earlier.project.empty())
        add(moved == mounts.end() ? kAbandonsData : kChangesData, service, target,
            moved == mounts.end() ? "it no longer mounts " + describe(mount)
                                  : "it now mounts " + describe(mount) + " at " + moved->first);
    } else if (next.has_data() && is_same) {
      if (mount.is_writable && is_replaced(earlier, target, old))
        add(kChangesData, service, target, mount.source + " was replaced by another directory", "other data");
    } else if (next.has_data()) {
      const bool can_compare = old.state == Storage::State::kFilled && !next.path.empty();
      if (can_compare && find_last_change(old.path) > find_last_change(next.path) + kFileTimeGranularity)
        add(kChangesData, service, target,
            fmt::format("{} is older than {}", describe(*now), describe(mount)), "older data");
    } else if (had_data) {
      // Deleting the data of a removed project is the usual way to start afresh.
      const bool is_reset = !old.has_data() && !home_.is_deployed && home_.containers.empty();
      add(mount.is_writable && !is_reset ? kAbandonsData : kChangesData, service, target,
          explain_loss(earlier, mount, *now));
    } else if (is_same && !mount.is_path() && old.path.empty() && earlier.run) {
      add(kChangesData, service, target, "the volume " + mount.source + " was deleted");
    }
    return {};
  }

  static std::string explain_loss(const Earlier& earlier, const Mount& mount, const Mount& now) {
    if (!earlier.project.empty())
      return fmt::format(
          "{0} belongs to the project {1}: if that is this project, add \"name: {1}\" to the Compose file",
          describe(mount), earlier.project);
    if (earlier.is_elsewhere) return "its data is on another node, and this one has none in " + describe(now);
    if (now.location() == mount.location())
      return mount.location() + " has vanished, or its disk is not mounted";
    return fmt::format("that mount moves from {} to {}", describe(mount), describe(now));
  }

  Result<> check_in_swarm(const std::string& service, const SwarmData& data) {
    const Earlier earlier = find_earlier(service);
    const auto is_pinned_here = [&] {
      auto node = input_.machine.engine.describe_node();
      const std::array own = {"node.hostname==" + lower(node["node.hostname"]),
                              "node.id==" + node["node.id"]};
      return std::ranges::find_first_of(data.constraints, own) != data.constraints.end();
    };
    for (const auto& [target, mount] : earlier.mounts) {
      if (!may_hold_data(disk_, mount, release_.root) || (mount.is_anonymous() && earlier.is_elsewhere))
        continue;
      const Mount* now = data.mounts.contains(target) ? &data.mounts.at(target) : nullptr;
      TRY(const Storage old, earlier.is_elsewhere ? Storage{Storage::State::kRemote} : examine(mount));
      if (mount.is_anonymous() && old.has_data())
        add(ConsequenceKind::kAbandonsData, service, target,
            "a swarm service cannot keep its anonymous volume");
      else if (!now || now->location() != mount.location()) {
        TRYV(check_mount(service, {earlier.mounts, earlier.run}, target, old, data.mounts));
      } else if (old.state == Storage::State::kFilled && !is_pinned_here())
        add(ConsequenceKind::kAbandonsData, service, target,
            "its placement permits another node than the one that has " + mount.source);
    }
    return {};
  }

  const PlanInput& input_;
  const Disk& disk_;
  const HomeState& home_;
  const Release& release_;
  Plan& plan_;
  std::set<std::string> mounted_;  // by any service of the release
};

}  // namespace

Result<> plan_data(const PlanInput& input, Plan& plan) { return DataPlanner(input, plan).run(); }

}  // namespace panal::project
