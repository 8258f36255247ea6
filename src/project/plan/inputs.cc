#include "project/plan/inputs.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "project/model/requests.h"
#include "project/plan/files.h"

namespace panal::project {

bool is_source_replaced(const Disk& disk, const Container& container, const std::string& target) {
  if (!container.is_running() || !container.sources.contains(target)) return false;
  const FileStatus mounted = disk.status_in(container.root(), target);
  const FileStatus source = disk.target_status(container.sources.at(target).source);
  return container.sources.at(target).is_path() && mounted.exists() && source.exists() &&
         !mounted.is_same(source);
}

bool has_unusable_mount_point(const PlanInput& input, const Plan& plan, const Container& container) {
  const Disk& disk = input.machine.disk;
  return std::ranges::any_of(container.sources, [&](const auto& entry) {
    if (!is_within(entry.second.source, input.goal.release.root)) return false;
    const std::string path = resolve_planned_links(input, plan, entry.second.source);
    const auto read_link = std::bind_front(&Disk::read_link, &disk);
    const bool loses_link = resolve_links(input.goal.release.root, path, read_link) != path;
    const FileStatus point = disk.status_in(container.writable_layer(), entry.first),
                     source = loses_link ? FileStatus() : disk.status(path);
    const bool changes = plan.files.contains(path) && plan.files.at(path).is_change();
    // An absent source would become a directory, so a running container is better off as it is.
    const bool is_left_alone = !changes && !loses_link && !source.exists() && container.is_running();
    if (!point.exists() || is_left_alone) return false;
    return point.is_directory() ==
           (changes ? !plan.files.at(path).after.empty() : source.exists() && !source.is_directory());
  });
}

namespace {

class InputComparison {
 public:
  InputComparison(const PlanInput& input, const ResolvedService& service, const Container* running,
                  const std::vector<std::string>& writable, Plan& plan)
      : input_(input),
        disk_(input.machine.disk),
        running_(running),
        writable_(writable),
        plan_(plan),
        is_recorded_(plan.ledger.inputs.contains(service.name)),
        recorded_(plan.ledger.inputs[service.name]) {
    // A container that mounts the whole host, such as a monitor, does not depend on the project's files.
    for (const auto& [target, mount] : list_mounts(parse_request(service.request)))
      if (is_within(mount.source, input.goal.release.root)) compare_mount(target, mount);
  }

  InputChange result() && { return std::move(out_); }

 private:
  bool is_writable(const std::string& path) const {
    return std::ranges::any_of(writable_, std::bind_front(is_within, path));
  }

  void compare_mount(const std::string& target, const Mount& mount) {
    std::vector<std::string> links;
    const std::string source = resolve_planned_links(input_, plan_, mount.source, &links);
    std::map<std::string, bool> paths;  // whether it was found by listing the mount
    const bool is_file = !disk_.target_status(source).is_directory();
    for (const std::string& path :
         is_file || !is_writable(source) ? list_small_files(disk_, source) : std::vector<std::string>())
      if (path == source || !is_writable(path)) paths[path] = !is_writable(path);
    for (const std::string& path : list_below(plan_.files, source))
      if (plan_.ledger.files.contains(path) || plan_.files.at(path).is_change()) paths.try_emplace(path);
    for (const std::string& path : list_below(recorded_, source)) paths.try_emplace(path);
    for (const std::string& path : links) paths.try_emplace(path);

    // No container can replace the source of its own mount.
    const bool is_recreated =
        !disk_.exists(source) &&
        std::ranges::any_of(list_below(plan_.files, source),
                            [this](const std::string& path) { return !plan_.files.at(path).after.empty(); });
    const bool is_replaced = running_ && (is_recreated || is_source_replaced(disk_, *running_, target));
    for (const auto& [path, is_listed] : paths) compare_file(path, is_listed, path == source);
    if (is_replaced && (is_writable(source) || !paths.contains(source))) add_unrecorded_change(source);
  }

  // A reboot or Compose may have started the container since the ledger has recorded its inputs, and a
  // container has what it has written itself.
  bool has_started_with_replaced(const std::string& path) const {
    if (!running_ || !plan_.files.contains(path) || !plan_.files.at(path).is_change()) return false;
    const FileStatus status = disk_.status(disk_.exists(path) ? path : compose::parent_dir(path));
    return is_writable(path) || !status.exists() || status.modified <= running_->started;
  }

  void compare_file(const std::string& path, bool is_listed, bool is_mounted_by_name) {
    const std::string after = read_planned_version(disk_, plan_, path);
    if (!after.empty()) out_.versions[path] = after;
    const bool is_newer = running_ && disk_.status(path).modified > running_->started;
    if (!recorded_.contains(path)) {
      const std::string before = plan_.files.contains(path) ? plan_.files.at(path).before : after;
      recorded_[path] = is_recorded_ && is_listed ? "" : before;
      if (!is_recorded_ && is_listed && is_newer) add_unrecorded_change(path);
    }
    if (recorded_.at(path) == after && has_started_with_replaced(path))
      recorded_[path] = plan_.files.at(path).before;
    if (recorded_.at(path) == after || !running_) return;
    const bool is_deployed =
        (plan_.files.contains(path) && plan_.files.at(path).is_change()) ||
        (plan_.ledger.files.contains(path) && plan_.ledger.files.at(path).version == after);
    if (is_deployed || !is_writable(path))
      out_.changed.push_back(path);
    else if (is_mounted_by_name && is_newer)
      plan_.warnings.push_back(fmt::format(
          "{0} has changed, but {1} may have written it, and keeps running. To apply an edit, run \"panal "
          "restart {1}\", or mount the file with :ro",
          path, running_->name));
  }

  // An adoption restarts nothing.
  void add_unrecorded_change(const std::string& path) {
    if (input_.home.is_deployed)
      out_.changed.push_back(path);
    else
      plan_.warnings.push_back(
          fmt::format("{1} has changed since {0} started: to apply that, run \"panal restart {0}\"",
                      running_->name, path));
  }

  const PlanInput& input_;
  const Disk& disk_;
  const Container* const running_;
  const std::vector<std::string>& writable_;
  Plan& plan_;
  const bool is_recorded_;
  FileVersions& recorded_;
  InputChange out_;
};

}  // namespace

InputChange compare_inputs(const PlanInput& input, const ResolvedService& service,
                           const std::vector<const Container*>& kept,
                           const std::vector<std::string>& writable, Plan& plan) {
  const auto running = std::ranges::find_if(kept, &Container::is_active);
  return InputComparison(input, service, running == kept.end() ? nullptr : *running, writable, plan).result();
}

}  // namespace panal::project
