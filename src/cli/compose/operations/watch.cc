#include "cli/compose/operations/watch.h"

#include <algorithm>
#include <cstdio>
#include <deque>

#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/file_sync.h"
#include "cli/compose/operations/lifecycle.h"
#include "client/images.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

constexpr auto kScanInterval = std::chrono::milliseconds(500);

void print_watch_message(const std::string& text) {
  const OutputLock output_lock;
  std::fprintf(stderr, "%s\n", text.c_str());
}

const std::vector<YamlNode>& watch_rules_of(const YamlNode& service) {
  return field_or_empty(field_or_empty(service, "develop"), "watch").items;
}

// Performs the action of one rule whenever its files change.
class RuleWatcher {
 public:
  RuleWatcher(const Context& ctx, const Project& project, const WatchOptions& options, WatchRule rule)
      : ctx_(ctx), project_(project), options_(options), rule_(std::move(rule)), sync_(ctx, rule_) {}
  RuleWatcher(const RuleWatcher&) = delete;
  RuleWatcher& operator=(const RuleWatcher&) = delete;

  const std::string& service() const { return rule_.service(); }

  // Performs the initial sync. Without one, it only reports the bind mounts that the rule leaves alone.
  Result<> start() {
    if (!rule_.syncs()) return {};
    TRY(std::vector<ProjectContainer> containers, list_containers());
    if (!rule_.has_initial_sync()) return sync(containers, {});
    TRYV(sync(containers, {.updated = rule_.all_files()}));
    std::erase_if(containers, [](const ProjectContainer& container) { return !container.is_running(); });
    return reload(containers);
  }

  Result<> poll() {
    const FileChanges changes = rule_.poll_changes();
    if (changes.empty() && !sync_.has_postponed_deletions()) return {};
    if (rule_.rebuilds()) return rebuild();
    // Stopped containers count, too: the change may correct what has made the service exit.
    TRY(const std::vector<ProjectContainer> containers, list_containers());
    if (!changes.empty() && rule_.syncs()) TRYV(sync(containers, changes));
    if (!changes.empty()) TRYV(reload(containers));
    return sync_.apply_postponed_deletions(containers);
  }

 private:
  Result<std::vector<ProjectContainer>> list_containers() const {
    return list_service_containers(ctx_, project_.name, service());
  }

  Result<> sync(const std::vector<ProjectContainer>& containers, const FileChanges& changes) {
    size_t count = 0;
    for (const ProjectContainer& container : containers) {
      TRY(const size_t applied, sync_.apply(container, changes));
      count = std::max(count, applied);
    }
    if (count > 0)
      print_watch_message(
          fmt::format("Syncing service \"{}\" after {} changes were detected", service(), count));
    return {};
  }

  // Runs the rule's command or restarts the containers, if its action includes that.
  Result<> reload(const std::vector<ProjectContainer>& containers) const {
    for (const ProjectContainer& container : containers)
      if (rule_.hook() && container.is_running()) TRYV(run_hook(ctx_, container, *rule_.hook()));
    if (!rule_.restarts() || containers.empty()) return {};
    for (const ProjectContainer& container : containers) {
      ctx_.report("Container", container.name, "Restarting");
      TRYV(ctx_.client.containers().restart(container.id));
      ctx_.report("Container", container.name, "Restarted");
    }
    print_watch_message("service(s) [\"" + service() + "\"] restarted");
    return {};
  }

  // Builds the service's image and replaces its containers, even if the image is the same.
  Result<> rebuild() const {
    Converger converger(ctx_, project_,
                        {.services = {service()},
                         .include_dependencies = false,
                         .recreate = RecreatePolicy::kAlways,
                         .images = {.force_build = true, .quiet_build = options_.quiet_build}});
    TRYV(converger.create_resources());
    TRYV(converger.start());
    if (!options_.prune) return {};
    // The rebuild has left the previous image dangling.
    TRYV(ctx_.client.images().prune(project_filter(project_.name).add("dangling", "true")));
    return {};
  }

  const Context& ctx_;
  const Project& project_;
  const WatchOptions& options_;
  WatchRule rule_;
  FileSync sync_;  // refers to rule_
};

}  // namespace

std::unexpected<Error> no_watched_service_error() {
  return fail(Code::kInvalid,
              "none of the selected services is configured for watch, consider setting a 'develop' section");
}

bool has_watched_files(const Project& project) {
  return std::ranges::any_of(project.section("services").entries, [](const YamlEntry& service) {
    return find_path(service.value, {"develop", "watch"}) != nullptr;
  });
}

Result<std::set<std::string>> select_watched_services(const Project& project,
                                                      const std::vector<std::string>& names) {
  std::set<std::string> out;
  for (const YamlEntry& service : project.section("services").entries) {
    if (!names.empty() && std::ranges::count(names, service.key) == 0) continue;
    for (const YamlNode& rule : watch_rules_of(service.value)) {
      TRYV(WatchRule::validate(service, rule));
      out.insert(service.key);
    }
  }
  return out;
}

Result<> watch_files(const Context& ctx, const Project& project, const WatchOptions& options,
                     const std::atomic<bool>& stop_requested) {
  TRY(const std::set<std::string> services, select_watched_services(project, options.services));
  if (services.empty()) return no_watched_service_error();
  std::deque<RuleWatcher> watchers;
  for (const YamlEntry& service : project.section("services").entries) {
    if (!services.contains(service.key)) continue;
    for (const YamlNode& definition : watch_rules_of(service.value)) {
      TRY(WatchRule rule, WatchRule::create(service, definition));
      watchers.emplace_back(ctx, project, options, std::move(rule));
    }
  }
  for (RuleWatcher& watcher : watchers) TRYV(watcher.start());
  print_watch_message("Watch enabled");
  while (!stop_requested) {
    std::this_thread::sleep_for(kScanInterval);
    for (RuleWatcher& watcher : watchers) {
      // An error, such as a failed build, must not end the watch.
      if (const auto result = watcher.poll(); !result)
        warn(watcher.service() + ": " + result.error().message);
    }
  }
  return {};
}

void BackgroundWatch::start() {
  stop_requested_ = false;
  thread_ = std::thread([this] {
    if (const auto result = watch_files(ctx_, project_, options_, stop_requested_); !result)
      warn(result.error().message);
  });
}

void BackgroundWatch::stop() {
  if (!is_running()) return;
  stop_requested_ = true;
  thread_.join();
}

}  // namespace panal::compose
