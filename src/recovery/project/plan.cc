#include "recovery/project/plan.h"
#include "recovery/node/mount_labels.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/backups/item_records.h"
#include "recovery/node/project_steps.h"
#include "recovery/project/release.h"
#include "recovery/restore/item_selection.h"
#include "recovery/restore/overlaps.h"
#include "recovery/state/item_users.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"

namespace panal::project_restore {
namespace {

using Copies = std::vector<const BackupItem*>;

bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

std::string format_time(WallTime time) { return rfc3339(std::chrono::floor<std::chrono::seconds>(time)); }

std::string resolve(const BackupItem& item) {
  return item.real_path.empty() ? item.host_path() : item.real_path;
}

class Planner {
 public:
  explicit Planner(const PlanInput& input)
      : input_(input), manifest_(input.manifest), project_(input.project), release_(state_.restored) {}

  Result<State> run() {
    state_.project = project_;
    state_.backup_id = manifest_.id;
    state_.backup_time = manifest_.time;
    TRYV(add_release());
    std::map<ItemPlace, Copies> places;
    for (const BackupItem& item : manifest_.items)
      if (item.kind == BackupKind::kImage)
        add_image(item);
      else if (is_mounted(item))
        places[place_of(item)].push_back(&item);
    Copies all;
    for (const auto& [place, copies] : places) all.insert(all.end(), copies.begin(), copies.end());
    TRY(included_, find_items(all, input_.request.included));
    TRY(excluded_, find_items(all, input_.request.excluded));
    for (const auto& [place, copies] : places) TRYV(add_item(copies));
    add_release_notes();
    keep_nested_items();
    return std::move(state_);
  }

 private:
  // ---- Nodes

  // Any node can claim a name, so only the ID or the machine counts, unless there is no choice.
  Result<std::string> find_present_node(const std::string& former_id, const std::string& name) const {
    const PresentNodes& nodes = input_.nodes;
    const auto former = std::ranges::find(manifest_.nodes, former_id, &BackupNode::id);
    std::vector<std::string> found;
    for (const auto& [id, node] : nodes)
      if (former != manifest_.nodes.end() && !node.machine.empty() && node.machine == former->machine &&
          node.survey)
        found.push_back(id);
    if (nodes.contains(former_id) && (nodes.at(former_id).survey || found.empty())) found = {former_id};
    if (nodes.size() == 1 && manifest_.nodes.size() <= 1) found = {nodes.begin()->first};
    if (found.size() != 1)
      return fail(Code::kConflict,
                  fmt::format("a part of the project was on {0}, which is gone: run \"panal backup "
                              "restore --node {0} --to-node NODE\"; after that, restore the items of an "
                              "earlier backup with --volume and --to-node",
                              name));
    return check_responds(found.front());
  }

  Result<std::string> check_responds(const std::string& id) const {
    if (!input_.nodes.contains(id))
      return fail(Code::kUnavailable, "a node of the project has left the swarm");
    const PresentNode& node = input_.nodes.at(id);
    if (!node.survey) return fail(wrap("node " + node.name, node.survey.error()));
    return id;
  }

  // ---- The release

  Result<> add_containers(const BackupNode& node) {
    TRY(const std::string records, select_containers(node.containers, project_));
    if (records.empty() || node.removed_after != WallTime{}) return {};
    TRY(const std::string id, find_present_node(node.id, node.name));
    TRY(auto saved, decode_json<StandaloneState>(records));
    // The project may have been stopped for the backup.
    if (std::ranges::none_of(saved.containers,
                             [](const auto& c) { return is_running(c.record.state.phase); }))
      for (StandaloneContainer& container : saved.containers)
        if (container.record.desired_state == DesiredState::kStopped)
          container.record.state.phase = Phase::kRunning;
    // A container that has failed by itself, as on a dead disk, is meant to run.
    for (StandaloneContainer& container : saved.containers)
      if (container.record.desired_state != DesiredState::kStopped && container.record.state.exit_code != 0)
        container.record.state.phase = Phase::kRunning;
    release_.containers[id] = encode_json(saved);
    TRY(mounts_[node.id], list_container_mounts(release_, id));
    const std::string& present = input_.nodes.at(id).survey->inventory.containers;
    for (const StandaloneContainer& container : saved.containers) {
      std::string directory =
          label_value(container.record.config.labels, "com.docker.compose.project.working_dir");
      if (directory.starts_with('/')) project_directories_.insert(std::move(directory));
      for (const StandaloneImage& image : container.images)
        images_.insert({node.id, image.has_reference ? image.reference : image.id});
      if (container.lacks_setup_files && !present.contains(container.record.id))
        incomplete_containers_.push_back(clean_path(container.record.name));
    }
    return {};
  }

