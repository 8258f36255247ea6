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
// The service has started without its directory, so whichever has that path later is another one.
constexpr uint64_t kVanishedInode = 0;

struct Storage {
  enum class State { kAbsent, kEmpty, kFilled, kRemote /* a share, a plugin's or a cluster volume */ };
  State state = State::kAbsent;
  std::string path = {};

  bool has_data() const { return state >= State::kFilled; }
};

using Targets = std::set<std::string>;  // paths in a container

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
    record_inode(release_.directory);
    for (const ResolvedService& service : release_.services) TRYV(check_at_home(service));
    for (const auto& [name, data] : release_.swarm_data) TRYV(check_in_swarm(name, data));
    return {};
  }

 private:
  void record_inode(const std::string& path) {
    if (const FileStatus status = disk_.target_status(path); status.is_directory())
      plan_.ledger.inodes[path] = status.inode;
  }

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

  bool is_older(const Storage& storage, const Storage& other) const {
    return !storage.path.empty() && other.state == Storage::State::kFilled &&
           find_last_change(other.path) > find_last_change(storage.path) + kFileTimeGranularity;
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

  // Returns the paths of the image's volumes, or nothing if the node lacks the image.
  Result<std::optional<Targets>> list_declared_volumes(const std::string& image_id) const {
    TRY(const Json image,
        image_id.empty() ? Json() : input_.machine.engine.inspect(Resource::kImage, image_id));
    if (image.is_null()) return std::nullopt;
    Targets targets;
    for (const auto& [path, empty] : object_at(image, {"Config", "Volumes"}))
      targets.insert(clean_absolute_path(path));
    return targets;
  }

  Result<> check_at_home(const ResolvedService& service) {
    const ServiceStep& step = plan_.services.at(service.name);
    Json request = parse_request(service.request);
    Earlier earlier = find_earlier(service.name);
    const Mounts in_file = release_.is_captured ? Mounts() : list_mounts(request);
    // A container that has never started keeps or passes on its own anonymous volumes.
    const bool is_unused = earlier.run && earlier.run->id.empty() && home_.containers.contains(service.name);
    if (earlier.run)
      inherit_volumes(request,
                      is_unused ? home_.containers.at(service.name).front().sources : earlier.mounts);
    Mounts now = list_mounts(request);
    TRY(std::optional<Targets> declared,
        list_declared_volumes(step.makes_containers() ? service.image_id : ""));
    for (const std::string& target : declared.value_or(Targets()))
      if (!find_at(request, {"HostConfig", "Tmpfs", target})) now.try_emplace(target, "", true);
    if (earlier.mounts.empty() && !earlier.run) earlier.mounts = find_mounts_of_removed_services(now);

    const bool starts = step.change && step.change->action != ContainerAction::kConnect;
    const bool borrows_mounts = !array_at(request, {"HostConfig", "VolumesFrom"}).empty();
    for (const auto& [target, mount] : now)
      if (mount.is_path() && mount.is_writable) record_inode(mount.source);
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
      if (next && *next == Mount{old.path, true} && has_vanished(earlier, target, old))
        plan_.ledger.inodes[mount.source] = kVanishedInode;
      TRYV(check_mount(service.name, earlier, target, old, now));
    }
    const Container* run =
        earlier.project.empty() ? earlier.run : find_predecessor_run(service.name, request);
    if (!has_data || borrows_mounts || !run || !declared) return {};
    return check_image(service, *run, *declared, in_file, now);
  }

  // The service of another project may be this one if it has run any version of the same image.
  const Container* find_predecessor_run(const std::string& service, const Json& request) const {
    const auto without_version = [](const std::string& image) {
      return image.substr(0, image.find_first_of(":@", image.rfind('/') + 1));
    };
    const Container& run = home_.predecessor_runs.at(service);
    return without_version(run.image) == without_version(string_at(request, {"Image"})) ? &run : nullptr;
  }

  // An image keeps its data in the volumes that it declares. Its container also inherits the anonymous ones
  // of other images, so the mounts do not show a change.
  Result<> check_image(const ResolvedService& service, const Container& run, const Targets& declared,
                       const Mounts& in_file, const Mounts& now) {
    if (run.image_id == service.image_id) return {};
    const auto is_implicit = [&in_file](const Mounts& mounts, const std::string& target) {
      return mounts.contains(target) && mounts.at(target).is_anonymous() && !in_file.contains(target);
    };
    TRY(const std::optional<Targets> before, list_declared_volumes(run.image_id));
    const auto was_declared = [&](const std::string& target) {
      return before ? before->contains(target) : is_implicit(run.sources, target);
    };
    for (const auto& [target, mount] : now) {
      if (!declared.contains(target) || was_declared(target)) continue;
      const bool was_mounted = run.sources.contains(target) && !run.sources.at(target).is_anonymous();
      if (is_implicit(now, target) && !was_mounted) {
        add(ConsequenceKind::kAbandonsData, service.name, target,
            "its new image declares a volume there, and may keep its data in that: mount a volume at that "
            "path",
            mount.source.empty() ? "nothing" : "older data");
        continue;
      }
      TRY(const Storage next, examine(mount));
      for (const auto& [former, source] : run.sources) {
        if (!was_declared(former) || declared.contains(former) || !now.contains(former)) continue;
        TRY(const Storage old, examine(source));
        if (old.has_data() && (!next.has_data() || is_older(next, old)))
          add(next.has_data() ? ConsequenceKind::kChangesData : ConsequenceKind::kAbandonsData, service.name,
              target, "its new image declares a volume there, and no longer at " + former,
              next.has_data() ? "older data" : "nothing");
      }
    }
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

  // Deleting the data of a removed project is the usual way to start afresh.
  bool is_reset(const Storage& old) const {
    return !old.has_data() && is_removed() && !may_be_unmounted(input_.machine, old.path);
  }

  bool is_removed() const { return !home_.is_deployed && home_.containers.empty(); }

  // A project that is present leaves a directory with data only if a person has chosen the new one.
  bool is_renamed(const Storage& old, const Storage& next) const {
    const PathMove move(home_.directory, home_.previous ? home_.previous->root : home_.directory,
                        release_.directory);
    const auto inode = home_.ledger.inodes.find(old.path);
    return (!is_removed() && move(old.path) == next.path) ||
           (inode != home_.ledger.inodes.end() && inode->second == disk_.target_status(next.path).inode);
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
    } else if (next.has_data() && had_data && !old.has_data()) {
      if (mount.is_writable && !is_reset(old) && !is_renamed(old, next))
        add(kChangesData, service, target,
            fmt::format("{} has vanished, or its disk is not mounted, and {} may not be a copy of it",
                        describe(mount), describe(*now)),
            "other data");
    } else if (next.has_data()) {
      if (is_older(next, old))
        add(kChangesData, service, target,
            fmt::format("{} is older than {}", describe(*now), describe(mount)), "older data");
    } else if (had_data) {
      add(mount.is_writable && !is_reset(old) ? kAbandonsData : kChangesData, service, target,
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
