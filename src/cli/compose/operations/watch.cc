#include "cli/compose/operations/watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include "base/fd.h"
#include "base/text.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/local_files.h"
#include "cli/compose/output/log_printer.h"
#include "client/images.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "dockerfile/ignore.h"

namespace panal::compose {
namespace {

namespace fs = std::filesystem;
// The modification time and size of each file, by its path relative to the rule's path. A directory has the
// same stamp for as long as it exists.
using FileStamps = std::map<std::string, std::pair<fs::file_time_type, uintmax_t>>;

constexpr auto kScanInterval = std::chrono::milliseconds(500);
constexpr size_t kMaxSyncedFileBytes = 1 << 30;

Result<PathPatterns> parse_watch_patterns(const YamlNode& rule, std::string_view field) {
  PathPatterns out;
  for (const YamlNode& item : field_or_empty(rule, field).items) TRYV(out.add(item.text));
  return out;
}

// Selects the files that a rule watches. It excludes .git, the rule's `ignore` patterns and the build
// context's .dockerignore patterns.
struct WatchFilter {
  PathPatterns ignored;       // relative to the rule's path
  PathPatterns included;      // empty includes everything
  std::string context;        // the build context, or empty
  PathPatterns dockerignore;  // relative to the build context
};

Result<WatchFilter> make_watch_filter(const YamlNode& service, const YamlNode& rule) {
  WatchFilter out;
  TRY(out.ignored, parse_watch_patterns(rule, "ignore"));
  TRYV(out.ignored.add(".git"));
  TRY(out.included, parse_watch_patterns(rule, "include"));
  const YamlNode* context = find_path(service, {"build", "context"});
  // Only a local build context, whose path is absolute, has a .dockerignore file to read.
  if (!context || !context->text.starts_with('/')) return out;
  const auto text = read_project_file(context->text + "/.dockerignore");
  if (!text) return out;
  out.context = context->text;
  TRY(out.dockerignore, PathPatterns::parse(*text));
  return out;
}

// One entry of a service's `develop.watch` list, with the state of its files at the last scan.
class WatchRule {
 public:
  WatchRule(std::string service, const YamlNode& rule, WatchFilter filter)
      : service_(std::move(service)), rule_(rule), filter_(std::move(filter)) {
    stamps_ = scan();
  }

  const std::string& service() const { return service_; }
  std::string action() const { return rule_.text_of("action"); }
  const YamlNode* hook() const { return rule_.find("exec"); }
  bool has_initial_sync() const { return is_enabled(rule_, "initial_sync"); }

  // Returns the files that were added, modified or deleted since the last call.
  std::set<std::string> poll_changes() {
    FileStamps current = scan();
    std::set<std::string> out;
    for (const auto& [path, stamp] : current) {
      const auto previous = stamps_.find(path);
      if (previous == stamps_.end() || previous->second != stamp) out.insert(path);
    }
    for (const auto& [path, stamp] : stamps_) {
      if (!current.contains(path)) out.insert(path);
    }
    stamps_ = std::move(current);
    return out;
  }
  std::set<std::string> all_files() const {
    std::set<std::string> out;
    for (const auto& [path, stamp] : stamps_) out.insert(path);
    return out;
  }
  std::string source_of(const std::string& path) const {
    return rule_.text_of("path") + (path.empty() ? "" : "/" + path);
  }
  std::string target_of(const std::string& path) const {
    return rule_.text_of("target") + (path.empty() ? "" : "/" + path);
  }

 private:
  // Returns the stamps of all files that the rule watches. If the rule's path is a regular file, its key is
  // the empty string.
  FileStamps scan() const {
    FileStamps out;
    std::error_code error;
    const fs::path root = rule_.text_of("path");
    if (fs::is_regular_file(root, error))
      out[""] = {fs::last_write_time(root, error), fs::file_size(root, error)};
    fs::recursive_directory_iterator entry(root, fs::directory_options::skip_permission_denied, error);
    for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
      const std::string path = entry->path().lexically_relative(root).string();
      const bool excluded = is_excluded(path, *entry);
      std::error_code ignored_error;
      const bool is_included = filter_.included.empty() || filter_.included.matches(path);
      if (entry->is_directory(ignored_error)) {
        if (!excluded && is_included && action().starts_with("sync")) out[path] = {};
        // An excluded directory is still scanned if a "!" pattern may include a file in it.
        if (excluded && !filter_.ignored.may_include_descendant(path) &&
            !filter_.dockerignore.may_include_descendant(path_in_context(*entry)))
          entry.disable_recursion_pending();
        continue;
      }
      if (excluded || !is_included || !entry->is_regular_file(ignored_error)) continue;
      out[path] = {entry->last_write_time(ignored_error), entry->file_size(ignored_error)};
    }
    return out;
  }

  // Returns the path relative to the build context, as the .dockerignore patterns need it, or an empty string
  // if the path is outside the context.
  std::string path_in_context(const fs::path& full_path) const {
    const std::string path =
        filter_.context.empty() ? "" : full_path.lexically_relative(filter_.context).string();
    return path.starts_with("..") ? "" : path;
  }

  bool is_excluded(const std::string& path, const fs::path& full_path) const {
    if (filter_.ignored.matches(path)) return true;
    const std::string context_path = path_in_context(full_path);
    return !context_path.empty() && filter_.dockerignore.matches(context_path);
  }