  Result<> add_release() {
    for (const BackupNode& node : manifest_.nodes) TRYV(add_containers(node));
    if (input_.backup) TRYV(add_swarm_part(*input_.backup, project_, release_));
    if (release_.containers.empty() && release_.services.empty())
      return fail(
          Code::kNotFound,
          fmt::format("backup {} has no container or service of project {}: --at selects another backup, "
                      "and --volume restores data alone",
                      manifest_.id, project_));
    if (!input_.store && !release_.services.empty())
      return fail(Code::kConflict, "the project had swarm services, but this machine is in no swarm");
    if (!input_.store) release_ = {.containers = release_.containers};
    if (std::optional<ProjectHome>& home = release_.at_home.home) {
      TRY(home->node_id, find_present_node(home->node_id, home->hostname));
      home->machine_id = input_.nodes.at(home->node_id).machine;
    }
    return input_.store && input_.backup ? add_files() : Result<>{};
  }

  Result<> add_files() {
    for (const BackupNode& node : manifest_.nodes) {
      const BackupItem files = find_project_files(node);
      if (!files.has_copy() || !list_home_releases(*input_.backup, node).contains(project_)) continue;
      TRY(const std::string id, find_present_node(node.id, node.name));
      state_.files = {{files, id, input_.nodes.at(id).name}};
    }
    return {};
  }

  void add_image(const BackupItem& item) {
    const auto runs_it = [&item](const RecordedSpec& recorded) {
      return recorded.spec.task.container.image == item.name;
    };
    if (item.has_copy() && (item.is_node_image ? images_.contains({item.node_id, item.name})
                                               : std::ranges::any_of(release_.services, runs_it)))
      state_.images.push_back(item);
  }

  void add_release_notes() {
    for (RecordedSpec& recorded : release_.services) {
      ServiceSpec& spec = recorded.spec;
      if (spec.labels.erase(kFollowTagLabel) > 0)
        note("service {} loses the label {}, so its automatic updates pause until the next deployment",
             spec.name, kFollowTagLabel);
      if (!spec.task.container.image.contains("sha256:"))
        note("service {} has no pinned image, so it runs what {} names now, which may be a later build",
             spec.name, spec.task.container.image);
      for (const Mount& mount : spec.task.container.mounts)
        if (!mount.read_only && !mount.source.empty() && !mount.source.contains("{{"))
          note_if_uncovered(mount.source.starts_with('/') ? clean_absolute_path(mount.source) : mount.source);
    }
    for (const auto& [node_id, mounts] : mounts_)
      for (const auto& [name, is_writable] : mounts)
        if (is_writable) note_if_uncovered(name);
    if (input_.backup && input_.backup->stacks.contains(project_) &&
        input_.backup->stacks.at(project_).active_deployment())
      note("the backup was taken during a deployment of {}, so it may have parts of two releases", project_);
    if (!release_.at_home.home)
      for (const std::string& name : incomplete_containers_)
        note(
            "container {} will not start, because no backup has its inline configs: run \"compose up\" with "
            "the "
            "Compose file of that release afterwards",
            name);
    note(
        "the next deployment or \"compose up\" applies your Compose file again, so check its image tags "
        "first");
  }

  void note_if_uncovered(const std::string& name) {
    if (!covered_names_.insert(name).second || name.ends_with(".sock")) return;
    note("{} is not in the backup, and keeps its present data", name);
    staying_paths_.insert(name);
  }

  template <class... Args>
  void note(fmt::format_string<Args...> format, Args&&... args) {
    state_.notes.push_back(fmt::format(format, std::forward<Args>(args)...));
  }

  // ---- Items

  bool is_own(const Service* service) const { return stack_of(service->spec.labels) == project_; }
  bool is_own(const BackupOwner& owner) const {
    const auto is_named = [&owner](const RecordedSpec& recorded) {
      return recorded.spec.name == owner.service;
    };
    return owner.container.starts_with(project_ + "/") || std::ranges::any_of(release_.services, is_named);
  }

  // A service's other nodes may have volumes of the same name, which it has left behind.
  bool is_mounted(const BackupItem& item) const {
    if (mounts_.contains(item.node_id) && mounts_.at(item.node_id).contains(item.name)) return true;
    if (!input_.backup || item.loss == DataLoss::kNodeGone) return false;
    if (item.is_per_node() && !item.owners.empty() &&
        std::ranges::none_of(item.owners,
                             [this](const BackupOwner& owner) { return is_own(owner) && !owner.has_left; }))
      return false;
    return std::ranges::any_of(services_needing(*input_.backup, item),
                               [this](auto* service) { return is_own(service); });
  }

  bool is_shared(const BackupItem& item, const NodeReply& survey) const {
    return has_name(survey.shared_mounts, item.name) || has_name(survey.busy_mounts, item.name) ||
           (input_.store && !std::ranges::all_of(services_needing(*input_.store, item),
                                                 [this](auto* service) { return is_own(service); }));
  }

