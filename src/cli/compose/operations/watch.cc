#include "cli/compose/operations/watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include "base/fd.h"
#include "base/text.h"
#include "cli/compose/log_printer.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/subprocess.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "dockerfile/ignore.h"

namespace panal::compose {
namespace {

namespace fs = std::filesystem;
using Stamps =
    std::map<std::string, std::pair<fs::file_time_type, uintmax_t>>;  // files by their path below the rule's

constexpr auto kLook = std::chrono::milliseconds(500);
constexpr size_t kBiggestFile = 1 << 30;

Result<PathPatterns> patterns_of(const YamlNode* list) {
  PathPatterns out;
  if (!list) return out;
  for (const YamlNode& item : list->items) TRYV(out.add(item.text));
  return out;
}

/// What no container is told of: .git, the rule's `ignore`, and what a build would not see.
struct Left {
  PathPatterns ignored;   // below the rule's path
  PathPatterns included;  // empty: all
  std::string context;    // of the service's build; empty: it has none
  PathPatterns unbuilt;   // below the context
};

Result<Left> left_out(const YamlNode& service, const YamlNode& rule) {
  Left out;
  TRY(out.ignored, patterns_of(rule.find("ignore")));
  TRYV(out.ignored.add(".git"));
  TRY(out.included, patterns_of(rule.find("include")));
  const YamlNode* context = below(service, {"build", "context"});
  if (!context || !context->text.starts_with('/')) return out;
  const auto text = read_file(context->text + "/.dockerignore");
  if (!text) return out;
  out.context = context->text;
  TRY(out.unbuilt, PathPatterns::parse(*text));
  return out;
}

class Rule {
 public:
  Rule(std::string service, const YamlNode& rule, Left left)
      : service_(std::move(service)), rule_(rule), left_(std::move(left)) {
    stamps_ = look();
  }

  const std::string& service() const { return service_; }
  std::string action() const { return rule_.text_of("action"); }
  const YamlNode* hook() const { return rule_.find("exec"); }
  bool syncs_first() const { return is_on(rule_, "initial_sync"); }

  /// What is new, other or gone since the last call.
  std::set<std::string> changes() {
    Stamps now = look();
    std::set<std::string> out;
    for (const auto& [path, stamp] : now) {
      const auto before = stamps_.find(path);
      if (before == stamps_.end() || before->second != stamp) out.insert(path);
    }
    for (const auto& [path, stamp] : stamps_) {
      if (!now.contains(path)) out.insert(path);
    }
    stamps_ = std::move(now);
    return out;
  }
  std::set<std::string> all() const {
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
  // A rule for one file has it under the empty path.
  Stamps look() const {
    Stamps out;
    std::error_code error;
    const fs::path root = rule_.text_of("path");
    if (fs::is_regular_file(root, error))
      out[""] = {fs::last_write_time(root, error), fs::file_size(root, error)};
    fs::recursive_directory_iterator each(root, fs::directory_options::skip_permission_denied, error);
    for (; !error && each != fs::recursive_directory_iterator(); each.increment(error)) {
      const std::string path = each->path().lexically_relative(root).string();
      const bool is_left_out = is_left(path, *each);
      std::error_code gone;
      if (each->is_directory(gone)) {
        if (is_left_out && !left_.ignored.may_except_below(path) && !left_.unbuilt.may_except_below(path))
          each.disable_recursion_pending();
        continue;
      }
      const bool is_wanted = left_.included.empty() || left_.included.match(path);
      if (is_left_out || !is_wanted || !each->is_regular_file(gone)) continue;
      out[path] = {each->last_write_time(gone), each->file_size(gone)};
    }
    return out;
  }

  bool is_left(const std::string& path, const fs::path& whole) const {
    if (left_.ignored.match(path)) return true;
    const std::string built = left_.context.empty() ? "" : whole.lexically_relative(left_.context).string();
    return !built.empty() && !built.starts_with("..") && left_.unbuilt.match(built);
  }

  std::string service_;
  const YamlNode& rule_;
  Left left_;
  Stamps stamps_;
};

class Watcher {
 public:
  Watcher(Call& call, const Project& project) : call_(call), project_(project) {}

  Result<> handle(const Rule& rule, const std::set<std::string>& changes) {
    const std::string action = rule.action();
    if (action == "rebuild") return rebuild(rule.service());
    TRY(std::vector<Container> containers, containers_of_service(call_.api, project_.name, rule.service()));
    std::erase_if(containers, [](const Container& container) { return container.state != "running"; });
    for (const Container& container : containers) {
      if (action.starts_with("sync")) TRYV(sync(rule, changes, container));
      if (action == "sync+exec" && rule.hook()) {
        YamlNode hooks = YamlNode::list();
        hooks.items.push_back(*rule.hook());
        TRYV(run_hooks(call_.api, container, &hooks));
      }
      if (action.ends_with("restart")) {
        TRYV(post(call_.api, "/containers/" + container.id + "/restart"));
        tell("Container", container.name, "Restarted");
      }
    }
    return {};
  }