  std::string service_;
  const YamlNode& rule_;
  WatchFilter filter_;
  FileStamps stamps_;
};

class WatchActions {
 public:
  WatchActions(const Context& ctx, const Project& project, const WatchOptions& options)
      : ctx_(ctx), project_(project), options_(options) {}

  Result<> handle(const WatchRule& rule, const std::set<std::string>& changes) {
    // The actions are rebuild, restart, sync, sync+restart and sync+exec.
    const std::string action = rule.action();
    if (action == "rebuild") return rebuild(rule.service());
    TRY(std::vector<ProjectContainer> containers,
        list_service_containers(ctx_, project_.name, rule.service()));
    std::erase_if(containers, [](const ProjectContainer& container) { return !container.is_running(); });
    for (const ProjectContainer& container : containers) {
      if (action.starts_with("sync")) TRYV(sync(rule, changes, container));
      if (action == "sync+exec" && rule.hook()) TRYV(run_hook(ctx_, container, *rule.hook()));
      if (action.ends_with("restart")) {
        TRYV(ctx_.client.containers().restart(container.id));
        ctx_.report("Container", container.name, "Restarted");
      }
    }
    return {};
  }

 private:
  // Builds the service's image, recreates the containers that are then outdated, and starts the service.
  Result<> rebuild(const std::string& service) {
    TRYV(ImageBuilder(ctx_, project_, quiet_build_flags(options_.quiet_build)).build(service));
    Converger converger(ctx_, project_, {.services = {service}, .include_dependencies = false});
    TRYV(converger.create_resources());
    TRYV(converger.start());
    if (!options_.prune) return {};
    // The rebuild has left the previous image dangling.
    TRYV(ctx_.client.images().prune(project_filter(project_.name).add("dangling", "true")));
    return {};
  }

  // Copies the changed files into the container, and deletes those that no longer exist locally.
  Result<> sync(const WatchRule& rule, const std::set<std::string>& changes,
                const ProjectContainer& container) {
    std::vector<InjectedFile> files;
    JsonArray removal{"rm", "-rf", "--"};
    for (const std::string& path : changes) {
      struct stat info{};
      if (::stat(rule.source_of(path).c_str(), &info) != 0) {
        removal.emplace_back(rule.target_of(path));
        continue;
      }
      if (S_ISDIR(info.st_mode)) {
        // Other directories are created with their files, and an existing one must keep its owner and mode.
        std::error_code error;
        if (fs::is_empty(rule.source_of(path), error) &&
            !ctx_.client.containers().stat_path(container.id, rule.target_of(path)))
          files.push_back({.path = rule.target_of(path),
                           .mode = info.st_mode & 0777,
                           .mtime = info.st_mtim.tv_sec,
                           .is_directory = true});
        continue;
      }
      TRY(std::string content, panal::read_file(rule.source_of(path), kMaxSyncedFileBytes));
      files.push_back({.path = rule.target_of(path),
                       .content = std::move(content),
                       .mode = info.st_mode & 0777,
                       .mtime = info.st_mtim.tv_sec});
    }
    TRYV(copy_into_container(ctx_, container.id, files));
    // The first three elements are "rm -rf --", so further ones are deleted files. The command runs as root.
    if (removal.size() > 3) {
      TRY(const std::string exec,
          ctx_.client.execs().create(container.id, {{"User", "0"}, {"Cmd", std::move(removal)}}));
      TRYV(ctx_.client.execs().start_detached(exec));
    }
    const OutputLock output_lock;
    std::fprintf(stderr, "Syncing service \"%s\" after %zu changes were detected\n", rule.service().c_str(),
                 changes.size());
    return {};
  }

  const Context& ctx_;
  const Project& project_;
  const WatchOptions& options_;
};

}  // namespace

bool has_watched_files(const Project& project) {
  return std::ranges::any_of(project.section("services").entries, [](const YamlEntry& service) {
    return find_path(service.value, {"develop", "watch"}) != nullptr;
  });
}

Result<> watch_files(const Context& ctx, const Project& project, const WatchOptions& options,
                     const std::atomic<bool>& stop_requested) {
  const std::vector<std::string>& services = options.services;
  std::vector<WatchRule> rules;
  for (const YamlEntry& service : project.section("services").entries) {
    const bool is_included = services.empty() || std::ranges::find(services, service.key) != services.end();
    const YamlNode* watch_rules = find_path(service.value, {"develop", "watch"});
    if (!watch_rules || !is_included) continue;
    for (const YamlNode& rule : watch_rules->items) {
      TRY(WatchFilter filter, make_watch_filter(service.value, rule));
      rules.emplace_back(service.key, rule, std::move(filter));
    }
  }
  if (rules.empty())
    return fail(
        Code::kInvalid,
        "none of the selected services is configured for watch, consider setting a 'develop' section");
  WatchActions actions(ctx, project, options);
  for (const WatchRule& rule : rules) {
    if (rule.has_initial_sync()) TRYV(actions.handle(rule, rule.all_files()));
  }
  {
    const OutputLock output_lock;
    std::fputs("Watch enabled\n", stderr);
  }
  while (!stop_requested) {
    std::this_thread::sleep_for(kScanInterval);
    for (WatchRule& rule : rules) {
      const std::set<std::string> changes = rule.poll_changes();
      if (changes.empty()) continue;
      // An error, such as a failed build, must not end the watch.
      if (const auto result = actions.handle(rule, changes); !result)
        warn(rule.service() + ": " + result.error().message);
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