  // Such a host path has someone else's files, unless it is in the project's directory.
  bool is_only_read(const BackupItem& item) const {
    if (item.kind != BackupKind::kBind) return false;
    const auto contains_item = [&item](const std::string& dir) {
      return dir.starts_with('/') && is_within(item.name, dir);
    };
    const auto writes = [&](const Mount& mount) {
      return !mount.read_only && mount.type == "bind" && contains_item(clean_absolute_path(mount.source));
    };
    for (const RecordedSpec& recorded : release_.services)
      if (std::ranges::any_of(recorded.spec.task.container.mounts, writes)) return false;
    for (const auto& [node_id, mounts] : mounts_)
      for (const auto& [name, is_writable] : mounts)
        if (is_writable && contains_item(name)) return false;
    return std::ranges::none_of(project_directories_, contains_item);
  }

  // A task that ran elsewhere would start the earlier release on later data.
  Result<> check_can_run_services(const BackupItem& item, const std::string& node_id) const {
    if (!input_.backup || !input_.store || !item.is_per_node()) return {};
    const Node& node = *input_.store->node(node_id);
    for (const Service* service : services_needing(*input_.backup, item))
      if (is_own(service) && (!is_schedulable(node) || !satisfies_placement(service->spec.task, node)))
        return fail(Code::kConflict, fmt::format("the {} returns to {}, which cannot run service {}: make "
                                                 "that node active, and check the service's constraints",
                                                 item.description(), display_name(node), service->spec.name));
    return {};
  }

  // Only containers record the directory of their file. Without one, a relative path matches the end of a
  // source.
  bool has_name_in_file(const BackupItem& item, const std::string& name) const {
    if (!name.starts_with('.'))
      return item.name == project_ + "_" + name ||
             (label_value(item.labels, "com.docker.compose.project") == project_ &&
              label_value(item.labels, "com.docker.compose.volume") == name);
    if (project_directories_.empty()) return item.name.ends_with(clean_absolute_path(name));
    return std::ranges::any_of(project_directories_, [&](const std::string& directory) {
      return item.name == clean_absolute_path(directory + "/" + name);
    });
  }

  // An item's own name or ID comes before a name in the file.
  Result<std::set<const BackupItem*>> find_items(const Copies& all,
                                                 const std::vector<std::string>& names) const {
    std::set<const BackupItem*> items;
    for (const std::string& name : names) {
      const std::string exact = name.starts_with('/') ? clean_absolute_path(name) : name;
      Copies found;
      for (const BackupItem* item : all)
        if (item->id == name || item->name == exact) found.push_back(item);
      if (found.empty())
        std::ranges::copy_if(all, std::back_inserter(found),
                             [&](const BackupItem* item) { return has_name_in_file(*item, name); });
      if (found.empty())
        return fail(Code::kNotFound,
                    fmt::format("project {} has no item {} in backup {}", project_, name, manifest_.id));
      for (const BackupItem* item : found)
        if (item->name != found.front()->name)
          return fail(Code::kInvalid, fmt::format("{} may mean {} or {}: use the full name", name,
                                                  found.front()->name, item->name));
      items.insert(found.begin(), found.end());
    }
    return items;
  }

  std::string explain_choice(const BackupItem& lost, const BackupItem* current) const {
    std::string text = fmt::format("the {} on {} {} before backup {}. Choose its data:", lost.description(),
                                   lost.node, describe(lost.loss), manifest_.id);
    const BackupSummary* earlier = nullptr;
    for (const BackupSummary& backup : input_.backups)
      if (!backup.is_foreign && backup.time <= lost.copy.time) earlier = &backup;
    if (earlier)
      text +=
          fmt::format(" --at {} returns the whole project to {};", earlier->id, format_time(earlier->time));
    text += fmt::format(" --include {} takes its last copy, of {}", lost.id, format_time(lost.copy.time));
    if (current)
      text += fmt::format(
          "; --include {} takes what was in its place afterwards, which may have been initialized again",
          current->id);
    return text;
  }

  // A backup's ID asks for the data of that moment.
  Result<const BackupItem*> choose_copy(const Copies& copies) {
    const BackupItem *current = nullptr, *lost = nullptr, *newest = copies.front();
    for (const BackupItem* item : copies) {
      if (has_name(input_.request.included, item->id)) return item;
      if (!item->has_vanished()) current = item;
      if (item->is_lost() && item->has_data() && (!lost || lost->copy.time < item->copy.time)) lost = item;
      if (newest->copy.time < item->copy.time) newest = item;
    }
    if (lost && input_.request.backup_id.empty())
      return fail(Code::kConflict, explain_choice(*lost, current));
    if (lost && current)
      note("the backup also has the last copy of the {} that {}, which --include {} selects",
           lost->description(), describe(lost->loss), lost->id);
    return current ? current : newest;
  }

