#include "cli/system/prune.h"

#include <cstdio>

#include "cli/container/list.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr Flag kFlags[] = {
    {"filter", 0, Kind::kFilter,
     "Remove only objects that match this filter (KEY=VALUE), such as label=env=test"},
    {"force", 'f', Kind::kSwitch, "Skip the confirmation prompt"},
};

struct PruneKind {
  const char *path, *title, *deleted;
};

/// With the filters of --filter and those of the settings.
std::string filter_part(const Session& s, std::initializer_list<std::pair<const char*, const char*>> more) {
  Args args = s.args;
  const Flag filter{"filter", 0, Kind::kFilter, ""};
  for (const auto& setting : array_at(s.config.values(), {"pruneFilters"})) args.add(filter, str(setting));
  for (const auto& [key, value] : more) args.add(filter, std::string(key) + "=" + value);
  const std::string filters = filters_of(args);
  return filters.empty() ? "" : "?filters=" + filters;
}

void print_deleted(const Json& answer, const PruneKind& kind) {
  const auto& deleted = array_at(answer, {kind.deleted});
  if (deleted.empty()) return;
  std::printf("%s\n", kind.title);
  for (const auto& item : deleted) {
    const std::string untagged = text_at(item, {"Untagged"}), gone = text_at(item, {"Deleted"});
    const std::string text = !untagged.empty() ? "untagged: " + untagged
                             : !gone.empty()   ? "deleted: " + gone
                                               : str(item);
    std::printf("%s\n", harmless(text).c_str());
  }
  std::puts("");
}

/// Bytes that are free again.
Result<int64_t> prune(Session& s, const PruneKind& kind,
                      std::initializer_list<std::pair<const char*, const char*>> filters) {
  TRY(const Json answer, s.engine.post(kind.path + filter_part(s, filters)));
  print_deleted(answer, kind);
  return number_at(answer, {"SpaceReclaimed"});
}

constexpr PruneKind kContainers = {"/containers/prune", "Deleted Containers:", "ContainersDeleted"};
constexpr PruneKind kImages = {"/images/prune", "Deleted Images:", "ImagesDeleted"};
constexpr PruneKind kNetworks = {"/networks/prune", "Deleted Networks:", "NetworksDeleted"};
constexpr PruneKind kVolumes = {"/volumes/prune", "Deleted Volumes:", "VolumesDeleted"};
constexpr PruneKind kBuilds = {"/build/prune", "Deleted build cache objects:", "CachesDeleted"};

bool may(const Session& s, const std::string& warning) {
  return s.args.on("force") || confirmed("WARNING! " + warning + "\nAre you sure you want to continue?");
}

int say_space(int64_t bytes) {
  std::printf("Total reclaimed space: %s\n", size_text(static_cast<double>(bytes), 4).c_str());
  return 0;
}

}  // namespace

Flags prune_flags() { return kFlags; }

Result<int> prune_containers(Session& s) {
  if (!may(s, "This will remove all stopped containers.")) return 0;
  TRY(const int64_t bytes, prune(s, kContainers, {}));
  return say_space(bytes);
}

Result<int> prune_images(Session& s) {
  const bool all = s.args.on("all");
  if (!may(s, all ? "This will remove all images without at least one container associated to them."
                  : "This will remove all dangling images."))
    return 0;
  TRY(const int64_t bytes, prune(s, kImages, {{"dangling", all ? "false" : "true"}}));
  return say_space(bytes);
}

Result<int> prune_networks(Session& s) {
  if (!may(s, "This will remove all custom networks not used by at least one container.")) return 0;
  TRYV(prune(s, kNetworks, {}));
  return 0;
}

Result<int> prune_volumes(Session& s) {
  const bool all = s.args.on("all");
  if (!may(s, all ? "This will remove all local volumes not used by at least one container."
                  : "This will remove anonymous local volumes not used by at least one container."))
    return 0;
  const auto bytes = all ? prune(s, kVolumes, {{"all", "true"}}) : prune(s, kVolumes, {});
  if (!bytes) return fail(bytes.error());
  return say_space(*bytes);
}

Result<int> prune_builds(Session& s) {
  if (!may(s, s.args.on("all") ? "This will remove all build cache."
                               : "This will remove all dangling build cache."))
    return 0;
  std::string query = s.args.on("all") ? "?all=1" : "?all=0";
  if (const std::string filters = filters_of(s.args); !filters.empty()) query += "&filters=" + filters;
  const auto limit = [&](const std::string& flag, const std::string& field) {
    if (s.args.has(flag))
      query += "&" + field + "=" + std::to_string(parse_bytes(s.args.get(flag)).value_or(0));
  };
  limit("reserved-space", "reserved-space");
  limit("reserved-space", "keep-storage");  // its name before API 1.48
  limit("max-used-space", "max-used-space");
  limit("min-free-space", "min-free-space");
  TRY(const Json answer, s.engine.post("/build/prune" + query));
  print_deleted(answer, kBuilds);
  return say_space(number_at(answer, {"SpaceReclaimed"}));
}

Result<int> prune_all(Session& s) {
  const bool all = s.args.on("all"), volumes = s.args.on("volumes");
  std::string warning =
      "This will remove:\n  - all stopped containers\n  - all networks not used by at least one container\n";
  if (volumes) warning += "  - all anonymous volumes not used by at least one container\n";
  warning += all ? "  - all images without at least one container associated to them\n  - all build cache\n"
                 : "  - all dangling images\n  - unused build cache\n";
  if (s.args.has("filter")) {
    warning += "\n  Items to be pruned will be filtered with:\n";
    for (const auto& filter : s.args.all("filter")) warning += "  - " + filter + "\n";
  }
  if (!may(s, warning)) return 0;
  TRY(int64_t bytes, prune(s, kContainers, {}));
  TRYV(prune(s, kNetworks, {}));
  if (volumes) {
    TRY(const int64_t more, prune(s, kVolumes, {}));
    bytes += more;
  }
  TRY(const int64_t images, prune(s, kImages, {{"dangling", all ? "false" : "true"}}));
  bytes += images;
  const std::string filters = filter_part(s, {});
  const auto builds =
      s.engine.post("/build/prune" + (filters.empty() ? "?" : filters + "&") + (all ? "all=1" : "all=0"));
  // A daemon without a builder has no cache to prune.
  if (!builds && builds.error().code != Code::kNotFound && builds.error().code != Code::kUnsupported)
    return fail(builds.error());
  if (builds) {
    print_deleted(*builds, kBuilds);
    bytes += number_at(*builds, {"SpaceReclaimed"});
  }
  return say_space(bytes);
}

}  // namespace panal::cli