 private:
  Result<> rebuild(const std::string& service) {
    std::vector<std::string> flags;
    if (call_.args.on("quiet")) flags.emplace_back("--quiet");
    TRYV(ImageBuilds(call_, project_, flags).build(service));
    UpWish wish;
    wish.services = {service};
    wish.takes_dependencies = false;
    Up up(call_, project_, std::move(wish));
    TRYV(up.make());
    TRYV(up.start());
    if (call_.args.has("prune") && !call_.args.on("prune")) return {};
    // The image that stood here before has no name any more.
    const JsonObject replaced{{"dangling", JsonArray{"true"}},
                              {"label", JsonArray{Json(label::kProject + "=" + project_.name)}}};
    TRYV(post(call_.api, "/images/prune?filters=" + url_encode(dump(replaced))));
    return {};
  }

  Result<> sync(const Rule& rule, const std::set<std::string>& changes, const Container& container) {
    std::vector<PlacedFile> files;
    JsonArray removal{"rm", "-rf", "--"};
    for (const std::string& path : changes) {
      struct stat info{};
      if (::stat(rule.source_of(path).c_str(), &info) != 0) {
        removal.emplace_back(rule.target_of(path));
        continue;
      }
      TRY(std::string content, panal::read_file(rule.source_of(path), kBiggestFile));
      files.push_back({.path = rule.target_of(path),
                       .content = std::move(content),
                       .mode = info.st_mode & 0777,
                       .time = info.st_mtim.tv_sec});
    }
    if (!files.empty())
      TRYV(call_.api.call("PUT", "/containers/" + container.id + "/archive?path=/", archive_of(files)));
    if (removal.size() > 3) {
      TRY(const Json made, post(call_.api, "/containers/" + container.id + "/exec",
                                JsonObject{{"User", "0"}, {"Cmd", std::move(removal)}}));
      TRYV(post(call_.api, "/exec/" + str(made.at("Id")) + "/start", JsonObject{{"Detach", true}}));
    }
    const Printing turn;
    std::fprintf(stderr, "Syncing service \"%s\" after %zu changes were detected\n", rule.service().c_str(),
                 changes.size());
    return {};
  }

  Call& call_;
  const Project& project_;
};

}  // namespace

bool has_watched_files(const Project& project) {
  return std::ranges::any_of(project.section("services").entries, [](const YamlEntry& service) {
    return below(service.value, {"develop", "watch"}) != nullptr;
  });
}

static void tell_watch(const char* how) {
  const Printing turn;
  std::fprintf(stderr, "Watch %s\n", how);
}

Result<> watch_files(Call& call, const Project& project, const std::vector<std::string>& services,
                     const std::atomic<bool>& ends) {
  std::vector<Rule> rules;
  for (const YamlEntry& service : project.section("services").entries) {
    const bool is_wanted = services.empty() || std::ranges::find(services, service.key) != services.end();
    const YamlNode* all = below(service.value, {"develop", "watch"});
    if (!all || !is_wanted) continue;
    for (const YamlNode& rule : all->items) {
      TRY(Left left, left_out(service.value, rule));
      rules.emplace_back(service.key, rule, std::move(left));
    }
  }
  if (rules.empty())
    return fail(
        Code::kInvalid,
        "none of the selected services is configured for watch, consider setting a 'develop' section");
  Watcher watcher(call, project);
  for (const Rule& rule : rules) {
    if (rule.syncs_first()) TRYV(watcher.handle(rule, rule.all()));
  }
  tell_watch("enabled");
  while (!ends) {
    std::this_thread::sleep_for(kLook);
    for (Rule& rule : rules) {
      const std::set<std::string> changes = rule.changes();
      if (changes.empty()) continue;
      // A mistake in a file must not end the watch.
      if (const auto done = watcher.handle(rule, changes); !done)
        warn(rule.service() + ": " + done.error().message);
    }
  }
  return {};
}

void Watch::start() {
  ends_ = false;
  thread_ = std::thread([this] {
    if (const auto done = watch_files(call_, project_, call_.args.words, ends_); !done)
      warn(done.error().message);
  });
}

void Watch::stop() {
  if (!is_on()) return;
  ends_ = true;
  thread_.join();
}

}  // namespace panal::compose