  Result<std::string> find_destination(const BackupItem& item) const {
    const ClusterVolume* volume = input_.store && item.kind == BackupKind::kClusterVolume
                                      ? input_.store->volume_by_name(item.name)
                                      : nullptr;
    if (!volume || volume->primary.empty()) return find_present_node(item.node_id, item.node);
    const Node* primary = input_.store->node(volume->primary);
    if (!primary || primary->state == NodeState::kDown)
      return fail(Code::kUnavailable, explain_lost_primary(item.name));
    return check_responds(volume->primary);
  }

  Result<> add_item(const Copies& copies) {
    const BackupItem& first = *copies.front();
    covered_names_.insert(first.name);
    bool is_included = false, is_excluded = false;
    for (const BackupItem* copy : copies) {
      is_included |= included_.contains(copy);
      is_excluded |= excluded_.contains(copy);
    }
    if (is_excluded) {
      staying_paths_.insert(resolve(first));
      return {};
    }
    TRY(const std::string node_id, find_destination(first));
    const PresentNode& node = input_.nodes.at(node_id);
    const bool is_lost = std::ranges::any_of(copies, &BackupItem::is_lost);
    const char* reason = is_shared(first, *node.survey)    ? "others use it"
                         : !is_lost && is_only_read(first) ? "the project only reads it"
                                                           : nullptr;
    if (reason && !is_included) {
      note("{0} keeps its present data, because {1}; --include {0} restores it", first.name, reason);
      staying_paths_.insert(resolve(first));
      return {};
    }
    TRYV(check_can_run_services(first, node_id));
    for (const auto& [path, container] : node.survey->writers)
      if (!is_included && !resolve(first).empty() && is_within(resolve(first), path))
        return fail(
            Code::kConflict,
            fmt::format("container {} can write to {} on {}: stop it, or accept that with --include {}",
                        container, first.name, node.name, first.name));
    if (has_name(node.survey->busy_mounts, first.name))
      return fail(Code::kConflict, fmt::format("a container outside the project is using {} on {}: stop it",
                                               first.name, node.name));

    TRY(const BackupItem* item, choose_copy(copies));
    if (!item->has_copy() || (!item->error.empty() && !is_included))
      return fail(
          Code::kConflict,
          fmt::format(
              "backup {0} has failed to copy {1} ({2}): --at selects another backup, {3}and --exclude "
              "{1} keeps the present data",
              manifest_.id, item->name, item->error,
              item->has_copy() ? "--include " + item->name + " takes its earlier copy, " : ""));
    if (!item->copy.warning.empty()) note("{}: {}", item->name, item->copy.warning);
    state_.items.push_back({*item, node_id, node.name});
    return {};
  }

  // Two paths may lead to one directory. One that is below a restored directory returns with that, unless it
  // is restored by itself, a note says that it stays, or others use it.
  void keep_nested_items() {
    std::set<std::pair<std::string, std::string>> seen;
    std::erase_if(state_.items, [&](const PlacedItem& placed) {
      return !placed.item.host_path().empty() && !seen.insert({placed.node_id, resolve(placed.item)}).second;
    });
    for (PlacedItem& outer : state_.items) {
      const NodeReply& survey = *input_.nodes.at(outer.node_id).survey;
      // Returns whether it has added the path.
      const auto keep = [&outer](const std::string& path) {
        for (const std::string& root : {resolve(outer.item), outer.item.host_path()})
          if (!root.empty() && path.starts_with(root + "/") &&
              !has_name(outer.kept_paths, path.substr(root.size() + 1))) {
            outer.kept_paths.push_back(path.substr(root.size() + 1));
            return true;
          }
        return false;
      };
      for (const auto& [node_id, path] : seen)
        if (node_id == outer.node_id) keep(path);
      for (const std::string& path : staying_paths_) keep(path);
      std::vector<std::string> others = survey.shared_mounts;
      others.insert(others.end(), survey.busy_mounts.begin(), survey.busy_mounts.end());
      for (const auto& [path, container] : survey.writers) others.push_back(path);
      for (const std::string& path : others)
        if (keep(path)) note("{} keeps its present data, because others use it", path);
    }
  }

  const PlanInput& input_;
  const BackupManifest& manifest_;
  const std::string& project_;
  State state_;
  ProjectRelease& release_;
  // By the ID of the node in the backup.
  std::map<std::string, std::map<std::string, bool>> mounts_;
  std::set<std::pair<std::string, std::string>> images_;
  std::set<const BackupItem*> included_, excluded_;
  std::set<std::string> covered_names_, staying_paths_;
  std::set<std::string> project_directories_;
  std::vector<std::string> incomplete_containers_;
};

}  // namespace

Result<State> plan_restore(const PlanInput& input) { return Planner(input).run(); }

}  // namespace panal::project_restore
